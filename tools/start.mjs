// `npm start`: reconciles seven real copies of one table, one of them falsified, and compares with naive broadcast.
import { spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { writeSnapshots } from '../examples/bank-branches/snapshots.mjs';

process.chdir(resolve(import.meta.dirname, '..'));
const example = join('examples', 'bank-branches');
const files = writeSnapshots(join(example, 'data'));
const args = [
  'reconcile',
  ['--schema', join(example, 'schema.json')],
  ['--adversary', 'bank-4=falsify'],
  '--baseline',
  ['--seed', '1'],
  ['--out', 'out'],
].flat();

console.log(`$ npx concordat ${args.join(' ')} ${join(example, 'data', '*.csv')}`);
const { status } = spawnSync(process.execPath, [join('dist', 'cli', 'main.js'), ...args, ...files], {
  stdio: 'inherit',
});
process.exitCode = status ?? 1;
