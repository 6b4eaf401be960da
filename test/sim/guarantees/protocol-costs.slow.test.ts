import { expect, it } from 'vitest';
import { loadSuite } from '../../../src/consortium/manifest/load-suite.js';
import { datasetsOf, runEpoch } from '../../../tools/bench/protocols/run.js';

const suite = await loadSuite();
/** Each protocol has other sketch keys. With so many symbols, chance does not decide whether a leader asks for more. */
const ENOUGH_SYMBOLS = 256;

it.each([
  { banks: 4, records: 1000, disputed: 0.02 },
  { banks: 4, records: 1000, isLastEmpty: true },
  { banks: 7, records: 1000, disputed: 0.02 },
  { banks: 31, records: 1000 },
])('protocol 13 costs honest banks no round or message, and hardly a byte: %j', (workload) => {
  const datasets = datasetsOf(workload);
  const [older, newer] = [12, 13].map((protocol) => runEpoch(suite, datasets, protocol, 1, ENOUGH_SYMBOLS));
  expect([newer!.rounds, newer!.messages]).toEqual([older!.rounds, older!.messages]);
  expect(newer!.bytes).toBeLessThan(1.01 * older!.bytes);
});
