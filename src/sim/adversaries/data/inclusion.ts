import type { MessageType } from '../../../protocol/wire/messages.js';
import { type AttackContext, defineAdversary } from '../strategy/adversary.js';

/** The types of message that a leader sends. */
const LEADER_MESSAGES: ReadonlySet<MessageType> = new Set([
  'new-view',
  'sketch-request',
  'draft',
  'proposal',
  'certificate',
]);

/** The choices that `censor` draws once for the whole run. */
interface Censorship {
  readonly victims: ReadonlySet<number>;
  /**
   * Whether the leader also withholds its messages from the victims, so that they learn of its draft only
   * from others.
   */
  readonly mute: boolean;
  /** Whether the leader ignores inclusion requests and refusals. */
  readonly stubborn: boolean;
}

function censorshipOf(context: AttackContext): Censorship {
  const { random, manifest } = context;
  return remember(context, 'censorship', () => ({
    victims: new Set(random.shuffle(honestBanks(context)).slice(0, 1 + random.int(manifest.faults))),
    mute: random.chance(0.7),
    stubborn: random.chance(0.5),
  }));
}

/**
 * Proposes a partial draft without some honest banks. The rules for partial drafts must get these banks
 * included anyway.
 */
export const censor = defineAdversary({
  name: 'censor',
  description:
    'as leader, excludes up to f honest banks from its drafts, withholds its messages from them and ignores objections',
  accepts: (context) => {
    const { input, received: heard } = context;
    if (input.type !== 'message' || !heard) return true;
    const { victims, stubborn } = censorshipOf(context);
    if (heard.type === 'commitment' || heard.type === 'sketch') return !victims.has(input.from);
    return !(stubborn && (heard.type === 'refusal' || heard.type === 'inclusion-request'));
  },
  attack: (outgoing, context) => {
    const { victims, mute } = censorshipOf(context);
    return outgoing.filter(({ to, bytes }) => {
      return !mute || !victims.has(to) || !LEADER_MESSAGES.has(context.decode(bytes).type);
    });
  },
});

/** The maximum delays of `late-inclusion`, in Δ. They reach to about the time that the other banks wait. */
const MAX_LATENESS = { 'inclusion-request': 2, acknowledgement: 4 };

/** Returns the one honest bank to which a strategy sends certain messages. It is drawn once. */
const confidantOf = (context: AttackContext): number =>
  remember(context, 'confidant', () => context.random.pick(honestBanks(context)));

/**
 * Uses up the timeouts for partial drafts: it gets itself excluded, then sends its inclusion request and its
 * acknowledgement to only one bank.
 */
export const lateInclusion = defineAdversary({
  name: 'late-inclusion',
  description:
    'withholds its commitment to force a partial draft, then sends its inclusion request and acknowledgement late, to one bank',
  attack: (outgoing, context) => {
    const { manifest, random } = context;
    const { delta } = manifest.parameters;
    const confidant = confidantOf(context);
    return outgoing.flatMap((send) => {
      const { type } = context.decode(send.bytes);
      if (type === 'commitment') return [];
      if (type !== 'inclusion-request' && type !== 'acknowledgement') return [send];
      if (send.to !== confidant) return [];
      return [{ ...send, after: random.int(MAX_LATENESS[type] * delta) }];
    });
  },
});

/**
 * Uses up the time that a leader waits for all attestations, and forces the others to vouch for its column
 * and to query it.
 */
export const reticent = defineAdversary({
  name: 'reticent',
  description:
    'commits and deals its slices but attests no draft, then tells only one bank, late, which slices it holds',
  attack: (outgoing, context) => {
    const { manifest, random } = context;
    const confidant = confidantOf(context);
    return outgoing.flatMap((send) => {
      const message = context.decode(send.bytes);
      if (message.type === 'vote') return message.electorate === null ? [send] : [];
      if (message.type !== 'acknowledgement') return [send];
      if (send.to !== confidant) return [];
      return [{ ...send, after: random.int(2 * manifest.parameters.delta) }];
    });
  },
});
