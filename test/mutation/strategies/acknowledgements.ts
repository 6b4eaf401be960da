import { leaderOf } from '../../../src/consortium/manifest/chain.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { type AttackContext, defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { honestBanks, remember } from '../../../src/sim/adversaries/toolkit/attack-steps.js';

/** Returns strategies against the acknowledgement of slices under a draft that includes a bank by request. */
export function acknowledgementStrategies() {
  /** Returns two honest banks, always the same: the one to exclude, and a second victim. */
  const victimsOf = (context: AttackContext) =>
    remember(
      context,
      'victims',
      () => context.random.shuffle(honestBanks(context)).slice(0, 2) as [number, number],
    );

  /**
   * Creates an input filter that makes a leader exclude the first victim until it is forced to include it.
   * The filter also drops `types` from that victim, and `ofOther` from the second.
   */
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

  /** Replaces a bank's acknowledged list in the attestations by an empty one with a false signature. */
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

  /** Delays the including draft to one dealer, and ignores that dealer's slices. */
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

  /**
   * Joins drafts by inclusion request, withholds its slices from one bank, and acknowledges with a false
   * signature.
   */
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

  /** Makes excluded Byzantine banks object in turn, each to a different draft of the view. */
  const takingTurns = defineAdversary({
    name: 'taking-turns',
    attack: (outgoing, { decode, accomplices, index }) =>
      outgoing.filter(({ bytes }) => {
        const message = decode(bytes);
        if (message.type === 'commitment') return false;
        return message.type !== 'inclusion-request' || message.slot.index === accomplices.indexOf(index);
      }),
  });

  /** Stays out of the draft, then sends the leader a malformed inclusion request and all other banks the true one. */
  const twoRequests = defineAdversary({
    name: 'two-inclusion-requests',
    attack: (outgoing, { bank, decode, signAndEncode }) =>
      outgoing.flatMap((send) => {
        const message = decode(send.bytes);
        if (message.type === 'commitment') return [];
        if (message.type !== 'inclusion-request') return [send];
        if (send.to !== leaderOf(bank.chain, message.slot.view)) return [send];
        const malformed = { ...message, symbols: message.symbols.subarray(0, 1) };
        return [{ ...send, bytes: signAndEncode(malformed) }];
      }),
  });

  return {
    'two-inclusion-requests': twoRequests,
    'taking-turns': takingTurns,
    'perjuring-leader': perjuringLeader,
    'staggering-leader': staggeringLeader,
    'unsigned-acknowledgement': unsigned,
  };
}
