import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freeAddresses } from '../node/service/world.js';
import { CONSUMERS, transpiled, typeErrors } from './consumer.js';
import { Installed } from './installed.js';

let project: Installed;
beforeAll(() => {
  project = new Installed();
});
afterAll(() => project.remove());

/** Makes a program fail if anything in it starts a process or listens for a signal. */
const GUARD = `
import childProcess from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';

const forbid = (what) => {
  console.error(what);
  process.exit(1);
};
for (const name of ['spawn', 'spawnSync', 'exec', 'execSync', 'execFile', 'execFileSync', 'fork'])
  childProcess[name] = () => forbid(name);
syncBuiltinESMExports();
process.on('newListener', (event) => String(event).startsWith('SIG') && forbid(event));
`;

function run(program: string, ...args: string[]) {
  project.write('guard.mjs', GUARD);
  const env = { ...process.env, CONCORDAT_PASSWORD: 'only for this test', NODE_NO_WARNINGS: '1' };
  const options = { cwd: project.directory, env, timeout: 280_000 };
  return promisify(execFile)(process.execPath, ['--import', './guard.mjs', program, ...args], options);
}

it('a strict TypeScript program takes a private consortium through its whole life', {
  timeout: 300_000,
}, async () => {
  const code = readFileSync(join(import.meta.dirname, 'whole-life.ts.txt'), 'utf8');
  const consumer = { options: { ...CONSUMERS.nodenext!.options, skipLibCheck: true }, onNode: true };
  expect(typeErrors(project, [project.write('life.ts', code)], consumer)).toEqual([]);
  const { stdout, stderr } = await run(
    project.write('life.mjs', transpiled(code)),
    ...(await freeAddresses(5)),
  );
  expect(stderr).toBe('');
  expect(stdout.trim().split('\n')).toEqual([
    '0: created, with a b c d',
    '1: joined, with a b c d e',
    '2: removed, with a b c e',
    '3: new schema, with a b c e',
    '4: withdrawn and rotated, with a b c e',
    '5: restored, with a c e',
  ]);
});

it('the example of the embedding tutorial creates four banks', async () => {
  const setup = join(project.root, 'examples/embedded/setup.mjs');
  const first = await run(setup);
  const { consortiumId } = JSON.parse(readFileSync(join(project.directory, 'west/manifest.json'), 'utf8'));
  expect(first).toEqual({ stdout: `created the consortium ${consortiumId}\n`, stderr: '' });
});
