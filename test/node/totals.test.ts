import { expect, it } from 'vitest';
import { consortium, ledger } from '../protocol/fixtures/network.js';
import { Cluster } from './cluster.js';
import { Disk } from './log/disk.js';

const BANKS = [0, 1, 2, 3];

it('totals that a liar spoils are shared two epochs on, also where every epoch has processes of its own', async () => {
  const disks = BANKS.map(() => new Disk());
  const fixture = await consortium(4, 1);
  const cluster = new Cluster(fixture, (bank) => ({ directory: '/bank', fileSystem: disks[bank]! }));
  cluster.tamper = (letter) => (letter.message.type === 'summand' ? null : letter);
  const told = [];
  for (let epoch = 0; epoch < 5; epoch++) {
    for (const bank of BANKS) await cluster.open(bank, epoch === 0 ? { log: 'new' } : {});
    const [sealed] = await cluster.epoch(() => ledger({}));
    told.push([sealed!.seal.header.summing, sealed!.statistics !== null]);
    await cluster.close();
  }
  expect(told).toEqual([
    ['dealt', true],
    ['masked', false],
    ['masked-last', false],
    ['dealt', true],
    ['masked', false],
  ]);
});
