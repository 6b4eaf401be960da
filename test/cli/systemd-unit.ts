/** Imitates how systemd starts a node, from the text of the example unit. The unit's user and sandbox are not imitated. */

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { PASSWORD } from '../node/service/world.js';
import { textOf } from '../package/documents.js';
import type { Folder } from './folder.js';
import type { Run } from './shell.js';

const NAME = 'concordat.service';
const unit = textOf(`examples/node/${NAME}`);
const setting = (name: string): string => RegExp(`^${name}=(.*)$`, 'm').exec(unit)![1]!;

/** The unit's command line, with `$BANK` for its state directory. Like a service, it runs in `/` without the operator's password. */
export const UNIT_COMMAND = [
  'unset CONCORDAT_PASSWORD',
  'cd /',
  `umask ${setting('UMask')}`,
  setting('ExecStart')
    .replace(/^.*\/dist\/cli\/main\.js/, 'npx concordat')
    .replace(`/var/lib/${setting('StateDirectory')}`, '$BANK'),
].join('; ');

/** Returns the folder that stands for `/` on a bank's machine. */
const rootOf = (folder: Folder, bank: string): string => folder.at(`machines/${bank}`);

/** Sets a bank's password file as the unit's comment advises. */
export function configureForUnit(folder: Folder, bank: string): void {
  const passwordFile = rootOf(folder, bank) + /"passwordFile": "(.*)"/.exec(unit)![1];
  const config = `${bank}/node.json`;
  const { keys } = JSON.parse(folder.text(config));
  folder.alter(config, { keys: { ...keys, passwordFile } });
}

/** Starts a command, and provides the unit's credential until it has ended. */
export function withCredential(folder: Folder, bank: string, start: () => Run): Run {
  const credentials = `${rootOf(folder, bank)}/run/credentials/${NAME}`;
  const [id] = setting('LoadCredential').split(':');
  mkdirSync(credentials, { recursive: true });
  writeFileSync(`${credentials}/${id}`, PASSWORD, { mode: 0o400 });
  const run = start();
  run.child.once('exit', () => rmSync(credentials, { recursive: true, force: true }));
  return run;
}
