import { describe, expect, it } from 'vitest';
import { partition } from '../../../src/data/schema/partition.js';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import type { StartedBank } from '../../../src/node/bank/running-bank.js';
import { throwSystemError } from '../../../src/testing/disk.js';
import { SCHEMA, tableOf } from '../../campaign/nodes/tables.js';
import type { FetchingWorld, WorldOptions } from '../fetching/world.js';
import {
  collectedNames,
  crashAt,
  ensureNothingLost,
  hasSent,
  holdingsOf,
  inWorld,
  rowsOf,
  whileComputing,
  whileWriting,
} from './interruption.js';

/** Returns what bank d has of the last of these nights if nothing interrupts it. */
const undisturbed = (options: WorldOptions, nights = 1) =>
  inWorld(options, async (world) => {
    for (let night = 0; night < nights; night++) await world.night();
    return holdingsOf(world, nights - 1);
  });

/**
 * Crashes bank d at each point of the first night from the one that `isFirst` accepts, until it has written its
 * folder. It returns only in the next night, when the others have new processes. Returns the number of crashes.
 * @param stride the distance between the points that are tried
 */
async function crashAtEachPoint(
  options: WorldOptions,
  isFirst: (world: FetchingWorld, point: string) => boolean,
  cause: 'kill' | 'power',
  stride = 1,
): Promise<number> {
  const expected = await undisturbed(options);
  for (let crashes = 0; ; crashes++) {
    const hasCrashed = await inWorld(options, async (world) => {
      let passed = -1;
      let isWritten = false;
      world.onLog = (bank, event) => {
        isWritten ||= bank === 'd' && event === 'results written';
      };
      const isFatal = (point: string): boolean =>
        !isWritten && (passed >= 0 || isFirst(world, point)) && ++passed === stride * crashes;
      const crash = crashAt(world, isFatal, cause);
      await world.night();
      if (!crash.hasCrashed) return false;

      const { d: next } = await world.night();
      await ensureNothingLost(world, 0, expected);
      expect(next, `crash ${crashes}`).toMatchObject({ epoch: 1, isFetched: false, changesSince: 0 });
      expect(collectedNames(world)).toEqual([]);
      return true;
    });
    if (!hasCrashed) return crashes;
  }
}

const fromComputing = (world: FetchingWorld, point: string) => whileComputing(world, 0)(point);

describe('a nightly job loses nothing, although its peers have left,', () => {
  it('if its power fails at every seventh write or pause after it has the data', async () => {
    expect(await crashAtEachPoint({}, fromComputing, 'power', 7)).toBeGreaterThan(3);
  });

  it.for(['kill', 'power'] as const)(
    'after a crash (%s) at any of those points',
    { tags: 'long' },
    async (cause) => {
      expect(await crashAtEachPoint({}, fromComputing, cause)).toBeGreaterThan(20);
    },
  );

  it('if its power fails at any point after its vote for a function’s output', {
    tags: 'long',
  }, async () => {
    const hasVoted = (world: FetchingWorld) => hasSent(world, 'resolution-vote', 0);
    expect(await crashAtEachPoint({ hasFunction: true }, hasVoted, 'power')).toBeGreaterThan(10);
  });

  it.each<[string, WorldOptions]>([
    ['under the shared profile, with totals', { profile: 'shared', parameters: { statistics: 'on' } }],
    ['under the private profile', { profile: 'private' }],
    ['in a partition', { schema: partition(SCHEMA, 2, ['1000'])[0]! }],
  ])('in an epoch with a base, %s', async (_, options) => {
    const expected = await undisturbed(options, 2);
    await inWorld(options, async (world) => {
      const crash = crashAt(world, whileComputing(world, 1));
      for (let night = 0; night < 3; night++) await world.night();
      expect(crash.hasCrashed).toBe(true);
      await ensureNothingLost(world, 1, expected);
    });
  });

  it('if it and another bank cannot read a row', async () => {
    const withBadRow = (bank: string, day: number) => [
      ...rowsOf(bank, day),
      { k: 300, v: 'ad'.includes(bank) ? Number.NaN : 1 },
    ];
    const options = { rowsOf: withBadRow, parameters: { maxUnreadableRows: 1 } };
    const expected = await undisturbed(options);
    expect(expected.details.notCompared).toContainEqual(
      expect.objectContaining({ bank: 'a', cause: 'unreadable' }),
    );
    await inWorld(options, async (world) => {
      crashAt(world, whileWriting(world, 0));
      await world.night();
      expect(world.hasFile('d', 0)).toBe(false);
      await world.start('d');
      await ensureNothingLost(world, 0, expected);
    });
  });

  it('if the draft has left it out', async () => {
    const differing = (bank: string, day: number) => [
      ...rowsOf(bank, day),
      ...tableOf(0, bank === 'd' ? 0 : 3).slice(3),
    ];
    const options = { rowsOf: differing, config: { epochs: { gatherMs: 1000 } } };
    /** Holds back all that d sends until the others have decided. */
    const runNight = async (world: FetchingWorld): Promise<void> => {
      world.node('d').wrapLinks = (links) => ({
        start: (receive) => links.start(receive),
        stop: () => links.stop(),
        status: () => links.status(),
        send(to, bytes) {
          if (
            world.sent.some(({ message }) => message.type === 'release') ||
            decodeFrame(bytes).channel !== 'epochs'
          )
            links.send(to, bytes);
        },
      });
      await world.night();
    };
    const expected = await inWorld(options, async (world) => {
      await runNight(world);
      return holdingsOf(world, 0);
    });
    expect(expected.details.notCompared).toMatchObject([{ bank: 'd', cause: 'left-out' }]);

    await inWorld(options, async (world) => {
      crashAt(world, whileWriting(world, 0));
      await runNight(world);
      expect(world.hasFile('d', 0)).toBe(false);
      await world.start('d');
      await ensureNothingLost(world, 0, expected);
    });
  });

  it.each([1, 3])(
    'if the others have sealed %i epochs and changed the manifest before it returns',
    async (sealed) => {
      const options = { config: { epochs: { gatherMs: 1000 } } };
      const expected = await undisturbed(options);
      await inWorld(options, async (world) => {
        crashAt(world, whileComputing(world, 0));
        await world.night();
        await world.start('abc');
        await world.seal(sealed - 1, 'abc');
        await world.changeManifest('abc', {});
        world.node('d').copyReconfigurations(world.node('a'));
        await world.night();
        await ensureNothingLost(world, 0, expected);
      });
    },
  );
});

describe('a bank that has stored the seal', () => {
  it.each([false, true])('writes its result without any peer (with a function: %s)', async (hasFunction) => {
    const expected = await undisturbed({ hasFunction });
    await inWorld({ hasFunction }, async (world) => {
      crashAt(world, whileWriting(world, 0));
      await world.night();
      expect(world.hasFile('d', 0)).toBe(false);

      await world.start('d');
      await ensureNothingLost(world, 0, expected);
      expect(world.node('d').handle!.status().epoch).toBe(1);
    });
  });

  it('has the certified output of the function, although its own differs', async () => {
    const run = (isInterrupted: boolean) =>
      inWorld({ hasFunction: true }, async (world) => {
        world.resolve = (bank) => (bank === 'd' ? 1001 : 1000);
        crashAt(world, (point) => isInterrupted && whileWriting(world, 0)(point));
        await world.night();
        expect(world.hasFile('d', 0)).toBe(!isInterrupted);
        await world.start('d');
        return holdingsOf(world, 0);
      });
    expect(await run(true)).toEqual(await run(false));
  });

  it('ends a retried job with that epoch, and requests no other', () =>
    inWorld({}, async (world) => {
      crashAt(world, whileWriting(world, 0));
      await world.night();
      const retried = (await world.node('d').start({ once: true })) as StartedBank;
      expect(await retried.onlyResult()).toMatchObject({ epoch: 0, isFetched: false });
      expect(await world.node('d').outcome).toBe(true);
    }));

  it('loses nothing if its power fails again at each write after the restart', async () => {
    const expected = await undisturbed({});
    await inWorld({}, async (world) => {
      crashAt(world, whileWriting(world, 0));
      await world.night();
      let restarts = 0;
      for (; !world.hasFile('d', 0); restarts++) {
        let passed = 0;
        crashAt(world, (point) => point !== 'pause' && passed++ === restarts);
        await world.start('d').catch(() => {});
      }
      crashAt(world, () => false);
      await world.start('d');
      expect(restarts).toBeGreaterThan(5);
      await ensureNothingLost(world, 0, expected);
    });
  });
});

it('a service that returns two epochs later still writes its own breaks', () =>
  inWorld({ config: { epochs: { gatherMs: 1000 } } }, async (world) => {
    crashAt(world, whileComputing(world, 0));
    await world.start();
    await world.node('d').handle!.requestEpoch();
    await world.seal(3, 'abc');
    await world.start('d');
    await world.until('d writes no folder', () => world.hasFile('d', 2));

    const [own, peers] = [await world.result('d', 0), await world.result('a', 0)];
    expect(own).toMatchObject({ state: 'complete', isFetched: false });
    const ownBreaks = own.breaks!.filter(({ dissenters }) => dissenters.join() === 'd');
    expect(ownBreaks.map(({ key }) => key?.k).sort()).toEqual([100n, 101n, 102n]);
    expect(own.breaks).toHaveLength(peers.breaks!.length);
    await world.ensureEveryTable('abcd');
  }));

it('a bank that lacks the output which the others have certified keeps its breaks, and fetches that output', async () => {
  const expected = await inWorld({ hasFunction: true }, async (world) => {
    await world.nightWithCut('d');
    return holdingsOf(world, 0);
  });
  await inWorld({ hasFunction: true }, async (world) => {
    crashAt(world, whileComputing(world, 0));
    await world.night();
    await world.night();

    const { details, files, ledger } = await holdingsOf(world, 0);
    expect([details, files]).toEqual([expected.details, expected.files]);
    expect(ledger.map(([key]) => key)).toEqual(expected.ledger.map(([key]) => key));
    await world.start('d');
    const [first] = await world.streamOf('d');
    expect(first!.breaks).toEqual(expected.breaks);
    await world.ensureEveryTable('abcd');
  });
});

it('a disk without room for the data costs no result', async () => {
  const expected = await undisturbed({});
  await inWorld({}, async (world) => {
    const events: string[] = [];
    world.onLog = (bank, event) => bank === 'd' && events.push(event);
    world.node('d').computer.onDiskChange = (path, operation) => {
      const isDue = world.sent.some(({ message }) => message.type === 'release');
      const isFull = isDue && !events.includes('data of result not stored');
      if (isFull && path.endsWith('state/node.sqlite') && operation === 'write')
        throwSystemError('ENOSPC', path);
    };
    await world.night();
    expect(events).toContain('data of result not stored');
    expect(events).not.toContain('out of service');
    await ensureNothingLost(world, 0, expected);
  });
});

it('a bank whose state file is removed falls back on fetching the rows', () =>
  inWorld({}, async (world) => {
    crashAt(world, whileWriting(world, 0));
    await world.night();
    world.remove('d', 'state/node.sqlite');
    await world.night();
    await world.ensureEveryTable('abcd');
  }));
