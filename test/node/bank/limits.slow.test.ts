// Crosses the limits of docs/reference/results.md among nodes, and follows the advice of each halt.
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { RowStore } from '../../../src/node/results/row-store.js';
import { createConsortium } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import { SHARED } from '../../data/base/base-fixture.js';
import { ServedCluster } from './served-cluster.js';

/** Starts banks that may differ on 32 keys. `cellOf` gives a bank's value of a key, or null if it lacks the key. */
async function started(banks: string, options: ConstructorParameters<typeof ServedCluster>[0] = {}) {
  const cluster = new ServedCluster({ banks, parameters: { maxDifferences: 32 }, ...options });
  const deliver = (rows: number, cellOf: (bank: number, key: number) => string | null): void => {
    for (const [index, bank] of [...banks].entries()) {
      const lines = Array.from({ length: rows }, (_, key) =>
        cellOf(index, key) === null ? '' : `${key},${cellOf(index, key)}\n`,
      );
      cluster.node(bank).write('data.csv', `k,v\n${lines.join('')}`);
    }
  };
  const request = async (...table: Parameters<typeof deliver>): Promise<void> => {
    deliver(...table);
    for (const bank of banks) await cluster.node(bank).handle!.requestEpoch();
  };
  const eventually = async (holds: () => unknown): Promise<void> => {
    for (let seconds = 0; seconds < 1800 && !holds(); seconds++) await cluster.scheduler.advance(1000);
  };
  const notCompared = async (epoch: number) => {
    await eventually(() => [...banks].every((bank) => cluster.about(bank, epoch)));
    return cluster.about('a', epoch).notCompared;
  };
  await cluster.start(banks);
  return { cluster, deliver, request, eventually, notCompared };
}

describe('the limit on differences', () => {
  it('admits a bank at the limit, and beyond it names the bank on the page and in the metrics', async () => {
    const { cluster, request, notCompared } = await started('abcd');
    await request(40, (bank, key) => (bank === 3 && key < 32 ? 'wrong' : 'right'));
    expect(await notCompared(0)).toEqual([]);
    expect((await cluster.get('a', '/metrics')).body).not.toContain('concordat_last_seal_not_compared{');
    await request(40, (bank, key) => (bank === 3 && key < 33 ? 'wrong' : 'right'));
    expect(await notCompared(1)).toEqual([{ bank: 'd', keys: 'all', cause: 'left-out' }]);
    expect((await cluster.get('a', '/metrics')).body).toContain(
      'concordat_last_seal_not_compared{bank="d",cause="left-out"} 1',
    );
    const page = await cluster.page('a');
    expect(page).toContain('Not compared: all keys of d');
    expect(page).not.toContain('No breaks');
    expect((await cluster.get('a', '/epochs/1/report.html')).body).toContain('! Agreed without d');
  });

  it('lets a full conflict table cost one of nine banks', async () => {
    const { cluster, request, notCompared } = await started('abcdefghi');
    await request(128, (bank, key) => (key % 9 === bank ? 'wrong' : 'right'));
    expect([await notCompared(0), cluster.events.includes('table-full')]).toEqual([[], false]);
    await request(129, (bank, key) => (key % 9 === bank ? 'wrong' : 'right'));
    expect([await notCompared(1), cluster.events.includes('table-full')]).toMatchObject([
      [{ cause: 'left-out' }],
      true,
    ]);
  });

  it.each([
    ['too-different', 'abcd', 40, (bank: number) => bank > 1],
    ['table-full', 'abcdefgh', 128, (bank: number, key: number) => key % 8 === bank],
  ])('halts with the cause %s, until the exports are corrected', async (cause, banks, rows, isWrong) => {
    const { cluster, deliver, request, eventually, notCompared } = await started(banks, {
      deal: (terms) => createConsortium({ ...terms, faults: 0 }),
    });
    await request(rows, (bank, key) => (isWrong(bank, key) ? 'wrong' : 'right'));
    await eventually(() => cluster.errors.length > 0 || cluster.about('a', 0));
    expect(cluster.errors[0]).toMatchObject({
      detail: { code: 'EPOCH_HALTED', cause, remedy: 'reduce-differences' },
      message: expect.stringContaining('Correct any wrong export'),
    });
    deliver(rows, () => 'right');
    expect(await notCompared(0)).toEqual([]);
  });
});

it('the disclosure rate limit withholds exactly the versions beyond it', async () => {
  const { request, notCompared } = await started('ab', { parameters: { disclosureRateLimit: 5 } });
  await request(5, String);
  expect(await notCompared(0)).toEqual([]);
  await request(6, String);
  expect(await notCompared(1)).toEqual([...'ab'].map((bank) => ({ bank, keys: 1, cause: 'withheld' })));
});

it('a bank whose disputed records are late is named', async () => {
  const { cluster, request, notCompared } = await started('abcd', { delta: 1000 });
  const random = new Random(1);
  const disputed = () => toHex(random.bytes(120));
  await request(30, disputed);
  expect(await notCompared(0)).toEqual([]);
  // Another bank leads this epoch. A leader with such a link would be replaced, and left out.
  cluster.network.setRate('c', { up: 1500, down: 1e9 });
  await request(30, disputed);
  expect(await notCompared(1)).toEqual([{ bank: 'c', keys: 30, cause: 'withheld' }]);
  expect(cluster.lastLine('a', 'not compared')).toMatchObject({ peer: 'c', cause: 'withheld' });
});

it('an undecided key is followed to its removal across a restart and an empty start under a new OPRF key', async () => {
  const { cluster, request, notCompared } = await started('abcd', { oprf: {} });
  const changes = async (epoch: number, holders: number): Promise<string[]> => {
    await request(3, (bank, key) => (key > 0 || bank < holders ? 'right' : null));
    await notCompared(epoch);
    return cluster.node('d').read(`results/00000${epoch}/changes.csv`)!.trim().split('\n').slice(1);
  };
  await changes(0, 4);
  expect(await changes(1, 2)).toEqual(['undecided,0,right']);
  await cluster.change('abcd', {}, { emptyStart: true, newKey: true });
  expect(await changes(2, 2)).toEqual([]);
  await cluster.start('d');
  expect(await changes(3, 0)).toEqual(['removed,0,right']);
});

it('a result remembers no more undecided rows than its list file can hold', () => {
  const stored = new RowStore(SHARED, 'no-such-folder', 0);
  const row = { keyDigest: new Uint8Array(32), values: [1n, 'x'.repeat(1000), 1n] };
  const bytesFor = (rows: number) =>
    Buffer.byteLength(stored.withForgotten({} as never, Array(rows).fill(row)).forgotten!, 'base64');
  expect(bytesFor(16_000)).toBeGreaterThan(16_000_000);
  expect(bytesFor(17_000)).toBeLessThan(2 ** 24);
});
