import { expect, it, onTestFinished } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { readCsv } from '../../../src/sources/index.js';
import { createTestConsortium } from '../../../src/testing/index.js';

const fields = { id: { type: 'integer' }, amount: { type: 'decimal', scale: 2 } } as const;
const schema = defineSchema({ name: 'payments', version: 1, key: ['id'], absence: 'vote', fields });

it('a bank refuses a dataset of its program that has unread lines, and takes one that has a title', async () => {
  const errors: [bank: string, message: string][] = [];
  const consortium = await createTestConsortium({
    schema,
    banks: ['a', 'b', 'c', 'd'],
    parameters: { delta: 100 },
    records(bank) {
      const above = bank === 'a' ? 'Fuel,EUR,-55.00' : `Statement of ${bank}`;
      return readCsv(schema, Buffer.from(`${above}\nid,amount\n1,5.00\n`), { file: 'a.csv' }).dataset;
    },
    onError: (error, bank) => void errors.push([bank, error.message]),
  });
  onTestFinished(() => consortium.close());
  await consortium.runEpoch();
  expect(errors).toContainEqual(['a', expect.stringContaining('lines above its header')]);
  expect(errors.filter(([bank]) => bank !== 'a')).toEqual([]);
});
