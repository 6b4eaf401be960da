// A repeated setup or change fails if it reaches no bank that may wait, so a bank that has finished must not count.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { EPOCH_FILE } from '../../../src/node/results/epoch-file.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import { possiblyWaiting } from '../../../src/node/setup/online.js';

/** Returns the bank a, with one result for each list of absent banks. Null stands for a damaged result. */
function memberAfter(absences: (string | null)[], firstEpoch: number) {
  const results = mkdtempSync(join(tmpdir(), 'concordat-'));
  onTestFinished(() => rmSync(results, { recursive: true }));
  for (const [epoch, absent] of absences.entries()) {
    const notCompared = [...(absent ?? '')].map((bank) => ({ bank, keys: 'all', cause: 'left-out' }));
    const folder = epochFolder(results, epoch);
    mkdirSync(folder);
    writeFileSync(join(folder, EPOCH_FILE), absent === null ? '{' : JSON.stringify({ epoch, notCompared }));
  }
  const manifest = { banks: [...'abcd'].map((id) => ({ id })) };
  return { config: { bank: 'a', results }, consortium: { manifest, chain: { epoch: firstEpoch } } } as never;
}

it.each([
  ['all others before the first epoch', [], 0, 'bcd'],
  ['a bank that no epoch has compared', ['d', 'd'], 0, 'd'],
  ['no bank that has only missed the last epoch', ['', 'd'], 0, ''],
  ['no bank for a damaged result after a whole one', ['', null], 0, ''],
  ['a bank that was compared only under an earlier manifest', ['', 'd'], 1, 'd'],
])('names %s', (_, absences, firstEpoch, waiting) => {
  expect(possiblyWaiting(memberAfter(absences, firstEpoch), null)).toEqual([...waiting]);
});
