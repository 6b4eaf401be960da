import { afterEach, describe, expect, it, vi } from 'vitest';
import { ConcordatError } from '../../../src/crypto/encoding/error.js';
import { Bank } from '../../../src/protocol/bank.js';
import { Epoch } from '../../../src/protocol/epoch.js';
import { findEntry, setEntry } from '../../../src/testing/disk.js';
import { BANKS, BASES, SIZE, TableCluster } from './table-cluster.js';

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
  await cluster.until(BANKS, (bank) => cluster.problems(bank).includes('no bank has the sealed table'));
  return () => replace(cluster, 'c', BASES, copy);
}

describe('banks that all lose the table', () => {
  const REBUILT = { state: 'complete', claims: SIZE, changesSince: null };
  const KEPT = { state: 'complete', changesSince: 0 };

  it('in the middle of an epoch go on with an empty start', async () => {
    const cluster = await afterFirstEpoch();
    await killAfterVotes(cluster, 'prepare');
    for (const bank of BANKS) replace(cluster, bank, BASES);
    await cluster.start();
    await cluster.change(BANKS, {}, { emptyStart: true });
    await cluster.seal(1);
    expect(cluster.about('a', 1)).toMatchObject(REBUILT);
  });

  it.each([
    { signers: 'ab', running: 'cabd' },
    { signers: 'a', running: 'cab' },
  ])(
    'finish an empty start that $signers signed before the table came back to $running',
    async ({ signers, running }) => {
      const cluster = await afterFirstEpoch();
      await killAfterVotes(cluster, 'prepare');
      const restore = await loseBases(cluster);
      const { step } = Bank.prototype;
      const signed = new Set<string>();
      const signing = vi.spyOn(Bank.prototype, 'step').mockImplementation(function (this: Bank, input) {
        const bank = BANKS[this.index]!;
        if (input.type !== 'reconfigure') return step.call(this, input);
        if (!signers.includes(bank)) throw new ConcordatError({ code: 'TEST' }, 'the bank is about to crash');
        signed.add(bank);
        return step.call(this, input);
      });
      cluster.propose(BANKS, {}, { emptyStart: true });
      await cluster.until(signers, (bank) => signed.has(bank));
      await cluster.scheduler.advance(500);
      cluster.kill();
      signing.mockRestore();
      restore();
      await cluster.start(running);
      await cluster.switched(running, 1);
      await cluster.seal(1, running);
      // The changes start from epoch 0 only if this bank fetched the old table before it switched.
      expect(cluster.about('a', 1)).toMatchObject({ state: 'complete', claims: SIZE });
    },
  );

  it('return to their epoch if the table comes back before any has signed', async () => {
    const cluster = await afterFirstEpoch();
    await killAfterVotes(cluster, 'prepare');
    const restore = await loseBases(cluster);
    cluster.propose('ab', {}, { emptyStart: true });
    await cluster.scheduler.advance(1000);
    expect(cluster.events).toContain('change of manifest pending');
    restore();
    await cluster.start('c');
    await cluster.until(BANKS, (bank) => cluster.about(bank, 1));
    expect(cluster.about('c', 1)).toMatchObject(KEPT);
  });

  it.each([
    [
      'after their votes to commit',
      /may be sealed/,
      1,
      (cluster: TableCluster) => killAfterVotes(cluster, 'commit'),
    ],
    ['before a manifest’s first seal', /first seal/, 2, (cluster: TableCluster) => cluster.change(BANKS, {})],
  ])('%s sign no empty start, and go on with the file that they ask for', async (_, reason, epoch, reach) => {
    const cluster = await afterFirstEpoch();
    await reach(cluster);
    const restore = await loseBases(cluster);
    cluster.propose(BANKS, {}, { emptyStart: true });
    await cluster.request(1);
    // The run times out meanwhile, as it does while operators look for a copy.
    await cluster.scheduler.advance(15_000);
    expect(cluster.has('a', `successors/${epoch}.succession.json`)).toBe(false);
    const problems = cluster.problems('c');
    restore();
    await cluster.start('c');
    await cluster.until(BANKS, (bank) => cluster.about(bank, 1));
    expect(cluster.about('c', 1)).toMatchObject(KEPT);
    expect(problems).toMatch(reason);
    expect(problems).toContain(cluster.node('c').path(BASES));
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
