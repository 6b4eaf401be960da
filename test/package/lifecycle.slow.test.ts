import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freeAddresses } from '../node/service/world.js';
import { CONSUMERS, typeErrors } from './consumer.js';
import { textOf } from './documents.js';
import { Installed } from './installed.js';

let project: Installed;
beforeAll(() => {
  project = new Installed();
});
afterAll(() => project.remove());

/**
 * Makes a program fail if anything in it starts a process or listens for a signal. The exceptions are the
 * process that copies a backup's stores, and the listener that keeps SIGUSR1 from opening the debugger.
 */
const GUARD = `
import childProcess from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';

const forbid = (what) => {
  console.error(what);
  process.exit(1);
};
for (const name of ['spawn', 'spawnSync', 'exec', 'execSync', 'execFile', 'execFileSync'])
  childProcess[name] = () => forbid(name);
const { fork } = childProcess;
childProcess.fork = (program, options) =>
  String(program).endsWith('/backup/snapshot-process.js') ? fork(program, options) : forbid('fork');
syncBuiltinESMExports();
process.on('newListener', (event) => /^SIG(?!USR1$)/.test(String(event)) && forbid(event));
`;

function run(program: string, ...args: string[]) {
  project.write('guard.mjs', GUARD);
  const env = { ...process.env, CONCORDAT_PASSWORD: 'only for this test', NODE_NO_WARNINGS: '1' };
  const options = { cwd: project.directory, env, timeout: 280_000 };
  return promisify(execFile)(process.execPath, ['--import', './guard.mjs', program, ...args], options);
}

/** Returns the casts, non-null assertions, uses of `any` and suppressed errors in a program. */
function escapesOfTypes(code: string): string[] {
  const found: string[] = code.match(/@ts-[\w-]+/g) ?? [];
  const visit = (node: ts.Node): void => {
    const isCast = ts.isAssertionExpression(node) && !ts.isConstTypeReference(node.type);
    if (isCast || ts.isNonNullExpression(node) || node.kind === ts.SyntaxKind.AnyKeyword) {
      found.push(node.getText());
    }
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile('program.mts', code, ts.ScriptTarget.Latest, true));
  return found;
}

describe('the example of a whole life', () => {
  const copies: string[] = [];
  const { options: strict } = CONSUMERS.nodenext!;
  beforeAll(() => {
    const folder = join(project.root, 'examples/lifecycle');
    for (const name of readdirSync(folder)) {
      copies.push(project.write(name, readFileSync(join(folder, name), 'utf8')));
    }
  });

  it('compiles strictly, without a cast', () => {
    const options = { ...strict, skipLibCheck: true, allowImportingTsExtensions: true };
    expect(copies).toHaveLength(4);
    expect(typeErrors(project, copies, { options, onNode: true })).toEqual([]);
    expect(copies.flatMap((file) => escapesOfTypes(readFileSync(file, 'utf8')))).toEqual([]);
    expect(escapesOfTypes('f(a as B, c!, [1] as const); let d: any;')).toEqual(['a as B', 'c!', 'any']);
  });

  it('mirrors every epoch at every bank, through all the changes', {
    tags: 'long',
    timeout: 300_000,
  }, async () => {
    const compilerOptions = { ...strict, noEmit: false, rewriteRelativeImportExtensions: true };
    for (const fileName of copies) {
      const { outputText } = ts.transpileModule(readFileSync(fileName, 'utf8'), {
        compilerOptions,
        fileName,
      });
      writeFileSync(fileName.replace(/mts$/, 'mjs'), outputText);
    }
    const { stdout, stderr } = await run('main.mjs', ...(await freeAddresses(5)));

    expect(stdout).toBe(textOf('test/package/lifecycle-output.txt'));
    expect(stderr).toBe('');
  });
});

it('the example of the embedding tutorial creates four banks', async () => {
  const example = (name: string) => readFileSync(join(project.root, 'examples/embedded', name), 'utf8');
  const onFreePorts = `address: ${JSON.stringify(await freeAddresses(4))}[i],`;
  project.write('schema.json', example('schema.json'));
  // Only the first bank derives its keystore's key at the default cost, because that takes seconds.
  const setup = example('setup.mjs')
    .replace(/address: .*/, onFreePorts)
    .replace('createKeys(own(bank))', 'createKeys({ ...own(bank), ...(i > 0 && { kdfCost: 10 }) })');
  const first = await run(project.write('setup.mjs', setup));
  const { consortiumId } = JSON.parse(readFileSync(join(project.directory, 'west/manifest.json'), 'utf8'));
  expect(first).toEqual({ stdout: `created the consortium ${consortiumId}\n`, stderr: '' });
});
