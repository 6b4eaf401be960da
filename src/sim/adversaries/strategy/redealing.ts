import { toHex } from '../../../crypto/encoding/bytes.js';
import type { EpochContext } from '../../../protocol/context.js';
import { type DealtSlices, dealSlices } from '../../../protocol/dispersal/avid-dealer.js';
import { OwnData, type OwnDataScope, ownDataScope } from '../../../protocol/dispersal/own-data.js';
import {
  type AvidFragment,
  digestAvidFragment,
  envelopeStatement,
  slicesRoot,
  slicesStatement,
} from '../../../protocol/dispersal/slice-header.js';
import { headerOf } from '../../../protocol/dispersal/slice-store.js';
import { verifySignedStatement } from '../../../protocol/evidence/signed-statement.js';
import { type DraftProposal, draftDigest } from '../../../protocol/proposal/draft.js';
import { verifyDraftProofs } from '../../../protocol/proposal/opening.js';
import {
  claimsOf,
  commitmentIn,
  type DecodedDraft,
  decodeDraft as decodeVerifiedDraft,
} from '../../../protocol/proposal/reading.js';
import { ownNamedRows } from '../../../protocol/statistics/rows.js';
import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import type { MessageOf } from '../../../protocol/wire/messages.js';
import type { AdversarialSend, Adversary, AttackContext } from './adversary.js';
import { wholeDraft } from './lying-draft.js';

/** The fragment that one receiver is sent, and the header that comes with it. */
export type DealtFragment = Pick<DealtSlices, 'header'> & { readonly parcel: AvidFragment };

/** Decodes a draft with the VRF proofs that it contains. Returns null if it is malformed. */
export function decodeDraft(
  { manifest, suite, bank }: AttackContext,
  draft: DraftProposal,
): DecodedDraft | null {
  // Decoding needs only this part of the epoch's context. The rest is private to the bank's core.
  const context = { manifest, suite, chain: bank.chain } as EpochContext;
  const opened = verifyDraftProofs(context, draft);
  return opened && decodeVerifiedDraft(context, wholeDraft(draft, { bank }), opened);
}

/** Returns the bank's records in the form in which its core uses them in this epoch. */
export function ownData(context: AttackContext): OwnData {
  return new OwnData(context.dataset, context.secrets.vault, ownDataPlace(context));
}

/** Returns the scope (bank and epoch) in which the core currently uses its records. */
export const ownDataPlace = ({ manifest, index, bank }: AttackContext): OwnDataScope =>
  ownDataScope(manifest, index, bank.chain.epoch);

/** Records the drafts received and sent in this step, and returns all drafts seen so far by digest (hex). */
export function trackDrafts(
  outgoing: readonly AdversarialSend[],
  context: AttackContext,
): ReadonlyMap<string, DraftProposal> {
  const { received, decode } = context;
  const seen = remember(context, 'drafts', () => new Map<string, DraftProposal>());
  const sent = outgoing.flatMap(({ bytes }) => (messageTypeOf(bytes) === 'draft' ? [decode(bytes)] : []));
  for (const message of heard ? [heard, ...sent] : sent) {
    const shown = message.type === 'forward' ? message.draft.draft : null;
    const draft = message.type === 'draft' ? message.draft : shown;
    if (draft) seen.set(toHex(draftDigest(draft.header)), draft);
  }
  return seen;
}

/** Finds the draft under which the core dealt these slices, by checking their signature. */
function findDealtDraft(
  { slot, dispersal: dealing }: MessageOf<'slices'>,
  drafts: Iterable<DraftProposal>,
  context: AttackContext,
): DecodedDraft | null {
  const { manifest, suite, index } = context;
  for (const draft of drafts) {
    if (draft.header.slot.view !== slot.view || draft.header.slot.index !== slot.index) continue;
    const read = decodeDraft(context, draft);
    if (!read) continue;
    const statement = slicesStatement(headerOf(read, index, dealing));
    if (verifySignedStatement(manifest, suite, index, { statement, signature: dealing.signature }))
      return read;
  }
  return null;
}

/** Deals slices under a draft as the core does, but from the given data. */
export function dealFrom(own: OwnData, read: DecodedDraft, { manifest, index }: AttackContext): DealtSlices {
  return dealSlices({
    manifest,
    own,
    commitment: commitmentIn(read, index),
    draft: read.digest,
    slot: read.draft.header.slot,
    key: read.newView.sketchKey,
    namedRows: ownNamedRows(manifest, own, read, index),
    ids: claimsOf(read, index).items.map((item) => item.subarray(0, 8)),
  });
}

/**
 * Creates an attack that replaces the slices that a bank deals. `redeal` chooses each receiver's fragment,
 * and the attack signs it correctly. The core's own signed header is suppressed, because a second header
 * would be evidence of equivocation.
 */
export function replaceDealing(
  redeal: (read: DecodedDraft, context: AttackContext) => (receiver: number) => DealtFragment,
): NonNullable<Adversary['attack']> {
  return (outgoing, context) => {
    const { index, sign, encode } = context;
    const drafts = trackDrafts(outgoing, context);
    const deals = new Map<string, ReturnType<typeof redeal>>();
    return outgoing.flatMap((send) => {
      const message = context.decode(send.bytes);
      if (message.type === 'signed-statement' && message.bank === index) return [];
      if (message.type !== 'slices') return [send];
      const { epoch, slot } = message;
      const read = findDealtDraft(message, drafts.values(), context);
      if (!read) return [send];
      const name = toHex(read.digest);
      if (!deals.has(name)) deals.set(name, redeal(read, context));
      const { header, parcel } = deals.get(name)!(send.to);
      const { dispersal: dealing, statistics } = header;
      const place = { epoch, slot, root: slicesRoot(header) };
      const signed = envelopeStatement(place, send.to, digestAvidFragment(parcel));
      const part = { dispersal: dealing, statistics, signature: sign(slicesStatement(header)) };
      const envelope = { ...parcel, signature: sign(signed) };
      return [{ ...send, bytes: encode({ type: 'slices', epoch, slot, dispersal: part, envelope }) }];
    });
  };
}
