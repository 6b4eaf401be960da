import type { Effects, Input } from '../../../protocol/wire/effects.js';
import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import type { MessageType } from '../../../protocol/wire/messages.js';
import { type ByzantineCore, defineAdversary } from '../strategy/adversary.js';

/** Its own waits are stretched to that, in Δ: about as long as others wait for a first proposal, and for another. */
const SLOT_DELTAS = 9.5;
const STRETCHED_TIMERS: ReadonlySet<string> = new Set(['collect', 'attest']);
/** What would make a leader go on before its time is over. */
const REPLY_TYPES: ReadonlySet<string> = new Set<MessageType>([
  'commitment',
  'sketch',
  'vote',
  'refusal',
  'acknowledgement',
]);
const PROPOSAL_TYPES: ReadonlySet<string> = new Set<MessageType>(['draft', 'proposal', 'reproposal']);

const NOTHING: Effects = { persist: [], send: [], timers: [], output: [] };

/** A timer's name, without the epoch before it. */
const timerName = (id: string): string => id.slice(id.lastIndexOf('/') + 1);

const both = (a: Effects, b: Effects): Effects => ({
  persist: [...a.persist, ...b.persist],
  send: [...a.send, ...b.send],
  timers: [...a.timers, ...b.timers],
  output: [...a.output, ...b.output],
});

const sends = ({ send }: Effects, types: ReadonlySet<string>): boolean =>
  send.some(({ bytes }) => types.has(messageTypeOf(bytes)));

/** Leads, and takes for each slot as long as the others bear. */
export const slowLeader = defineAdversary({
  name: 'slow-leader',
  description:
    'leads by the rules, but drafts just before the others give up, and proposes again just before each slot ends, without one of them',
  core: ({ bank, manifest }): ByzantineCore => {
    /** What it does not look at yet. */
    let kept: Input[] = [];
    /** Whose vote it never looks at. */
    let victim = bank.index;
    /** Whether it proposed W: then it looks at no vote any more, or it would have to decide. */
    let hasProposed = false;
    let leads = false;
    const stretched = (effects: Effects): Effects => {
      if (effects.output.some(({ type }) => type === 'view')) leads = sends(effects, new Set(['new-view']));
      const delay = SLOT_DELTAS * manifest.parameters.delta;
      return {
        ...effects,
        // With its own vote the others would make the certificate themselves.
        send: effects.send.filter(({ bytes }) => !leads || messageTypeOf(bytes) !== 'vote'),
        timers: effects.timers.map(({ id, after }) => {
          // Its core waits for nothing once it has proposed W. It wants to go on when others refuse that.
          const isSet =
            after !== null || (timerName(id) === 'attest' && sends(effects, new Set(['proposal'])));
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
          return NOTHING;
        }
        if (input.type !== 'timer' || !STRETCHED_TIMERS.has(timerName(input.id)))
          return stretched(bank.step(input));
        // The slot is all but over: looks at what came, without one more bank's vote each time.
        do victim = (victim + 1) % manifest.size;
        while (victim === bank.index);
        const answers = kept.filter((answer) => !isVote(answer));
        kept = [];
        let effects = NOTHING;
        for (const answer of answers)
          if (!sends(effects, PROPOSAL_TYPES)) effects = both(effects, bank.step(answer));
        // Objections to a draft have their time, and then attestations.
        for (let i = 0; i < 2 && !sends(effects, PROPOSAL_TYPES); i++)
          effects = both(effects, bank.step(input));
        if (sends(effects, PROPOSAL_TYPES)) hasProposed = sends(effects, new Set(['proposal']));
        return stretched(effects);
      },
    };
  },
});
