// `node tools/install.mjs SET…`: installs heavy packages that `npm ci` leaves out. Each folder of tools/packages is a set with
// its own lock file, and CONTRIBUTING.md says what needs it. If a set is installed already, nothing is fetched.
//
// A set is installed in a hidden folder of node_modules, and each of its direct packages is linked into node_modules. Peer
// dependencies such as TypeScript and vitest are not installed again: a package finds the project's copy above its folder.
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

const ROOT = resolve(import.meta.dirname, '..');
const SETS = join(ROOT, 'tools/packages');
const SET_FILES = ['package.json', 'package-lock.json', '.npmrc'];

/** Runs `npm ci` in `target` on a copy of the set's files, unless the same files were installed there before. */
function install(name, target) {
  const stamp = join(target, 'installed');
  const contents = SET_FILES.map((file) => readFileSync(join(SETS, name, file), 'utf8')).join('');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === contents) return;

  console.log(`Installing the packages of tools/packages/${name}.`);
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  for (const file of SET_FILES) copyFileSync(join(SETS, name, file), join(target, file));
  // A shell finds npm on every platform.
  const { status } = spawnSync('npm ci --no-audit --no-fund', { cwd: target, shell: true, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
  writeFileSync(stamp, contents);
}

/** Links a set's packages into node_modules. `npm install` removes such links, so each run creates them again. */
function link(target) {
  const { dependencies } = JSON.parse(readFileSync(join(target, 'package.json'), 'utf8'));
  for (const name of Object.keys(dependencies)) {
    const place = join(ROOT, 'node_modules', name);
    rmSync(place, { recursive: true, force: true });
    mkdirSync(dirname(place), { recursive: true });
    symlinkSync(relative(dirname(place), join(target, 'node_modules', name)), place, 'junction');
  }
}

const known = readdirSync(SETS).filter((name) => existsSync(join(SETS, name, 'package.json')));
const names = process.argv.slice(2);
if (names.length === 0 || names.some((name) => !known.includes(name))) {
  console.error(`usage: node tools/install.mjs SET…, where the sets are ${known.join(', ')}`);
  process.exit(2);
}
for (const name of names) {
  const target = join(ROOT, 'node_modules', `.${name}`);
  install(name, target);
  link(target);
}
