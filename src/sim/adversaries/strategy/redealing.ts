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

/** What one receiver is dealt, with the header that it is told. */
export type DealtFragment = Pick<DealtSlices, 'header'> & { readonly parcel: AvidFragment };

/** Decodes a draft under the Open that it names; null when it is malformed. */
export function decodeDraft(
  { manifest, suite, bank }: AttackContext,
  draft: DraftProposal,
): DecodedDraft | null {
  // All of an epoch's context that reading takes: the rest is inside the bank's core.
  const context = { manifest, suite, chain: bank.chain } as EpochContext;
  const opened = verifyDraftProofs(context, draft);
  return opened && decodeVerifiedDraft(context, wholeDraft(draft, { bank }), opened);
}

/** The bank's records as its core uses them in the epoch. */
export function ownData(context: AttackContext): OwnData {
  return new OwnData(context.dataset, context.secrets.vault, ownDataPlace(context));
}

/** Where the bank's core uses its records now. */
export const ownDataPlace = ({ manifest, index, bank }: AttackContext): OwnDataScope =>
  ownDataScope(manifest, index, bank.chain.epoch);

/** Every draft that the bank has seen or made, by digest (hex). Notes those of this step. */
export function trackDrafts(
  outgoing: readonly AdversarialSend[],
  { memory, received: heard, decode }: AttackContext,
): ReadonlyMap<string, DraftProposal> {
  const seen =
    (memory.get('drafts') as Map<string, DraftProposal> | undefined) ?? new Map<string, DraftProposal>();
  memory.set('drafts', seen);
  const sent = outgoing.flatMap(({ bytes }) => (messageTypeOf(bytes) === 'draft' ? [decode(bytes)] : []));
  for (const message of heard ? [heard, ...sent] : sent) {
    const shown = message.type === 'forward' ? message.draft.draft : null;
    const draft = message.type === 'draft' ? message.draft : shown;
    if (draft) seen.set(toHex(draftDigest(draft.header)), draft);
  }
  return seen;
}

/** The draft under which the core dealt these slices: the one that its signature holds for. */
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

/** Deals under a draft as the core does, from these data: other ones than its own, for an attack. */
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
 * An attack on what a bank deals: `redeal` says what each bank gets in place of what the core dealt, with all signatures
 * in order. The core holds what it dealt itself, which it must not show: that would be a second header.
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
