import { afterAll, expect, it } from 'vitest';
import { decode, encode } from '../../src/crypto/encoding/encoding.js';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { schemaCodec } from '../../src/data/schema/schema.js';
import { schemaToJson } from '../../src/data/schema/to-json.js';
import { readCsv } from '../../src/sources/index.js';
import { Folder } from '../cli/folder.js';
import { bySchema, inferred } from './layout/ways.js';

const folder = new Folder();
afterAll(() => folder.remove());

const tableOf = (account: string): string => `ref,account\nP-1,${account}\nP-2,54321\n`;
const filesOf = (account: string): string[] => [folder.write('a.csv', tableOf(account))];
const monday = await inferred(filesOf('71234'), ['ref']);

it.each(['01234', ' 01234', '-012', '(012)', '00', '+4930123456'])(
  'an inferred integer refuses a later %j',
  async (text) => {
    await expect(bySchema(filesOf(text), monday)).rejects.toThrow(/a\.csv:2.*leading zero or plus.*"string"/);
  },
);

it.each(['0', '10', '-1203'])('an inferred integer reads %s', async (account) => {
  expect((await bySchema(filesOf(account), monday))[0]).toContainEqual({ ref: 'P-1', account });
});

it('a written integer accepts padding', async () => {
  const written = { ...monday, fields: { ...monday.fields, account: { type: 'integer' } } };
  expect((await bySchema(filesOf('01234'), written))[0]).toContainEqual({ ref: 'P-1', account: '1234' });
});

it('the refusal reaches a bank that has only the manifest’s schema, and survives its export as JSON', () => {
  const { dialects: _, ...json } = monday;
  const received = decode(schemaCodec, encode(schemaCodec, parseSchema(json)));
  expect(() => readCsv(received, Buffer.from(tableOf('01234')), { file: 'b.csv' })).toThrow('leading zero');

  const exported = JSON.parse(JSON.stringify(schemaToJson(received)));
  expect(exported.fields.account).toMatchObject({ leadingZeros: 'refuse', normalise: [] });
  expect(parseSchema(exported).digest).toEqual(received.digest);
});
