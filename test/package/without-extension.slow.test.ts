import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { writeConsortium } from '../cli/small-consortium.js';

/** The only sources that are edited: the hosts' lists, and the entry points with their public types. */
const REGISTRATIONS = [
  'node/extensions.ts',
  'cli/program.ts',
  'node/index.ts',
  'node/bank/types.ts',
  'testing/types.ts',
];

const FOUR_NODES = `
import { defineSchema } from 'concordat';
import { createTestConsortium } from 'concordat/testing';

const fields = { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } };
const schema = defineSchema({ name: 'accounts', version: 1, key: ['account'], absence: 'vote', fields });
const records = [{ account: 1, balance: '12.50' }];
const consortium = await createTestConsortium({ schema, banks: ['a', 'b', 'c', 'd'], records });
const { rows } = await consortium.runEpoch();
for await (const { account, balance } of rows) console.log(\`\${account} \${balance}\`);
await consortium.close();
`;

/** Removes a file's imports of an extension, and the smallest entries and members that name it. */
function unregister(file: string, extension: string): void {
  const source = ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true);
  const isItsPath = (node: ts.Node) =>
    ts.isStringLiteral(node) && node.text.includes(`/extensions/${extension}/`);
  const importedNames = source.statements
    .filter(ts.isImportDeclaration)
    .filter(({ moduleSpecifier }) => isItsPath(moduleSpecifier))
    .flatMap(({ importClause }) => (importClause!.namedBindings as ts.NamedImports).elements)
    .map(({ name }) => name.text);
  const isEntry = (node: ts.Node): boolean =>
    ts.isImportDeclaration(node) ||
    ts.isExportDeclaration(node) ||
    ts.isPropertySignature(node) ||
    ts.isArrayLiteralExpression(node.parent) ||
    (ts.isPropertyAssignment(node) && ts.isVariableDeclaration(node.parent.parent));

  const entries = new Set<ts.Node>();
  const visit = (node: ts.Node): void => {
    if (isItsPath(node) || (ts.isIdentifier(node) && importedNames.includes(node.text))) {
      entries.add(ts.findAncestor(node, isEntry)!);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);

  let code = source.text;
  for (const { pos, end } of [...entries].reverse()) {
    code = code.slice(0, pos) + code.slice(end).replace(/^,/, '');
  }
  writeFileSync(file, code);
}

/** Copies the project without an extension. */
function copyWithout(extension: string): Folder {
  const copy = new Folder();
  onTestFinished(() => copy.remove());
  const settings = ['LICENSE', 'package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json'];
  const filter = (path: string) => !path.endsWith('node_modules');
  for (const name of ['src', 'tools', ...settings]) {
    cpSync(join(ROOT, name), copy.at(name), { recursive: true, filter });
  }
  // The build's record of its last run, in `.cache`, must not be shared.
  mkdirSync(copy.at('node_modules'));
  for (const name of readdirSync(join(ROOT, 'node_modules')).filter((each) => !each.startsWith('.'))) {
    symlinkSync(join(ROOT, 'node_modules', name), copy.at(`node_modules/${name}`), 'junction');
  }

  rmSync(copy.at(`src/extensions/${extension}`), { recursive: true });
  for (const file of REGISTRATIONS) unregister(copy.at(`src/${file}`), extension);
  // The playground shows PBFT and Raft beside reconciliation, so it goes with them.
  if (extension === 'replication') copy.write('tools/playground/build.mjs', '');
  return copy;
}

it.each(readdirSync(join(ROOT, 'src/extensions')))(
  'a copy without the extension %s has no type error, builds, and reconciles files and among nodes',
  { tags: 'long', timeout: 300_000 },
  (extension) => {
    const copy = copyWithout(extension);
    const run = (...args: string[]): string => {
      const { status, stdout, stderr } = spawnSync(process.execPath, args, {
        cwd: copy.path,
        encoding: 'utf8',
      });
      expect(status, stdout + stderr).toBe(0);
      return stdout;
    };

    const tsc = join(ROOT, 'node_modules/typescript-native/bin/tsc');
    run(tsc, '-p', 'tsconfig.build.json', '--noCheck', 'false', '--singleThreaded');
    run('tools/build.mjs', '--no-types');

    run('dist/cli/main.js', 'reconcile', '--schema', 'schema.json', ...writeConsortium(copy.path));
    run('dist/cli/main.js', 'verify', '--manifest', 'out/manifest.json', 'out/seal.json');
    expect(readFileSync(copy.at('out/reconciled.csv'), 'utf8')).toContain('8,Owner 8,7.50');
    expect(run(copy.write('nodes.mjs', FOUR_NODES))).toBe('1 12.50\n');
  },
);
