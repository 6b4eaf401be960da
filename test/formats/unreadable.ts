// The fixture `unreadable.zip` has the nodes of release 2.0.0-rc.1 after they have left protocol 13. Their stored
// claims and breaks have placeholders, and their last succession file covers its seal. Both the script that makes a release's
// folder and the tests use this file.

import { readFileSync } from 'node:fs';
import { changeTerms, openBanks, runEpoch, TABLE_BANKS, unpackFolders } from './banks.js';

/** The last epoch of the fixture. Like the one before it, it has placeholders. */
export const LAST_UNREADABLE_EPOCH = 3;

/** The banks that cannot read their balance of account 2. */
export const UNREADING_BANKS = ['east', 'west'];

const rowsOf = (bank: string) => [
  { account: '1', balance: '12.50' },
  { account: '2', balance: UNREADING_BANKS.includes(bank) ? '7.0O' : '7.00' },
];

/** Makes the banks' folders. */
export async function recordUnreadable(folder: string): Promise<void> {
  unpackFolders(readFileSync('test/formats/releases/2.0.0-rc.1/nodes.zip'), folder);
  const banks = await openBanks(folder, TABLE_BANKS, rowsOf, 'RECORDS_UNREADABLE');
  try {
    await changeTerms(folder, TABLE_BANKS, 'unreadable', { protocol: 15, maxUnreadableRows: 20 });
    await runEpoch(banks, LAST_UNREADABLE_EPOCH - 1);
    await changeTerms(folder, TABLE_BANKS, 'differences', { maxDifferences: 2000 });
    await runEpoch(banks, LAST_UNREADABLE_EPOCH);
  } finally {
    await Promise.all(banks.map((bank) => bank.close()));
  }
}
