import { describe, expect, it } from 'vitest';
import { nobleRistretto } from '../../../src/crypto/oprf/ristretto-noble.js';
import { OprfJobPool } from '../../../src/node/oprf/job-pool.js';
import { runOprfJob } from '../../../src/protocol/bank/oprf/effects.js';
import { build } from '../../cli/built.js';
import { ATTACKS } from './attacks.js';

describe('the OPRF host', () => {
  it.each(Object.keys(ATTACKS))('%s', (name) => ATTACKS[name]!());

  it('a thread gives the same bytes, to banks in turn, and one that dies fails its job', async () => {
    build();
    const job = {
      type: 'blind',
      batch: { inputs: new Uint8Array(32), seed: new Uint8Array(32).fill(1) },
    } as const;
    const [pool, served] = [new OprfJobPool(1), [] as number[]];
    const results = await Promise.all(
      [3, 3, 3, 3, 0].map((bank) => pool.run(bank, job).finally(() => served.push(bank))),
    );
    expect(results).toEqual(results.map(() => runOprfJob(nobleRistretto, job)));
    expect([served, pool.threads]).toEqual([[3, 3, 0, 3, 3], 1]);
    await expect(pool.run(0, null as never)).rejects.toMatchObject({ code: 'OPRF_THREAD_FAILED' });
    await pool.close();
  });
});
