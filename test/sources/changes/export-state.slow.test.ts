import fs, { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { readerWithState } from '../../../src/sources/changes/export-state.js';
import { readTableFiles, type TableReadResult } from '../../../src/sources/datasets/tables.js';
import { defineDialect } from '../../../src/sources/dialects/dialect.js';
import { RowLoader } from '../../../src/sources/table/row-loader.js';

const schemaOf = (scale: number) =>
  parseSchema({
    name: 'accounts',
    version: 1,
    absence: 'abstain',
    key: ['k'],
    fields: { k: { type: 'integer' }, v: { type: 'string' }, amount: { type: 'decimal', scale } },
  });
const parsing = vi.spyOn(RowLoader.prototype, 'add');

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'concordat-state-'));
});
afterEach(() => rmSync(folder, { recursive: true }));
const stateFile = () => join(folder, 'state', readdirSync(join(folder, 'state'))[0]!);

const rowsOf = (count: number, amount = '1.50') =>
  Array.from({ length: count }, (_, k) => `${k},v,${amount},x`);
const summaryOf = ({ table, failure }: TableReadResult) => ({
  failure,
  records: table?.dataset.entries
    .map((entry) => [entry.keyDigest, entry.digest, entry.bytes].map(toHex))
    .join(),
  notices: table?.notices,
  badRows: table?.badRows,
  repeats: table?.repeats,
  columns: table?.columns.map(({ column, surplus }) => ({ column, surplus })),
});

/** Reads rows with the state, checks the result against a whole read, and returns the number of rows parsed. */
async function parsedOf(rows: readonly string[], { scale = 2, dialect = {} } = {}): Promise<number> {
  const schema = schemaOf(scale);
  const file = join(folder, 'a.csv');
  writeFileSync(file, `k,v,amount,ignored\n${rows.join('\n')}\n`);
  const files = [{ bank: 'a', file, dialect: defineDialect(dialect), declaredIn: null }];
  const whole = await readTableFiles(schema, files, () => {});
  parsing.mockClear();
  const read = await readTableFiles(
    schema,
    files,
    () => {},
    {},
    readerWithState(schema, join(folder, 'state')),
  );
  expect(read.map(summaryOf)).toEqual(whole.map(summaryOf));
  return parsing.mock.calls.length;
}

it('parses only the rows that changed since the last run', async () => {
  const rows = rowsOf(1100);
  expect(await parsedOf(rows)).toBe(1100);
  rows[500] = '500,changed,2.00,x';
  rows.splice(7, 1);
  rows.push('5000,new,3.00,x');
  expect(await parsedOf(rows)).toBe(4);
  expect(await parsedOf(rows)).toBe(0);
});

it('updates the number of rows that a condition leaves out', async () => {
  const options = { dialect: { where: ['v!=closed'] } };
  await parsedOf([...rowsOf(40), '40,closed,1.00,x'], options);
  expect(await parsedOf([...rowsOf(41), '41,closed,1.00,x', '42,closed,1.00,x'], options)).toBe(1);
});

it.each(['50,NULL,1.00,x', '50,v,1.500,x', ',,,', '50,v,bad,x', '3,v,1.50,x', '3,other,1.50,x', '50,"open'])(
  'reports the row %s like a whole read as it appears, moves and disappears',
  async (row) => {
    await parsedOf(rowsOf(40));
    await parsedOf([...rowsOf(40), row]);
    await parsedOf([...rowsOf(41), row]);
    expect(await parsedOf(rowsOf(41))).toBe(1);
  },
);

it('gives the notices that appear when rows are only removed', async () => {
  const rows = rowsOf(40, '1.234');
  await parsedOf([...rows, '40,v,0.5,x'], { scale: 3 });
  await parsedOf(rows, { scale: 3 });
  await parsedOf(rowsOf(3));
  await parsedOf([]);
});

it('ignores and replaces a state that is damaged or made under other rules', async () => {
  const rows = rowsOf(40);
  await parsedOf(rows);
  const good = readFileSync(stateFile());
  const flipped = [30, good.length >> 1, good.length - 40].map((at) =>
    good.map((byte, i) => (i === at ? byte ^ 1 : byte)),
  );
  for (const bytes of [...flipped, good.subarray(0, -1), '']) {
    writeFileSync(stateFile(), bytes);
    expect(await parsedOf(rows)).toBe(40);
    expect(readFileSync(stateFile()).equals(good)).toBe(true);
  }
  expect(await parsedOf(rows, { scale: 4 })).toBe(40);
  expect(await parsedOf(rows, { scale: 4, dialect: { negate: ['amount'] } })).toBe(40);
});

it.skipIf(process.platform === 'win32')("is private, and ignores another user's state", async () => {
  await parsedOf(rowsOf(40));
  expect([join(folder, 'state'), stateFile()].map((path) => statSync(path).mode & 0o077)).toEqual([0, 0]);
  const user = vi.spyOn(process, 'geteuid').mockReturnValue(process.geteuid!() + 1);
  expect(await parsedOf(rowsOf(40)).finally(() => user.mockRestore())).toBe(40);
});

it('leaves the old state as it was if the disk is full', async () => {
  await parsedOf(rowsOf(40));
  const syncing = vi.spyOn(fs, 'fsyncSync').mockImplementation(() => {
    throw Object.assign(new Error('full'), { code: 'ENOSPC' });
  });
  syncBuiltinESMExports();
  const failure = await parsedOf(rowsOf(41)).catch((error) => error);
  syncing.mockRestore();
  syncBuiltinESMExports();
  expect(failure).toMatchObject({ code: 'STORAGE_FAILED' });
  expect(readdirSync(join(folder, 'state'))).toHaveLength(1);
  expect(await parsedOf(rowsOf(42))).toBe(2);
});
