import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import * as chain from '../../../src/consortium/manifest/chain.js';
import * as manifests from '../../../src/consortium/manifest/documents.js';
import * as quorum from '../../../src/consortium/manifest/quorum.js';
import * as suite from '../../../src/consortium/signing/suite.js';
import * as bls from '../../../src/crypto/bls/load.js';
import * as data from '../../../src/index.js';
import * as bank from '../../../src/protocol/bank/bank.js';
import * as documents from '../../../src/protocol/model/seal/documents.js';
import * as seal from '../../../src/protocol/model/seal/seal.js';
import { JOBS } from '../../../tools/bench/epochs/jobs.js';
import { coded } from '../../code-of.js';

const sim = {
  ...(await import('../../../src/virtual/consortium.js')),
  ...(await import('../../../src/virtual/random.js')),
  ...(await import('../../../src/sim/adversaries/adversary.js')),
  ...(await import('../../../src/sim/datasets/generate.js')),
  ...(await import('../../../src/sim/hosts/simulated-consortium.js')),
  ...(await import('../../../src/sim/network/presets.js')),
  ...(await import('../../../src/sim/simulate/datasets-plan.js')),
  ...(await import('../../../src/sim/simulate/generated-plan.js')),
};

const protocol = { ...bank, ...chain, ...quorum, ...manifests, ...documents, ...seal, ...suite };
const build = { crypto: { bls }, data, protocol, sim };
const folder = mkdtempSync(join(tmpdir(), 'concordat-jobs-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('the jobs of the benchmark', () => {
  const calm = { banks: 4, records: 100, parameters: { statistics: 'none' } } as const;

  it('silences the leaders of the second epoch, and fails if the silent banks are not the first leaders', async () => {
    const { schedule, deltas } = await JOBS.latency(build, calm);
    const silent = (view: number) =>
      JOBS.latency(build, { ...calm, fault: { kind: 'silent', banks: [schedule[view]!] } });
    expect((await silent(0)).deltas).toBeGreaterThan(deltas);
    await expect(silent(1)).rejects.toThrow('not the first leaders');
  });

  it('times the check of a seal only if it holds', async () => {
    const sealed = await JOBS.seal(build, { banks: 2 });
    expect((await JOBS.verify(build, sealed)).seal.ms).toBeGreaterThan(0);
    await expect(JOBS.verify(build, { ...sealed, seal: null })).rejects.toThrow(coded('DOCUMENT_MALFORMED'));
  });

  it('makes a bank of every source of flights, using its first row for each flight', async () => {
    const claims = [...'abcd'].map((source) => `${source}\tXX-1\t9:00\t\t${source}\n${source}\tXX-1\t9:00\n`);
    writeFileSync(join(folder, '20111201-claims.tsv.gz'), gzipSync(claims.join('')));
    expect((await JOBS.flights(build, { folder })).epochs).toMatchObject([{ disputed: 1 }]);
  });
});
