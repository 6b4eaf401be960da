import { expect, it, onTestFinished } from 'vitest';
import { createTestConsortium } from '../../../src/testing/index.js';
import { SCHEMA, tableOf } from '../../campaign/nodes/tables.js';

it('a bank is not ready while its epoch begins again and again without being agreed', async () => {
  const consortium = await createTestConsortium({
    profile: 'shared',
    schema: SCHEMA,
    banks: ['a', 'b', 'c', 'd'],
    records: [...tableOf(0)],
    parameters: { statistics: 'none', delta: 100 },
  });
  onTestFinished(() => consortium.close());
  const { banks, clock } = consortium;
  // Three banks pass the start barrier, but only two vote.
  consortium.makeByzantine('c', 'silent');
  consortium.crash('d');
  await Promise.all([banks.a.requestEpoch(), banks.b.requestEpoch()]);
  // One run has been lost by now, which a heavy but healthy epoch may also do.
  await clock.advance(9000);
  expect(banks.a.status().problems).toEqual([]);
  await clock.advance(24_000);
  expect(banks.a.status().problems).toEqual([
    expect.stringMatching(/^Epoch 0 is halted: this node has no link to d\./),
  ]);

  await consortium.restart('d');
  await consortium.runEpoch();
  expect(banks.a.status().problems).toEqual([]);
});
