// Builds a copy of the project that has no replication, and reconciles with it.
import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import ts from 'typescript';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';

const copy = realpathSync(mkdtempSync(join(tmpdir(), 'concordat-without-jobs-')));
const at = (name: string): string => join(copy, name);
const read = (file: string): string => readFileSync(file, 'utf8');
const node = (...args: string[]): string =>
  execFileSync(process.execPath, args, { cwd: copy, encoding: 'utf8' });

const COPIED = [
  'src',
  'tools',
  'LICENSE',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'tsconfig.build.json',
];

/** The playground goes too, because it compares reconciliation with the replication engines. */
const REMOVED = ['src/replication/', 'src/cli/commands/playground.ts', 'tools/playground/'].map(at);

const isRemoved = (file: string): boolean => REMOVED.some((path) => file.startsWith(path));
const targetOf = (file: string, specifier: string): string =>
  resolve(dirname(file), specifier).replace(/\.js$/, '.ts');

/** Returns the only parts of a file that may be removed: imports, re-exports, fields, and the entries of constant tables. */
function possibleRegistrations(source: ts.SourceFile): ts.Node[] {
  return source.statements.flatMap((each): readonly ts.Node[] => {
    if (ts.isImportDeclaration(each) || ts.isExportDeclaration(each)) return [each];
    if (ts.isInterfaceDeclaration(each)) return each.members;
    if (ts.isClassDeclaration(each)) return each.members.filter(ts.isPropertyDeclaration);
    const value = ts.isVariableStatement(each) && each.declarationList.declarations[0]!.initializer;
    if (value && ts.isArrayLiteralExpression(value)) return value.elements;
    return value && ts.isObjectLiteralExpression(value) ? value.properties : [];
  });
}

function removeRegistrations(file: string): void {
  let text = read(file);
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest);
  const importedNames = new Set<string>();
  function usesJob(part: ts.Node): boolean {
    if (ts.isStringLiteral(part)) return isRemoved(targetOf(file, part.text));
    return ts.isIdentifier(part) ? importedNames.has(part.text) : part.forEachChild(usesJob) === true;
  }
  for (const { importClause } of source.statements.filter(ts.isImportDeclaration).filter(usesJob))
    for (const { name } of (importClause!.namedBindings as ts.NamedImports).elements)
      importedNames.add(name.text);
  for (const { pos, end } of possibleRegistrations(source).filter(usesJob).reverse())
    text = text.slice(0, pos) + text.slice(end).replace(/^,/, '');
  writeFileSync(file, text);
}

beforeAll(() => {
  const filter = (_: string, target: string): boolean => !target.endsWith('node_modules');
  for (const name of COPIED) cpSync(join(ROOT, name), at(name), { recursive: true, filter });
  for (const path of REMOVED) rmSync(path, { recursive: true });
  // The packages are linked one by one, because the build writes into `node_modules/.cache`.
  mkdirSync(at('node_modules'));
  for (const name of readdirSync(join(ROOT, 'node_modules')))
    if (!name.startsWith('.')) symlinkSync(join(ROOT, 'node_modules', name), at(`node_modules/${name}`));
  const build = at('tools/build.mjs');
  writeFileSync(build, read(build).replace("await import('./playground/build.mjs');", ''));

  for (const file of ts.sys.readDirectory(at('src'), ['.ts'])) {
    const { importedFiles } = ts.preProcessFile(read(file));
    if (importedFiles.some(({ fileName }) => isRemoved(targetOf(file, fileName)))) removeRegistrations(file);
  }
}, 120_000);

afterAll(() => rmSync(copy, { recursive: true }));

it('has no type error', () => {
  writeFileSync(at('tsconfig.check.json'), JSON.stringify({ extends: './tsconfig.json', include: ['src'] }));
  const args = ['node_modules/typescript-native/bin/tsc', '-p', 'tsconfig.check.json', '--singleThreaded'];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: copy, encoding: 'utf8' });
  expect(stdout + stderr).toBe('');
  expect(status).toBe(0);
}, 240_000);

it('builds, outvotes a wrong record, and verifies the result', () => {
  node('tools/build.mjs', '--no-types');
  const fields = { id: { type: 'string' }, name: { type: 'string', resolve: 'majority' } };
  writeFileSync(
    at('schema.json'),
    JSON.stringify({ name: 'clients', version: 1, absence: 'vote', key: ['id'], fields }),
  );
  const files = { 'a.csv': 'Wrong', 'b.csv': 'Right', 'c.csv': 'Right', 'd.csv': 'Right' };
  for (const [file, name] of Object.entries(files)) writeFileSync(at(file), `id,name\n1,${name}\n`);
  const concordat = (line: string): string => node('dist/cli/main.js', ...line.split(' '));

  concordat('reconcile a.csv b.csv c.csv d.csv --schema schema.json --out out');
  expect(read(at('out/reconciled.csv'))).toContain('1,Right');
  const verified = concordat(
    'verify out/seal.json --manifest out/manifest.json --result out/reconciled.csv --json',
  );
  expect(JSON.parse(verified)).toMatchObject({ valid: true, result: { rows: 1 } });
  expect(concordat('--help')).not.toMatch(/^ {2}(decide|compare)\b/m);
  node('dist/node/index.js');
}, 240_000);
