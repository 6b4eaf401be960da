import { expect, it } from 'vitest';
import { Ledger } from '../../../src/extensions/ledger/ledger.js';
import { ledgerOptionsOf } from '../../../src/extensions/ledger/node-options.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { timeSource } from '../../../src/system/time.js';
import { BANKS, TableCluster } from '../bank/table-cluster.js';

/** More breaks than are handled between two pauses. */
const ROWS = 600;
const KEYS = Array.from({ length: ROWS }, (_, k) => k);

it.each(['kill', 'close'] as const)(
  'a %s in each pause of a result’s writing loses no break',
  async (end) => {
    let isWriting = false;
    const cluster = new TableCluster({
      delta: 2000,
      onLog(bank, _, event) {
        if (bank === 'd' && ['epoch sealed', 'result recomputed'].includes(event)) isWriting = true;
        if (bank === 'd' && event === 'results written') isWriting = false;
      },
    });
    const node = cluster.node('d');
    /** The number of the pause in which the present process ends. Each gets one further. */
    let fatalPause = 0;
    let interruptions = 0;
    node.onBoot = (process) => {
      const clocks = process.enter(timeSource);
      let pauses = 0;
      isWriting = false;
      const interrupt = (): void => {
        interruptions++;
        if (end === 'kill') cluster.kill('d');
        else void node.handle!.close({ force: true }).catch(() => {});
      };
      process.substitute(timeSource, {
        ...clocks,
        defer(callback) {
          if (isWriting && pauses++ === fatalPause) cluster.scheduler.after(0, interrupt);
          clocks.defer(callback);
        },
      });
    };
    for (const bank of BANKS) {
      const rows = KEYS.map((k) => `${k},${bank === 'd' ? 'wrong' : 'right'}\n`);
      cluster.node(bank).write('data.csv', `k,v\n${rows.join('')}`);
    }
    await cluster.start();
    for (const bank of BANKS) await cluster.node(bank).handle!.requestEpoch();

    for (;;) {
      await cluster.until('d', () => cluster.about('d', 0) || interruptions > fatalPause);
      await cluster.scheduler.advance(1000);
      if (interruptions > fatalPause) {
        fatalPause++;
        await node.start().catch(() => {});
      } else if (cluster.about('d', 0)) break;
    }

    expect(interruptions).toBeGreaterThanOrEqual(end === 'kill' ? 5 : 1);
    const result = await node.handle!.result(0);
    expect(result).toMatchObject({ state: 'complete', isFetched: false });
    expect(result.breaks!.map(({ key, dissenters }) => [key, dissenters])).toEqual(
      KEYS.map((k) => [{ k: BigInt(k) }, ['d']]),
    );
    const readLedger = async () => {
      const { config, consortium, suite } = (await inspectNode(node.path('node.json'), { embedded: true }))
        .setup!;
      return (await new Ledger(ledgerOptionsOf(config, consortium, suite)).refresh()).breaks();
    };
    const listed = await cluster.scheduler.until(node.computer.process.enter(readLedger));
    expect(listed.map(({ key, status }) => `${key} ${status}`)).toEqual(KEYS.map((k) => `${k} open`));
  },
);

it('a nightly job that is killed in a pause keeps its breaks, and takes part in the next night', async () => {
  let isWriting = false;
  const cluster = new TableCluster({
    delta: 2000,
    config: { epochs: {} },
    onLog(bank, _, event) {
      if (bank === 'd' && event === 'epoch sealed') isWriting = true;
    },
  });
  const node = cluster.node('d');
  let isKilled = false;
  node.onBoot = (process) => {
    const clocks = process.enter(timeSource);
    const kill = (): void => {
      isKilled = true;
      cluster.kill('d');
    };
    process.substitute(timeSource, {
      ...clocks,
      defer: (callback) =>
        isWriting && !isKilled ? void cluster.scheduler.after(0, kill) : clocks.defer(callback),
    });
  };
  const runNight = async () => {
    for (const bank of BANKS) {
      const rows = KEYS.map((k) => `${k},${bank === 'd' ? 'wrong' : 'right'}\n`);
      cluster.node(bank).write('data.csv', `k,v\n${rows.join('')}`);
      await cluster.node(bank).start({ once: true });
    }
    await cluster.scheduler.advance(600_000);
  };

  await runNight();
  expect([...BANKS].map((bank) => cluster.about(bank, 0) !== null)).toEqual([true, true, true, false]);
  await runNight();

  expect(await node.outcome).toBe(true);
  const result = await node.handle!.result(0);
  expect(result).toMatchObject({ state: 'complete', isFetched: false });
  expect(result.breaks!.map(({ key, dissenters }) => [key, dissenters])).toEqual(
    KEYS.map((k) => [{ k: BigInt(k) }, ['d']]),
  );
  expect((await node.handle!.result(1)).breaks).toHaveLength(ROWS);
});

it('a result that is pruned during a pause of its reading is reported as pruned', async () => {
  const cluster = new TableCluster({ delta: 2000, config: { epochs: { gatherMs: 5000 }, keepResults: 1 } });
  const node = cluster.node('d');
  /** The pause that the test holds. It is `next` until the reader reaches one. */
  let held: 'next' | (() => void) | null = null;
  node.onBoot = (process) => {
    const clocks = process.enter(timeSource);
    process.substitute(timeSource, {
      ...clocks,
      defer(callback) {
        if (held === 'next') held = () => clocks.defer(callback);
        else clocks.defer(callback);
      },
    });
  };
  // The table is so large that the breaks after the first pause need pages which the reader has not cached.
  const keys = Array.from({ length: 5 * ROWS }, (_, k) => k);
  const seal = (value: string, ownValue = value) => {
    const rowOf = (bank: string, k: number) =>
      k % 5 > 0 ? `${k},same` : `${k},${bank === 'd' ? ownValue : value}`;
    return cluster.sealRows([...BANKS].map((bank) => keys.map((k) => rowOf(bank, k)).join('\n')));
  };
  await seal('first');
  await seal('first', 'wrong');
  await cluster.scheduler.advance(1000);

  held = 'next';
  const reading = node.handle!.result(1).catch((error) => error);
  await cluster.until('d', () => held !== 'next');
  for (const value of ['second', 'third']) await seal(value);
  await cluster.scheduler.advance(1000);
  (held as unknown as () => void)();

  expect(await reading).toMatchObject({ code: 'RESULT_PRUNED', detail: { epoch: 1, next: 3 } });
});
