import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { RELEASES } from '../formats/releases.js';

const FOLDER = join(ROOT, 'examples/verifier');

it('the second verifier imports only its own files, noble and cborg, and reads files with Node.js', () => {
  const sources = readdirSync(FOLDER).filter((name) => name.endsWith('.mjs'));
  const imports = sources.flatMap(
    (name) => readFileSync(join(FOLDER, name), 'utf8').match(/(?<=from ')[^']+/g) ?? [],
  );
  expect(imports.filter((path) => !/^(\.\/\w+\.mjs$|@noble\/|cborg$)/.test(path))).toEqual(['node:fs']);
});

it.each([
  ['history manifest.json seal-0.json seal.json successors/1.succession.json', 0, '"lastEpoch": 1'],
  ['receipt manifest.json receipt.json successors/1.succession.json', 0, '"balance": "7.00"'],
  ['seal manifest.json seal.json', 1, 'another manifest'],
  ['seal manifest.json missing.json', 2, 'missing.json'],
  ['--help', 2, 'Usage'],
  ['manifest ../proofs/manifest.json', 3, 'proofs'],
])('on the files of real nodes, its command `%s` exits with %i', (line, code, text) => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [join(FOLDER, 'main.mjs'), ...line.split(' ')],
    {
      cwd: join(RELEASES.at(-1)!.folder, 'private'),
      encoding: 'utf8',
    },
  );
  expect([status, stdout + stderr]).toEqual([code, expect.stringContaining(text)]);
});
