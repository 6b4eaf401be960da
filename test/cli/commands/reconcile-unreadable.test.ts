import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { concordat, refusal } from '../built.js';
import { SCHEMA, table, writeConsortium } from '../small-consortium.js';

let cwd: string;
let files: string[];
beforeEach(() => {
  cwd = mkdtempSync(`${tmpdir()}/concordat-unreadable-`);
  files = writeConsortium(cwd);
});
afterEach(() => rmSync(cwd, { recursive: true, force: true }));

const run = (...options: string[]) =>
  concordat(cwd, 'reconcile', '--schema', 'schema.json', '--seed', '1', ...options, ...files);
const put = (name: string, content: string | Uint8Array): void => writeFileSync(join(cwd, name), content);
const schemaWith = (changes: object): string => JSON.stringify({ ...SCHEMA, ...changes });

describe('an input that cannot be read ends with 2, one line, and no output', () => {
  const refused = async (...options: string[]): Promise<string> => {
    const line = refusal(await run(...options), 2);
    expect(readdirSync(cwd).filter((name) => name.startsWith('out'))).toEqual([]);
    return line;
  };

  it('a missing file', async () => {
    files[1] = 'bank-9.csv';
    expect(await refused()).toBe('bank-9.csv: no such file or directory');
  });
  it('a directory', async () => {
    mkdirSync(join(cwd, 'dir.csv'));
    files[1] = 'dir.csv';
    expect(await refused()).toMatch(/^dir.csv: it is a directory: .* export one file$/);
  });
  it('an empty file', async () => {
    put('bank-2.csv', '');
    expect(await refused()).toBe('bank-2.csv: the file is empty');
  });
  it('a short row, with its line', async () => {
    put('bank-2.csv', table({ 3: ['4', 'Owner 4'] }));
    expect(await refused()).toBe(
      'bank-2.csv:5: the row has 2 cells, the header has 3; --skip-bad-rows leaves such rows out, as if the bank did not know them',
    );
  });
  it('a long row, with its line', async () => {
    put('bank-2.csv', table({ 3: ['4', 'Owner 4', '1.00', 'more'] }));
    expect(await refused()).toBe(
      'bank-2.csv:5: the row has 4 cells, the header has 3; if a cell contains ",", enclose it as in "a,b"; --skip-bad-rows leaves such rows out, as if the bank did not know them',
    );
  });
  it('a value of the wrong type, with its line and column', async () => {
    put('bank-2.csv', table({ 3: ['4', 'Owner 4', '1,5'.replace(',', '.555')] }));
    expect(await refused()).toMatch(/^bank-2\.csv:5:balance: /);
  });
  it('a value with a terminal escape sequence', async () => {
    put('bank-2.csv', table({ 3: ['\u001b[2J', 'Owner 4', '1.00'] }));
    expect(await refused()).toMatch(/^bank-2\.csv:5:id: /);
  });
  it('a duplicate key, with both lines', async () => {
    put('bank-2.csv', table({ 3: ['2', 'Owner 4', '1.00'] }));
    expect(await refused()).toBe(
      'bank-2.csv:3: line 5 has the key "2" too, and differs; --skip-bad-rows leaves such rows out, as if the bank did not know them; 1 more fault, which npx --no concordat check --schema schema.json bank-1.csv bank-2.csv bank-3.csv bank-4.csv lists',
    );
  });
  it('a missing column, with the names that were looked for', async () => {
    put('bank-2.csv', table().replace('owner', 'holder'));
    expect(await refused()).toContain(
      'bank-2.csv:1: no column for "owner" (looked for "owner"); if "owner" is among the unused columns ("holder")',
    );
  });
  it('a quote that is never closed, with its line', async () => {
    put('bank-2.csv', `${table()}41,"Owner\n`);
    expect(await refused()).toBe('bank-2.csv:42: a quoted cell opens here and does not end');
  });
  it('a schema that is not JSON, with line and column', async () => {
    put('schema.json', '{\n  "name": "x",\n}');
    expect(await refused()).toBe('schema.json:2:14: not JSON: a comma must not come before "}": remove it');
  });
  it('a schema that is not UTF-8', async () => {
    put('schema.json', Buffer.from('{"name": "Zürich"}', 'latin1'));
    expect(await refused()).toBe('schema.json: the file is not UTF-8');
  });
  it('an invalid schema, with the path of the mistake', async () => {
    put('schema.json', JSON.stringify({ ...SCHEMA, key: ['nothing'] }));
    expect(await refused()).toBe('schema.json:1:59: schema at key[0]: "nothing" is not a field');
  });
  it.each([
    ['[]', '1:1: schema: is not an object'],
    ['null', '1:1: schema: is not an object'],
    ['\n "text"', '2:2: schema: is not an object'],
    ['{}', '1:1: schema at name: is missing'],
    ['{"name": 7}', '1:2: schema at name: is not a string'],
    [schemaWith({ absence: 'maybe' }), '1:32: schema at absence: is none of "vote", "abstain"'],
    [schemaWith({ key: 'id' }), '1:52: schema at key: is not a list'],
    [schemaWith({ fields: { id: [] } }), /schema at fields\.id: is not an object$/],
    [schemaWith({ fields: { id: { type: 'number' } } }), /schema at fields\.id\.type: is none of "integer"/],
    [schemaWith({ fields: { id: { type: 'integer', hue: 1 } } }), /at fields\.id\.hue: is unknown$/],
  ])('a schema that is %s, in words and with the place', async (text, reason) => {
    put('schema.json', text);
    const line = await refused();
    if (typeof reason === 'string') expect(line).toBe(`schema.json:${reason}`);
    else expect(line).toMatch(reason);
    expect(line).toMatch(/^schema\.json:\d+:\d+: schema/);
  });
  it('an unknown adversary, with the nearest name', async () =>
    expect(await refused('--adversary', 'bank-2=falsfy')).toMatch(/"falsfy"; did you mean "falsify"/));
  it('more faults than the number of files tolerates', async () =>
    expect(await refused('--faults', '2')).toBe(
      '4 files for 2 Byzantine banks: tolerating F of them takes 3F + 1 files, here 7',
    ));
});
