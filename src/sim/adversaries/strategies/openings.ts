/**
 * Strategies against totals that go through the leader. They do nothing where there are no such totals.
 */

import { ORDER } from '../../../crypto/groups/scalar-codec.js';
import { addAll, commit } from '../../../crypto/sharing/pedersen.js';
import type { OpeningScalars } from '../../../protocol/model/commitment/commitment.js';
import type { DraftProposal } from '../../../protocol/model/draft/draft.js';
import type { Message } from '../../../protocol/wire/messages.js';
import { type AttackContext, defineAdversary } from '../adversary.js';
import type { Attack } from '../toolkit/attack-steps.js';
import { honestBanks, isLeader, remember, rewriteMessages, toOthers } from '../toolkit/attack-steps.js';
import { withCommitments } from '../toolkit/drafts.js';
import { type DraftForgery, forgeDrafts } from '../toolkit/forged-leader.js';

/** Adds an amount to the sum of the first column. */
const shifted = (opening: OpeningScalars, amount = 1n): OpeningScalars =>
  opening.map((scalar, i) => (i === 1 ? (scalar + ORDER + amount) % ORDER : scalar));

const withShiftedSum = (draft: DraftProposal): DraftProposal => ({
  ...draft,
  openingSum: shifted(draft.openingSum),
});

/** Returns the honest bank that a strategy singles out. It is drawn once. */
const victimOf = (context: AttackContext): number =>
  remember(context, 'victim of openings', () => context.random.pick(honestBanks(context)));

/** Creates an attack that alters the opening in the bank's commitments and inclusion requests. */
const alterOpenings =
  (alter: (opening: OpeningScalars, context: AttackContext) => OpeningScalars): Attack =>
  (outgoing, context) =>
    rewriteMessages(outgoing, context, (message) => {
      if (message.type !== 'commitment' && message.type !== 'inclusion-request') return message;
      return message.opening.length > 0 ? { ...message, opening: alter(message.opening, context) } : message;
    });

/** Tries to spoil the sum of every honest leader, so that no draft is attested. */
export const badOpening = defineAdversary({
  name: 'bad-opening',
  description: 'sends other statistics than it committed to, also when it requests inclusion',
  attack: alterOpenings((opening) => shifted(opening)),
});

/** Sends an opening that fits its commitment, but whose blinding is not where the others have theirs. */
export const overlongOpening = defineAdversary({
  name: 'overlong-opening',
  description: 'appends a zero to its statistics, which leaves its commitment unchanged',
  attack: alterOpenings((opening) => opening.toSpliced(-1, 0, 0n)),
});

/** Sends openings that would pass if the leader checked only their sum. */
export const cancellingOpenings = defineAdversary({
  name: 'cancelling-openings',
  description: 'sends false statistics whose error cancels that of an accomplice',
  attack: alterOpenings((opening, { accomplices, index }) =>
    shifted(opening, accomplices.indexOf(index) % 2 === 0 ? 1n : -1n),
  ),
});

/** Signs a draft that is true except for its totals, and collects the votes for it. */
export const falseSum = defineAdversary({
  name: 'false-sum',
  description: 'as leader, drafts totals that are not the sum of the statistics it received',
  attack: forgeDrafts((draft) => {
    if (draft.openingSum.length === 0) return null;
    return withCommitments(withShiftedSum(draft), draft.commitments);
  }),
});

/**
 * Shifts the totals and the victim's Pedersen commitment alike, so that the sum still fits the listed
 * commitments.
 */
const misquoteVictim: DraftForgery = (draft, _seen, context) => {
  const place = draft.header.inputs.indexOf(victimOf(context));
  if (place < 0 || draft.openingSum.length === 0) return null;
  const shift = commit(shifted(draft.openingSum.slice(1).map(() => 0n)), 0n);
  const listed = draft.commitments[place]!;
  const misquoted = { ...listed, statistics: addAll([listed.statistics, shift]) };
  return withCommitments(withShiftedSum(draft), draft.commitments.with(place, misquoted));
};

/** Misquotes a commitment. If it is shortened, no signature covers it, and only the victim can tell. */
export const misquotedCommitment = defineAdversary({
  name: 'misquoted-commitment',
  description: 'as leader, drafts false totals, and alters the commitment of an honest bank to fit them',
  attack: forgeDrafts(misquoteVictim),
});

/**
 * Misquotes the commitment of a bank that never sees the draft. The voters must find that in the proposal.
 */
export const misquotedNonAttester = defineAdversary({
  name: 'misquoted-non-attester',
  description: 'as leader, alters the commitment of an honest bank, and presents that bank as not attesting',
  attack: forgeDrafts(misquoteVictim, victimOf),
});

/**
 * Changes the totals under a true header. A bank that fetches a certified draft has only the header to go by.
 */
export const swappedSum = defineAdversary({
  name: 'swapped-sum',
  description:
    'changes the totals in every draft that it sends or copies to one bank, but keeps the signed header',
  attack: (outgoing, context) =>
    rewriteMessages(outgoing, context, (message, to) => {
      if (to !== victimOf(context)) return message;
      if (message.type === 'draft') return { ...message, draft: withShiftedSum(message.draft) };
      if (message.type !== 'draft-copy' && message.type !== 'reproposal') return message;
      const { contents } = message;
      return { ...message, contents: { ...contents, draft: withShiftedSum(contents.draft) } };
    }),
});

/** Returns the spoiled inclusion requests that `slandered-opening` has yet to send. */
const slanderOf = (context: AttackContext): Message[] => remember(context, 'slander', () => []);

/**
 * Leaves out an honest bank as if its opening were bad, and tries to convince the attesters. It shows the
 * draft to the victim first, so that a spoiled copy of the victim's inclusion request reaches them before the
 * true one.
 */
export const slanderedOpening = defineAdversary({
  name: 'slandered-opening',
  description:
    'as leader, leaves out an honest bank, and relays its inclusion request with falsified statistics',
  accepts: (context) => {
    const { received, manifest } = context;
    if (manifest.totalsRoute !== 'leader') return true;
    if (received?.type === 'commitment') return received.commitment.bank !== victimOf(context);
    if (received?.type === 'inclusion-request' && isLeader(context, received.slot.view)) {
      slanderOf(context).push({ ...received, opening: shifted(received.opening) });
      return false;
    }
    return received?.type !== 'refusal';
  },
  attack: (outgoing, context) => {
    const { totalsRoute, parameters } = context.manifest;
    if (totalsRoute !== 'leader') return outgoing;
    const sends = outgoing.map((send) => {
      const isHeldBack = send.to !== victimOf(context) && context.decode(send.bytes).type === 'draft';
      return isHeldBack ? { ...send, after: 2 * parameters.delta } : send;
    });
    // The core's next input is usually its timer of 2Δ, so the copies arrive just after the drafts.
    const copies = slanderOf(context)
      .splice(0)
      .flatMap((request) => toOthers(request, context));
    return [...sends, ...copies.map((send) => ({ ...send, after: Math.ceil(parameters.delta / 4) }))];
  },
});
