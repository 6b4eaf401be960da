/**
 * Strategies that drop or delay messages.
 */

import { defineAdversary } from '../adversary.js';
import { remember } from '../toolkit/attack-steps.js';

export const silent = defineAdversary({
  name: 'silent',
  description: 'sends nothing at all',
  oprf: (_, { cancel }) => {
    cancel();
    return [];
  },
  attack: () => [],
});

export const crash = defineAdversary({
  name: 'crash',
  description: 'follows the protocol, then stops permanently at a random point',
  attack: (outgoing, { memory, random, stop }) => {
    const lives = (memory.get('lives') as number | undefined) ?? 1 + random.int(12);
    const sent = outgoing.slice(0, lives);
    memory.set('lives', lives - sent.length);
    if (sent.length === lives) stop();
    return sent;
  },
});

export const delay = defineAdversary({
  name: 'delay',
  description: 'delays every message by up to 4Δ',
  attack: (outgoing, { manifest, random }) =>
    outgoing.map((send) => ({ ...send, after: random.int(4 * manifest.delta) })),
});

/**
 * Draws a subset of the banks for each message type, once for the whole run, and sends that type only to
 * them.
 */
export const selectiveSend = defineAdversary({
  name: 'selective-send',
  description: 'sends each type of message to only a random subset of the banks',
  attack: (outgoing, context) => {
    const { random, manifest, decode } = context;
    const drawReceivers = () =>
      new Set(random.shuffle([...manifest.banks.keys()]).slice(0, random.int(manifest.size)));
    return outgoing.filter(({ to, bytes }) => remember(context, decode(bytes).type, drawReceivers).has(to));
  },
});
