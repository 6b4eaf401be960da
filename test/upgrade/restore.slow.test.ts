// Four real nodes go from the last release with protocol 14 to this one, and move to protocol 15. One of them then loses
// its disk, and follows docs/guides/backup.md.

import { rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { until } from '../node/service/world.js';
import { blocksOf, textOf } from '../package/documents.js';
import { BEFORE_PROTOCOL_15 } from './previous-release.js';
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
  replaceText,
  runs,
  sealOf,
  setClock,
  start,
  startNode,
  stopNode,
  useStory,
} from './story.js';

const OLD = bundled(BEFORE_PROTOCOL_15);
const commandsIn = (section: string): string[] =>
  blocksOf(textOf(`docs/guides/backup.md#${section}`)).map(({ code }) =>
    code.trim().replace('npx concordat ', ''),
  );

describe('a consortium that was created under protocol 14', { timeout: 300_000 }, () => {
  useStory(BEFORE_PROTOCOL_15);
  let epochs = 0;

  /** Lets the next scheduled time come, and checks that the seal compares all four banks. */
  async function expectAllCompared(): Promise<void> {
    const epoch = epochs++;
    const time = firstHour + epochs * HOUR_MS;
    replaceText('export.csv', `account,balance\n1,10\n2,${epoch}\n`, time);
    setClock(time);
    await awaitEvent('results written', epoch);
    const { resultRoot } = sealOf('north', epoch);
    for (const bank of BANKS)
      expect(sealOf(bank, epoch)).toMatchObject({ inputs: BANKS.toSorted(), resultRoot });
  }

  it('seals under the old release, which backs up west', async () => {
    await createHourlyConsortium(OLD, BANKS, { profile: 'private', delta: 2000 });
    // However slow the machine is, no epoch begins without a bank that is merely late.
    const settings = { oprfThreads: 0, epochs: { cron: '0 * * * *', gatherMs: 120_000 } };
    for (const bank of BANKS) folder.alter(`${bank}/node.json`, settings);
    await Promise.all(BANKS.map((bank) => startNode(OLD, bank)));
    await expectAllCompared();
    await outputOf(start(OLD, commandsIn('back-up-a-node')[0]!, 'west'));
  });

  it.each(BANKS)('seals after the upgrade of %s', async (bank) => {
    await stopNode(bank);
    await startNode(NEW, bank);
    await expectAllCompared();
  });

  it('moves to protocol 15 by one change', async () => {
    const line = 'node change --config $BANK/node.json --protocol 15';
    await Promise.all(BANKS.map((bank) => outputOf(start(NEW, line, bank))));
    await until(() => logged('listening').filter(({ protocol }) => protocol === 15).length === BANKS.length);
    await expectAllCompared();
  });

  it('compares west in the epoch after its restore from that backup, for which only west runs commands', async () => {
    const lost = nodes.get('west')!;
    lost.child.kill('SIGKILL');
    await lost.ended;
    rmSync(folder.at('west'), { recursive: true });

    const before = runs.length;
    const [restore, serve, ...further] = commandsIn('a-disk-is-lost');
    await outputOf(start(NEW, restore!, 'west'));
    const west = start(NEW, serve!, 'west');
    nodes.set('west', west);
    await until(() => logged('recovered', [west]).length > 0);
    await expectAllCompared();

    expect([further, runs.length - before]).toEqual([[], 2]);
    expect(logged('listening', [west])).toMatchObject([{ protocol: 14 }, { protocol: 15 }]);
    expect(logged('OPRF share missing', [west]).at(-1)!.reason).toContain('takes part without its share');
    expect(logged('evidence')).toEqual([]);
  });
});
