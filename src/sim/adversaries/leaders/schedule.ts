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

/** The tactics of `grind-schedule`. Each bank draws one. */
const GRINDING_TACTICS = ['withhold-commitment', 'withhold-draft', 'lead-without-input'] as const;

/**
 * Returns whether an accomplice would lead the next epoch first if the draft with this VRF proof and view
 * were agreed.
 */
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
 * Returns a valid copy of a draft without the leader among its inputs. Returns null if the other inputs agree
 * on a record that the leader lacks, because the leader then does not know their common root.
 */
function draftWithoutLeader(draft: DraftProposal, context: AttackContext): DraftProposal | null {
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

/**
 * Replaces the core's first draft of a view with one that excludes the leader, and collects the votes on it.
 */
function leadWithoutOwnInput(
  outgoing: readonly AdversarialSend[],
  context: AttackContext,
): readonly AdversarialSend[] {
  const { memory, received, input, manifest, suite } = context;
  const messages = outgoing.map((send) => ({ send, message: context.decode(send.bytes) }));
  const drafted = messages.find(({ message }) => message.type === 'draft')?.message as
    | MessageOf<'draft'>
    | undefined;
  let forged = memory.get('forged') as ForgedBallot | undefined;
  const broadcasts: Message[] = [];
  const slot = drafted?.draft.header.slot;
  const lie = drafted && slot?.index === 0 ? draftWithoutLeader(drafted.draft, context) : null;
  if (lie) {
    const { header } = lie;
    const tally = new AttestationTally(manifest, suite, header);
    forged = { view: header.slot.view, header, tally };
    memory.set('forged', forged);
    broadcasts.push(signDraft(lie, context));
  }
  if (!forged || forged.header.epoch !== context.bank.chain.epoch) return outgoing;
  if (heard?.type === 'vote' && input.type === 'message' && heard.slot.view === forged.view) {
    const answer = countForgedVote(forged, input.from, heard, context);
    if (answer) broadcasts.push(answer);
  }
  const { view } = forged;
  const revealsCoreDraft = (message: Message): boolean =>
    isAboutCoreDraft(message, view) ||
    (message.type === 'timeout' && message.proposal !== null && message.view === view);
  return [
    ...messages.flatMap(({ send, message }) => (revealsCoreDraft(message) ? [] : [send])),
    ...broadcasts.flatMap((message) => toOthers(message, context)),
  ];
}

/**
 * Tries to bias the next epoch's order of leaders. It sends its commitment, or its draft, only if an
 * accomplice would then lead first, or it leads without being an input. Only withholding a draft changes the
 * order, and that moves the leader to the end of the next one.
 */
export const grindSchedule = defineAdversary({
  name: 'grind-schedule',
  description:
    'tries to lead sooner by withholding its commitment or its draft, or by drafting without itself',
  attack: (outgoing, context) => {
    const tactic = remember(context, 'tactic', () => context.random.pick(GRINDING_TACTICS));
    if (tactic === 'lead-without-input') return leadWithoutOwnInput(outgoing, context);
    return outgoing.filter(({ bytes }) => {
      const message = context.decode(bytes);
      if (tactic === 'withhold-draft' && message.type === 'draft') {
        const { vrfProof: opening, slot } = message.draft.header;
        return favorsAccomplice(context, opening, slot.view);
      }
      if (tactic === 'withhold-commitment' && message.type === 'commitment') {
        const { received: heard } = context;
        return heard?.type !== 'new-view' || favorsAccomplice(context, heard.proof, heard.view);
      }
      return true;
    });
  },
});
