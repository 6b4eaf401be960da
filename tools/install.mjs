// `node tools/install.mjs [SET]`: installs a set of packages that `npm ci` leaves out, so that the first run stays small.
// Each folder of tools/packages is a set with its own lock file. The default set, `development`, has what only the slow
// tests and the tools need, and their npm scripts begin with this one. If the set is installed already, nothing is fetched.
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
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';

const ROOT = resolve(import.meta.dirname, '..');
const SETS = join(ROOT, 'tools/packages');
const SET_FILES = ['package.json', 'package-lock.json', '.npmrc'];

/** Runs npm in a shell, which finds it on every platform. Its output goes to stderr, because the caller may print JSON. */
function npm(command, cwd) {
  const { status } = spawnSync(`npm ${command} --loglevel error`, {
    cwd,
    shell: true,
    stdio: ['ignore', 2, 2],
  });
  if (status !== 0) process.exit(status ?? 1);
}

/** Runs `npm ci` in `target` on a copy of the set's files, unless the same files were installed there before. */
function install(name, target) {
  const stamp = join(target, 'installed');
  const contents = SET_FILES.map((file) => readFileSync(join(SETS, name, file), 'utf8')).join('');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === contents) return;

  console.error(`Installing the packages of tools/packages/${name}, which this script needs.`);
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  for (const file of SET_FILES) copyFileSync(join(SETS, name, file), join(target, file));
  npm('ci --no-audit --no-fund', target);
  writeFileSync(stamp, contents);
}

/** Links a set's packages and their commands into node_modules. `npm install` removes such links, so each run checks them. */
function link(target) {
  const { dependencies } = JSON.parse(readFileSync(join(target, 'package.json'), 'utf8'));
  const sourceOf = (name) => realpathSync(join(target, 'node_modules', name));
  const placeOf = (name) => join(ROOT, 'node_modules', name);
  const missing = Object.keys(dependencies).filter(
    (name) => !existsSync(placeOf(name)) || realpathSync(placeOf(name)) !== sourceOf(name),
  );
  if (missing.length === 0) return;
  for (const name of missing) {
    rmSync(placeOf(name), { recursive: true, force: true });
    mkdirSync(dirname(placeOf(name)), { recursive: true });
    symlinkSync(sourceOf(name), placeOf(name), 'junction');
  }
  // Without scripts, a rebuild only creates the entries of node_modules/.bin.
  npm(`rebuild --ignore-scripts ${missing.join(' ')}`, ROOT);
}

const [name = 'development'] = process.argv.slice(2);
if (!readdirSync(SETS).includes(name)) {
  console.error(`there is no set of packages "${name}"; the sets are ${readdirSync(SETS).join(', ')}`);
  process.exit(2);
}
const target = join(ROOT, 'node_modules', `.${name}`);
install(name, target);
link(target);
