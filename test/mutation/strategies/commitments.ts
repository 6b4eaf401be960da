import { Dataset } from '../../../src/data/records/dataset.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';

/** Returns strategies that commit to other data than the bank has. */
export function commitmentStrategies() {
  /** Commits to every second record only, so that a record which an honest bank lacks has few holders. */
  const forgetful = defineAdversary({
    name: 'forgetful',
    records: (dataset) => {
      const kept = dataset.entries.filter((_, i) => i % 2 === 0).map(({ values }) => values);
      return Dataset.fromRecords(dataset.schema, kept);
    },
  });
  return { forgetful };
}
