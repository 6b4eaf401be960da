/** The files of the nostro tutorial, and `concordat match --review` on them. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { blocksOf, textOf } from '../package/documents.js';
import { build, concordat, ROOT } from './built.js';
import { Folder } from './folder.js';

const blocks = blocksOf(textOf('docs/tutorials/match-a-nostro.md'));

/** The arguments of the tutorial's daily command. */
export const MATCH = blocks
  .find(({ code }) => code.startsWith('npx concordat match'))!
  .code.trim()
  .split(' ')
  .slice(2);

/** The tutorial's `ledger.dialect.json`. */
export const LEDGER_DIALECT = blocks.find(({ language }) => language === 'json')!.code;

/** Returns a folder in which all three days have been matched. */
export async function threeDays(): Promise<Folder> {
  const folder = new Folder();
  folder.write('ledger.dialect.json', LEDGER_DIALECT);
  await concordat(folder.path, 'schema', 'ready', 'nostro', '--out', 'nostro.json');
  for (const day of ['1', '2', '3']) {
    execFileSync(process.execPath, [join(ROOT, 'examples/nostro.mjs'), day], { cwd: folder.path });
    expect(await concordat(folder.path, ...MATCH)).toMatchObject({ code: 0 });
  }
  return folder;
}

/** Starts a review in a process of its own, and waits for its address. */
export async function startReview(folder: Folder) {
  build();
  const child = spawn(process.execPath, [join(ROOT, 'dist/cli/main.js'), ...MATCH, '--review'], {
    cwd: folder.path,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const exited = once(child, 'close').then(([code]) => code as number | null);
  onTestFinished(() => void child.kill());
  const url = await new Promise<URL>((resolve, reject) => {
    let said = '';
    child.stderr.on('data', (chunk) => {
      said += chunk;
      const address = /(http:\S+)\s/.exec(said)?.[1];
      if (address) resolve(new URL(address));
    });
    exited.then(() => reject(new Error(said)), reject);
  });
  return { url, child, exited };
}

/** Returns the lines of one of the ledger's result files, without the header. */
export const linesOf = (folder: Folder, file: string): string[] =>
  folder.text(`out/ledger/${file}`).trimEnd().split('\n').slice(1);
