// Four nightly jobs that the previous release has set up with nothing but its required settings.

import { readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { freeAddresses, until } from '../node/service/world.js';
import {
  BANKS,
  folder,
  NEW,
  OLD,
  outputOf,
  proposedCommand,
  type Release,
  resultOf,
  sealOf,
  start,
  useStory,
} from './story.js';

const SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
};

const atAllBanks = (release: Release, line: string) =>
  Promise.all(BANKS.map((bank) => outputOf(start(release, line, bank))));

/** Runs each bank's job on an export in which only account 2 changes, and returns the lines of north's changes.csv. */
async function night(release: Release, epoch: number): Promise<string[]> {
  folder.write('export.csv', `account,balance\n1,10\n2,${epoch}\n`);
  await atAllBanks(release, 'node --config $BANK/node.json --once');
  for (const bank of BANKS) expect(sealOf(bank, epoch).inputs).toHaveLength(BANKS.length);
  return folder
    .text(`${resultOf('north', epoch)}/changes.csv`)
    .trim()
    .split('\n')
    .slice(1);
}

describe('nightly jobs with the defaults of the previous release', { timeout: 300_000 }, () => {
  useStory();

  it('are set up without fingerprints, and get protocol 12 and column totals', async () => {
    const addresses = await freeAddresses(BANKS.length);
    const banks = Object.fromEntries(BANKS.map((bank, i) => [bank, addresses[i]]));
    folder.write('schema.json', SCHEMA);
    folder.write('consortium.json', { schema: 'schema.json', profile: 'shared', banks });
    await atAllBanks(OLD, 'node init consortium.json --bank $BANK --data export.csv --kdf-cost 10');
    expect(folder.json('north/manifest.json')).toMatchObject({
      protocol: 12,
      parameters: { statistics: 'on' },
    });
    expect(await night(OLD, 0)).toEqual(['added,1,10', 'added,2,0']);
  });

  it('seal their next night after the upgrade', async () => {
    expect(await night(NEW, 1)).toEqual(['changed,2,1']);
  });

  it('move to protocol 15 by the command of node check, and keep their table and their other terms', async () => {
    const changing = [];
    for (const bank of BANKS) changing.push(start(NEW, await proposedCommand(bank)));
    for (const run of changing) await until(() => run.output.includes('for the node to switch'));
    expect(await night(NEW, 2)).toEqual(['changed,2,2']);
    for (const run of changing) expect(await outputOf(run)).toContain('the sealed table is kept');

    const before = folder.json('north/manifest.json');
    const after = folder.json('north/successors/after-0.manifest.json');
    expect(after).toMatchObject({ protocol: 15, parameters: before.parameters });
    expect(sealOf('north', 2).consortiumId).toBe(after.consortiumId);
    // A successor that started empty would have a store of bases of its own.
    expect(readdirSync(folder.at('north/state/from-2'))).not.toContain('bases');
  });

  it('then have a folder that the previous release refuses', async () => {
    const refused = start(OLD, 'node --config north/node.json --once');
    expect(await outputOf(refused, 2)).toMatch(/protocol.*15/);
  });
});
