import { expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { whyBilateral } from '../../../src/report/diagnostics/looks-bilateral.js';

const fields = { id: { type: 'integer' }, amount: { type: 'integer' } } as const;
const schema = defineSchema({ name: 'trades', version: 1, absence: 'abstain', key: ['id'], fields });
const IDS = Array.from({ length: 60 }, (_, i) => i + 1);
const dataset = (ids: readonly number[], sign = 1) =>
  Dataset.fromObjects(
    schema,
    ids.map((id) => ({ id, amount: sign * id })),
  );
const why = (...datasets: Dataset[]) => whyBilateral(schema, datasets);

it('notices trades between pairs', () => {
  const books = [0, 1, 2, 3].map((bank) => dataset(IDS.filter((id) => (id + bank) % 4 < 2)));
  expect(why(...books)).toBe('most keys are held by exactly two banks');
});

it('notices two books with opposite signs, or without common keys', () => {
  expect(why(dataset(IDS), dataset(IDS, -1))).toContain('"amount" mostly has opposite signs');
  expect(why(dataset(IDS.slice(0, 30)), dataset(IDS.slice(30)))).toContain('few keys in common');
});

it('says nothing of copies of one table, even with gaps, empty banks or one inverted bank', () => {
  const withGaps = [0, 1, 2, 3].map((bank) => dataset(IDS.filter((id) => id % 5 !== bank)));
  expect(why(...withGaps)).toBeNull();
  expect(why(dataset(IDS), dataset(IDS))).toBeNull();
  expect(why(dataset(IDS), dataset(IDS), dataset([]), dataset([]))).toBeNull();
  expect(why(dataset(IDS), dataset(IDS), dataset(IDS), dataset(IDS, -1))).toBeNull();
});
