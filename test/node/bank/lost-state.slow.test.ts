import { afterEach, describe, expect, it, vi } from 'vitest';
import { Epoch } from '../../../src/protocol/steps/epoch.js';
import { findEntry, setEntry } from '../../../src/testing/disk.js';
import { BANKS, BASES, TableCluster } from './table-cluster.js';

afterEach(() => vi.restoreAllMocks());

async function afterFirstEpoch(config = {}): Promise<TableCluster> {
  const cluster = new TableCluster({ config });
  await cluster.start();
  await cluster.seal(0);
  return cluster;
}

/** Kills all banks in epoch 1, when each has cast its vote of a phase and none of those has arrived. */
async function killAfterVotes(cluster: TableCluster, phase: 'prepare' | 'commit'): Promise<void> {
  const { handle } = Epoch.prototype;
  const voters = new Set<string>();
  const losing = vi.spyOn(Epoch.prototype, 'handle').mockImplementation(function (
    this: Epoch,
    from,
    message,
  ) {
    const isLost = message.type === 'vote' && message.epoch === 1 && message.phase === phase;
    if (!isLost) return handle.call(this, from, message);
    voters.add(BANKS[from]!);
    return null;
  });
  await cluster.request(1);
  await cluster.until(BANKS, (bank) => voters.has(bank));
  cluster.kill();
  losing.mockRestore();
}

/** Kills a node, and replaces or removes one of its files. Returns the old file. */
function replace(cluster: TableCluster, bank: string, name: string, file?: ReturnType<typeof findEntry>) {
  const node = cluster.node(bank);
  cluster.kill(bank);
  const old = findEntry(node.computer.disk, node.path(name));
  setEntry(node.computer.disk, node.path(name), file);
  return old;
}

/** Restarts all banks without their bases. Returns a function that stops bank c, and puts its file back. */
async function loseBases(cluster: TableCluster): Promise<() => void> {
  const [, , copy] = [...BANKS].map((bank) => replace(cluster, bank, BASES));
  await cluster.start();
  await cluster.until(BANKS, (bank) =>
    cluster.problems(bank).includes('no bank has supplied the sealed table'),
  );
  return () => replace(cluster, 'c', BASES, copy);
}

describe('banks that all lose the table', () => {
  it.each([
    ['after their first votes', (cluster: TableCluster) => killAfterVotes(cluster, 'prepare')],
    ['after their votes to commit', (cluster: TableCluster) => killAfterVotes(cluster, 'commit')],
    ['before a manifest’s first seal', (cluster: TableCluster) => cluster.change(BANKS, {})],
  ])('%s sign no successor, advise a recovery, and go on if the file comes back', async (_, reach) => {
    const cluster = await afterFirstEpoch();
    await reach(cluster);
    const restore = await loseBases(cluster);
    cluster.propose(BANKS, {}, { emptyStart: true });
    await cluster.request(1);
    // The run times out meanwhile, as it does while operators look for a copy.
    await cluster.scheduler.advance(15_000);
    await cluster.until('c', (bank) => cluster.problems(bank).includes('`concordat node recover`'));
    restore();
    await cluster.start('c');
    await cluster.until(BANKS, (bank) => cluster.about(bank, 1));
    expect(cluster.about('c', 1)).toMatchObject({ state: 'complete', changesSince: 0 });
  });
});

describe('without node.sqlite', () => {
  it('a node does not write pruned epochs again', async () => {
    const cluster = await afterFirstEpoch({ keepResults: 1 });
    const pruned = (epoch: number) => cluster.until('a', (bank) => !cluster.about(bank, epoch));
    await cluster.seal(1);
    await pruned(0);
    replace(cluster, 'a', 'state/node.sqlite');
    const written: string[] = [];
    cluster.node('a').computer.onDiskChange = (path) => written.push(path);
    await cluster.start('a');
    await cluster.seal(2);
    await pruned(1);
    expect(written.filter((path) => /results.000000\.tmp/.test(path))).toEqual([]);
    expect(cluster.json('a', 'results/seals/000000/observations.json')).toMatchObject({ changedIn: 0 });
    expect(cluster.errors).toEqual([]);
  });

  it('nodes that were all killed go on after their last result', async () => {
    const cluster = await afterFirstEpoch();
    for (const bank of BANKS) replace(cluster, bank, 'state/node.sqlite');
    await cluster.start();
    await cluster.seal(1);
    expect(cluster.about('a', 1)).toMatchObject({ claims: 1, changesSince: 0 });
  });
});
