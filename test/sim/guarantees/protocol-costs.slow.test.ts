import { expect, it } from 'vitest';
import { loadSuite } from '../../../src/consortium/manifest/load-suite.js';
import { datasetsOf, runEpoch } from '../../../tools/bench/protocols/run.js';

const suite = await loadSuite();

it.each([
  { banks: 4, records: 1000, disputed: 0.003 },
  { banks: 4, records: 1000, isLastEmpty: true },
  { banks: 7, records: 1000, disputed: 0.003 },
  { banks: 31, records: 1000 },
])('protocols 13 to 15 each cost honest banks no round or message, and hardly a byte: %j', (workload) => {
  // Each protocol has other sketch keys. With so few errors, chance does not decide whether the leader needs more symbols.
  const datasets = datasetsOf({ ...workload, divergence: 0.003 });
  const [under12, under13, under14, under15] = [12, 13, 14, 15].map((protocol) =>
    runEpoch(suite, datasets, protocol, 1),
  );
  const { rounds, messages } = under12!;
  expect([under13, under14, under15]).toMatchObject([
    { rounds, messages },
    { rounds, messages },
    { rounds, messages },
  ]);
  expect(under13!.bytes).toBeLessThan(1.03 * under12!.bytes);
  expect(under14!.bytes).toBeLessThanOrEqual(1.01 * under13!.bytes);
  expect(under15!.bytes).toBeLessThanOrEqual(1.01 * under14!.bytes);
});
