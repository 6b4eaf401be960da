import type { Message } from '../../../src/protocol/wire/messages.js';
import { type AttackContext, defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { honestBanks, remember } from '../../../src/sim/adversaries/toolkit/attack-steps.js';

/** Strategies that bend what banks say of slices under a draft that takes one of them in. */
export function acknowledgementStrategies() {
  /** Two honest banks, the same for all of the epoch: one to leave out, and another. */
  const victimsOf = (context: AttackContext) =>
    remember(
      context,
      'victims',
      () => context.random.shuffle(honestBanks(context)).slice(0, 2) as [number, number],
    );

  /** As leader leaves the first victim out until it is made to take it in, and does not hear these others of its messages. */
  const acceptsAllBut =
    (types: readonly Message['type'][], ofOther: readonly Message['type'][] = []) =>
    (context: AttackContext) => {
      const { input, received } = context;
      const [left, other] = victimsOf(context);
      if (input.type !== 'message' || !received) return true;
      if (
        types.includes('acknowledgement') &&
        received.type === 'refusal' &&
        received.acknowledgements.length > 0
      )
        return false;
      if (input.from === left && ['commitment', 'sketch', ...types].includes(received.type)) return false;
      return !(input.from === other && ofOther.includes(received.type));
    };

  /** Leaves a bank's list out of W by an empty one in its name, which nobody signed. */
  const perjuringLeader = defineAdversary({
    name: 'perjuring-leader',
    accepts: acceptsAllBut(['slices', 'acknowledgement']),
    attack: (outgoing, context) => {
      const { decode, encode, random } = context;
      const [left] = victimsOf(context);
      return outgoing.map((send) => {
        const message = decode(send.bytes);
        if (message.type !== 'proposal' || !message.header.includedByRequest.includes(left)) return send;
        const forged = { bank: left, list: [], signature: random.bytes(64) };
        const attestations = { ...message.attestations, acknowledged: [forged] };
        return { ...send, bytes: encode({ ...message, attestations }) };
      });
    },
  });

  /** Shows the draft that takes a bank in late to a dealer, whose slices it then says it does not hold. */
  const staggeringLeader = defineAdversary({
    name: 'staggering-leader',
    accepts: acceptsAllBut([], ['slices']),
    attack: (outgoing, context) => {
      const [, other] = victimsOf(context);
      const after = Math.floor(0.9 * context.manifest.parameters.delta);
      return outgoing.flatMap((send) => {
        const message = context.decode(send.bytes);
        if (send.to !== other) return [send];
        if (message.type === 'draft' && message.draft.header.includedByRequest.length > 0)
          return [{ ...send, after }];
        return message.type === 'forward' ? [] : [send];
      });
    },
  });

  /** Comes into drafts by its amendment, deals to some, and acknowledges with a signature that does not hold. */
  const unsigned = defineAdversary({
    name: 'unsigned-acknowledgement',
    attack: (outgoing, context) => {
      const { decode, encode, random } = context;
      const [spared] = victimsOf(context);
      return outgoing.flatMap((send) => {
        const message = decode(send.bytes);
        if (message.type === 'commitment') return [];
        if (message.type === 'slices' && send.to === spared) return [];
        if (message.type !== 'acknowledgement') return [send];
        return [{ ...send, bytes: encode({ ...message, signature: random.bytes(64) }) }];
      });
    },
  });

  /** Liars that are left out and object one after the other, each to another draft of a view. */
  const takingTurns = defineAdversary({
    name: 'taking-turns',
    attack: (outgoing, { decode, accomplices, index }) =>
      outgoing.filter(({ bytes }) => {
        const message = decode(bytes);
        if (message.type === 'commitment') return false;
        return message.type !== 'inclusion-request' || message.slot.index === accomplices.indexOf(index);
      }),
  });

  return {
    'taking-turns': takingTurns,
    'perjuring-leader': perjuringLeader,
    'staggering-leader': staggeringLeader,
    'unsigned-acknowledgement': unsigned,
  };
}
