import { createHash } from 'node:crypto';
import { describe, expect, it, onTestFinished } from 'vitest';
import { missedDays } from '../../../src/extensions/ledger/missed-epochs.js';
import { ledgerOptionsOf } from '../../../src/extensions/ledger/node-options.js';
import { openLedger } from '../../../src/extensions/ledger/open-ledger.js';
import { RecoveryCluster } from '../../attacks/recovery-cluster.js';
import { HTTP, serveOnLoopback } from '../bank/served-cluster.js';
import { DailyCluster, type DailySettings, PREVIOUS_DAY } from './daily-cluster.js';

/** Returns a day of January 2030, whose first day is a Tuesday. */
const dateOf = (day: number): string => `2030-01-0${day}`;
const EVENINGS = { epochs: { cron: '30 18 * * *' }, data: { maxAgeSeconds: 7200 } };
const NIGHTS = { epochs: { cron: '0 1 * * *' } };

/** A day and a time, with the day whose rows all banks then export, or with an action. */
type Step = readonly [day: number, time: string, what?: number | ((cluster: DailyCluster) => unknown)];

async function play(cluster: DailyCluster, steps: readonly Step[]): Promise<void> {
  for (const [day, time, what] of steps) {
    cluster.setClocks(Date.parse(`${dateOf(day)}T${time}Z`));
    if (typeof what === 'function') await what(cluster);
    else if (what) for (const bank of cluster.banks) cluster.deliver(bank, [dateOf(what)]);
    await cluster.scheduler.advance(3000);
  }
}

async function played(settings: DailySettings, steps: readonly Step[]): Promise<DailyCluster> {
  const cluster = new DailyCluster('ab', settings);
  await play(cluster, [[1, '00:00', start], ...steps]);
  return cluster;
}

const start = (cluster: DailyCluster) => cluster.start(cluster.banks);
const stop = (cluster: DailyCluster) => cluster.kill(cluster.banks);
const request = (cluster: DailyCluster) =>
  Promise.all([...cluster.banks].map((bank) => cluster.node(bank).handle!.requestEpoch()));
const keysOf = async (cluster: DailyCluster, bank = 'a') =>
  (await cluster.listOf(bank)).map(({ key }) => key);

/** The second day has no export, so its epoch halts and is sealed with the third day's. */
const HALT: Step[] = [
  [1, '18:30', 1],
  [2, '18:30'],
  [3, '17:00', 3],
  [3, '18:30'],
];

it('a halt that outlasts the next export is listed with its day, also after its epoch is pruned', async () => {
  const cluster = await played({ ...EVENINGS, keepResults: 1 }, [...HALT, [4, '18:30', 4]]);
  expect(cluster.about('a', 2)).toBeNull();
  expect(cluster.about('a', 3)).toMatchObject({ owedDay: dateOf(5), exported: '2030-01-04T18:30:00.000Z' });
  expect(await cluster.listOf('a')).toMatchObject([
    { key: 'day 2030-01-02', field: '(not run)', status: 'lapsed', age: 2 },
  ]);
});

it.each([
  // The time of the read stands for that of the export, unless the bank has stored the data of its result.
  ['ab', 0.3, /^2030-01-03T17:0[01]/],
  ['a', 0.6, /^2030-01-03T17:00:00.000Z$/],
])(
  'the day of a halt is listed although %s restart after %d of its epoch',
  async (banks, share, exported) => {
    const cluster = await played(EVENINGS, HALT.slice(0, 2));
    cluster.setClocks(Date.parse(`${dateOf(3)}T17:00Z`));
    cluster.events.length = 0;
    for (const bank of cluster.banks) cluster.deliver(bank, [dateOf(3)]);
    while (!cluster.events.includes('epoch begun')) await cluster.scheduler.advance(1);
    await cluster.scheduler.advance(share * cluster.about('a', 0).durationMs);
    cluster.kill(banks);
    await cluster.start(banks);
    await cluster.until('ab', (bank) => cluster.about(bank, 1));
    expect(cluster.about('a', 1).exported).toMatch(exported);

    await play(cluster, [[3, '18:30']]);
    for (const bank of cluster.banks) expect(await keysOf(cluster, bank)).toEqual(['day 2030-01-02']);
  },
);

describe('a day on which no node ran is listed at a bank that', () => {
  /** All banks miss the second day, and d also misses the third day's epoch. */
  async function withoutD(): Promise<DailyCluster> {
    const cluster = new DailyCluster('abcd', EVENINGS);
    await play(cluster, [
      [1, '00:00', start],
      [1, '18:30', 1],
      [1, '19:00', stop],
      [3, '18:00', 3],
      [3, '18:30', () => cluster.start('abc')],
    ]);
    await cluster.until('abc', (bank) => cluster.about(bank, 1));
    return cluster;
  }

  it('was left out of the next epoch', async () => {
    const cluster = await withoutD();
    await cluster.start('d');
    await cluster.until('d', (bank) => cluster.about(bank, 1));
    expect(cluster.about('d', 1).state).toBe('complete');
    expect(await keysOf(cluster, 'd')).toContain('day 2030-01-02');
  });

  it('has only fetched the next epoch', async () => {
    const cluster = await withoutD();
    // The other banks drop the data of old epochs.
    for (const day of [4, 5, 6]) {
      await play(cluster, [[day, '18:30', day]]);
      await cluster.until('abc', (bank) => cluster.about(bank, day - 2));
    }
    await cluster.start('d');
    await cluster.until('d', (bank) => cluster.about(bank, 1));
    expect(cluster.about('d', 1).isFetched).toBe(true);
    expect(await keysOf(cluster, 'd')).toContain('day 2030-01-02');
  });
});

it('a listed day is in the metrics and on the page', async () => {
  serveOnLoopback();
  const cluster = await played({ ...EVENINGS, http: HTTP }, HALT);
  expect(await cluster.get('a', '/metrics')).toContain('concordat_ledger_breaks{status="lapsed"} 1');
  expect(await cluster.get('a', '/view')).toContain('day 2030-01-02');
});

it('one lost day of a daily schedule raises the count of missed times', async () => {
  serveOnLoopback();
  const cluster = await played({ ...EVENINGS, http: HTTP }, [
    [1, '18:30', 1],
    [2, '18:30'],
    [3, '18:30'],
    [3, '19:00', 3],
  ]);
  expect(await cluster.get('a', '/metrics')).toContain('concordat_schedule_missed_total 1');
});

it('an entry names the booking days that asOf would have selected', async () => {
  const cluster = await played({ ...NIGHTS, minRows: 1, data: PREVIOUS_DAY }, [
    [2, '01:00', 1],
    [2, '02:00', stop],
    [5, '01:00', start],
    [5, '01:01', 4],
  ]);
  const [entry, ...others] = await cluster.listOf('a');
  expect([entry!.key, others]).toEqual(['days 2030-01-03 to 2030-01-04', []]);
  expect(entry!.advice).toContain('the rows of 2030-01-02 to 2030-01-03');
  // Every later release must read this file.
  expect(cluster.json('a', 'results/missed-days/000001.json')).toEqual({
    checksum: expect.any(Number),
    version: 1,
    scheduled: { first: '2030-01-03', last: '2030-01-04' },
    booked: { first: '2030-01-02', last: '2030-01-03' },
  });
});

it('the digest to which signed resolutions of a day refer never changes', () => {
  const scheduled = { first: '2030-01-03', last: '2030-01-04' };
  const { secret } = missedDays('a', 7, { scheduled, booked: null }).observation;
  const digest = createHash('sha256').update('missed days 2030-01-03 2030-01-04 before 7').digest('hex');
  expect(secret).toMatchObject({ identity: digest, facts: digest });
});

it('a selected day is listed if the export that arrives lacks it', async () => {
  const cluster = await played({ ...NIGHTS, data: { ...PREVIOUS_DAY, maxAgeSeconds: 7200 } }, [
    [2, '01:00', 1],
    [3, '01:00'],
    [3, '23:00', 3],
    [4, '01:00', 3],
  ]);
  expect(await keysOf(cluster)).toEqual(['day 2030-01-03']);
});

it('an epoch that is requested in the morning does not stand for the evening’s', async () => {
  const cluster = await played(EVENINGS, [
    [1, '18:30', 1],
    [2, '09:00', 1],
    [2, '09:01', request],
    [2, '18:30'],
    [3, '18:30', 3],
  ]);
  expect(await keysOf(cluster)).toEqual(['day 2030-01-02']);
});

it('a job that is repeated on the same day, but with the next night’s export, does not stand for the lost night', async () => {
  const cluster = new DailyCluster('ab', { ...NIGHTS, minRows: 1, data: { maxAgeSeconds: 8 * 3600 } });
  const runJobs = async () => {
    stop(cluster);
    await cluster.startJobs(cluster.banks);
    await cluster.until(cluster.banks, (bank) => cluster.outcomes.has(bank));
  };
  await play(cluster, [
    [1, '20:00', 1],
    [2, '01:00', runJobs],
    [2, '20:00', 2],
    [3, '20:00', 3],
    [3, '21:00', runJobs],
    [4, '01:00', runJobs],
  ]);
  expect([0, 1, 2, 3].flatMap((epoch) => cluster.daysAddedIn(epoch))).not.toContain(dateOf(2));
  expect(await keysOf(cluster)).toEqual(['day 2030-01-03']);
});

it('a day that a recovery skips is listed', async () => {
  const cluster = new RecoveryCluster('abc');
  onTestFinished(() => cluster.close());
  const setDay = (day: number) => {
    const clockOffset = Date.parse(`${dateOf(day)}T18:30Z`) - cluster.scheduler.now;
    for (const { computer } of cluster.nodes.values()) computer.clockOffset = clockOffset;
  };
  for (const node of cluster.nodes.values())
    node.write('node.json', { ...JSON.parse(node.read('node.json')!), epochs: EVENINGS.epochs });

  setDay(1);
  await cluster.seal(0);
  await cluster.recover();
  setDay(3);
  await cluster.seal(5);

  const keys = await cluster.atA(async ({ config, consortium, suite }) => {
    const ledger = await openLedger(ledgerOptionsOf(config, consortium, suite));
    return ledger.breaks().map(({ key }) => key);
  });
  expect(keys).toEqual(['day 2030-01-02']);
});

describe('no day is listed', () => {
  it('if a selected day arrives 14 hours late', async () => {
    const cluster = await played({ ...NIGHTS, minRows: 1, data: PREVIOUS_DAY }, [
      [2, '01:00', 1],
      [3, '01:00'],
      [3, '15:00', 2],
      [4, '01:00', 3],
    ]);
    expect(await keysOf(cluster)).toEqual([]);
  });

  it('if nodes that return the next morning seal the last evening’s export', async () => {
    const cluster = await played({ epochs: EVENINGS.epochs }, [
      [1, '18:30', 1],
      [2, '18:00', 2],
      [2, '18:10', stop],
      [3, '09:00', start],
      [3, '18:30', 3],
    ]);
    expect(cluster.daysAddedIn(1)).toContain(dateOf(2));
    expect(await keysOf(cluster)).toEqual([]);
  });

  it('for a master table', async () => {
    expect(await keysOf(await played({ ...EVENINGS, masterTable: true }, HALT))).toEqual([]);
  });
});

it('the guide’s steps to make a day up find its wrong amount, and that of the current day', async () => {
  const wrongOn = (day: number) => (cluster: DailyCluster) => {
    for (const bank of cluster.banks) cluster.deliver(bank, [dateOf(day)], () => bank === 'a');
  };
  const cluster = await played({ ...EVENINGS, data: { maxAgeSeconds: 8 * 3600 } }, [
    ...HALT,
    [4, '12:00', wrongOn(4)],
    [4, '14:00', wrongOn(2)],
    [4, '14:01', request],
    [4, '14:10', wrongOn(4)],
    [4, '14:11', request],
    [4, '18:30'],
    [5, '18:30', 5],
  ]);
  expect((await keysOf(cluster)).sort()).toEqual(['2030-01-02', '2030-01-04', 'day 2030-01-02']);
});

it('a node warns at its start if its schedule never selects Friday', async () => {
  const cluster = await played({ epochs: { cron: '30 18 * * 1-5' }, data: PREVIOUS_DAY }, []);
  expect(cluster.warnings.filter(({ bank }) => bank === 'a')).toEqual([
    { bank: 'a', event: 'days not selected', reason: expect.stringContaining('Friday') },
  ]);
});

describe('after jobs have died late in an epoch, --once succeeds only with the next night’s records', () => {
  it.each([
    ['abcd', 0.8],
    ['ab', 0.8],
    ['abcd', 0.5],
    ['ab', 0.5],
  ])('if %s died after %d of it', async (killed, share) => {
    const cluster = new DailyCluster('abcd', { epochs: { gatherMs: 14_000 } });
    const beginNight = async (night: number) => {
      stop(cluster);
      cluster.setClocks(Date.parse(`${dateOf(night)}T22:00Z`));
      for (const bank of cluster.banks) cluster.deliver(bank, [dateOf(night)]);
      await cluster.startJobs(cluster.banks);
    };
    const awaitJobs = () => cluster.until(cluster.banks, (bank) => cluster.outcomes.has(bank));

    await beginNight(1);
    await awaitJobs();

    cluster.events.length = 0;
    await beginNight(2);
    while (!cluster.events.includes('epoch begun')) await cluster.scheduler.advance(1);
    await cluster.scheduler.advance(share * cluster.about('a', 0).durationMs);
    cluster.kill(killed);
    await cluster.scheduler.advance(5000);

    await beginNight(3);
    await awaitJobs();
    expect([1, 2].flatMap((epoch) => cluster.daysAddedIn(epoch))).toContain(dateOf(3));
    expect([...cluster.outcomes.values()]).toEqual([true, true, true, true]);
  });
});
