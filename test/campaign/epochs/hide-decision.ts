import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { honestBanks, remember } from '../../../src/sim/adversaries/toolkit/attack-steps.js';

/** The messages from which a bank could form or learn the commit certificate. */
const HIDDEN = new Set(['vote', 'certificate', 'release-request', 'seal', 'compact-seal']);

/** As leader, keeps the decision from up to f honest banks, which must learn it from the other honest banks. */
export const hideDecision = defineAdversary({
  name: 'hide-decision',
  attack: (outgoing, context) => {
    const { random, manifest, decode } = context;
    const victims = remember(context, 'shown no decision', () =>
      random.shuffle(honestBanks(context)).slice(0, 1 + random.int(manifest.faults)),
    );
    return outgoing.filter(({ to, bytes }) => !victims.includes(to) || !HIDDEN.has(decode(bytes).type));
  },
});
