import { expect, it } from 'vitest';
import { decodeFrame, encodeFrame } from '../../src/host/transport/channels.js';
import { decodeBarrierStatus, encodeBarrierStatus } from '../../src/protocol/bank/barrier/status.js';
import { restoreBackup } from '../campaign/nodes/restores.js';
import { attack, LOST_LOG_ATTACKS, LossWorld, putBack } from './lost-logs.js';

it.each(Object.keys(LOST_LOG_ATTACKS))('no rule is broken if %s', (title) => attack(title));

/** Takes the disk of d, and waits until it signs again. */
async function restoreD(world: LossWorld): Promise<void> {
  world.node('d').replaceDisk();
  await world.start('d');
  await world.wait(10);
  expect(await world.seal('abcd')).toBe('abcd');
}

it('a restored bank that signs a later change keeps its log, and is needed at once', () =>
  LossWorld.run(async (world) => {
    await restoreD(world);
    await world.change('abcd', { rotate: ['a'] });
    world.node('b').computer.crash('kill');
    expect(await world.seal('acd')).toBe('acd');
    expect(world.logged('d', 'recovered')).toHaveLength(1);
  }));

it('a restored bank that misses a later change asks its peers again, and loses no epoch', () =>
  LossWorld.run(async (world) => {
    await restoreD(world);
    world.node('d').computer.crash('kill');
    await world.change('abc', { rotate: ['a'] });
    await world.start('d');
    await world.wait(30);
    expect(world.logged('d', 'recovered')).toHaveLength(2);
    expect(await world.seal('abcd')).toBe('abcd');
  }));

it('one retired key, one Byzantine bank and one that is behind make a restored bank sign twice in an old epoch', () =>
  LossWorld.run(async (world) => {
    // This is why `verify` confirms no evidence from before the rotation of any bank.
    const [a, c, d] = [...'acd'].map((bank) => world.node(bank).backUp());
    world.node('b').computer.crash('kill');
    await world.seal('acd');
    await world.change('acd', { rotate: ['a'] });
    world.noteLoss('d');

    putBack(world.node('a'), a!);
    putBack(world.node('c'), c!);
    restoreBackup(world.node('d'), d!);
    await world.start('abcd');
    await world.wait(10);
    world.node('b').computer.crash('kill');
    await world.seal('acd');
    expect(world.violations.splice(0)).toContainEqual(expect.stringMatching(/d signed in epoch 1 .* result/));
  }));

it.each([
  ['its offer to sign', () => null],
  ['its signature', (successor: Uint8Array) => ({ successor, signature: null, done: false })],
  [
    'a valid signature',
    (successor: Uint8Array) => ({ successor, signature: new Uint8Array(64), done: false }),
  ],
])('a halt names the bank that consents to a change, but withholds %s', (_, alter) =>
  LossWorld.run(async (world) => {
    world.replace = ({ from, channel, bytes }) => {
      if (from !== 'c' || channel !== 'start-barrier') return bytes;
      const status = decodeBarrierStatus(decodeFrame(bytes).message)!;
      const consent = status.consent && alter(status.consent.successor);
      return encodeFrame(channel, encodeBarrierStatus({ ...status, consent }, status.sentAt));
    };
    // Bank c does not get the signatures of the others, and so cannot leave without them.
    const successor = world.cluster.prepareSuccessor({}, { name: 'next' });
    world.isDropped = ({ to, channel, bytes }) =>
      to === 'c' &&
      channel === 'start-barrier' &&
      Boolean(decodeBarrierStatus(decodeFrame(bytes).message)!.consent?.signature);
    for (const bank of 'abc') world.node(bank).consentTo(successor);
    await world.wait(20);
    await world.request('abcd');
    await world.awaitEvent('a', 'epoch halted');

    const [halt] = world.logged('a', 'epoch halted');
    expect(halt).toMatchObject({
      cause: 'stopped',
      banks: ['c', 'd'],
      reason: expect.stringContaining('c and d must still sign'),
    });
  }),
);
