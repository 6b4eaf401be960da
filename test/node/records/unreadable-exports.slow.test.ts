// A service's reads of exports with unreadable rows. Every expectation comes from the text of the export.
import fc from 'fast-check';
import { afterAll, afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { protocolRules } from '../../../src/consortium/manifest/protocol-version.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import type { Claims } from '../../../src/data/base/claims.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { reportOfRow, toRejectedRow } from '../../../src/data/records/unreadable.js';
import { decodeClaimed } from '../../../src/data/schema/placeholder.js';
import { readRecords } from '../../../src/node/records/data-source.js';
import { ExportReader } from '../../../src/node/records/export-reader.js';
import { describeReadFailure } from '../../../src/node/records/read-failure.js';
import { RecordReader } from '../../../src/node/records/record-reader.js';
import { RowLoader } from '../../../src/sources/table/row-loader.js';
import { Folder } from '../../cli/folder.js';
import { recordsOf, sealed } from './tables.js';

const definition = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['k'],
  fields: { k: { type: 'integer' }, note: { type: 'string' }, n: { type: 'integer' } },
};
const schema = parseSchema(definition);
const folder = new Folder();
const source = folder.at('b.csv');
const parsing = vi.spyOn(RowLoader.prototype, 'add');
afterEach(() => parsing.mockClear());
afterAll(() => folder.remove());

const manifestOf = (maxUnreadableRows: number, terms: object = {}) =>
  ({
    schema,
    banks: [{ id: 'a' }, { id: 'b' }],
    parameters: { maxUnreadableRows },
    rules: protocolRules(14),
    ...terms,
  }) as unknown as Manifest;

/** Returns the last value of each key, or the index that its placeholder has. */
function offeredIn(claims: Claims): Record<string, string> {
  const pairs = recordsOf(claims).map((hex) => {
    const bytes = Buffer.from(hex, 'hex');
    const { values, isPlaceholder } = decodeClaimed(claims.records.schema, bytes);
    return [values[0], isPlaceholder ? `placeholder ${bytes.at(-1)}` : String(values[2])];
  });
  return Object.fromEntries(pairs);
}

function serviceOf(manifest: Manifest, dialect: object = {}) {
  folder.write('b.dialect.json', dialect);
  const reader = new ExportReader(manifest, { folder: folder.path, memoryBytes: 2 ** 16 });
  onTestFinished(() => reader.close());
  const bases = memoryBases({ schema: manifest.schema, oprf: null });
  const service = {
    reader,
    bases,
    base: bases.empty,
    async read(text: string, epoch = 1) {
      folder.write('b.csv', text);
      parsing.mockClear();
      const { claims, unreadable } = await reader.read(
        { bank: 'b', data: { source } },
        epoch,
        () => service.base,
      );
      const told = unreadable.map((row) => reportOfRow(toRejectedRow(manifest.schema, row)));
      return { offered: offeredIn(claims), told, parsed: parsing.mock.calls.length };
    },
  };
  return service;
}

const rowsOf = (count: number, note = 'x') => Array.from({ length: count }, (_, k) => `${k},${note},${k}`);
const fileOf = (rows: readonly string[], end = '\n') => ['k,note,n', ...rows, ''].join(end);

it('tells a bank exactly the cells that were planted in a series of exports, and offers all others', async () => {
  const anyExport = fc.record({
    bad: fc.uniqueArray(fc.nat(5), { maxLength: 4 }),
    lacking: fc.uniqueArray(fc.nat(29), { maxLength: 3 }),
    changed: fc.nat(29),
    blankAt: fc.nat(29),
    start: fc.nat(29),
    end: fc.constantFrom('\n', '\r\n', '\r'),
  });
  const anyLayout = fc.constantFrom(
    { dialect: {}, head: ['k,note,n'], foot: [] },
    { dialect: {}, head: ['Accounts', '', 'k,note,n'], foot: [] },
    { dialect: { skipLines: 1, footerRows: 1 }, head: ['\ufeffmade today', 'k,note,n'], foot: ['the end'] },
    { dialect: { columns: ['k', 'note', 'n'] }, head: [], foot: [] },
  );
  const anySeries = fc.array(anyExport, { minLength: 4, maxLength: 4 });
  const property = fc.asyncProperty(anyLayout, anySeries, async ({ dialect, head, foot }, series) => {
    const service = serviceOf(manifestOf(4), dialect);
    for (const [epoch, { bad, lacking, changed, blankAt, start, end }] of series.entries()) {
      const keys = Array.from({ length: 30 }, (_, i) => (i + start) % 30).filter((k) => !lacking.includes(k));
      const cellOf = (k: number) => (bad.includes(k / 5) ? `1O${k}` : String(k === changed ? epoch : k));
      const rows = keys.map((k) => {
        const note = k % 5 === 1 ? '"two\r\nlines"' : 'x';
        return `${k === blankAt ? end : ''}${k},${note},${cellOf(k)}`;
      });
      const text = [...head, ...rows, ...foot, ''].join(end);

      const { offered, told, parsed } = await service.read(text);
      const planted = text.split(/\r\n?|\n/).flatMap((line, i) => {
        const [key, , cell] = line.split(',');
        if (!cell?.includes('O')) return [];
        return { key, place: `${source}:${i + 1}`, column: 'n', reason: `"${cell}" is not an integer` };
      });
      expect(told).toEqual(planted);
      const expected = keys.map((k) => [k, cellOf(k).includes('O') ? 'placeholder 1' : cellOf(k)]);
      expect(offered).toEqual(Object.fromEntries(expected));
      if (epoch > 0) expect(parsed).toBeLessThan(keys.length);
      if (epoch !== 1) continue;
      const agreed = keys.map((k) => [BigInt(k), 'x', BigInt(k)]);
      service.base = sealed(service.base, Dataset.fromRecords(schema, agreed));
    }
  });
  await fc.assert(property, { numRuns: 25, seed: 1 });
});

it('parses only the standing bad rows of a large export, and follows them to their new lines', async () => {
  const service = serviceOf(manifestOf(20));
  const rows = rowsOf(3000, 'x'.repeat(400)).map((row, k) => (k % 300 === 299 ? `${row}O` : row));
  expect((await service.read(fileOf(rows, '\r\n'))).parsed).toBe(3000);
  expect((await service.read(fileOf(rows, '\r\n'))).parsed).toBe(2 * 10);

  // The new row puts a CR on the last byte of the first block of a mebibyte.
  const shift = 2 ** 20 - 1 - fileOf(rows, '\r\n').lastIndexOf('\r', 2 ** 20 - 100);
  const first = `9000,${'y'.repeat(shift - '9000,,1\r\n'.length)},1`;
  const text = fileOf([first, ...rows], '\r\n');
  expect(text[2 ** 20 - 1]).toBe('\r');
  const { told, parsed } = await service.read(text);
  expect(told.at(-1)).toMatchObject({ key: '2999', place: `${source}:3002` });
  expect(parsed).toBe(2 * 10 + 1);
});

it('adds placeholders to a table that is too large to be copied from its pages', async () => {
  const service = serviceOf(manifestOf(1));
  const { offered } = await service.read(fileOf(rowsOf(66_000).with(7, '7,x,O')));
  expect(Object.keys(offered)).toHaveLength(66_000);
  expect([offered[6], offered[7], offered[8]]).toEqual(['6', 'placeholder 1', '8']);
}, 30_000);

it.each([
  { terms: { banks: [{ id: 'b' }, { id: 'c' }] }, outcome: { 0: '0', 1: 'placeholder 0' } },
  { terms: { parameters: {} }, outcome: 'INPUT_UNREADABLE' },
])('keeps no placeholder across a change of manifest: $outcome', async ({ terms, outcome }) => {
  const text = fileOf(['0,x,0', '1,x,O']);
  const before = serviceOf(manifestOf(1));
  await before.read(text);
  const after = serviceOf(manifestOf(1, terms));
  after.reader.takeOver(before.reader, before.bases);
  const read = await after.read(text).then(
    ({ offered }) => offered,
    ({ code }) => code,
  );
  expect(read).toEqual(outcome);
});

it('tells only the partition that has the key, and counts the limit for each', async () => {
  const told: string[][] = [];
  for (const index of [0, 1]) {
    const partitioned = parseSchema({ ...definition, partition: { index, count: 2, bounds: ['10'] } });
    const service = serviceOf(manifestOf(1, { schema: partitioned }));
    await service.read(fileOf(rowsOf(20)));
    const read = await service.read(fileOf(rowsOf(20).with(3, '3,x,O').with(13, '13,x,O')));
    told.push(read.told.map(({ key }) => key));
  }
  expect(told).toEqual([['3'], ['13']]);
});

describe.each([
  ['a first export', false],
  ['an export that is compared with the last', true],
])('%s', (_, isCompared) => {
  async function refusalOf(text: string, manifest = manifestOf(2), epoch = 1) {
    const service = serviceOf(manifest);
    if (isCompared) await service.read(fileOf(rowsOf(9)));
    const error = await service.read(text, epoch).catch((error) => error);
    expect(error.code).toBe('INPUT_UNREADABLE');
    return { message: error.message, logged: describeReadFailure(error, false).reason };
  }

  it.each([
    ['an unreadable key', fileOf([...rowsOf(9), '9O,x,1'])],
    ['a missing cell', fileOf([...rowsOf(9), '9,x'])],
    ['the key of a good row', fileOf([...rowsOf(9), '1,x,O'])],
    ['the key of another bad row', fileOf([...rowsOf(9), '9,x,O', '9,y,O'])],
    ['several lines', fileOf([...rowsOf(9), '9,"x\ny",O'])],
    ['no line end, at the end of the file', `${fileOf(rowsOf(9))}9,x,`],
  ])('is refused for a bad row with %s, and no higher limit is proposed', async (_, text) => {
    for (const limit of [0, 2]) {
      const { message } = await refusalOf(text, manifestOf(limit));
      expect(message).toMatch(/(b\.csv:|line )11\b/);
      expect(message).not.toContain('--max-unreadable-rows');
    }
  });

  it('names the row that must be corrected, and not one that the limit allows', async () => {
    const { message } = await refusalOf(fileOf([...rowsOf(9).with(0, '0,x,O'), '9O,x,1']));
    expect(message).toContain(`${source}:11:k`);
  });

  it('takes a bad row in a file whose last row is good and lacks its line end', async () => {
    const service = serviceOf(manifestOf(1));
    if (isCompared) await service.read(fileOf(rowsOf(9)));
    const { told } = await service.read(fileOf(rowsOf(9).with(7, '7,x,O')).trimEnd());
    expect(told).toMatchObject([{ key: '7' }]);
  });

  it.each([
    { bad: 1, limit: 0, protocol: 13, options: '--protocol 15 --max-unreadable-rows 20' },
    { bad: 3, limit: 2, protocol: 14, options: '--max-unreadable-rows 20' },
    { bad: 25, limit: 20, protocol: 14, options: '--max-unreadable-rows 25' },
  ])('proposes $options for $bad bad rows, and logs no cell', async ({ bad, limit, protocol, options }) => {
    const rows = rowsOf(30).map((row, k) => (k < bad ? `${row}-private` : row));
    const { message, logged } = await refusalOf(
      fileOf(rows),
      manifestOf(limit, { rules: protocolRules(protocol) }),
    );
    for (const text of [message, logged]) {
      expect(text).toContain('"maxUnreadableRows"');
      expect(text).toContain(`\`concordat node change ${options}\``);
    }
    expect(logged).not.toMatch(/private|runbook/);
  });

  it('says in the first epoch that the change needs a seal', async () => {
    const { logged } = await refusalOf(fileOf(['1,x,O']), manifestOf(0), 0);
    expect(logged).toContain('The first epoch of a manifest is halted');
  });

  it.each([
    ['an export', undefined],
    ['a program', { read: () => [{ k: 1, note: 'x', n: 'O' }] }],
  ])('says so of %s in the first epoch of a later manifest, and not after it', async (_, records) => {
    folder.write('b.csv', fileOf(['1,x,O']));
    folder.write('b.dialect.json', {});
    const config = { bank: 'b', directory: folder.path, data: { source } };
    const dependencies = { config, records, results: { lastSealTime: () => 0 } };
    const reader = new RecordReader(manifestOf(0), dependencies as never, {} as never, 6);
    onTestFinished(() => reader.close());
    const base = memoryBases({ schema, oprf: null }).empty;
    await expect(reader.read(6, 0, base)).rejects.toThrow(/rows 20`\. That change needs a first seal/);
    await expect(reader.read(7, 0, base)).rejects.toThrow(/rows 20`$/);
  });
});

it.each([
  ['tls', /--max-unreadable-rows 20 --online`.*--listen/],
  ['custom', /--max-unreadable-rows 20`$/],
])('proposes a command that works under the transport %s', async (transport, command) => {
  folder.write('b.dialect.json', {});
  folder.write('b.csv', fileOf(['1,x,1', '2,x,2O']));
  const settings = { bank: 'b', data: { source }, transport };
  const error = await readRecords(settings, manifestOf(0), 1).catch((error) => error);
  expect(describeReadFailure(error, false).reason).toMatch(command);
});
