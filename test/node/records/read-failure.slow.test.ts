import { rmSync, utimesSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { checkLineEnd, readRecords } from '../../../src/node/records/data-source.js';
import { describeReadFailure } from '../../../src/node/records/read-failure.js';
import { defineDialect } from '../../../src/sources/dialects/define-dialect.js';
import { Folder } from '../../cli/folder.js';
import { expectedTable, OperatedWorld, SCHEMA } from '../setup/operated-world.js';

/** Returns the path of a file with this content, or of a missing one. */
function fileWith(name: string, content: string | Buffer | null): string {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  if (content !== null) writeFileSync(folder.at(name), content);
  return folder.at(name);
}

const positions = { id: [1, 2] };
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

it.each<[string, string | Buffer, object, boolean | null]>([
  ['lf.csv', 'id\n1\n', {}, true],
  ['cr.csv', 'id\r1\r', {}, true],
  ['dos.csv', 'id\r\n1\r\n\x1a', {}, true],
  ['cut.csv', 'id\n1', {}, false],
  ['percent.csv', 'id\n1%', {}, false],
  ['little-endian.csv', utf16('id\n1\n'), {}, true],
  ['big-endian.csv', utf16('id\n1\n').swap16(), {}, true],
  ['cut-utf16.csv', utf16('id\n1'), {}, false],
  ['whole.csv.gz', gzipSync('id\n1\n'), {}, true],
  ['cut.csv.gz', gzipSync('id\n1'), {}, false],
  ['cut.dat', '11\n12', { fixedWidth: { positions } }, false],
  ['ebcdic.dat', Buffer.of(0xf1, 0xf1, 0x15), { fixedWidth: { positions, ebcdic: '037' } }, true],
  ['cut-ebcdic.dat', Buffer.of(0xf1, 0xf1), { fixedWidth: { positions, ebcdic: '037' } }, false],
  ['records.dat', '1112', { fixedWidth: { positions, recordLength: 2 } }, null],
  ['empty.csv', '', {}, null],
  ['rows.json', '[]', {}, null],
  ['rows.parquet', 'PAR1', {}, null],
  ['statement.sta', '-', {}, null],
])('%s is refused only if it has lost its final line end', async (name, content, json, hasLineEnd) => {
  const table = { bank: 'a', file: fileWith(name, content), dialect: defineDialect(json), declaredIn: null };
  expect(await checkLineEnd(table, { bank: 'a' })).toBe(hasLineEnd);
  const checking = checkLineEnd(table, { bank: 'a', hadLineEnd: true });
  if (hasLineEnd === false) await expect(checking).rejects.toThrow('"data.allowMissingLineEnd"');
  else expect(await checking).toBe(hasLineEnd);
});

it.each([
  ['is missing', null, {}],
  ['is too old', 'id,balance,fee\n', { maxAgeSeconds: 60 }],
  ['is empty', '', {}],
  ['seems cut short', 'id,balance,fee\n777,1', {}],
  ['lacks a column', '777,1,1\n', {}],
  ['has an invalid row', 'id,balance,fee\n1,x777,1\n', {}],
  ['repeats a row', 'id,balance,fee\n777,1,1\n777,1,1\n', {}],
  ['has unread lines', 'Fuel,-777.00\nid,balance,fee\n1,1,1\n', {}],
  ['is malformed', 'id,balance,fee\n"777,1,1\n', {}],
  ['dialect is invalid', 'id,balance,fee\n', { dialect: { constants: { x777: '' } } }],
])('the log says "%s", and quotes nothing', async (words, content, data) => {
  const source = fileWith('export.csv', content);
  if (content !== null) utimesSync(source, 1, 1);
  const settings = { bank: 'a', data: { source, maxAgeSeconds: null, ...data }, hadLineEnd: true };
  const error = await readRecords(settings, { schema: parseSchema(SCHEMA), proofs: null }, 0).catch(
    (each) => each,
  );
  expect(describeReadFailure(error, false).reason).toContain(words);
  expect(describeReadFailure(error, false).reason).not.toContain('777');
});

it('a node refuses a cut export after a restart or a restore, until it is complete or the operator allows it', async () => {
  const world = await OperatedWorld.create('a');
  const cutExport = () => world.write('export.csv', 'id,balance,fee\n1,225,15');
  await world.runOnce(['a'], 0);
  cutExport();
  await world.command('node backup ./a.tgz --config ./a/node.json');
  await world.command('node restore ./a.tgz --out ./restored');
  // The original must remember by its state alone, and the restored node by its results.
  rmSync(world.at('a/results/000000/epoch.json'));
  for (const node of ['a', 'restored'])
    expect(await world.command(`node check --config ./${node}/node.json`, 2)).toContain(
      'allowMissingLineEnd',
    );
  await world.start('a');
  world.write('a/results/000000/epoch.json', world.text('restored/results/000000/epoch.json'));
  world.request('a');
  await world.said('a', 'records unreadable');
  world.exportFor(1);
  await world.sealed('a', 1);
  expect(await world.sealedTable('a', 1)).toBe(expectedTable(1));
  await world.halt();

  const { data } = JSON.parse(world.text('a/node.json'));
  world.alter('a/node.json', { data: { ...data, allowMissingLineEnd: true } });
  cutExport();
  await world.start('a', { once: true });
  await world.nodes.get('a')!.ended;
  expect(await world.sealedTable('a', 2)).toBe('id,balance,fee\n1,2.25,0.15\n');
  world.alter('a/node.json', { data });
  await world.command('node check --config ./a/node.json');
});

it('a node notes an export that has not been written since the last seal, without a warning', async () => {
  const world = await OperatedWorld.create('a');
  await world.runOnce(['a'], 0);
  await world.start('a');
  world.request('a');
  await world.sealed('a', 1);
  expect(await world.pageOf('a')).toContain('The export has not been written since the last seal');
  await world.halt();
  await world.runOnce(['a'], 2);
  const notes = world.lines.filter(({ msg }) => msg === 'export not rewritten');
  expect(notes).toMatchObject([{ epoch: 1, level: 30 }]);
});
