import { ballotStatement } from '../../src/consortium/consensus/certificate.js';
import { equalBytes } from '../../src/crypto/encoding/bytes.js';
import { STOP } from '../../src/protocol/model/draft/draft.js';
import type { MessageOf } from '../../src/protocol/wire/messages.js';
import { type AttackContext, defineAdversary } from '../../src/sim/adversaries/adversary.js';
import { honestBanks, remember } from '../../src/sim/adversaries/toolkit/attack-steps.js';

/** Returns a proposal to stop in the view of a new-view message, and the attacker's prepare vote for it. */
function stopIn({ epoch, view, justification }: MessageOf<'new-view'>, context: AttackContext): Uint8Array[] {
  const slot = { view, index: 0 };
  const ballot = { phase: 'prepare', epoch, slot, value: STOP, electorate: null } as const;
  const signature = context.sign(ballotStatement(ballot, context.manifest.size));
  return [
    context.encode({ type: 'stop', epoch, view, justification }),
    context.encode({ type: 'vote', ...ballot, signature, holdings: null }),
  ];
}

/**
 * Attacks the choice between an epoch and a change of manifest. In every view that has a new-view message, it proposes
 * and votes to stop towards some banks, whether or not it leads. Half of the time it ignores the consents, and so leads
 * with drafts. Otherwise it hides its real proposals to stop, and all its votes and certificates for them, from those banks.
 */
export const forgeStop = defineAdversary({
  name: 'forge-stop',
  accepts: (context) =>
    context.input.type !== 'want-stop' || remember(context, 'joins stops', () => context.random.chance(0.5)),
  attack: (outgoing, context) => {
    const { received, random, decode } = context;
    const honest = honestBanks(context);
    const victims = remember(context, 'misled about stops', () =>
      random.shuffle(honest).slice(0, 1 + random.int(honest.length)),
    );
    const sent = outgoing.map(({ bytes }) => decode(bytes));
    const newView = [received, ...sent].find((message) => message?.type === 'new-view');
    const forged = newView ? stopIn(newView, context) : [];
    const isHidden = outgoing.map(({ to }, i) => {
      const message = sent[i]!;
      const ballot =
        message.type === 'certificate' ? message.certificate : message.type === 'vote' && message;
      return victims.includes(to) && (message.type === 'stop' || (ballot && equalBytes(ballot.value, STOP)));
    });
    return [
      ...victims.flatMap((to) => forged.map((bytes) => ({ to, bytes }))),
      ...outgoing.filter((_, i) => !isHidden[i]),
    ];
  },
});
