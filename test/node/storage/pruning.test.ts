import { afterAll, beforeAll, expect, it } from 'vitest';
import { BankStore, type StoreOptions } from '../../../src/node/storage/store.js';
import { verifyStore } from '../../../src/node/storage/verify-store.js';
import { Disk, systemError } from '../../host/storage/disk.js';
import { sampleDataset } from '../../protocol/fixtures/network.js';
import { allBut, STORE, WatchedCluster } from '../watched-cluster.js';

const cluster = new WatchedCluster({ configOf: (bank) => ({ keepEpochs: bank < 3 ? 2 : 9 }) });
/** The log and the history of bank 3, on a disk whose every operation can be made to fail. */
const stored = new Disk();

/** Bank 3 is cut off in epoch 0 and until the others have pruned it; then bank 2 fails, so that they need it. */
beforeAll(async () => {
  await cluster.start();
  cluster.recordsOf = () => sampleDataset();
  cluster.passes = ({ from, to }) => from !== 3 && to !== 3;
  await cluster.request(0);
  await cluster.sealed(0, allBut(3));
  for (const bank of allBut(3)) cluster.network.setCut('bank-3', `bank-${bank}`, true);
  for (const epoch of [1, 2, 3]) await cluster.seal(epoch, allBut(3));
  // A bank prunes when it moves its log to the next epoch, at the latest when it closes.
  await cluster.stop(allBut(3));
  await cluster.start([0, 1]);
  cluster.passes = () => true;
  cluster.network.heal();
  await cluster.seal(4, allBut(2));
  await cluster.stop([3]);
  for (const name of ['log', 'history']) {
    stored.put(`/bank/${name}`, new Uint8Array(cluster.file(3, `${STORE}/${name}`).content));
  }
});
afterAll(() => cluster.close());

const copy = (disk = stored): Disk => disk.stop('durable', (durable) => durable.slice());
const on = (fileSystem: Disk): StoreOptions => ({
  directory: '/bank',
  manifest: cluster.manifest,
  bank: 'bank-3',
  keepEpochs: 2,
  fileSystem,
  processes: { self: { host: 'h', pid: 1, started: '' }, isRunning: () => false },
});
const verify = (disk: Disk) => verifyStore(on(disk), cluster.options.suite);

it('a bank that was away for longer than seals are kept goes on at a checkpoint, says so, and makes a quorum', async () => {
  expect(cluster.outputs(3, 'skipped')).toMatchObject([{ since: 0, chain: { epoch: 2 } }]);
  expect(cluster.outputs(3, 'sealed').map(({ epoch }) => epoch)).toEqual([2, 3, 4]);
  expect(await verify(copy())).toMatchObject({ epoch: 5, first: 2, sealed: 3, faults: [] });
});

it('pruning leaves the old history or the new one wherever the disk fails, and pages are right meanwhile', async () => {
  for (let failing = 0, done = false; !done; failing++) {
    const disk = copy();
    const store = await BankStore.open(on(disk));
    const page = await store.page(3);
    let left = failing;
    disk.fault = () => {
      if (left-- === 0) throw systemError('ENOSPC');
      return undefined;
    };
    const [pruned, read] = await Promise.allSettled([store.compact(), store.page(3)]);
    done = pruned.status === 'fulfilled' && read.status === 'fulfilled';
    if (read.status === 'fulfilled' && done) expect([read.value, await store.page(2)]).toEqual([page, null]);
    const again = await BankStore.open(on(copy(disk)));
    expect(done ? [2] : [2, 3]).toContain(again.sealed);
    expect([await again.page(3), again.offer.checkpoints]).toEqual([page, store.offer.checkpoints]);
  }
});

it('a seal that comes again, as after a restart in its epoch, is not stored twice', async () => {
  const disk = copy();
  const store = await BankStore.open(on(disk));
  await store.appendSeal(cluster.outputs(3, 'sealed').at(-1)!);
  expect(disk.content('/bank/history')).toEqual(stored.content('/bank/history'));
});

it('pruning refuses a corrupt record instead of giving it a new checksum', async () => {
  const disk = copy();
  const store = await BankStore.open(on(disk));
  const bytes = disk.content('/bank/history');
  bytes[bytes.length - 40]! ^= 1;
  await expect(store.compact()).rejects.toMatchObject({ code: 'LOG_CORRUPT' });
});

it('verifying finds a seal out of place, a history that ends early and a false checkpoint, and changes nothing', async () => {
  const last = cluster.outputs(3, 'sealed').at(-1)!;
  const damages: [RegExp, (store: BankStore) => Promise<void>][] = [
    [/epoch 5 does not follow the one/, (store) => store.appendSeal({ ...last, epoch: 5 })],
    [/ends before epoch 6/, (store) => store.advance({ ...store.chain, epoch: 6 }, [])],
    [
      /checkpoint of epoch 5/,
      (store) => store.advance({ ...store.chain, disclosurePenalties: [1, 0, 0, 0] }, []),
    ],
  ];
  for (const [fault, damage] of damages) {
    const disk = copy();
    await damage(await BankStore.open(on(disk)));
    const torn = Uint8Array.of(...disk.content('/bank/log'), 1, 2, 3);
    disk.put('/bank/log', torn.slice());
    const { faults, unfinished } = await verify(disk);
    expect([faults[0], unfinished, disk.content('/bank/log')]).toEqual([
      expect.stringMatching(fault),
      3,
      torn,
    ]);
  }
});
