import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, posix } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../cli/built.js';

/** Runs the check of dependencies on a source tree with these files, and returns the problems that it prints. */
function problemsIn(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'concordat-layers-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, code] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), code);
  }
  const script = join(ROOT, 'tools/check-layers.mjs');
  const { status, stderr } = spawnSync(process.execPath, [script, folder], { encoding: 'utf8' });
  expect(status).toBe(stderr === '' ? 0 : 1);
  return stderr;
}

it('accepts an import of a lower layer', () => {
  expect(problemsIn({ 'data/a.ts': "import { b } from '../crypto/b.js';", 'crypto/b.ts': '' })).toBe('');
});

it.each([
  ['an import', "import {\n  b,\n} from '../sim/b.js';"],
  ['an import of a type', "import type { B } from '../sim/b.js';"],
  ['a re-export', "export * from '../sim/b.js';"],
  ['a dynamic import', "export const load = () => import('../sim/b.js');"],
])('refuses %s of the simulator by the node', (_, code) => {
  expect(problemsIn({ 'node/a.ts': code, 'sim/b.ts': '' })).toContain('node must not depend on sim');
});

it('refuses a cycle of files', () => {
  const files = { 'data/a.ts': "import './b.js';", 'data/b.ts': "import './a.js';" };
  expect(problemsIn(files)).toContain('cycle: data/a.ts → data/b.ts → data/a.ts');
});

it.each([
  ['data/a', 'data/b'],
  ['node/records', 'node/service'],
  ['extensions/zk/prover', 'extensions/zk/tools'],
  ['protocol/model/draft', 'protocol/model/seal'],
])('refuses a cycle between the folders %s and %s, although no files form one', (first, second) => {
  const importOf = (from: string, to: string) => `import '${posix.relative(from, to)}/used.js';`;
  const files = {
    [`${first}/registry.ts`]: importOf(first, second),
    [`${first}/used.ts`]: '',
    [`${second}/registry.ts`]: importOf(second, first),
    [`${second}/used.ts`]: '',
  };
  expect(problemsIn(files)).toBe(`cycle: ${first} → ${second} → ${first}\n`);
});

it.each([
  ['protocol/model/draft', 'protocol/wire'],
  ['protocol/steps/escrow', 'protocol/steps/agree'],
  ['protocol/steps/resolve', 'protocol/bank'],
])('lets %s be imported by %s, but not the reverse', (lower, higher) => {
  const importing = (from: string, to: string) =>
    problemsIn({ [`${from}/a.ts`]: `import '${posix.relative(from, to)}/b.js';`, [`${to}/b.ts`]: '' });
  expect(importing(higher, lower)).toBe('');
  expect(importing(lower, higher)).toContain('which comes later in the protocol');
});

it('refuses a further folder in the protocol', () => {
  expect(problemsIn({ 'protocol/tasks/a.ts': '' })).toContain('lies in no part of the protocol');
});

it.each([
  ['node/extensions.ts', 'import', true],
  ['cli/program.ts', 'import', true],
  ['extensions/ledger/cli/a.ts', 'import', true],
  ['node/bank/types.ts', 'import type', true],
  ['node/bank/types.ts', 'import', false],
  ['node/service/a.ts', 'import type', false],
  ['extensions/temporal/a.ts', 'import', false],
])('decides whether %s may %s from an extension: %s', (file, keyword, isAllowed) => {
  const path = posix.relative(posix.dirname(file), 'extensions/ledger/b.js');
  const problems = problemsIn({ [file]: `${keyword} { B } from './${path}';`, 'extensions/ledger/b.ts': '' });
  const refusal = `${file}: imports extensions/ledger/b.ts, but must not know the extension ledger\n`;
  expect(problems).toBe(isAllowed ? '' : refusal);
});

it('refuses an extension that it does not list', () => {
  expect(problemsIn({ 'extensions/other/a.ts': '' })).toContain('"extensions" is not a layer');
});

it('keeps the paths of stored results to their owner and to backups', () => {
  const problemsOf = (file: string, folder: string) =>
    problemsIn({ [file]: `import '${folder}/folders.js';`, 'node/results/folders.ts': '' });
  expect(problemsOf('node/results/a.ts', '.')).toBe('');
  expect(problemsOf('node/backup/a.ts', '../results')).toBe('');
  expect(problemsOf('node/bank/a.ts', '../results')).toContain('must ask node/results');
  expect(problemsOf('cli/a.ts', '../node/results')).toContain('must ask node/results');
});

it.each([
  ['node/bank/a.ts', 'index', true],
  ['node/bank/a.ts', 'row-store', false],
  ['node/backup/a.ts', 'row-store', false],
  ['node/reconciliation/job.ts', 'result-writer', true],
  ['node/reconciliation/a.ts', 'result-writer', false],
])('judges an import by %s of the module %s of results', (file, name, isAllowed) => {
  const target = `node/results/${name}.ts`;
  const problems = problemsIn({ [file]: `import type { A } from '../results/${name}.js';`, [target]: '' });
  expect(problems).toBe(isAllowed ? '' : `${file}: imports ${target}, but must ask node/results/index.ts\n`);
});

it('refuses a report that starts a run', () => {
  const files = { 'report/a.ts': "import '../virtual/run-locally.js';", 'virtual/run-locally.ts': '' };
  expect(problemsIn(files)).toContain('must only describe a run');
});

it('refuses an import of the node by the core of replication', () => {
  const files = { 'extensions/replication/core/a.ts': "import '../../../node/b.js';", 'node/b.ts': '' };
  expect(problemsIn(files)).toContain('replication must not depend on node');
});

it('refuses a module of Node.js that the simulator reaches through another layer', () => {
  const files = { 'sim/a.ts': "import '../report/b.js';", 'report/b.ts': "import 'node:fs';" };
  expect(problemsIn(files)).toContain('report/b.ts: imports node:fs, but must run in a browser');
});

it('refuses entries of its own lists that select nothing', () => {
  const project = mkdtempSync(join(tmpdir(), 'concordat-layers-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const script = join(project, 'tools/check-layers.mjs');
  cpSync(join(ROOT, 'tools/check-layers.mjs'), script);
  mkdirSync(join(project, 'src/cli'), { recursive: true });
  writeFileSync(join(project, 'src/cli/program.ts'), '');

  const { status, stderr } = spawnSync(process.execPath, [script], { encoding: 'utf8' });
  expect(status).toBe(1);
  expect(stderr).toContain('sources/changes/: is listed in check-layers.mjs, but has no source file');
  expect(stderr).toContain('cli/program.ts: may import an extension, but imports none');
  expect(stderr).not.toMatch(/^cli\/:/m);
});

it('refuses a GPL package outside zk', () => {
  expect(problemsIn({ 'node/a.ts': "import 'snarkjs';" })).toContain('imports the GPL package snarkjs');
});
