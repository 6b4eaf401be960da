import { expect, it, onTestFinished, vi } from 'vitest';
import type { LedgerOptions } from '../../../../src/extensions/ledger/contract.js';
import { Ledger } from '../../../../src/extensions/ledger/ledger.js';
import { ledgerMeter } from '../../../../src/extensions/ledger/node/ledger-metrics.js';
import type { Scrape } from '../../../../src/node/operator/panel.js';
import { ServedCluster } from '../../../node/bank/served-cluster.js';

/** Returns the samples of a bank's ledger by their short names, such as `open` and `age`. */
async function scrape(cluster: ServedCluster, bank: string): Promise<Record<string, number>> {
  const { status, body } = await cluster.get(bank, '/metrics');
  expect(status).toBe(200);
  expect(body).not.toMatch(/="?(4711|secret)/);
  const samples = body.matchAll(
    /^concordat_ledger_(?:breaks\{status="(\w+)"\}|\w*(age|readable)\w*) (\d+)$/gm,
  );
  return Object.fromEntries([...samples].map(([, status, name, value]) => [status ?? name, Number(value)]));
}

const CLEAN = { readable: 1, open: 0, lapsed: 0, proposed: 0, unnamed: 0, age: 0 };

it('the metrics follow a break until it lapses, which only the bank that differed counts, and is cleared', async () => {
  const cluster = new ServedCluster();
  await cluster.start();
  expect(await scrape(cluster, 'a')).toEqual(CLEAN);
  for (const age of [1, 2]) {
    await cluster.sealRows(['4711,secret', '4711,x', '4711,x', '4711,x']);
    for (const bank of 'ab') expect(await scrape(cluster, bank)).toEqual({ ...CLEAN, open: 1, age });
  }
  await cluster.sealRows(['2,x', '2,x', '2,x', '2,x']);
  expect(await scrape(cluster, 'a')).toEqual({ ...CLEAN, lapsed: 1, age: 3 });
  expect(await scrape(cluster, 'b')).toEqual(CLEAN);
  await cluster.sealRows(['4711,x', '4711,x', '4711,x', '4711,x']);
  expect(await scrape(cluster, 'a')).toEqual(CLEAN);
});

it('the metrics count a break whose key is hidden, and an epoch that the bank missed', async () => {
  const cluster = new ServedCluster({ banks: 'abc' });
  await cluster.sealRows(['1,x', '1,x', '1,x\n4711,secret']);
  expect(await scrape(cluster, 'a')).toEqual({ ...CLEAN, unnamed: 1 });
  await cluster.sealRows([null, '1,x', '1,x']);
  await cluster.start('a');
  await cluster.until('a', () => cluster.about('a', 1));
  expect(await scrape(cluster, 'a')).toMatchObject({ lapsed: 1, age: 1 });
});

it('a ledger that cannot be read reports no counts, and leaves the other metrics in place', async () => {
  const cluster = new ServedCluster({ banks: 'ab' });
  await cluster.sealRows(['1,x', '1,y']);
  const intact = cluster.node('a').read('results/000000/observations.json')!;
  cluster.node('a').write('results/000000/observations.json', 'damaged');
  expect(await scrape(cluster, 'a')).toEqual({ readable: 0 });
  expect((await cluster.get('a', '/metrics')).body).toContain('concordat_healthy 1');
  cluster.node('a').write('results/000000/observations.json', intact);
  expect(await scrape(cluster, 'a')).toEqual({ ...CLEAN, open: 1, age: 1 });
});

it('the metrics forget the breaks that are over, but not those that the bank must resolve', async () => {
  const cluster = new ServedCluster();
  const agreeOn = (row: string) => cluster.sealRows([row, row, row, row]);
  await cluster.sealRows(['1,y\n2,x', '1,x\n2,y', '1,x\n2,x', '1,x\n2,x']);
  for (let epoch = 1; epoch <= 7; epoch++) await agreeOn('2,x');
  expect(await scrape(cluster, 'a')).toEqual({ ...CLEAN, lapsed: 1, age: 8 });
  expect(await scrape(cluster, 'b')).toEqual(CLEAN);
  // A break that was cleared long ago is not overdue as soon as it comes back.
  await cluster.sealRows(['2,x', '2,y', '2,x', '2,x']);
  expect(await scrape(cluster, 'b')).toEqual({ ...CLEAN, open: 1, age: 1 });
  await cluster.sealRows(['1,y', '1,x', '1,x', '1,x']);
  expect(await scrape(cluster, 'a')).toEqual({ ...CLEAN, open: 1, age: 10 });
  expect(await scrape(cluster, 'c')).toEqual({ ...CLEAN, open: 1, age: 1 });
  await agreeOn('1,x\n2,x');
  expect(await scrape(cluster, 'a')).toEqual(CLEAN);
});

it('a scrape does not wait until a large ledger is read, and reports no counts before that', async () => {
  vi.useFakeTimers();
  let finishReading = (): void => {};
  const reading = new Promise<void>((resolve) => {
    finishReading = resolve;
  });
  const refresh = vi.spyOn(Ledger.prototype, 'refresh').mockImplementation(async function (this: Ledger) {
    await reading;
    return this;
  });
  onTestFinished(() => {
    refresh.mockRestore();
    vi.useRealTimers();
  });
  const measure = ledgerMeter({ results: 'results' } as LedgerOptions);
  const samples = async () => {
    const values: unknown[] = [];
    const scrape = {
      single: (_name, _help, value) => values.push(value),
      labelled() {},
      addEpochDurations() {},
    } satisfies Scrape;
    await Promise.all([measure(scrape), vi.advanceTimersByTimeAsync(2000)]);
    return values;
  };
  expect([await samples(), await samples()]).toEqual([[false], [false]]);
  expect(refresh).toHaveBeenCalledOnce();
  finishReading();
  expect(await samples()).toEqual([true, 0]);
});
