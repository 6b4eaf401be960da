import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { checkColumn } from '../../data/conflict/conflict.js';
import { FIRST_SYMBOLS } from '../../data/sketch/sketch-estimate.js';
import { MAX_SYMBOL_LENGTH } from '../../data/sketch/sketch-symbols.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import { badProof } from '../evidence/proof-evidence.js';
import { LAST_DRAFT_INDEX } from '../signing/slot.js';
import type { MessageOf } from '../wire/messages.js';
import { newViewStatement, sketchStatement } from '../wire/requests.js';
import type { DraftMessage, SketchPart } from '../wire/view-messages.js';
import { areInclusionRequestsBounded } from './amendment-size.js';
import { commitmentStatement, type SignedCommitment, verifyCommitment } from './commitment.js';
import { draftSalt, electorateOf, isPartial, matchesHeader, saltedRoot } from './draft.js';
import type { InclusionTracker } from './inclusion.js';
import { isMadeUnder, type VerifiedNewView, verifyViewProofs } from './opening.js';
import { hasRightOverrides } from './overrides.js';
import type { DecodedDraft } from './reading.js';

/** Signs this bank's commitment for the epoch. */
export function makeCommitment(context: EpochContext): SignedCommitment {
  const { manifest, chain, self, own, wal } = context;
  const commitment = {
    bank: self,
    epoch: chain.epoch,
    dataRoot: own.dataRoot(),
    records: own.dataset.size,
    statistics: own.statisticsCommitment(manifest.statistics),
    ...context.overrideOffer,
  };
  return { ...commitment, signature: wal.sign(commitmentStatement(commitment)) };
}

/**
 * Returns an unsigned part of this bank's sketch: `count` symbols starting at `from`, or the list of all its
 * items.
 */
export function sketchPart(
  context: EpochContext,
  newView: VerifiedNewView,
  part: number,
  from: number,
  count: number | 'list',
): Omit<SketchPart, 'signature'> {
  const { sketch, digest } = context.own.keyed(newView.sketchKey);
  const symbols = count === 'list' ? sketch.items.list() : sketch.symbols(from, count);
  const records = part === 0 ? digest.of().digest : null;
  return { epoch: context.chain.epoch, view: newView.view, part, symbols, records };
}

/** Returns a signed part of this bank's sketch. */
export function makeSketchPart(...[context, ...which]: Parameters<typeof sketchPart>): SketchPart {
  const unsigned = sketchPart(context, ...which);
  return { ...unsigned, signature: context.wal.sign(sketchStatement(unsigned)) };
}

/**
 * Verifies the leader's signature and VRF proofs in a new-view message. An invalid proof under a valid
 * signature becomes evidence.
 */
export function checkNewView(
  context: EpochContext,
  from: number,
  open: MessageOf<'new-view'>,
): VerifiedNewView | null {
  const statement = newViewStatement(open);
  if (!equalBytes(open.seed, context.chain.seed)) return null;
  if (!verifyAndObserve(context, from, statement, open.signature)) return null;
  const newView = verifyViewProofs(context, open.view, open.proof, open.saltProof);
  if (!newView) context.accuse(badProof(from, { statement, signature: open.signature }));
  return newView;
}

/** The reasons why a draft is not attested. */
export type DraftRefusal =
  | 'wrong-chain'
  | 'wrong-opening'
  | 'wrong-slot'
  | 'too-few-inputs'
  | 'not-whole'
  | 'commitment-invalid'
  | 'own-commitment-wrong'
  | 'ids-collide'
  | 'table-malformed'
  | 'column-wrong'
  | 'common-root-wrong'
  | 'symbols-wrong'
  | 'overrides-wrong'
  | 'inclusion-request-wrong';

/**
 * Runs the checks that precede an attestation, and returns the first failure or null. If all inputs pass
 * them, the inputs hold identical records outside the conflict table, and every column is correct.
 *
 * @param decoded the draft as decoded under this view's sketch key; null if it does not decode
 * @param commitment this bank's own commitment
 * @param inclusion checks the symbols of a partial draft, and the banks that are included by request
 */
export function checkDraft(
  context: EpochContext,
  { draft, inclusionRequests }: Pick<DraftMessage, 'draft' | 'inclusionRequests'>,
  newView: VerifiedNewView,
  decoded: DecodedDraft | null,
  commitment: SignedCommitment,
  inclusion: Pick<InclusionTracker, 'symbolsOf' | 'matchesRequests'>,
): DraftRefusal | null {
  const { manifest, suite, chain, self, own } = context;
  const { header } = draft;
  if (header.epoch !== chain.epoch || !equalBytes(header.parent, chain.parent)) return 'wrong-chain';
  if (
    header.schedule.length !== manifest.size ||
    header.schedule.some((bank, i) => bank !== chain.schedule[i])
  )
    return 'wrong-chain';
  if (!isMadeUnder(newView, draft)) return 'wrong-opening';
  if (header.slot.index > LAST_DRAFT_INDEX) return 'wrong-slot';
  if (header.includedByRequest.some((bank) => !header.inputs.includes(bank)))
    return 'inclusion-request-wrong';
  if (electorateOf(header).length < manifest.quorum) return 'too-few-inputs';
  if (!matchesHeader(draft)) return 'not-whole';
  for (const input of draft.commitments) {
    if (input.epoch !== chain.epoch || !verifyCommitment(manifest, suite, input)) return 'commitment-invalid';
    context.observe(input.bank, commitmentStatement(input), input.signature, true);
  }
  if (!hasRightOverrides(context, draft)) return 'overrides-wrong';
  if (!decoded) return 'table-malformed';
  const thin = isPartial(manifest, header.inputs);
  if (draft.symbols.length > (thin ? MAX_SYMBOL_LENGTH * FIRST_SYMBOLS : 0)) return 'symbols-wrong';
  if (!areInclusionRequestsBounded(decoded, inclusionRequests)) return 'inclusion-request-wrong';
  const column = header.inputs.indexOf(self);
  if (column < 0) return null;
  if (!sameCommitment(draft.commitments[column]!, commitment)) return 'own-commitment-wrong';
  const keyed = own.keyed(newView.sketchKey);
  // A draft cannot describe a record whose key id collides with another. If all inputs had that record, it
  // would be missing from the result.
  if (keyed.colliding.length > 0 && !header.includedByRequest.includes(self)) return 'ids-collide';
  if (checkColumn(decoded.table, column, (id) => keyed.find(toHex(id))?.version ?? null))
    return 'column-wrong';
  const common = own.common(newView.sketchKey, new Set(decoded.rows.keys()));
  const salt = draftSalt(draft.saltProof);
  const root = saltedRoot(salt, common.root);
  if (common.size !== header.commonRecords || !equalBytes(root, header.commonRoot))
    return 'common-root-wrong';
  if (thin && !equalBytes(inclusion.symbolsOf(root, decoded), draft.symbols)) return 'symbols-wrong';
  if (!inclusion.matchesRequests(decoded, inclusionRequests)) return 'inclusion-request-wrong';
  return null;
}

function sameCommitment(a: SignedCommitment, b: SignedCommitment): boolean {
  return equalBytes(commitmentStatement(a).body, commitmentStatement(b).body);
}
