import { readdirSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { claimFolder } from '../../../src/extensions/temporal/copy-guard.js';
import type { SwapResult, TokenSwap } from '../../../src/extensions/temporal/workflows.js';
import { Folder } from '../../cli/folder.js';

/** Returns a register like the workflow's, which `workers.isolated.slow.test.ts` tests on a real server. */
function newRegister(): (request: TokenSwap) => Promise<SwapResult> {
  let current: string | null = null;
  return async ({ held, next }) => {
    const previous = current;
    const isAccepted = previous === null || held.includes(previous);
    if (isAccepted) current = next;
    return { isAccepted, previous };
  };
}

function temporary(folder = new Folder()): Folder {
  onTestFinished(() => folder.remove());
  return folder;
}

describe('the guard against copies of a folder', () => {
  it('admits only the copy that starts first, and leaves no tokens behind', async () => {
    const swap = newRegister();
    const original = temporary();
    expect(await claimFolder(original.path, swap)).toBe(true);
    const copy = temporary(original.copy());
    for (let round = 0; round < 2; round++) {
      expect(await claimFolder(copy.path, swap)).toBe(true);
      expect(await claimFolder(original.path, swap)).toBe(false);
    }
    for (const folder of [original, copy]) expect(readdirSync(folder.at('tokens'))).toHaveLength(1);
  });

  it.each([true, false])(
    'admits the folder after a swap whose answer was lost (applied: %s)',
    async (isApplied) => {
      const swap = newRegister();
      const { path } = temporary();
      await claimFolder(path, swap);
      const lose = async (request: TokenSwap): Promise<never> => {
        if (isApplied) await swap(request);
        throw new Error('no answer');
      };
      await expect(claimFolder(path, lose)).rejects.toThrow('no answer');
      expect(await claimFolder(path, swap)).toBe(true);
    },
  );

  it('admits the folder after a swap that arrived twice', async () => {
    const swap = newRegister();
    const { path } = temporary();
    await claimFolder(path, (request) => swap(request).then(() => swap(request)));
    expect(await claimFolder(path, swap)).toBe(true);
  });

  it('admits the folder after one worker has overtaken another', async () => {
    const swap = newRegister();
    const { path } = temporary();
    await claimFolder(path, swap);
    await claimFolder(path, (request) => claimFolder(path, swap).then(() => swap(request)));
    expect(await claimFolder(path, swap)).toBe(true);
  });
});
