import { expect, it } from 'vitest';
import { coreFactory } from '../../../src/node/epochs/node.js';
import { timeSource } from '../../../src/system/time.js';
import { BANKS, TableCluster } from './table-cluster.js';

const KEYS = [1, 2, 3];
/** The time that each piece of a paused step seems to take. It is longer than a node's turn. */
const PIECE_MS = 60;

/** Creates banks that tie on every key, and whose steps seem slow. `onPause` runs in each pause. */
function slowBanks(onPause: (bank: string) => void) {
  const cluster = new TableCluster({ delta: 1000 });
  for (const bank of BANKS) {
    const node = cluster.node(bank);
    node.write('data.csv', `k,v\n${KEYS.map((k) => `${k},${bank < 'c' ? 'left' : 'right'}\n`).join('')}`);
    node.onBoot = (process) => {
      const [clocks, create] = [process.enter(timeSource), process.enter(coreFactory)];
      let spent = 0;
      process.substitute(timeSource, { ...clocks, monotonicTime: () => clocks.monotonicTime() + spent });
      process.substitute(coreFactory, (options) => {
        const core = create(options);
        const step = core.step.bind(core);
        core.step = (input) => {
          const effects = step(input);
          if (!core.isPaused) return effects;
          spent += PIECE_MS;
          clocks.defer(() => core.isPaused && onPause(bank));
          return effects;
        };
        return core;
      });
    };
  }
  return cluster;
}

async function expectAllBreaks(cluster: TableCluster, bank: string) {
  await cluster.until(bank, () => cluster.about(bank, 0));
  const result = await cluster.node(bank).handle!.result(0);
  expect(result).toMatchObject({ state: 'complete', isFetched: false });
  expect(result.breaks!.map(({ key }) => key)).toEqual(KEYS.map((k) => ({ k: BigInt(k) })));
}

it('a node lets other work run while it builds, checks and opens a draft', async () => {
  const pauses: string[] = [];
  const cluster = slowBanks((bank) => pauses.push(bank));
  await cluster.start();
  for (const bank of BANKS) await cluster.node(bank).handle!.requestEpoch();
  for (const bank of BANKS) await expectAllBreaks(cluster, bank);

  const counts = [...BANKS].map((bank) => pauses.filter((each) => each === bank).length);
  // Three pauses divide the handling of a draft, and one follows each other dealer's payload.
  expect(Math.min(...counts)).toBeGreaterThanOrEqual(6);
  // The leader also pauses before, while and after it builds the draft.
  expect(Math.max(...counts)).toBe(Math.min(...counts) + 3);
});

it.each(['kill', 'close'].flatMap((end) => [0, 1, 2, 3, 4, 5].map((pause) => ({ end, pause }))))(
  'a $end in pause $pause of the protocol’s steps loses no break',
  async ({ end, pause }) => {
    let pauses = 0;
    let ended: Promise<unknown> | null = null;
    const cluster = slowBanks((bank) => {
      if (bank !== 'd' || pauses++ !== pause) return;
      const { handle } = cluster.node('d');
      ended = end === 'kill' ? Promise.resolve(cluster.kill('d')) : handle!.close({ force: true });
    });
    await cluster.start();
    for (const bank of BANKS) await cluster.node(bank).handle!.requestEpoch();

    await cluster.until('a', () => ended !== null);
    await cluster.scheduler.until(ended!);
    await cluster.node('d').start();
    await expectAllBreaks(cluster, 'd');
  },
);
