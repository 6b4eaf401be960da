/**
 * Strategies that send repeated, malformed or oversized messages, to exhaust a bank's time or memory.
 */

import { leaderOf } from '../../../consortium/manifest/chain.js';
import { lastSlotIndex } from '../../../consortium/signing/slot.js';
import { maxFragment } from '../../../protocol/model/slices/slice-header.js';
import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../adversary.js';
import { count, remember } from '../toolkit/attack-steps.js';

/** The limit on extra messages, so that the simulation ends. */
const MAX_FLOOD_MESSAGES = 300;
/** The size of an oversized message. */
const OVERSIZED_BYTES = 1 << 18;
const OVERSIZED_CHANCE = 0.1;
/** The number of type bytes, from 0, that oversized messages use. */
const FLOOD_TYPE_BYTES = 30;

/** Sends duplicates and oversized messages. A bank must not have to store or verify all of them. */
export const flood = defineAdversary({
  name: 'flood',
  description: 'sends every message many times, and adds oversized messages',
  attack: (outgoing, { memory, random, manifest, index }) => {
    const more: AdversarialSend[] = [];
    for (const send of outgoing) for (let copy = random.int(8); copy > 0; copy--) more.push(send);
    const to = random.int(manifest.size);
    if (to !== index && random.chance(OVERSIZED_CHANCE)) {
      const bytes = random.bytes(OVERSIZED_BYTES);
      bytes[0] = random.int(FLOOD_TYPE_BYTES);
      // Set the bytes that may hold a length prefix to their maximum.
      bytes.fill(0xff, 1 + random.int(120), 130);
      more.push({ to, bytes });
    }
    return [...outgoing, ...withinBudget(more, MAX_FLOOD_MESSAGES, memory, 'flood')];
  },
});

/**
 * The limit on replays in one epoch, so that the simulation ends. Each input causes up to two replays, and
 * some of them are answered. An accomplice that multiplies its answers would otherwise cause ever more of
 * both.
 */
export const MAX_REPLAYS = 2000;

/** Sends old messages again. A bank must not act on a message twice, or in another view or epoch. */
export const replay = defineAdversary({
  name: 'replay',
  description: 'follows the protocol, and replays old messages, its own and those of others, to random banks',
  attack: (outgoing, { bank, memory, random, manifest, index, input }) => {
    const old = remember<Uint8Array[]>({ memory }, 'old', () => []);
    if (input.type === 'message' && old.length < 256) old.push(input.bytes);
    const replays: AdversarialSend[] = [];
    if (old.length > 0) {
      for (let i = 0; i < 2; i++) {
        const to = random.int(manifest.size);
        if (to !== index) replays.push({ to, bytes: random.pick(old) });
      }
    }
    if (old.length < 256) old.push(...outgoing.slice(0, 1).map((send) => send.bytes));

    return [...outgoing, ...withinBudget(replays, MAX_REPLAYS, memory, `replayed/${bank.chain.epoch}`)];
  },
});

/** The number of message types, plus one invalid type byte. */
const TYPE_BYTES =
  1 + [...Array(256).keys()].findIndex((tag) => messageTypeOf(Uint8Array.of(tag)) === 'unknown');
/** The limit on malformed messages, so that the simulation ends. */
const MAX_MALFORMED = 400;

/** Damages a message by truncating it, extending it or flipping one bit. */
function damaged(bytes: Uint8Array, { random }: AttackContext): Uint8Array {
  const damage = random.int(3);
  if (damage === 0) return bytes.slice(0, random.int(bytes.length));
  const copy = new Uint8Array(bytes.length + (damage === 1 ? 1 + random.int(9) : 0));
  copy.set(bytes);
  if (damage === 2) copy[random.int(copy.length)]! ^= 1 << random.int(8);
  return copy;
}

/** Returns random bytes after a type byte, cycling through all types. */
function noise({ memory, random }: AttackContext): Uint8Array {
  const bytes = random.bytes(1 + random.int(300));
  bytes[0] = count({ memory }, 'type') % TYPE_BYTES;
  return bytes;
}

export const badEncoding = defineAdversary({
  name: 'bad-encoding',
  description: 'sends malformed messages of every type in addition to its own, and sometimes instead of them',
  attack: (outgoing, context) => {
    const { random, manifest, index } = context;
    const receiver = (index + 1 + random.int(manifest.size - 1)) % manifest.size;
    const bad: AdversarialSend[] = [
      { to: receiver, bytes: noise(context) },
      { to: receiver, bytes: noise(context) },
    ];
    const kept = outgoing.filter((send) => {
      if (random.chance(0.5)) bad.push({ ...send, bytes: damaged(send.bytes, context) });
      return !random.chance(0.1);
    });
    return count(context, 'malformed', bad.length) < MAX_MALFORMED ? [...kept, ...bad] : outgoing;
  },
});

/** The number of views, from view 0, for which `early-slices-flood` sends slices. */
const FLOODED_VIEWS = 3;

/**
 * Tries to fill a bank's memory with slices that cannot be verified until the draft of their slot is known.
 */
export const earlySlicesFlood = defineAdversary({
  name: 'early-slices-flood',
  description: 'sends slices of the maximum size for every slot of three views, before any draft exists',
  attack: (outgoing, context) => {
    const { bank, received, manifest, index, encode } = context;
    const { epoch } = bank.chain;
    if (received?.type !== 'new-view' || count(context, `flooded/${epoch}`) > 0) return outgoing;
    const fragment = new Uint8Array(maxFragment(manifest.size));
    const more: AdversarialSend[] = [];
    for (let view = 0; view < FLOODED_VIEWS; view++) {
      for (let slot = 0; slot <= lastSlotIndex(manifest.faults); slot++) {
        const bytes = encode({
          type: 'slices',
          epoch,
          slot: { view, index: slot },
          dispersal: { dispersal: null, statistics: null, signature: new Uint8Array(64) },
          envelope: {
            slice: { index: 0, fragment, proof: [], share: 1n },
            share: null,
            signature: new Uint8Array(64),
          },
        });
        // One receiver is enough to test the limits, and sending this much to all banks would slow the
        // simulation.
        const to = leaderOf(bank.chain, 0) === index ? (index + 1) % manifest.size : leaderOf(bank.chain, 0);
        more.push({ to, bytes });
      }
    }
    return [...outgoing, ...more];
  },
});

/** Returns as many of the sends as a budget still allows, and charges them to its counter. */
function withinBudget(
  sends: AdversarialSend[],
  budget: number,
  memory: Map<string, unknown>,
  counter: string,
) {
  return sends.slice(0, Math.max(0, budget - count({ memory }, counter, sends.length)));
}
