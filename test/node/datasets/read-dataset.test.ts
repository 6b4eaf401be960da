import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { parseSchema } from '../../../src/data/schema/schema-json.js';
import { partition } from '../../../src/index.js';
import { PageFile, StorageFault } from '../../../src/node/datasets/page-file.js';
import { readDataset } from '../../../src/node/datasets/read-dataset.js';
import { OwnData } from '../../../src/protocol/dispersal/own-data.js';
import { defineDialect, PLAIN_DIALECT } from '../../../src/sources/dialects/dialect.js';
import { inBatches, readSource, type Source } from '../../../src/sources/source.js';
import type { ReadTable } from '../../../src/sources/table/table-loader.js';
import { wholeClaims } from '../../protocol/fixtures/whole-claims.js';

const schemaOf = (scale: number) =>
  parseSchema({
    name: 'book',
    version: 1,
    absence: 'abstain',
    key: ['id'],
    fields: {
      id: { type: 'integer' },
      amount: { type: 'decimal', scale },
      note: { type: 'string', optional: true },
    },
  });
const schema = schemaOf(2);
type Rows = readonly (readonly string[])[];
const sourceOf = (rows: Rows, more: Partial<Source> = {}): Source => ({
  name: 'book',
  header: { line: 1, cells: ['id', 'amount', 'note'] },
  notices: [],
  batches: () => inBatches(rows.map((cells, i) => ({ line: i + 2, cells }))),
  close: async () => {},
  ...more,
});
const bookOf = (count: number, note = 'n'): Rows =>
  Array.from({ length: count }, (_, i) => [`${i}`, `${i}.50`, note]);

let folder: string;
let state: string;
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'concordat-book-'));
  state = join(folder, 'a.book');
});
afterEach(() => {
  vi.restoreAllMocks();
  fs.rmSync(folder, { recursive: true });
});

const read = (rows: Rows, more: Partial<Source> = {}, under = schema) =>
  readDataset(under, async () => sourceOf(rows, more), { state, memoryBytes: 0, skipBadRows: true });
const inMemory = (rows: Rows, more: Partial<Source> = {}) =>
  readSource(schema, sourceOf(rows, more), { skipBadRows: true });
const told = ({ dataset, notices, badRows, columns }: ReadTable) => ({
  entries: dataset.entries,
  notices,
  badRows,
  columns,
});

/** What a bank shows of its records in an epoch. */
function shown(dataset: Dataset) {
  const key = new Uint8Array(32).fill(7);
  const own = new OwnData(wholeClaims(dataset), key, { consortiumId: key, bank: 0, epoch: 0 });
  const keyed = own.keyed(key);
  const { keyDigest } = dataset.store.entry(dataset.rows.at(-1)!);
  const id = keyed.key.keyId(keyDigest);
  return [
    own.dataRoot(),
    own.common(key, new Set([toHex(id)])).root,
    own.openings(key, [id]),
    keyed.sketch.symbols(0, 3),
    own.statistics('aggregate'),
    dataset.get(keyDigest),
  ];
}

it('whatever was read before, records, bad rows, notices and columns are those of a reading in memory', async () => {
  vi.spyOn(fs, 'fsyncSync').mockReturnValue();
  const row = fc.tuple(
    fc.constantFrom('1', '01', '2', '3', '4', '5', '6', '7', '8', 'x'),
    fc.constantFrom('1.5', '1.50', '1.500', ' 1.5', '2', 'bad'),
    fc.constantFrom('', 'a', 'NULL', '-'),
  );
  const dialects = fc.constantFrom(PLAIN_DIALECT, defineDialect({ nulls: ['-'] }));
  const picks = fc.array(fc.array(fc.nat(11), { maxLength: 14 }), { minLength: 3, maxLength: 3 });
  let unchanged = 0;
  await fc.assert(
    fc.asyncProperty(
      fc.array(row, { minLength: 12, maxLength: 12 }),
      picks,
      dialects,
      async (pool, epochs, dialect) => {
        fs.rmSync(state, { force: true });
        for (const rows of epochs.map((each) => [...each.map((i) => pool[i]!), ['9', '1', '']])) {
          const result = await read(rows, { dialect });
          expect(told(result)).toEqual(told(await inMemory(rows, { dialect })));
          unchanged += result.unchanged;
        }
      },
    ),
    { numRuns: 50, seed: 1 },
  );
  expect(unchanged).toBeGreaterThan(110);
});

it('over many pages only changed rows are read again, and the epoch before still has its own records', async () => {
  const first = bookOf(9000);
  const next = [
    ...first.slice(10).map((row, i) => (i % 100 === 0 ? [row[0]!, '0', 'longer'] : row)),
    ['-1', '1', ''],
  ].reverse();
  const [one, two] = [await read(first), await read(next)];
  expect([one.unchanged, two.unchanged, (await read(next)).unchanged]).toEqual([0, 8900, 8991]);
  expect(shown(one.dataset)).toEqual(shown((await inMemory(first)).dataset));
  expect(shown(two.dataset)).toEqual(shown((await inMemory(next)).dataset));
  expect(fs.statSync(state).mode & 0o777).toBe(0o600);
});

it('a bin that has gone to disk comes back whole', async () => {
  const rows = [...bookOf(3), ...new Array(600).fill(['7', '1', 'n'.repeat(60)]), ['7', '2', '']];
  expect(told(await read(rows))).toEqual(told(await inMemory(rows)));
});

it('a data set on disk is updated as one in memory is', async () => {
  const changes = {
    records: [
      [1n, 5n, null],
      [99n, 1n, 'new'],
    ],
  };
  const [paged, plain] = [await read(bookOf(9)), await inMemory(bookOf(9))];
  expect(shown(paged.dataset.update(changes))).toEqual(shown(plain.dataset.update(changes)));
});

it('rows that differ under one key refuse the source, and leave no state', async () => {
  const open = async () =>
    sourceOf([
      ['1', '1', ''],
      ['1', '2', ''],
    ]);
  await expect(readDataset(schema, open, { state, memoryBytes: 0 })).rejects.toMatchObject({
    detail: { code: 'CSV_ROW_INVALID', line: 3 },
  });
  expect(fs.readdirSync(folder)).toEqual([]);
});

it('a state is of one schema, header and dialect; conditions only choose rows', async () => {
  const mapping = (to: string, where: string[] = []) => ({
    dialect: defineDialect({ where, normalise: { note: [{ map: { n: to } }] } }),
  });
  const header = { line: 1, cells: ['amount', 'id', 'note'] };
  const rows = [
    ['1', '2', 'n'],
    ['2', '1', 'n'],
  ];
  for (const [more, under] of [
    [mapping('a'), schemaOf(3)],
    [mapping('b'), schema],
    [{ ...mapping('a'), header }, schema],
  ] as const) {
    await read(rows, mapping('a'));
    expect(await read(rows, more, under)).toMatchObject({
      unchanged: 0,
      notices: [expect.stringContaining('for another schema')],
    });
  }
  await read(rows, mapping('a'));
  expect(await read(rows, mapping('a', ['id <= 1']))).toMatchObject({ unchanged: 1, dataset: { size: 1 } });
});

it('damage to any part of a state is found, told, and changes no record', async () => {
  const rows = bookOf(40);
  const expected = (await read(rows)).dataset.entries;
  const good = fs.readFileSync(state);
  const flipped = (at: number) =>
    good.map((byte, i) => (i === (at + good.length) % good.length ? byte ^ 1 : byte));
  // Key digests, record digests, offsets, records, fingerprints, the index, its length and its hash.
  for (const bad of [
    ...[0, 16_400, 17_700, 19_800, -600, -60, -33, -36, -1].map(flipped),
    good.subarray(0, -1),
    good.subarray(1),
    new Uint8Array(),
  ]) {
    fs.writeFileSync(state, bad);
    const result = await read(rows);
    expect([result.unchanged, result.notices]).toEqual([0, [expect.stringContaining('(damaged)')]]);
    expect(result.dataset.entries).toEqual(expected);
  }
});

it('pages that have changed places are found, and that is not the refusal of a message', () => {
  const pages = new PageFile(state, 0, true);
  for (const byte of [1, 2]) pages.append(Uint8Array.of(byte));
  const bytes = fs.readFileSync(state);
  fs.writeFileSync(state, Buffer.concat([bytes.subarray(17), bytes.subarray(0, 17)]));
  expect(() => pages.read(0)).toThrow(StorageFault);
  expect(isConcordatError(new StorageFault(state, 'damaged'))).toBe(false);
});

it.each(['writeSync', 'fsyncSync', 'renameSync'] as const)(
  'a reading that ends at %s leaves the state as it was, and its remains are swept',
  async (step) => {
    await read(bookOf(5));
    // As a process that is killed, it removes nothing.
    vi.spyOn(fs.promises, 'unlink').mockResolvedValue();
    vi.spyOn(fs, step).mockImplementation(() => {
      throw Object.assign(new Error(), { code: 'ENOSPC' });
    });
    await expect(read(bookOf(5, 'other'))).rejects.toMatchObject({
      detail: { code: 'STORAGE_FAILED', reason: 'ENOSPC' },
    });
    vi.restoreAllMocks();
    expect(fs.readdirSync(folder)).toHaveLength(2);
    expect((await read(bookOf(5))).unchanged).toBe(5);
    expect(fs.readdirSync(folder)).toEqual(['a.book']);
  },
);

it('without a state nothing is written below the bound', async () => {
  const open = vi.spyOn(fs, 'openSync');
  const made = () =>
    open.mock.calls.filter(([, flags]) => flags === 'wx+').map(([path]) => fs.existsSync(path));
  const small = await readDataset(schema, async () => sourceOf(bookOf(600)));
  expect(made()).toEqual([]);
  const large = await readDataset(schema, async () => sourceOf(bookOf(600)), { memoryBytes: 40_000 });
  expect(made()).toEqual([false]);
  expect(shown(large.dataset)).toEqual(shown(small.dataset));
});

it('rows of other partitions are passed over, however plain they are', async () => {
  for (const part of partition(schema, 2)) {
    fs.rmSync(state, { force: true });
    const expected = told(await readSource(part, sourceOf(bookOf(20))));
    expect(expected.entries.length).toBeLessThan(20);
    for (let epoch = 0; epoch < 2; epoch++) expect(told(await read(bookOf(20), {}, part))).toEqual(expected);
  }
});
