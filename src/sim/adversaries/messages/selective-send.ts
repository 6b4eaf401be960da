import { defineAdversary } from '../strategy/adversary.js';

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
