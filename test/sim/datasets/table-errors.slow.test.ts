import { createHash } from 'node:crypto';
import { brotliCompressSync, constants } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { generateEpochs } from '../../../src/sim/datasets/generate.js';
import { sampleTable } from '../../../src/sim/sweep/table.js';
import { Random } from '../../../src/virtual/random.js';

/** Builds a table whose key is `id`. */
function tableOf(fields: object, size: number, row: (i: number) => object): Dataset {
  const schema = defineSchema({ name: 't', version: 1, absence: 'vote', key: ['id'], fields } as never);
  return Dataset.fromObjects(schema, Array.from({ length: size }, (_, i) => row(i)) as never);
}

function derive(table: Dataset, { seed = 1, banks = 4, ...errors }: Record<string, number>) {
  return generateEpochs({
    table: sampleTable(table, table.size, seed),
    records: table.size,
    banks,
    honest: [...Array(banks).keys()],
    divergence: 0,
    epochs: 1,
    churn: 0,
    random: new Random(seed),
    ...errors,
  });
}

/** Returns the banks' versions of each key on which they differ. A bank that lacks the row has an empty one. */
function differences(datasets: readonly Dataset[]): string[][] {
  const copies = datasets.map(
    (dataset) =>
      new Map(dataset.toObjects().map((row) => [row.id, Object.values(row).map(String).join('|')])),
  );
  const keys = new Set(copies.flatMap((copy) => [...copy.keys()]));
  return [...keys]
    .map((key) => copies.map((copy) => copy.get(key) ?? ''))
    .filter((versions) => new Set(versions).size > 1);
}

const hashOf = (i: number) => createHash('sha256').update(String(i)).digest('hex');
const COUNTRIES = ['Germany', 'Netherlands', 'Switzerland', 'United Kingdom'];

const TABLES = {
  'every type, at its limits': tableOf(
    {
      id: { type: 'string', maxLength: 4, normalise: ['upper'] },
      name: { type: 'string', maxLength: 9, normalise: ['trim'] },
      rating: { type: 'integer', min: '1', max: '3' },
      limit: { type: 'decimal', scale: 2, optional: true },
      since: { type: 'date' },
      seen: { type: 'timestamp' },
      active: { type: 'boolean' },
      kind: { type: 'enum', values: ['bank', 'fund'] },
    },
    40,
    (i) => ({
      id: `C${100 + i}`,
      name: `é 😀${i}`,
      rating: 1 + (i % 3),
      limit: i % 2 ? null : `-${i}.50`,
      since: i % 2 ? '0001-01-01' : '9999-12-31',
      seen: i % 2 ? '0001-01-01T00:00:00Z' : '9999-12-31T23:59:59.999Z',
      active: i % 3 === 0,
      kind: i % 5 ? 'bank' : 'fund',
    }),
  ),
  'constant columns': tableOf(
    {
      id: { type: 'integer' },
      currency: { type: 'string', maxLength: 3 },
      day: { type: 'date', optional: true },
    },
    40,
    (id) => ({ id, currency: 'EUR', day: null }),
  ),
  'no free key': tableOf(
    { id: { type: 'integer', min: '0', max: '39' }, flag: { type: 'boolean' } },
    40,
    (id) => ({
      id,
      flag: id % 2 === 0,
    }),
  ),
};

describe('the copies of a real table', () => {
  it.each(Object.entries(TABLES))('are valid, and differ on as many keys as asked: %s', (_, table) => {
    for (let seed = 1; seed <= 5; seed++) {
      const epochs = derive(table, { seed, divergence: 0.5, disputed: 0.25, epochs: 2, churn: 0.1 });
      expect(epochs[0]!.truth.toObjects()).toEqual(table.toObjects());
      expect(differences(epochs.map(({ truth }) => truth))).toHaveLength(4);
      for (const { datasets } of epochs) {
        for (const dataset of datasets) {
          const rows = dataset.toObjects();
          expect(Dataset.fromObjects(table.schema, rows).toObjects()).toEqual(rows);
        }
        const supports = differences(datasets).map((versions) =>
          Math.max(...versions.map((version) => versions.filter((other) => other === version).length)),
        );
        expect(supports.sort()).toEqual([...Array(10).fill(2), ...Array(20).fill(3)]);
      }
    }
  });

  it('lack or add rows if the table has only a key', () => {
    const table = tableOf({ id: { type: 'integer' } }, 40, (id) => ({ id }));
    const holders = differences(derive(table, { divergence: 0.5 })[0]!.datasets).map(
      (versions) => versions.filter(Boolean).length,
    );
    expect(holders.sort()).toEqual([...Array(5).fill(1), ...Array(15).fill(3)]);
  });

  it('give three banks three versions of a disputed key, although it has only one field', () => {
    const table = tableOf({ id: { type: 'integer' }, country: { type: 'string' } }, 40, (id) => ({
      id,
      country: COUNTRIES[id % 4],
    }));
    const versions = differences(derive(table, { banks: 3, disputed: 1 })[0]!.datasets);
    expect(versions.map((each) => new Set(each).size)).toEqual(Array(40).fill(3));
  });

  it('stay within the limit on the length of a record', () => {
    const names = ['a', 'b', 'c', 'd', 'e'];
    const fields = Object.fromEntries(names.map((name) => [name, { type: 'string', maxLength: 16_000 }]));
    const table = tableOf({ id: { type: 'integer' }, ...fields }, 10, (id) => ({
      id,
      ...Object.fromEntries(names.map((name, i) => [name, 'x'.repeat(i === id % 5 ? 1 : 16_000)])),
    }));
    expect(differences(derive(table, { disputed: 1 })[0]!.datasets)).toHaveLength(10);
  });

  it.each([
    ['a few repeated words', (i: number) => COUNTRIES[i % 4]!],
    ['random identifiers', hashOf],
    ['Japanese names', (i: number) => `東京${String.fromCodePoint(0x4e00 + i, 0x6000 + 7 * i)}支店`],
  ])('compress within an eighth of the table, even with errors everywhere: %s', (_, text) => {
    const table = tableOf({ id: { type: 'integer' }, text: { type: 'string' } }, 1000, (id) => ({
      id,
      text: text(id),
    }));
    const compressed = ({ entries }: Dataset): number =>
      brotliCompressSync(Buffer.concat(entries.map(({ bytes }) => bytes)), {
        params: { [constants.BROTLI_PARAM_QUALITY]: 9 },
      }).length;
    for (const errors of [{ divergence: 1 }, { disputed: 1 }]) {
      for (const copy of derive(table, errors)[0]!.datasets) {
        expect(Math.abs(compressed(copy) / compressed(table) - 1)).toBeLessThan(1 / 8);
      }
    }
  });
});
