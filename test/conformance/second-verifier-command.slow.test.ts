import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { concordat, ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { RELEASES } from '../formats/releases.js';

const FOLDER = join(ROOT, 'examples/verifier');
const run = (cwd: string, line: string) =>
  spawnSync(process.execPath, [join(FOLDER, 'main.mjs'), ...line.split(' ')], { cwd, encoding: 'utf8' });

it('the second verifier imports only its own files and noble, and reads files with Node.js', () => {
  const sources = readdirSync(FOLDER).filter((name) => name.endsWith('.mjs'));
  const imports = sources.flatMap(
    (name) => readFileSync(join(FOLDER, name), 'utf8').match(/(?<=from ')[^']+/g) ?? [],
  );
  expect(imports.filter((path) => !/^(\.\/\w+\.mjs$|@noble\/)/.test(path))).toEqual(['node:fs']);
});

it.each([
  ['history manifest.json seal-0.json seal.json successors/1.succession.json', 0, '"lastEpoch": 1'],
  ['receipt manifest.json receipt.json successors/1.succession.json', 0, '"balance": "7.00"'],
  ['seal manifest.json seal.json', 1, 'another manifest'],
  ['seal manifest.json missing.json', 2, 'missing.json'],
  [
    'table manifest.json seal.json tree.bin reconciled.csv successors/1.succession.json',
    0,
    '"undecidedKeys"',
  ],
  ['--help', 2, 'Usage'],
  ['manifest ../proofs/manifest.json', 3, 'proofs'],
])('on the files of real nodes, its command `%s` exits with %i', (line, code, text) => {
  const { status, stdout, stderr } = run(join(RELEASES.at(-1)!.folder, 'private'), line);
  expect([status, stdout + stderr]).toEqual([code, expect.stringContaining(text)]);
});

it.each(['shared', 'guarded', 'private'])(
  'it accepts the table of a run under %s, and refuses a changed digit',
  async (profile) => {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    const fields = { id: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } };
    folder.write('schema.json', { name: 'accounts', version: 1, absence: 'abstain', key: ['id'], fields });
    // All banks agree on one key and dispute another, and each has a key of its own.
    for (const [i, bank] of [...'abcd'].entries())
      folder.write(`${bank}.csv`, `id,balance\n10,12.50\n9,${i}.00\n${i},1.00\n`);
    const reconcile = `reconcile a.csv b.csv c.csv d.csv --schema schema.json --profile ${profile} --out out`;
    const { stderr } = await concordat(folder.path, ...reconcile.split(' '));

    const line = 'table out/manifest.json out/seal.json out/tree.bin out/reconciled.csv';
    const accepted = run(folder.path, line);
    expect(accepted.status, stderr + accepted.stderr).toBe(0);
    expect(JSON.parse(accepted.stdout)).toMatchObject({ rows: 2, undecidedKeys: 4 });
    const table = readFileSync(folder.at('out/reconciled.csv'), 'utf8');
    folder.write('out/reconciled.csv', table.replace('12.50', '12.51'));
    expect(run(folder.path, line)).toMatchObject({ status: 1, stderr: expect.stringContaining('10.7.7') });
  },
);
