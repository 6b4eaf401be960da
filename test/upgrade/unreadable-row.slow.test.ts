// Four real nodes of the last release candidate, whose consortium halts on a bad row after the upgrade.

import { readdirSync } from 'node:fs';
import { describe, expect, it, vi } from 'vitest';
import { until } from '../node/service/world.js';
import { CANDIDATE } from './previous-release.js';
import {
  awaitEvent,
  BANKS,
  bundled,
  createHourlyConsortium,
  firstHour,
  folder,
  HOUR_MS,
  logged,
  NEW,
  nodes,
  outputOf,
  type Run,
  replaceText,
  resultOf,
  sealOf,
  setClock,
  start,
  startNode,
  stopNode,
  useStory,
} from './story.js';

const OLD = bundled(CANDIDATE);
const CURE = 'node change --config $BANK/node.json --protocol 15 --max-unreadable-rows 20';

/** Gives all banks an export with these balances of the accounts 1 to 3, and lets that hour come. */
async function beginHour(hour: number, balances: readonly string[]): Promise<void> {
  const hasLinks = (node: Run) => logged('link up', [node]).length >= BANKS.length - 1;
  await until(() => [...nodes.values()].every(hasLinks));
  const time = firstHour + hour * HOUR_MS;
  const rows = balances.map((balance, i) => `${i + 1},${balance}\n`);
  replaceText('export.csv', `account,balance\n${rows.join('')}`, time);
  setClock(time);
}

/** Waits for an epoch in which all banks take part, and expects this verdict and these changes at each. */
async function expectResult(epoch: number, isClean: boolean, changes: readonly string[]): Promise<void> {
  await awaitEvent('results written', epoch);
  for (const bank of BANKS) {
    const result = resultOf(bank, epoch);
    expect(sealOf(bank, epoch).inputs.toSorted()).toEqual(BANKS.toSorted());
    const { unanimous } = sealOf(bank, epoch).totals;
    const { notCompared = [] } = folder.json(`${result}/epoch.json`);
    expect([unanimous === 3, notCompared.length === 0]).toEqual([isClean, isClean]);
    expect(folder.text(`${result}/changes.csv`).trim().split('\n').slice(1)).toEqual(changes);
  }
}

describe('four nodes of the last candidate', { tags: 'long', timeout: 300_000 }, () => {
  useStory(CANDIDATE);

  it('seal a table under protocol 13', async () => {
    await createHourlyConsortium(OLD, BANKS, { profile: 'private', delta: 4000 }, '--rows 100');
    await Promise.all(BANKS.map((bank) => startNode(OLD, bank)));
    await beginHour(1, ['10', '20', '30']);
    await awaitEvent('results written', 0);
    expect(folder.json('north/manifest.json')).toMatchObject({ protocol: 13 });
  });

  it('halt on a bad row after the upgrade, and name the change that cures it', async () => {
    await Promise.all(BANKS.map(stopNode));
    await Promise.all(BANKS.map((bank) => startNode(NEW, bank)));
    await beginHour(2, ['11', '2O', '30']);
    // A node reports a halt only after it has allowed for slow reads and 12Δ.
    const hasHalted = (node: Run) => logged('epoch halted', [node]).length > 0;
    await vi.waitUntil(() => [...nodes.values()].every(hasHalted), { timeout: 240_000 });
    const checked = await outputOf(start(NEW, 'node check --config north/node.json'), 2);
    expect(checked).toContain('--protocol 15 --max-unreadable-rows 20');
  });

  it('seal the other rows of that epoch after one change, which keeps the table and the OPRF key', async () => {
    await Promise.all(BANKS.map((bank) => outputOf(start(NEW, CURE, bank))));
    await expectResult(1, false, ['changed,1,11', 'undecided,2,20']);
    const { unreadableRows } = folder.json(`${resultOf('north', 1)}/epoch.json`);
    expect(unreadableRows).toMatchObject([
      { key: '2', column: 'balance', place: expect.stringMatching(/export\.csv:3$/) },
    ]);
    expect(folder.text(`${resultOf('north', 1)}/rejects.csv`)).toContain('2O');

    const { oprf } = folder.json('north/manifest.json');
    const successor = folder.json('north/successors/after-0.manifest.json');
    expect(successor).toMatchObject({ protocol: 15, oprf, parameters: { maxUnreadableRows: 20 } });
    // A successor that started empty would have a store of bases of its own.
    expect(readdirSync(folder.at('north/state/from-1'))).not.toContain('bases');
  });

  it('are clean in the epoch after the correction, and have one chain of seals', async () => {
    await beginHour(3, ['11', '21', '30']);
    await expectResult(2, true, ['added,2,21']);
    expect([...logged('evidence'), ...logged('suspected')]).toEqual([]);
    const history =
      'verify --history $BANK/results --manifest $BANK/manifest.json --successors $BANK/successors';
    expect(await outputOf(start(NEW, history, 'north'))).toContain('3 seals');
  });
});
