import { expect, it } from 'vitest';
import { loadSuite } from '../../../src/consortium/manifest/load-suite.js';
import { datasetsOf, runEpoch } from '../../../tools/bench/protocols/run.js';

const suite = await loadSuite();

it.each([
  { banks: 4, records: 1000, disputed: 0.003 },
  { banks: 4, records: 1000, isLastEmpty: true },
  { banks: 7, records: 1000, disputed: 0.003 },
  { banks: 31, records: 1000 },
])('protocol 13 costs honest banks no round or message, and hardly a byte: %j', (workload) => {
  // Each protocol has other sketch keys. With so few errors, chance does not decide whether the leader needs more symbols.
  const datasets = datasetsOf({ ...workload, divergence: 0.003 });
  const [older, newer] = [12, 13].map((protocol) => runEpoch(suite, datasets, protocol, 1));
  expect([newer!.rounds, newer!.messages]).toEqual([older!.rounds, older!.messages]);
  expect(newer!.bytes).toBeLessThan(1.03 * older!.bytes);
});
