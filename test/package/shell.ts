import { chmodSync, mkdirSync, symlinkSync } from 'node:fs';
import { ROOT } from '../cli/built.js';
import type { Folder } from '../cli/folder.js';

/** Stands in for `npx`, and makes the keystores cheap. */
const NPX = `#!/bin/sh
[ "$1" = --no ] && shift
shift
[ "$2" = init ] && set -- "$@" --kdf-cost 10
exec "${process.execPath}" "${ROOT}/dist/cli/main.js" "$@"
`;

/** Makes a folder look like a project that has installed the package. Returns the environment for a shell in it. */
export function installForShell(folder: Folder): NodeJS.ProcessEnv {
  for (const name of ['node_modules', 'bin']) mkdirSync(folder.at(name));
  symlinkSync(ROOT, folder.at('node_modules/concordat'), 'dir');
  chmodSync(folder.write('bin/npx', NPX), 0o755);
  return { ...process.env, PATH: `${folder.at('bin')}:${process.env.PATH}`, no_proxy: '*' };
}
