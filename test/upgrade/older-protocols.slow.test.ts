// Real nodes start on the folders that the releases with protocols 12 to 14 have recorded, and follow docs/guides/upgrade.md.

import { chmodSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { RunningBank } from '../../src/node/bank/running-bank.js';
import { Api } from '../extensions/replication/node/ledger-api.js';
import { PAIR, PASSWORD, unpackFolders } from '../formats/banks.js';
import { OLDER_PROTOCOLS } from '../formats/releases.js';
import { freeAddresses, until } from '../node/service/world.js';
import {
  awaitEvent,
  BANKS,
  folder,
  guideLines,
  logged,
  NEW,
  nodes,
  outputOf,
  proposedCommand,
  resultOf,
  sealOf,
  start,
  startNode,
  useStory,
} from './story.js';

const [, , protocolLine, , historyLine] = guideLines('sh');
/** The first epoch that the recorded nodes have not sealed. */
const EPOCH = 2;
const TOKEN = 'a-token-of-more-than-32-characters';

describe.each(OLDER_PROTOCOLS)(
  'the nodes of protocol $protocol',
  { timeout: 300_000 },
  ({ protocol, folder: release }) => {
    useStory();
    const apis: Api[] = [];

    it('start on this release, and name the command instead of reconciling', async () => {
      unpackFolders(readFileSync(join(release, 'nodes.zip')), folder.path);
      folder.write('export.csv', 'account,balance\n1,12.50\n2,7.00\n3,1.00\n');
      const addresses = await freeAddresses(2 * BANKS.length);
      for (const [i, bank] of BANKS.entries()) {
        const peers = BANKS.map((peer, j) => [peer, addresses[j]]).filter(([peer]) => peer !== bank);
        const http = addresses[BANKS.length + i];
        chmodSync(folder.write(`${bank}/token`, TOKEN), 0o600);
        folder.alter(`${bank}/node.json`, {
          transport: 'tls',
          listen: addresses[i],
          peers: Object.fromEntries(peers),
          http: { listen: http, tokenFile: 'token' },
          data: { source: '../export.csv' },
        });
        apis.push(new Api(`http://${http}`, TOKEN));
      }
      await Promise.all(BANKS.map((bank) => startNode(NEW, bank)));
      await until(() =>
        [...nodes.values()].every((node) => logged('link up', [node]).length >= BANKS.length - 1),
      );

      for (const api of apis) {
        await api.request('/epochs', { method: 'POST' });
        const { status, body } = await api.request('/ready');
        expect([status, JSON.stringify(body)]).toEqual([
          503,
          expect.stringContaining('node change --protocol 15'),
        ]);
      }
      expect(logged('epoch requested')).toMatchObject(BANKS.map(() => ({ epoch: EPOCH })));
      expect(await proposedCommand('north')).toBe(protocolLine!.replace('$BANK', 'north'));
    });

    it('move to protocol 15 by that command, and only then run the requested epoch, on their table', async () => {
      await Promise.all(BANKS.map((bank) => outputOf(start(NEW, protocolLine!, bank))));
      await awaitEvent('results written', EPOCH);

      const [before, after] = [0, 1].map((epoch) =>
        folder.json(`north/successors/after-${epoch}.manifest.json`),
      );
      expect(before).toMatchObject({ protocol });
      expect(after).toMatchObject({ protocol: 15, oprf: before!.oprf, parameters: before!.parameters });
      for (const bank of BANKS) {
        expect(sealOf(bank, EPOCH)).toMatchObject({
          consortiumId: after!.consortiumId,
          inputs: BANKS.toSorted(),
        });
      }
      expect(folder.text(`${resultOf('north', EPOCH)}/changes.csv`)).toBe(
        '#change,account,balance\nadded,3,1.00\n',
      );
      expect(await outputOf(start(NEW, historyLine!, 'north'))).toContain('3 seals');
      expect(logged('evidence')).toEqual([]);
    });
  },
);

describe('the partitions of the oldest protocol', () => {
  useStory();
  const { protocol, folder: release } = OLDER_PROTOCOLS[0]!;
  /** The first epoch that the recorded partitions have not sealed. */
  const epoch = 3;
  /** A worker may run a further partition before the first has switched. */
  const order = [1, 0];

  it('all move to protocol 15 by one command, before their next epoch', async () => {
    unpackFolders(readFileSync(join(release, 'partitions.zip')), folder.path);
    // A cut is a whole second, which must be later than the exports.
    const cut = 1000 * Math.ceil(Date.now() / 1000);
    // The archive lacks the empty folders that a setup creates.
    for (const bank of PAIR) {
      for (const index of order) mkdirSync(folder.at(`${bank}/partitions/${index}/successors`), 0o700);
    }
    const changes = PAIR.map((bank) => start(NEW, protocolLine!, `${bank}/partitions/0`));
    await until(() => changes.every(({ output }) => output.includes('to withdraw, delete')));
    await until(() => Date.now() > cut);

    for (const index of order) {
      const addresses = await freeAddresses(PAIR.length);
      const peers = Object.fromEntries(PAIR.map((bank, i) => [bank, addresses[i]]));
      const runPartition = async (bank: string) => {
        const config = `${bank}/partitions/${index}/node.json`;
        folder.alter(config, { listen: peers[bank], peers });
        const options = { config: folder.at(config), password: PASSWORD };
        await (await RunningBank.start(options, { until: epoch, cut, awaitsAll: true })).closed;
      };
      await Promise.all(PAIR.map(runPartition));
      expect(await outputOf(start(NEW, historyLine!, `north/partitions/${index}`))).toContain(
        `in epoch ${epoch}: protocol is 15, and was ${protocol}`,
      );
    }
    await Promise.all(changes.map((change) => outputOf(change)));
    await outputOf(start(NEW, `export --config north/partitions.json --epoch ${epoch} --out again`));
    expect(folder.text('again/reconciled.csv')).toContain('1,12.50');
  });
});
