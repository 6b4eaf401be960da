import type { Effects, Input } from '../../../protocol/wire/effects.js';
import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import type { MessageType } from '../../../protocol/wire/messages.js';
import { type ByzantineCore, defineAdversary } from '../strategy/adversary.js';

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
      const delay = SLOT_DELTAS * manifest.parameters.delta;
      return {
        ...effects,
        // With the leader's vote, the others could assemble the certificate themselves.
        send: effects.send.filter(({ bytes }) => !leads || messageTypeOf(bytes) !== 'vote'),
        timers: effects.timers.map(({ id, after }) => {
          // The core cancels this timer after proposing with attestations, but the attack needs it to propose again.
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
        if (input.type === 'message' && REPLY_TYPES.has(messageTypeOf(input.bytes))) {
          kept.push(input);
          return NO_CORE_EFFECTS;
        }
        if (input.type !== 'timer' || !STRETCHED_TIMERS.has(timerName(input.id)))
          return stretched(bank.step(input));
        // The slot is almost over. Deliver the held replies, dropping the vote of a different bank each time.
        do victim = (victim + 1) % manifest.size;
        while (victim === bank.index);
        const answers = kept.filter((answer) => !isVote(answer));
        kept = [];
        let effects = NO_CORE_EFFECTS;
        for (const answer of answers)
          if (!proposes(effects)) effects = concatEffects(effects, bank.step(answer));
        // The timer may have to fire twice: once for objections to the draft, and once for attestations.
        for (let i = 0; i < 2 && !proposes(effects); i++) effects = concatEffects(effects, bank.step(input));
        if (proposes(effects)) hasProposed = sends(effects, 'proposal');
        return stretched(effects);
      },
    };
  },
});
