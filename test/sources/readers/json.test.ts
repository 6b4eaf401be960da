import { afterAll, expect, it } from 'vitest';
import { defineDialect, openSource } from '../../../src/sources/index.js';
import { noticeText } from '../../../src/sources/notice.js';
import { Folder } from '../../cli/folder.js';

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
