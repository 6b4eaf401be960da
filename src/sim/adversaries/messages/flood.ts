import { type AdversarialSend, defineAdversary } from '../strategy/adversary.js';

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
    const spent = (memory.get('flood') as number | undefined) ?? 0;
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
    const sent = more.slice(0, MAX_FLOOD_MESSAGES - spent);
    memory.set('flood', spent + sent.length);
    return [...outgoing, ...sent];
  },
});
