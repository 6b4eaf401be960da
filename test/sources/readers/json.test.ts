import fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { defineDialect, openSource, readSource } from '../../../src/sources/index.js';
import { noticeText } from '../../../src/sources/notice.js';
import { jsonSource } from '../../../src/sources/readers/json.js';
import { Folder } from '../../cli/folder.js';
import { drained } from '../forms.js';

const folder = new Folder();
afterAll(() => folder.remove());

const items = [{ id: 1, nested: { currency: 'EUR' } }];

async function noticesOf(json: object, array: string | null): Promise<string[]> {
  const source = await openSource(folder.write('a.json', json), { dialect: defineDialect({ array }) });
  await source.close();
  return source.notices.map(noticeText);
}

it.each([
  [{ currency: 'EUR', items, has_more: true }, 'items', '"currency", "has_more"'],
  [
    { data: { items, item: [1], page: { next: 2 } }, ok: null },
    'data.items',
    '"data.item", "data.page", "ok"',
  ],
  [{ pages: [{ items }, { items }] }, 'pages.0.items', '"pages.1"'],
])('a notice names the members beside the records of %j', async (json, array, names) => {
  expect(await noticesOf(json, array)).toEqual([`only the "array" is compared, and not ${names} beside it`]);
});

it('the notice counts the members that are too many to name', async () => {
  const members = Object.fromEntries(Array.from({ length: 25 }, (_, i) => [`m${i}`, i]));
  expect(await noticesOf({ items, ...members }, 'items')).toEqual([
    expect.stringContaining('"m19" and 5 more'),
  ]);
});

it.each([
  [items, null],
  [{ data: { items } }, 'data.items'],
  [{ 'data.items': items }, 'data.items'],
])('records with nothing beside them get no notice: %j', async (json, array) => {
  expect(await noticesOf(json, array)).toEqual([]);
});

function sourceOf(content: string | Buffer, options = {}) {
  const bytes = Buffer.from(content);
  const read = (from: number, to: number) => bytes.subarray(from, to);
  return jsonSource({ name: 'a.json', size: bytes.length, read, close() {} }, options);
}

async function tableOf(content: string | Buffer) {
  const source = await sourceOf(content);
  const rows = await drained(source);
  return {
    names: source.header.cells,
    cells: rows.map(({ cells }) => cells),
    lines: rows.map(({ line }) => line),
  };
}

it('reads what JSON.parse reads, whichever members an object has and in whatever order', async () => {
  const value = fc.oneof(
    fc.string({ unit: 'binary' }),
    fc.string(),
    fc.integer(),
    fc.constantFrom(true, false, null),
  );
  const object = fc.dictionary(fc.constantFrom('a', 'ab', 'é', '"', ''), value);
  const check = async (objects: Record<string, unknown>[], indent: number) => {
    const { names, cells } = await tableOf(JSON.stringify(objects, null, indent));
    expect(names).toEqual([...new Set(objects.flatMap(Object.keys))]);
    expect(cells).toEqual(objects.map((each) => names.map((name) => String(each[name] ?? ''))));
  };
  await fc.assert(fc.asyncProperty(fc.array(object), fc.nat(2), check), { seed: 1 });
});

const RECORD =
  '{"id":12345678901234567890.10,\n"é":"\\u00e9\\"ü","n":{"a":[1,{"a":null}],"b":true},"exp":-1.50E-2}';

it('keeps digits, texts and lines wherever a piece of the file ends', async () => {
  const cells = ['12345678901234567890.10', 'é"ü', 'array', 'true', '-0.0150'];
  for (let within = 0; within <= RECORD.length + 4; within++) {
    expect(await tableOf(`${' '.repeat(2 ** 16 - within)}${RECORD}\n${RECORD}`)).toEqual({
      names: ['id', 'é', 'n.a', 'n.b', 'exp'],
      cells: [cells, cells],
      lines: [1, 3],
    });
  }
});

it('refuses an object with one changed character exactly if JSON.parse does', async () => {
  const isRead = (read: () => unknown) =>
    (async () => read())().then(
      () => true,
      () => false,
    );
  for (let at = 0; at < RECORD.length; at++) {
    for (const char of ['', ...'"\\,:}]0.e-\t/']) {
      const text = `[${RECORD.slice(0, at)}${char}${RECORD.slice(at + 1)}]`;
      expect(await isRead(() => sourceOf(text)), text).toBe(await isRead(() => JSON.parse(text)));
    }
  }
});

it('says that a file is cut short wherever it ends within an object', async () => {
  const bytes = Buffer.from(RECORD);
  for (let end = 1; end < bytes.length; end++) {
    await expect(sourceOf(bytes.subarray(0, end))).rejects.toThrow('line 1: the file is cut short');
  }
});

const objectOfLength = (bytes: number) => `{"a":"${'x'.repeat(bytes - 8)}"}`;
const nested = (levels: number) => `{"a":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}}`;

it('reads an object of 1 MiB, and one of 32 levels', async () => {
  expect((await tableOf(`{}\n${objectOfLength(2 ** 20)}\n${nested(32)}`)).lines).toEqual([1, 2, 3]);
});

it.each([
  ['the object is malformed at its character 10', '{"é":"ü",}'],
  ['the object is malformed at its character 7', '{"a":01}'],
  ['the object is malformed at its character 6', '{"a":"\\x"}'],
  ['the object has a member twice', '{"a":1,"b":2,"a":1}'],
  ['the object has a member twice', '{"a":null,"\\u0061":1}'],
  ['the object has a member twice', '{"n":{"a":1},"n.a":1}'],
  ['the name of a member is longer than 256 characters', `{"${'n'.repeat(257)}":1}`],
  ['the object exceeds 1 MiB or 32 levels', objectOfLength(2 ** 20 + 1)],
  ['the object exceeds 1 MiB or 32 levels', nested(33)],
  ['the object is not UTF-8', Buffer.from('{"a":["\xe9"]}', 'latin1')],
  ['the object is not UTF-8', Buffer.from('{"a":"\x95\\","b":1}', 'latin1')],
])('says after a good line that %s', async (reason, object) => {
  const content = Buffer.concat([Buffer.from('{"a":1,"b":2}\n'), Buffer.from(object)]);
  await expect(sourceOf(content)).rejects.toThrow(`line 2: ${reason}`);
});

it('an empty object is a bad row, and not a filler', async () => {
  const fields = { id: { type: 'string' } } as const;
  const schema = defineSchema({ name: 't', version: 1, absence: 'vote', key: ['id'], fields });
  await expect(readSource(schema, await sourceOf('{"id":"a"}\n{}'))).rejects.toThrow('is empty');
});

it.each([
  { data: items },
  { tags: [1], errors: [], data: { items }, account: 7, total: 1, has_more: false, links: { next: null } },
])('the only array of objects holds the records of %j', async (json) => {
  expect((await tableOf(JSON.stringify(json))).cells).toEqual([['1', 'EUR']]);
});

it('the members beside an array that no dialect names get a notice too', async () => {
  expect(await noticesOf({ day: 4, items }, null)).toEqual([expect.stringContaining('"day"')]);
});

it.each([
  [{ data: items, more: { rows: items } }, '"data" and "more.rows" may each hold the records'],
  [{ data: [{ id: 'x'.repeat(600_000) }, { id: 'y'.repeat(600_000) }], late: items }, '"data" and "late"'],
  [{ data: items, has_more: true }, '"has_more" suggests'],
  [{ links: { next: '/2' }, data: items }, '"links.next" suggests'],
  [{ balances: { items, total: 2 } }, '"balances.total" suggests'],
  [{ charges: items, total_charges: 2 }, '"total_charges" suggests'],
  [{ data: items, total: 2 }, 'declare "array": "data"'],
  [{ data: [...items, ...items], total_pages: 2 }, '"total_pages" suggests'],
])('a wrapper with a second table or further pages is refused (%#)', async (json, reason) => {
  await expect(sourceOf(JSON.stringify(json))).rejects.toThrow(reason);
});

it.each([
  '"continuationToken": "a1"',
  '"nextPageToken": "a1"',
  '"PaginationToken": "a1"',
  '"@odata.nextLink": "/2"',
  '"LastEvaluatedKey": { "id": { "S": "a1" } }',
  '"Marker": "a1"',
  '"offset": "itr1/rec1"',
  '"offset": 100',
  '"page": 2',
  '"meta": { "last_page": 3 }',
  '"done": false',
  '"isLast": false',
  '"numFound": 2',
  '"__count": "2"',
  '"total_payments": 2',
  '"count": 2.0',
  '"credits": { "total_count": 2 }',
])('a page with %s is refused', async (member) => {
  const text = `{ "data": ${JSON.stringify(items)}, ${member} }`;
  await expect(sourceOf(text)).rejects.toThrow('suggests that the file has only a part of the table');
});

it.each([
  '"total_amount": 1500',
  '"totalDebit": "1500"',
  '"totals": { "balance": 1500 }',
  '"total": 1500.00',
  '"country": 276, "counterparty": 4711, "account": 4711',
  '"continuationToken": null, "has_more": false, "next": "", "done": true',
  '"page": 1, "per_page": 100, "offset": 0, "total_pages": 1, "total": 1',
  '"utc_offset": 60',
])('a whole table with %s is read', async (member) => {
  const { header } = await sourceOf(`{ "data": ${JSON.stringify(items)}, ${member} }`);
  expect(header.cells).toEqual(expect.arrayContaining(Object.keys(items[0]!).slice(0, 1)));
});

it('a record with an array of objects is no wrapper', async () => {
  const record = JSON.stringify({ ref: 'A', items });
  const fields = { ref: { type: 'string' } } as const;
  const schema = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['ref'], fields });
  for (const options of [{ schema }, { columnNames: ['ref'] }]) {
    expect((await sourceOf(record, options)).header.cells).toEqual(['ref', 'items']);
  }
  expect((await tableOf(`${record}\n${record}`)).names).toEqual(['ref', 'items']);
});
