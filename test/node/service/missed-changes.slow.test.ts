// A bank that has missed changes of manifest, because it was away or is restored, gets them from its peers.

import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { LossWorld } from '../../attacks/lost-logs.js';
import { MACHINE } from '../../campaign/nodes/replication-client.js';
import { restoreBackup } from '../../campaign/nodes/restores.js';

const idAt = (world: LossWorld, bank: string) => world.logged(bank, 'listening').at(-1)!.consortiumId;
const latestId = ({ cluster }: LossWorld) => toHex(cluster.generations.at(-1)!.manifest.consortiumId);

/** Lets these banks change the manifest and seal an epoch, so many times. */
async function changeOften(world: LossWorld, banks: string, times: number): Promise<void> {
  for (let count = 0; count < times; count++) {
    await world.change(banks);
    await world.seal(banks);
  }
}

describe('a restored bank', () => {
  it(
    'follows eight changes and is an input of the next epoch, but is rejected after nine',
    { tags: 'long' },
    () =>
      LossWorld.run(async (world) => {
        const backup = world.node('d').backUp();
        await changeOften(world, 'abcd', 8);
        restoreBackup(world.node('d'), backup);
        await world.start('d');
        await world.awaitEvent('d', 'recovered');
        await world.wait(10);
        expect(await world.seal('abcd')).toBe('abcd');

        await changeOften(world, 'abcd', 1);
        restoreBackup(world.node('d'), backup);
        await world.start('d');
        await world.awaitEvent('d', 'rejected by peers');
        expect(world.node('d').reconfigurations).toEqual([]);
      }),
  );

  it('follows two changes with a replicated log', () =>
    LossWorld.run(
      async (world) => {
        const backup = world.node('d').backUp();
        await changeOften(world, 'abcd', 2);
        restoreBackup(world.node('d'), backup);
        await world.start('d');
        await world.awaitEvent('d', 'recovered');
        expect(idAt(world, 'd')).toBe(latestId(world));
        expect(world.logged('d', 'recovered')).toMatchObject([{ epoch: 3 }]);
      },
      { machine: MACHINE },
    ));

  it('keeps its loss if it may have signed a change, and is given that one and the next at once', () =>
    LossWorld.run(async (world) => {
      const successor = world.cluster.prepareSuccessor({}, { name: 'next' });
      world.node('a').consentTo(successor);
      await world.wait(5);
      world.node('d').replaceDisk();
      await world.start('d');
      await world.awaitEvent('d', 'recovered');
      world.node('d').computer.crash('kill');
      for (const bank of 'bc') world.node(bank).consentTo(successor);
      await world.awaitEvent('abc', 'in service');
      await world.seal('abc');
      await world.change('abc');

      world.node('d').copyReconfigurations(world.node('a'));
      await world.start('d');
      await world.wait(10);
      expect(world.logged('d', 'recovered')).toMatchObject([{ epoch: 1 }, { epoch: 2 }]);
      expect(await world.seal('abcd')).toBe('abcd');
    }));

  it('advises no further epochs while it waits for the answers of its peers', () =>
    LossWorld.run(async (world) => {
      world.isDropped = ({ to }) => to === 'd';
      world.node('d').replaceDisk();
      await world.start('d');
      await world.wait(5);
      const problems = world.node('d').handle!.status().problems.join();
      expect(problems).toContain('it has lost its log, and is asking the other banks');
      expect(problems).not.toContain('POST /epochs');
    }));

  it('is an input after a halted epoch, although it has restarted since the first answers', () =>
    LossWorld.run(async (world) => {
      world.node('c').computer.crash('kill');
      world.node('d').replaceDisk();
      await world.start('d');
      await world.wait(10);
      await world.request('abd');
      await world.wait(200);
      world.node('d').computer.crash('power');

      await world.start('dc');
      await world.awaitEvent('a', 'epoch sealed');
      expect(world.logged('d', 'recovered')).toEqual([expect.not.objectContaining({ through: 1 })]);
      expect(world.logged('a', 'epoch sealed').at(-1)).toMatchObject({ epoch: 1, inputs: [...'abcd'] });
    }));

  it('costs only the epoch that has begun, and no bank advises more epochs or more time', () =>
    LossWorld.run(async (world) => {
      await world.request('abcd');
      const hasBegun = (bank: string) => world.logged(bank, 'epoch begun').length === 2;
      while (![...'abc'].every(hasBegun)) await world.cluster.scheduler.advance(1);
      world.node('d').replaceDisk();
      await world.start('d');
      await world.awaitEvent('a', 'epoch sealed');
      await world.wait(10);

      expect(world.logged('d', 'recovered')).toMatchObject([
        { through: 1, reason: expect.stringContaining('signs again once that epoch is sealed') },
      ]);
      for (const bank of 'abc') {
        expect(world.logged(bank, 'not compared')).toMatchObject([
          { peer: 'd', advice: expect.stringContaining('d dropped out') },
        ]);
      }
      expect(JSON.stringify(world.lines)).not.toMatch(/gatherMs|--delta|sooner/);
      expect(await world.seal('abcd')).toBe('abcd');
    }));

  it('is an input of the next epoch if a silent peer returns before it', () =>
    LossWorld.run(
      async (world) => {
        world.node('a').computer.crash('kill');
        world.node('d').replaceDisk();
        await world.start('d');
        await world.wait(100);
        await world.start('a');
        await world.awaitEvent('d', 'recovered');
        expect(await world.seal('abcde')).toBe('abcde');
      },
      { banks: 'abcde' },
    ));

  it('abstains for three epochs if f peers are still silent when the epoch begins', () =>
    LossWorld.run(
      async (world) => {
        world.node('a').computer.crash('kill');
        world.node('d').replaceDisk();
        await world.start('d');
        await world.request('bcde');
        await world.awaitEvent('d', 'recovered');
        expect(world.logged('d', 'recovered')).toMatchObject([{ epoch: 1, through: 3 }]);
      },
      { banks: 'abcde' },
    ));
});

describe('a bank whose logs are intact', () => {
  it('keeps them although the others have outvoted it', () =>
    LossWorld.run(async (world) => {
      await world.change('abc');
      await world.wait(30);
      world.node('c').computer.crash('kill');
      expect(await world.seal('abd')).toBe('abd');
      expect(world.logged('d', 'recovered')).toEqual([]);
    }));

  it('leaves a replicated log that closed two changes ago', () =>
    LossWorld.run(
      async (world) => {
        world.node('d').computer.crash('kill');
        await changeOften(world, 'abc', 2);
        await world.start('d');
        await world.awaitEvent('d', 'in service');
        await world.wait(100);
        expect(idAt(world, 'd')).toBe(latestId(world));
        expect(await world.seal('abcd')).toBe('abcd');
      },
      { machine: MACHINE },
    ));

  it.each([
    ['without', undefined],
    ['with', MACHINE],
  ])('learns of its removal and of nothing later, and stops, %s a replicated log', (_, machine) =>
    LossWorld.run(
      async (world) => {
        world.node('e').computer.crash('kill');
        await world.change('abcd', { remove: ['e'] });
        await world.seal('abcd');
        await world.change('abcd');
        await world.start('e');
        await world.wait(100);
        expect(world.logged('e', 'manifest changed')).toMatchObject([{ member: false }]);
        expect([world.node('e').isRunning, world.node('e').reconfigurations]).toEqual([false, [1]]);
      },
      { banks: 'abcde', ...(machine && { machine }) },
    ),
  );
});
