import { describe, expect, it } from 'vitest';
import { epochFolder } from '../../../src/node/storage/result-folders.js';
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
