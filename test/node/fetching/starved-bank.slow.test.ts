// Whole nodes, of which bank d lacks the sealed table because its disk is full or its peers serve no more.

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { LogFields } from '../../../src/node/service/logger.js';
import { BaseFetcher } from '../../../src/protocol/bank/sync/base-fetcher.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { FetchingWorld } from './world.js';

/** Lets the other banks seal epochs without d, and returns the list to which d's log is added from then on. */
async function missEpochs(world: FetchingWorld, count: number): Promise<(LogFields & { event: string })[]> {
  await world.start();
  await world.seal(1);
  world.crash('d');
  await world.seal(count, world.banks.replace('d', ''));

  const lines: (LogFields & { event: string })[] = [];
  world.onLog = (bank, event, fields) => bank === 'd' && lines.push({ ...fields, event });
  return lines;
}

/** Leaves d room for its small files, but none for a table while `isFull` says so. */
function limitDisk(world: FetchingWorld, isFull: () => boolean): void {
  const { computer } = world.node('d');
  computer.onDiskChange = (path) => {
    computer.isDiskFull = path.endsWith('bases') && isFull();
  };
}

/** Loses the parts that d is sent while `work` runs, which uses up its allowances. */
async function loseParts(world: FetchingWorld, work: () => Promise<void>): Promise<void> {
  const lossy = defineAdversary({
    name: 'lossy',
    attack: (outgoing, { decode }) =>
      outgoing.filter(({ bytes }) => {
        const message = decode(bytes);
        return message.type !== 'base-part' || message.height > 4;
      }),
  });
  const others = [...world.banks.replace('d', '')].map((bank) => world.node(bank));
  for (const node of others) node.adversary = lossy;
  await work();
  for (const node of others) node.adversary = null;
}

function countMissingResults(world: FetchingWorld): number {
  const hasRows = (epoch: number) => ['', 'late/'].some((at) => world.hasFile('d', epoch, `${at}list.json`));
  return [...Array(world.day).keys()].filter((epoch) => !hasRows(epoch)).length;
}

const statusOf = (world: FetchingWorld) => world.node('d').handle!.status();

async function inputsOfNextEpoch(world: FetchingWorld): Promise<readonly string[]> {
  for (const bank of world.banks) await world.node(bank).handle!.requestEpoch();
  await world.until('no epoch is sealed', () => world.hasFile('a', world.day));
  return (await world.result('a', world.day++)).seal.inputs;
}

describe('a bank whose disk has no room for the table', () => {
  it('fetches it once, says what it waits for, and is an input as soon as there is room', () =>
    FetchingWorld.run({}, async (world) => {
      const lines = await missEpochs(world, 1);
      let isFull = true;
      limitDisk(world, () => isFull);
      await world.start('d');
      await world.wait(300);

      const leafParts = world.sent.filter(
        ({ message }) => message.type === 'base-part' && message.height === 4,
      );
      expect(leafParts).toHaveLength(1);
      expect(statusOf(world).problems).toEqual([expect.stringMatching(/disk/)]);
      const alerts = lines.filter(({ event }) => /^(sealed table|out of service)/.test(event));
      expect(new Set(alerts.map(({ event, code }) => `${event} ${code}`))).toEqual(
        new Set(['sealed table not stored LOG_FAILED']),
      );

      isFull = false;
      expect(await inputsOfNextEpoch(world)).toContain('d');
      await world.wait(20);
      await world.ensureEveryTable('abcd');
    }));

  it('stays in service if only earlier tables do not fit, and says how many results wait', () =>
    FetchingWorld.run({}, async (world) => {
      const lines = await missEpochs(world, 3);
      let hasRoom = false;
      limitDisk(world, () => !hasRoom && lines.some(({ event }) => event === 'sealed table fetched'));
      await world.start('d');
      await world.wait(30);

      expect(statusOf(world).problems).toEqual([]);
      const waiting = lines.findLast(({ event }) => event === 'results waiting');
      expect(waiting).toMatchObject({
        results: countMissingResults(world),
        reason: expect.stringMatching(/disk/),
      });

      hasRoom = true;
      expect(await inputsOfNextEpoch(world)).toContain('d');
      await world.wait(40);
      await world.ensureEveryTable('abcd');
    }));
});

it('a node that lacks the table tells its fetcher of each peer that connects', () =>
  FetchingWorld.run({ profile: 'shared' }, async (world) => {
    await missEpochs(world, 2);
    world.crash('bc');
    await loseParts(world, async () => {
      await world.start('d');
      await world.wait(10);
      const onPeerLinked = vi.spyOn(BaseFetcher.prototype, 'onPeerLinked');
      onTestFinished(() => onPeerLinked.mockRestore());
      await world.start('bc');
      await world.wait(4);
      expect(onPeerLinked.mock.calls.flat()).toEqual(expect.arrayContaining([1, 2]));
    });
  }));

describe('a bank that has used up what its peers serve', () => {
  it.each([
    ['abcd', 400],
    ['abcdefg', 150],
  ])('is an input of the next epoch among the banks %s', (banks, lossyDeltas) =>
    FetchingWorld.run({ banks, profile: 'shared' }, async (world) => {
      const lines = await missEpochs(world, 1);
      await loseParts(world, async () => {
        await world.start('d');
        await world.wait(lossyDeltas);
      });
      await world.wait(200);
      const alert = lines.findLast(({ event }) => /^sealed table/.test(event))!;
      expect(alert.event).toBe('sealed table unavailable');
      expect(alert.reason).not.toMatch(/recover/);

      expect(await inputsOfNextEpoch(world)).toContain('d');
    }),
  );

  it('says how many earlier results wait, stays ready, and gets them after the next seal', () => {
    const rowsOf = (_: string, day: number) => Array.from({ length: 200 }, (_, k) => ({ k, v: day }));
    return FetchingWorld.run({ profile: 'shared', rowsOf }, async (world) => {
      const lines = await missEpochs(world, 12);
      await world.start('d');
      await world.wait(160);

      const missing = countMissingResults(world);
      expect(missing).toBeGreaterThan(0);
      const waiting = lines.findLast(({ event }) => event === 'results waiting');
      expect(waiting).toMatchObject({ results: missing, reason: expect.stringMatching(/next seal/) });
      expect(statusOf(world).problems).toEqual([]);

      await world.seal(1);
      await world.wait(40);
      await world.ensureEveryTable('abcd');
    });
  });
});
