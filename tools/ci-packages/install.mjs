// `node tools/ci-packages/install.mjs`: installs the packages that only CI needs, from the lock file of this folder.
//
// They are installed in a hidden folder of node_modules, and each direct package is linked into node_modules. Peer dependencies
// such as vitest are not installed again: a package finds the project's copy above its folder.
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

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
  mkdirSync(dirname(place), { recursive: true });
  symlinkSync(relative(dirname(place), join(TARGET, 'node_modules', name)), place, 'junction');
}

mkdirSync(TARGET, { recursive: true });
for (const file of ['package.json', 'package-lock.json', '.npmrc'])
  copyFileSync(join(import.meta.dirname, file), join(TARGET, file));
if (!runNpm('ci --no-audit --no-fund')) process.exit(1);

const { dependencies } = JSON.parse(readFileSync(join(TARGET, 'package.json'), 'utf8'));
for (const name of Object.keys(dependencies)) linkPackage(name);

if (!compilePkcs11()) {
  rmSync(join(MODULES, 'pkcs11js'), { recursive: true });
  console.error(
    'pkcs11js did not compile. It needs a C++ compiler, make and Python. The other packages are installed.',
  );
  process.exitCode = 1;
}
