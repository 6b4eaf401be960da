// The temporary folder in which the formats are recorded. Its subfolder `release` becomes the release's folder.

import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { unzipSync } from 'fflate';
import { PASSWORD, packFolders } from './banks.js';

export const TABLE_SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
};

const MAIN = resolve('dist/cli/main.js');

export const work = mkdtempSync(join(tmpdir(), 'concordat-formats-'));
export const at = (path: string): string => join(work, path);

/** Runs the built command in a subfolder, and returns its output. The line is split at its spaces. */
export async function concordat(line: string, folder = '.', signal?: AbortSignal): Promise<string> {
  const options = { cwd: at(folder), env: { ...process.env, CONCORDAT_PASSWORD: PASSWORD }, signal };
  return (await promisify(execFile)(process.execPath, [MAIN, ...line.split(' ')], options)).stdout;
}

export function write(path: string, content: string | Uint8Array | object): void {
  mkdirSync(dirname(at(path)), { recursive: true });
  const isJson = typeof content === 'object' && !(content instanceof Uint8Array);
  writeFileSync(at(path), isJson ? `${JSON.stringify(content, null, 2)}\n` : (content as string));
}

/** Copies files into a subfolder of the release. */
export function keep(from: string, names: readonly string[], to: string): void {
  for (const name of names) cpSync(at(join(from, name)), at(join('release', to, name)));
}

export function expectNoLocalPath(name: string, bytes: Uint8Array): void {
  if (Buffer.from(bytes).includes(work)) throw new Error(`${name} has a path of this machine`);
}

/** Packs some subfolders of `from` into an archive of the release. */
export function keepArchive(name: string, folders: readonly string[], from = '.'): void {
  const archive = packFolders(at(from), folders);
  for (const [file, bytes] of Object.entries(unzipSync(archive))) expectNoLocalPath(file, bytes);
  write(`release/${name}`, archive);
}
