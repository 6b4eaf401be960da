import { buildConflictTable } from '../../../data/conflict/conflict.js';
import { FIRST_SYMBOLS } from '../../../data/sketch/sketch-estimate.js';
import { nextChain } from '../../../protocol/config/chain.js';
import type { EpochContext } from '../../../protocol/context.js';
import { commonSketch } from '../../../protocol/proposal/amendment.js';
import { AttestationTally } from '../../../protocol/proposal/attestations.js';
import {
  commitmentsDigest,
  type DraftProposal,
  draftSalt,
  isPartial,
  symbolsDigest,
  tableRule,
} from '../../../protocol/proposal/draft.js';
import type { Message, MessageOf } from '../../../protocol/wire/messages.js';
import { type AdversarialSend, type AttackContext, defineAdversary } from '../strategy/adversary.js';
import { countForgedVote, type ForgedBallot } from '../strategy/forged-ballot.js';
import { holdingsOf, signDraft, withTable } from '../strategy/lying-draft.js';
import { decodeDraft, ownData } from '../strategy/redealing.js';

/** The ways to lead more often, one for each bank, drawn by its stream. */
const GRINDING_TACTICS = ['hoards', 'keeps', 'leads-alone'] as const;

/** Whether an accomplice would lead the next epoch first, if the draft under this proof of this view is agreed. */
function favorsAccomplice(
  { bank, suite, accomplices }: AttackContext,
  proof: Uint8Array,
  view: number,
): boolean {
  const none = new Uint8Array(32);
  const leaderOutput = suite.vrf.proofToHash(proof);
  const link = { value: none, resultRoot: none, leaderOutput, view, inputs: [], unopened: [] };
  return accomplices.includes(nextChain(bank.chain, link).schedule[0]!);
}

/**
 * The leader's draft without the leader among its inputs: everything else is as it should be, so that the others attest it.
 * Null when the others agree on a record that the leader does not hold, since it does not know their common root.
 */
export function draftWithoutLeader(draft: DraftProposal, context: AttackContext): DraftProposal | null {
  const { manifest, index, random } = context;
  const read = decodeDraft(context, draft);
  const place = draft.header.inputs.indexOf(index);
  if (!read || place < 0) return null;
  const rows = read.table.rows.map((row) => ({ row, others: row.column.toSpliced(place, 1) }));
  if (rows.some(({ others }) => others.every((version) => version === others[0]) && others[0] !== 0))
    return null;
  const inputs = draft.header.inputs.toSpliced(place, 1);
  const holdings = rows.map(({ row }) => [row.id, holdingsOf(row, random).toSpliced(place, 1)] as const);
  const commitments = draft.commitments.toSpliced(place, 1);
  const common = commonSketch({ own: ownData(context) } as EpochContext, read);
  const symbols = isPartial(manifest, inputs) ? common.symbols(0, FIRST_SYMBOLS) : new Uint8Array(0);
  const header = {
    ...draft.header,
    inputs,
    amended: draft.header.includedByRequest.filter((bank) => bank !== index),
    commitments: commitmentsDigest(commitments),
    symbols: symbolsDigest(draftSalt(draft.saltProof), symbols),
  };
  const rule = tableRule(manifest, context.bank.chain, header);
  const table = buildConflictTable(inputs.length, holdings, rule);
  return withTable({ ...draft, header, commitments, symbols }, table, rule);
}

/** Its draft of a view without itself, and what it makes of the votes on that: its core counts them for another draft. */
function leadWithoutOwnInput(
  outgoing: readonly AdversarialSend[],
  context: AttackContext,
): readonly AdversarialSend[] {
  const { memory, received: heard, input, index, manifest, suite } = context;
  const messages = outgoing.map((send) => ({ send, message: context.decode(send.bytes) }));
  const drafted = messages.find(({ message }) => message.type === 'draft')?.message as
    | MessageOf<'draft'>
    | undefined;
  let forged = memory.get('forged') as (ForgedBallot & { readonly epoch: number }) | undefined;
  const broadcasts: Message[] = [];
  const slot = drafted?.draft.header.slot;
  const lie = drafted && slot?.index === 0 ? draftWithoutLeader(drafted.draft, context) : null;
  if (lie) {
    const { header } = lie;
    const tally = new AttestationTally(manifest, suite, header);
    forged = { epoch: header.epoch, view: header.slot.view, header, tally };
    memory.set('forged', forged);
    broadcasts.push(signDraft(lie, context));
  }
  if (!forged || forged.epoch !== context.bank.chain.epoch) return outgoing;
  if (heard?.type === 'vote' && input.type === 'message' && heard.slot.view === forged.view) {
    const answer = countForgedVote(forged, input.from, heard, context);
    if (answer) broadcasts.push(answer);
  }
  const others = [...manifest.banks.keys()].filter((bank) => bank !== index);
  return [
    ...messages.flatMap(({ send, message }) => (isOfCore(message, forged.view) ? [] : [send])),
    ...broadcasts.flatMap((message) => others.map((to) => ({ to, bytes: context.encode(message) }))),
  ];
}

/** What the core says of the draft that it believes it proposed in this view. */
function isOfCore(message: Message, view: number): boolean {
  switch (message.type) {
    case 'draft':
      return message.draft.header.slot.view === view;
    case 'certificate':
      return message.certificate.slot.view === view;
    case 'proposal':
    case 'proposal-notice':
    case 'slices':
      return message.slot.view === view;
    case 'forward':
      return message.newView.view === view;
    case 'timeout':
      return message.proposal !== null && message.view === view;
    default:
      return false;
  }
}

/**
 * What somebody does who wants to lead: is an input only in epochs after which an accomplice leads first, shows a draft only
 * where that follows from it, or leads without being an input. Only the second changes the order, and costs its leader
 * the next one.
 */
export const grindSchedule = defineAdversary({
  name: 'grind-schedule',
  description:
    'to lead sooner, keeps back its Commitment or its draft where the next order does not please it, or drafts without itself',
  attack: (outgoing, context) => {
    const { memory, random } = context;
    const tactic =
      (memory.get('way') as (typeof GRINDING_TACTICS)[number] | undefined) ?? random.pick(GRINDING_TACTICS);
    memory.set('way', tactic);
    if (tactic === 'leads-alone') return leadWithoutOwnInput(outgoing, context);
    return outgoing.filter(({ bytes }) => {
      const message = context.decode(bytes);
      if (tactic === 'keeps' && message.type === 'draft') {
        const { vrfProof: opening, slot } = message.draft.header;
        return favorsAccomplice(context, opening, slot.view);
      }
      if (tactic === 'hoards' && message.type === 'commitment') {
        const { received: heard } = context;
        return heard?.type !== 'new-view' || favorsAccomplice(context, heard.proof, heard.view);
      }
      return true;
    });
  },
});
