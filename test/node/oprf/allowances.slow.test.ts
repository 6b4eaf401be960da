import { describe, expect, it } from 'vitest';
import { nodeFileSystem } from '../../../src/host/storage/file-system.js';
import { LogFile } from '../../../src/host/storage/log-file.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import { BudgetCounts } from '../../../src/protocol/bank/oprf/budget-counts.js';
import type { SimulatedNode } from '../../../src/testing/cluster.js';
import { BANKS, TableCluster } from '../bank/table-cluster.js';

const ROWS = 20;

/** Returns nodes whose allowances are their numbers of rows, as setup proposes for larger tables. */
function clusterOf(allowances = [ROWS, ROWS, ROWS, ROWS]) {
  const cluster = new TableCluster({ oprf: { allowances } });
  let epoch = 0;
  function write(banks: string, value: string, rows = ROWS): void {
    const lines = Array.from({ length: rows }, (_, k) => `${k},${value}\n`);
    for (const bank of banks) cluster.node(bank).write('data.csv', `k,v\n${lines.join('')}`);
  }
  /** Seals the next epoch, and returns its inputs. */
  async function seal(banks = BANKS): Promise<string> {
    await cluster.until(banks, (bank) => cluster.node(bank).handle!.status().epoch === epoch);
    for (const bank of banks) await cluster.node(bank).handle!.requestEpoch();
    await cluster.until(banks, (bank) => cluster.about(bank, epoch));
    return cluster.json('b', `${epochFolder('results', epoch++)}/seal.json`).inputs.join('');
  }
  return { cluster, write, seal };
}

describe('nodes with the proposed allowances', () => {
  it('seal with a bank that is twice as large, while another is down', async () => {
    const { cluster, write, seal } = clusterOf([2 * ROWS, ROWS, ROWS, ROWS]);
    write('a', 'x', 2 * ROWS);
    write('bc', 'x');
    await cluster.start('abc');
    expect(await seal('abc')).toBe('abc');
    expect(cluster.events).not.toContain('OPRF outputs missing');
  });

  it('seal a first export that changes after its outputs were prefetched, and warn of the low budget', async () => {
    const { cluster, write, seal } = clusterOf();
    write(BANKS, 'x');
    await cluster.start();
    await cluster.until(
      'a',
      () => cluster.events.filter((event) => event === 'OPRF outputs complete').length === 4,
    );
    expect(cluster.events).not.toContain('OPRF budget low');
    write(BANKS, 'yy');
    expect(await seal()).toBe(BANKS);
    expect(cluster.events).toContain('OPRF budget low');
    expect(cluster.events).not.toContain('OPRF outputs missing');
  });

  it('seal a change after two banks have lost their disks in turn', async () => {
    const { cluster, write, seal } = clusterOf([2 * ROWS, 2 * ROWS, 2 * ROWS, 2 * ROWS]);
    write(BANKS, 'x');
    await cluster.start();
    await seal();
    for (const bank of 'dc') {
      cluster.node(bank).replaceDisk();
      write(bank, 'x');
      await cluster.start(bank);
      for (let i = 0; i < 3; i++) await seal();
    }
    write(BANKS, 'yy');
    expect(await seal()).toBe(BANKS);
    expect(cluster.events).not.toContain('OPRF outputs missing');
  });

  it('spend no top-up on a wrong export whose epoch is over', async () => {
    const { cluster, write, seal } = clusterOf();
    write(BANKS, 'x');
    await cluster.start();
    await seal();
    write('a', 'wrong', 2 * ROWS);
    expect(await seal()).toBe('bcd');
    await cluster.until('a', () => cluster.problems('a').includes('too few tokens'));
    expect(cluster.problems('a')).toMatch(/in its last epoch it lacked 60 .* top-up a 22 /);
    const order = { bank: 'a', tokens: 22, reason: 'a mistake', user: 'operator', time: '' };
    for (const bank of BANKS) cluster.node(bank).write('state/oprf/top-ups/1.pending.json', order);
    await cluster.scheduler.advance(30_000);
    write(BANKS, 'yy');
    expect(await seal()).toBe(BANKS);
  });

  it('name the top-up that a short bank needs, and take it into the next epoch', async () => {
    const { cluster, write, seal } = clusterOf([2, ROWS, ROWS, ROWS]);
    write(BANKS, 'x');
    await cluster.start();
    expect(await seal()).toBe('bcd');
    await cluster.until('a', () => cluster.problems('a').includes('too few tokens'));
    const tokens = Number(/`concordat node top-up a (\d+) --reason/.exec(cluster.problems('a'))![1]);
    const order = { bank: 'a', tokens, reason: 'a merger', user: 'operator', time: '' };
    for (const bank of 'abc') cluster.node(bank).write('state/oprf/top-ups/1.pending.json', order);
    cluster.node('d').write('state/oprf/top-ups/1.pending.json', { ...order, tokens: -1 });
    await cluster.scheduler.advance(2000);
    expect(await seal()).toBe(BANKS);
    expect(cluster.problems('a')).not.toContain('too few tokens');
    expect(cluster.json('b', 'state/oprf/top-ups/1.taken.json')).toEqual(order);
    expect(cluster.json('d', 'state/oprf/top-ups/1.refused.json').tokens).toBe(-1);
    expect(cluster.events.filter((event) => event.startsWith('OPRF top-up')).sort()).toEqual([
      ...Array(3).fill('OPRF top-up'),
      'OPRF top-up failed',
    ]);
    expect(cluster.errors).toMatchObject([{ code: 'OPRF_UNAVAILABLE' }, { code: 'RECORDS_LEFT_OUT' }]);
  });
});

/** Stores the counts of a bank's OPRF server. */
function storeCounts(node: SimulatedNode, bank: string, counts: Uint8Array): Promise<void> {
  return node.computer.operate(async () => {
    await nodeFileSystem.makeDirectory(node.path('state/oprf'));
    const identity = { kind: 'counts', consortiumId: new Uint8Array(32), bank } as const;
    const file = await LogFile.overwrite(nodeFileSystem, node.path('state/oprf/counts'), identity, [counts]);
    await file.close();
  });
}

describe('nodes that have charged one bank for its whole ration', () => {
  const ALLOWANCE = 100_000;

  /** Starts the nodes from counts in which bank a has just spent a full bucket, and each other bank `use`. */
  async function startAfterSpending(use: number) {
    const nodes = clusterOf(Array(4).fill(ALLOWANCE));
    const { cluster } = nodes;
    const counts = new BudgetCounts(
      { manifest: cluster.generations[0]!.manifest, now: Date.UTC(2026, 0, 1) },
      null,
    );
    for (const [bank, paid] of [4 * ALLOWANCE, use, use, use].entries())
      counts.charge(bank, { batch: new Uint8Array(32), paid, sequence: 0 });
    nodes.write(BANKS, 'x');
    const stored = [...BANKS].map((bank) => storeCounts(cluster.node(bank), bank, counts.encode()));
    // The export takes 41 tokens. The allowance gives 69 in a minute, and its tenth 6.
    await cluster.scheduler.advance(60_000);
    await Promise.all(stored);
    await cluster.start();
    return nodes;
  }

  it('refill its budget at the whole allowance if the others have used half as much', async () => {
    const { seal } = await startAfterSpending(2 * ALLOWANCE);
    expect(await seal()).toBe(BANKS);
  });

  it('tell it the reduced rate if it is alone, and take it in after the top-up that it names', async () => {
    const { cluster, seal } = await startAfterSpending(0);
    expect(await seal()).toBe('bcd');
    await cluster.until('a', () => cluster.problems('a').includes('too few tokens'));
    expect(cluster.problems('a')).toContain('gains 100,000 tokens a day, but only 10,000 once');

    const tokens = Number(/`concordat node top-up a (\d+) --reason/.exec(cluster.problems('a'))![1]);
    const order = { bank: 'a', tokens, reason: 'a migration', user: 'operator', time: '' };
    for (const bank of BANKS) cluster.node(bank).write('state/oprf/top-ups/1.pending.json', order);
    await cluster.scheduler.advance(2000);
    expect(await seal()).toBe(BANKS);
  });
});
