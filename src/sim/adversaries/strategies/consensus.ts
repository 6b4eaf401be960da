/**
 * Strategies that attack certificates, locks and view changes.
 */

import {
  type QuorumCertificate,
  type TimeoutCertificate,
  timeoutStatement,
} from '../../../consortium/consensus/certificate.js';
import { leaderOf } from '../../../consortium/manifest/chain.js';
import type { Effects, Input } from '../../../protocol/effects/effects.js';
import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import type { Message, MessageType } from '../../../protocol/wire/messages.js';
import {
  type AdversarialSend,
  type AttackContext,
  type ByzantineCore,
  defineAdversary,
} from '../adversary.js';
import { concatEffects, NO_CORE_EFFECTS, remember, rewriteMessages } from '../toolkit/attack-steps.js';

/**
 * Sends its votes to one honest bank instead of the leader, so that this bank can assemble certificates that
 * the leader cannot.
 */
export const privateVote = defineAdversary({
  name: 'private-vote',
  description: 'sends its votes to only one bank, which is not the leader, and forwards no certificates',
  attack: (outgoing, { decode, bank, manifest, accomplices }) =>
    outgoing.flatMap((send) => {
      const message = decode(send.bytes);
      if (message.type === 'certificate') return [];
      if (message.type !== 'vote') return [send];
      const leader = leaderOf(bank.chain, message.slot.view);
      const to = manifest.banks.findIndex((_, other) => other !== leader && !accomplices.includes(other));
      return to >= 0 && [leader, to].includes(send.to) ? [{ ...send, to }] : [];
    }),
});

/** The earliest quorum and timeout certificates that the bank has received. */
interface OldCertificates {
  readonly certificates: QuorumCertificate[];
  readonly justifications: TimeoutCertificate[];
}

/** The maximum number of certificates kept of each kind. */
const MAX_OLD_CERTIFICATES = 16;

function collectCertificates(context: AttackContext): OldCertificates {
  const { received } = context;
  const old = remember<OldCertificates>(context, 'old', () => ({ certificates: [], justifications: [] }));
  if (received?.type === 'certificate' && old.certificates.length < MAX_OLD_CERTIFICATES) {
    old.certificates.push(received.certificate);
  }
  const shown = received?.type === 'new-view' || received?.type === 'timeout' ? received.justification : null;
  if (shown && old.justifications.length < MAX_OLD_CERTIFICATES) old.justifications.push(shown);
  return old;
}

/** Replaces the certificates in a message with older ones, or removes them. */
function withOldCertificate(
  message: Message,
  { certificates, justifications }: OldCertificates,
  context: AttackContext,
): Message {
  const { random, sign } = context;
  if (message.type === 'timeout') {
    const certificate = random.pick([null, ...certificates.filter(({ phase }) => phase === 'prepare')]);
    const signature = sign(timeoutStatement(message.epoch, message.view, certificate?.slot ?? null));
    return { ...message, certificate, justification: random.pick([null, ...justifications]), signature };
  }
  if (message.type === 'new-view' && message.justification) {
    return { ...message, justification: random.pick([null, ...justifications]) };
  }
  if (message.type === 'certificate' && random.chance(0.5) && certificates.length > 0) {
    return { ...message, certificate: random.pick(certificates) };
  }
  return message;
}

/** Relabels a prepare certificate as a commit certificate, without the votes of the second phase. */
const relabelAsCommit = (certificate: QuorumCertificate): Message => ({
  type: 'certificate',
  certificate: { ...certificate, phase: 'commit', attested: false },
});

export const staleCertificate = defineAdversary({
  name: 'stale-certificate',
  description:
    'reports old certificates or none, starts views with old ones, and presents prepared values as decided',
  attack: (outgoing, context) => {
    const { random, manifest, index } = context;
    const old = collectCertificates(context);
    const sent = rewriteMessages(outgoing, context, (message) => withOldCertificate(message, old, context));
    const extra: AdversarialSend[] = [];
    const to = random.int(manifest.size);
    if (to !== index && old.certificates.length > 0) {
      const certificate = random.pick(old.certificates);
      const shown = random.chance(0.5)
        ? relabelAsCommit(certificate)
        : ({ type: 'certificate', certificate } as const);
      extra.push({ to, bytes: context.encode(shown) });
    }
    return [...sent, ...extra];
  },
});

/**
 * The length to which `slow-leader` stretches its timers, in Δ: just under the time that the others wait for
 * each proposal.
 */
const SLOT_DELTAS = 9.5;
const STRETCHED_TIMERS: ReadonlySet<string> = new Set(['collect', 'attest']);
/** The types of message that would let a leader proceed before its timer fires. */
const REPLY_TYPES: ReadonlySet<string> = new Set<MessageType>([
  'commitment',
  'sketch',
  'vote',
  'refusal',
  'acknowledgement',
]);

/** Returns a timer's name without its epoch prefix. */
const timerName = (id: string): string => id.slice(id.lastIndexOf('/') + 1);

const sends = ({ send }: Effects, ...types: MessageType[]): boolean =>
  send.some(({ bytes }) => types.some((type) => type === messageTypeOf(bytes)));
const proposes = (effects: Effects): boolean => sends(effects, 'draft', 'proposal', 'reproposal');

/** Makes each of its slots last as long as the other banks tolerate. */
export const slowLeader = defineAdversary({
  name: 'slow-leader',
  description:
    'as leader, follows the rules but sends each draft and proposal just before the others time out, ignoring one vote',
  core: ({ bank, manifest }): ByzantineCore => {
    /** The replies that are held back from the core until its timer fires. */
    let kept: Input[] = [];
    /** The bank whose vote is dropped in this slot. */
    let victim = bank.index;
    /**
     * Whether the last proposal carried attestations. All votes are then dropped, or the core would reach a
     * decision.
     */
    let hasProposed = false;
    let leads = false;
    const stretched = (effects: Effects): Effects => {
      if (effects.output.some(({ type }) => type === 'view')) leads = sends(effects, 'new-view');
      const delay = SLOT_DELTAS * manifest.delta;
      return {
        ...effects,
        // With the leader's vote, the others could assemble the certificate themselves.
        send: effects.send.filter(({ bytes }) => !leads || messageTypeOf(bytes) !== 'vote'),
        timers: effects.timers.map(({ id, after }) => {
          // The core cancels this timer after proposing with attestations, but the attack needs it to propose
          // again.
          const isSet = after !== null || (timerName(id) === 'attest' && sends(effects, 'proposal'));
          return { id, after: isSet && STRETCHED_TIMERS.has(timerName(id)) ? delay : after };
        }),
      };
    };
    const isVote = (input: Input): boolean =>
      input.type === 'message' &&
      messageTypeOf(input.bytes) === 'vote' &&
      (hasProposed || input.from === victim);
    return {
      step: (input) => {
        if (!leads) return stretched(bank.step(input));
        if (input.type === 'message' && REPLY_TYPES.has(messageTypeOf(input.bytes))) {
          kept.push(input);
          return NO_CORE_EFFECTS;
        }
        if (input.type !== 'timer' || !STRETCHED_TIMERS.has(timerName(input.id))) {
          return stretched(bank.step(input));
        }
        // The slot is almost over. Deliver the held replies, dropping the vote of a different bank each time.
        do victim = (victim + 1) % manifest.size;
        while (victim === bank.index);
        const answers = kept.filter((answer) => !isVote(answer));
        kept = [];
        let effects = NO_CORE_EFFECTS;
        for (const answer of answers) {
          if (!proposes(effects)) effects = concatEffects(effects, bank.step(answer));
        }
        // The timer may have to fire twice: once for objections to the draft, and once for attestations.
        for (let i = 0; i < 2 && !proposes(effects); i++) effects = concatEffects(effects, bank.step(input));
        if (proposes(effects)) hasProposed = sends(effects, 'proposal');
        return stretched(effects);
      },
    };
  },
});
