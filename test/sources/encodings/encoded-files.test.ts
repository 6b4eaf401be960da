import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { concordat, refusal } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

const fields = { id: { type: 'string' }, city: { type: 'string' } };
const schema = { name: 'cities', version: 1, absence: 'vote', key: ['id'], fields };
const CSV = 'id,city\nA,Łódź\n';
const JSON_LINES = '{"id":"A","city":"Łódź"}\n';
const in1250 = (text: string) => Buffer.from(text.replace('Łódź', '\xa3\xf3d\x9f'), 'latin1');
const inUtf16 = (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le');

folder.write('schema.json', schema);
folder.write('clean.csv', CSV);
const run = (...args: string[]) => concordat(folder.path, ...args);

async function expectAgreement(file: string, ...options: string[]): Promise<void> {
  const { code, stderr } = await run(
    'reconcile',
    '--seed=1',
    '--max-breaks=0',
    ...options,
    'clean.csv',
    file,
  );
  expect(code, stderr).toBe(0);
  expect(folder.text('out/reconciled.csv')).toContain('A,Łódź');
}

describe.each([
  ['--key', 'id'],
  ['--schema', 'schema.json'],
])('under %s', (...way) => {
  it.each([
    ['polish.csv', in1250(CSV)],
    ['polish.csv.gz', gzipSync(in1250(CSV))],
    ['polish.jsonl', in1250(JSON_LINES)],
  ])(
    '%s is refused until --encoding names its code page, which spares the file in UTF-8',
    async (file, bytes) => {
      folder.write(file, bytes);
      expect(refusal(await run('reconcile', ...way, 'clean.csv', file), 2)).toMatch(/not UTF-8.*--encoding/);
      await expectAgreement(file, ...way, '--encoding', 'cp1250');
    },
  );

  it.each([
    ['marked.csv', inUtf16(CSV)],
    ['marked.jsonl', inUtf16(JSON_LINES).swap16()],
  ])('the byte-order mark of %s decides', async (file, bytes) => {
    folder.write(file, bytes);
    await expectAgreement(file, ...way);
  });
});

it('inference puts --encoding into the dialects of the files that need it', async () => {
  folder.write('polish.csv', in1250(CSV));
  const { stdout } = await run('schema', 'infer', '--encoding', 'windows-1250', 'clean.csv', 'polish.csv');
  expect(JSON.parse(stdout).dialects).toEqual({ polish: { encoding: 'windows-1250' } });
});

it('a streamed file is refused with the line of its first invalid byte', async () => {
  const rows = Array.from({ length: 9000 }, (_, i) => `${i},Bern\r\n`).join('');
  folder.write('long.csv', in1250(`id,city\r\n${rows}A,Łódź\r\n`));
  const check = (...options: string[]) => run('check', '--schema', 'schema.json', ...options, 'long.csv');
  expect((await check()).stdout).toContain('long.csv:9002: the text is not UTF-8');
  expect((await check('--encoding', 'windows-1250')).stdout).toContain('9,001 records');
});

it('a schema, a dialect and the description of a source may be in UTF-16 with a mark', async () => {
  folder.write('wide.json', inUtf16(JSON.stringify(schema)));
  folder.write('export.dat', in1250(CSV));
  folder.write('north.source.json', inUtf16('{ "from": "export.dat" }'));
  folder.write('north.dialect.json', inUtf16('{ "encoding": "windows-1250" }'));
  await expectAgreement('north.source.json', '--schema', 'wide.json');
});
