// Continues, with this build, a folder of `concordat match --state` that a build of the previous release has written.

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { LedgerBreak } from '../../src/node/ledger/contract.js';
import { concordat, ROOT, refusal } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { LEDGER_DIALECT, linesOf, MATCH } from '../cli/review-fixture.js';
import { PREVIOUS_CLI, usePreviousRelease } from './previous-release.js';

const LIST = ['breaks', 'list', '--state', 'state/ledger', '--json'];

const node = (folder: Folder, ...args: string[]): string =>
  execFileSync(process.execPath, args, { cwd: folder.path, encoding: 'utf8', stdio: 'pipe' });
const writeDay = (folder: Folder, day: number) =>
  node(folder, join(ROOT, 'examples/nostro.mjs'), String(day));
const idsOf = (list: string): string[] => JSON.parse(list).breaks.map(({ id }: LedgerBreak) => id);

/** Returns a folder with the first day of the nostro tutorial, and the previous release's schema. */
function firstDay(): Folder {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  folder.write('ledger.dialect.json', LEDGER_DIALECT);
  node(folder, PREVIOUS_CLI, 'schema', 'ready', 'nostro', '--out', 'nostro.json');
  writeDay(folder, 1);
  return folder;
}

async function run(folder: Folder, args: string[]): Promise<string> {
  const { code, stdout, stderr } = await concordat(folder.path, ...args);
  expect(code, stderr).toBe(0);
  return stdout;
}

usePreviousRelease();

describe('a state folder of the previous release', () => {
  it('keeps its open items, matches and statements, and continues like a folder of this release', async () => {
    const old = firstDay();
    const control = old.copy();
    onTestFinished(() => control.remove());
    node(old, PREVIOUS_CLI, ...MATCH);
    await run(control, MATCH);
    const open = idsOf(node(old, PREVIOUS_CLI, ...LIST));
    expect(open).toHaveLength(2);
    expect(idsOf(await run(old, LIST))).toEqual(open);

    // Only the stored statement of day 1 can show that day 2 is missing.
    writeDay(old, 3);
    expect(refusal(await concordat(old.path, ...MATCH), 2)).toContain('the last closing balance');

    for (const folder of [old, control]) {
      writeDay(folder, 2);
      await run(folder, MATCH);
    }
    // Both open items are matched now, and the old match of the deleted rent is withdrawn.
    expect(linesOf(old, 'breaks.csv')).toEqual([expect.stringContaining('PAY900223')]);
    for (const file of ['matched.csv', 'breaks.csv', 'withdrawn.csv', 'amended.csv', 'cleared.csv'])
      expect(linesOf(old, file), file).toEqual(linesOf(control, file));
  });

  it('does not let a full export drop the matched entries of an old statement without confirmation', async () => {
    const folder = firstDay();
    const writeStatement = (day: number) =>
      folder.write(
        'correspondent.sta',
        [
          ':20:STATEMENT',
          ':25:DE02120300000000202051',
          `:28C:${day}/1`,
          `:60F:C25090${day}EUR${day - 1},00`,
          `:61:25090${day}090${day}C1,00NTRFPAY90000${day}`,
          `:62F:C25090${day}EUR${day},00`,
          '-\n',
        ].join('\n'),
      );
    const asFull = MATCH.map((word) => word.replace('additions', 'full'));
    folder.write('ledger.csv', 'header\nL1,2025-09-01,PAY900001,,1.00,,Payment\n');
    writeStatement(1);
    node(folder, PREVIOUS_CLI, ...asFull);
    expect(linesOf(folder, 'breaks.csv')).toEqual([]);
    writeStatement(2);
    expect(refusal(await concordat(folder.path, ...asFull), 2)).toContain('would cancel booked entries');
  });
});
