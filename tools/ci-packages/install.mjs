// Installs the packages that only CI needs, from the lock file of this folder.
//
//   node tools/ci-packages/install.mjs [--only-install | --only-link]
//
// They are installed in a hidden folder of node_modules, and each direct package is linked into node_modules. Peer dependencies
// such as vitest are not installed again: a package finds the project's copy above its folder. The options run the two steps
// separately. The project sees none of the packages until they are linked.
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';

const MODULES = resolve(import.meta.dirname, '../../node_modules');
const TARGET = join(MODULES, '.ci-packages');

/** Runs npm in the hidden folder, and returns whether it succeeded. A shell finds npm on every platform. */
function runNpm(command, env = process.env) {
  return spawnSync(`npm ${command}`, { cwd: TARGET, env, shell: true, stdio: 'inherit' }).status === 0;
}

/** Compiles pkcs11js, and returns whether that succeeded. If this Node.js has its headers, none are fetched. */
function compilePkcs11() {
  const prefix = resolve(process.execPath, '../..');
  const env = { ...process.env };
  if (existsSync(join(prefix, 'include/node/node.h'))) env.npm_config_nodedir ??= prefix;
  return runNpm('rebuild pkcs11js --ignore-scripts=false', env);
}

function linkPackage(name) {
  const place = join(MODULES, name);
  rmSync(place, { recursive: true, force: true });
  const installed = join(TARGET, 'node_modules', name);
  if (!existsSync(installed)) return;
  mkdirSync(dirname(place), { recursive: true });
  symlinkSync(relative(dirname(place), installed), place, 'junction');
}

function install() {
  mkdirSync(TARGET, { recursive: true });
  for (const file of ['package.json', 'package-lock.json', '.npmrc'])
    copyFileSync(join(import.meta.dirname, file), join(TARGET, file));
  if (!runNpm('ci --no-audit --no-fund')) process.exit(1);
  if (compilePkcs11()) return;

  rmSync(join(TARGET, 'node_modules/pkcs11js'), { recursive: true });
  console.error(
    'pkcs11js did not compile. It needs a C++ compiler, make and Python. The other packages are installed.',
  );
  process.exitCode = 1;
}

function link() {
  const { dependencies } = JSON.parse(readFileSync(join(TARGET, 'package.json'), 'utf8'));
  for (const name of Object.keys(dependencies)) linkPackage(name);
}

const { values: options } = parseArgs({
  options: { 'only-install': { type: 'boolean' }, 'only-link': { type: 'boolean' } },
});
if (!options['only-link']) install();
if (!options['only-install']) link();
