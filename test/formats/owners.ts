// The fixture `owners.zip` has the nodes of `standings.zip` of release 3.0.0, after their table has gained owners. Their
// stored runs have withheld claims, and their stored breaks have news. Both the
// script that makes a release's folder and the tests use this file.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSchema } from '../../src/index.js';
import { changeConsortium } from '../../src/node/index.js';
import { openBanks, PASSWORD, runEpoch, unpackFolders } from './banks.js';
import { STANDING_BANKS, STANDING_EPOCHS } from './standings.js';

/** The last epoch of the fixture, which is the second with owners. */
export const LAST_OWNED_EPOCH = STANDING_EPOCHS + 1;

const SCHEMA = parseSchema({
  name: 'accounts',
  version: 2,
  absence: 'vote',
  key: ['account'],
  owner: 'account',
  fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
});
const OWNERS = { first: ['1'], second: ['2'] };

/**
 * Returns a bank's rows. In the last epoch, the first bank changes its account 1, and the third changes its copy of
 * account 2. Nobody owns account 3.
 */
export function ownedRows(bank: string, epoch: number): Record<string, string>[] {
  const changer = epoch >= LAST_OWNED_EPOCH ? bank : null;
  return [
    { account: '1', balance: changer === 'first' ? '13.00' : '12.50' },
    { account: '2', balance: changer === 'third' ? '8.00' : '7.00' },
    { account: '3', balance: '1.00' },
  ];
}

/** Makes the banks' folders. */
export async function recordOwners(folder: string): Promise<void> {
  unpackFolders(readFileSync('test/formats/releases/3.0.0/standings.zip'), folder);
  const documents = new Map<string, string>();
  const exchange = {
    put: (name: string, text: string) => documents.set(name, text),
    get: (name: string) => documents.get(name),
  };
  const addOwners = (bank: string) =>
    changeConsortium({
      config: join(folder, bank, 'node.json'),
      password: PASSWORD,
      exchange,
      attempt: 'owners',
      schema: SCHEMA,
      terms: { owners: OWNERS },
    });

  let epoch = STANDING_EPOCHS;
  const banks = await openBanks(folder, STANDING_BANKS, (bank) => ownedRows(bank, epoch));
  try {
    await Promise.all(STANDING_BANKS.map(addOwners));
    for (; epoch <= LAST_OWNED_EPOCH; epoch++) await runEpoch(banks, epoch);
  } finally {
    await Promise.all(banks.map((bank) => bank.close()));
  }
}
