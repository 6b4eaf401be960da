import { describe, expect, it } from 'vitest';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { generate, generateEpochs } from '../../../src/sim/datasets/generate.js';
import { Random } from '../../../src/virtual/random.js';

const options = {
  banks: 4,
  records: 200,
  divergence: 0.04,
  honest: [0, 1, 2, 3],
  epochs: 3,
  random: new Random(1),
};

/** The keys on which two datasets differ. */
function differences(a: Dataset, b: Dataset): unknown[] {
  const beyond = (one: Dataset, other: Dataset) =>
    one.entries.filter(({ keyDigest, values }) => other.get(keyDigest)?.values.join() !== values.join());
  return [...new Set([...beyond(a, b), ...beyond(b, a)].map(({ values }) => values[0]))];
}

describe('the datasets of several epochs', () => {
  it.each([0, 0.5])('begin with an epoch that a churn of %d does not affect', (churn) => {
    const alone = generate({ ...options, random: new Random(1).fork('data/0') }).datasets;
    const { datasets } = generateEpochs({ ...options, churn })[0]!;
    expect(alone.flatMap((dataset, bank) => differences(dataset, datasets[bank]!))).toEqual([]);
  });

  it.each([0, 0.1, 1])(
    'differ from the previous epoch in the fraction %d of records, with the same number of errors on other keys',
    (churn) => {
      const epochs = generateEpochs({ ...options, churn });
      const errors = epochs.map(({ truth, datasets }) =>
        datasets.flatMap((dataset) => differences(dataset, truth)),
      );
      for (const epoch of [1, 2]) {
        expect(differences(epochs[epoch]!.truth, epochs[epoch - 1]!.truth)).toHaveLength(200 * churn);
        expect(errors[epoch]).toHaveLength(8);
        expect(errors[epoch]).not.toEqual(errors[epoch - 1]);
      }
    },
  );
});
