import { toHex } from '../../crypto/encoding/bytes.js';
import type { Slice } from '../../crypto/slices/dealing.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import { badShares } from '../evidence/slice-evidence.js';
import type { SignedCommitment } from '../proposal/commitment.js';
import { claimsOf, commitmentIn, type DecodedDraft } from '../proposal/reading.js';
import type { Holding } from '../proposal/value.js';
import { LAST_DRAFT_INDEX, lastSlotIndex, slotKey } from '../signing/slot.js';
import { statementDigest } from '../signing/statement.js';
import { ProofExchange } from '../statistics/proof-exchange.js';
import { ownNamedRows } from '../statistics/rows.js';
import type { MessageOf } from '../wire/messages.js';
import type { SignedDispersal } from '../wire/settling-messages.js';
import type { SlicesMessage } from '../wire/view-messages.js';
import type { StoredFragment } from '../wire/write-ahead-log.js';
import { dealSlices } from './avid-dealer.js';
import { type AcceptedSlices, acceptSlices, checkEnvelope, isOverlong } from './slice-check.js';
import {
  type AvidFragment,
  claimsDigest,
  digestAvidFragment,
  envelopeStatement,
  type SlicesHeader,
  type SlicesHeaderPart,
  slicesRoot,
  slicesStatement,
} from './slice-header.js';

/** A dealer's slices as one bank holds them. */
export interface HeldSlices {
  readonly accepted: AcceptedSlices;
  readonly part: SlicesHeaderPart;
  readonly fragment: AvidFragment;
}

/**
 * The slices one bank holds in an epoch. It deals its own, checks what others deal to it, and says which it has. What is
 * wrong and signed becomes evidence at once: nobody has to wait for the release to learn of a bad share.
 */
export class SliceStore {
  /** What is dealt under the drafts of the current view that slices are taken for, by slot. */
  readonly #expected = new Map<string, ExpectedDispersals>();
  /** By draft (hex), then by dealer. */
  readonly #held = new Map<string, Map<number, HeldSlices>>();
  /** Slices that came before their draft, by slot: one message of each dealer, of as many bytes as there is room for. */
  readonly #early = new Map<string, Map<number, SlicesMessage>>();

  /** Where proofs are required, slices are held only with one. */
  readonly proofs: ProofExchange;

  constructor(private readonly context: EpochContext) {
    this.proofs = new ProofExchange(context);
  }

  /** Takes slices under this draft from now on, those first that came before it. */
  expect(read: DecodedDraft): void {
    if (read.dealers.length === 0) return;
    const { slot } = read.draft.header;
    this.proofs.begin(read);
    this.#expected.set(slotKey(slot), expectedUnder(read));
    if (!this.#held.has(toHex(read.digest))) this.#held.set(toHex(read.digest), new Map());
    for (const [dealer, message] of this.#early.get(slotKey(slot)) ?? []) this.#take(dealer, message);
    this.#early.delete(slotKey(slot));
  }

  /**
   * Deals this bank's own slices under a draft that it has checked, to everybody.
   * @throws `DealerError` when it has too much to open
   */
  deal(read: DecodedDraft, commitment: SignedCommitment): void {
    const { manifest, self, own, wal: journal, sender: courier, chain } = this.context;
    if (!read.dealers.includes(self)) return;
    const { slot } = read.draft.header;
    const {
      header,
      root,
      fragments: parcels,
    } = dealSlices({
      manifest,
      own,
      commitment,
      draft: read.digest,
      slot,
      key: read.newView.sketchKey,
      namedRows: ownNamedRows(manifest, own, read, self),
      ids: claimsOf(read, self).items.map((item) => item.subarray(0, 8)),
    });
    const statement = slicesStatement(header);
    // Dealing begins a slot that another draft had before a crash: then this bank's slices are those it signed for.
    if (!journal.permits(statement)) return;
    const { dispersal, statistics } = header;
    const part = { dispersal, statistics, signature: journal.sign(statement) };
    for (const [receiver, parcel] of parcels.entries()) {
      const signed = envelopeStatement(
        { epoch: chain.epoch, slot, root },
        receiver,
        digestAvidFragment(parcel),
      );
      const signature = journal.sign(signed);
      const envelope = { ...parcel, signature };
      courier.send(receiver, { type: 'slices', epoch: chain.epoch, slot, dispersal: part, envelope });
    }
  }

  /** A dealer's slices for this bank. Returns a word for why they were refused, or null. */
  onSlices(from: number, message: MessageOf<'slices'>): string | null {
    if (this.#expected.has(slotKey(message.slot))) return this.#take(from, message);
    if (message.slot.index > LAST_DRAFT_INDEX) return 'no-such-slot';
    const early = this.#early.get(slotKey(message.slot)) ?? new Map<number, SlicesMessage>();
    // Nobody signed anything yet that could be checked: a liar may send one for every slot.
    if (!early.has(from) && bufferedSizeOf(message) <= this.context.bufferSpaceFor(from))
      this.#early.set(slotKey(message.slot), early.set(from, message));
    return null;
  }

  /** Bytes that are kept of what a bank sent before they can be checked. */
  bufferedBytes(bank: number): number {
    let total = this.proofs.bufferedBytes(bank);
    for (const early of this.#early.values()) {
      const message = early.get(bank);
      if (message) total += bufferedSizeOf(message);
    }
    return total;
  }

  /** The dealers of a draft whose slices this bank lacks. */
  missing(read: Pick<DecodedDraft, 'digest' | 'dealers'>): number[] {
    const held = this.held(read.digest);
    return read.dealers.filter((dealer) => !held.has(dealer));
  }

  /** The missing dealers whose slices have not arrived at all. The others have the draft, and only their proof is missing. */
  undelivered(read: Pick<DecodedDraft, 'draft' | 'digest' | 'dealers'>): number[] {
    return this.missing(read).filter((dealer) => !this.proofs.hasDealt(read.draft.header.slot, dealer));
  }

  /** What this bank holds under a draft, by dealer. */
  held(digest: Uint8Array): ReadonlyMap<number, HeldSlices> {
    return this.#held.get(toHex(digest)) ?? new Map();
  }

  /** What this bank holds under a draft, as it attests it. */
  holdings(digest: Uint8Array): Holding[] {
    return [...this.held(digest)]
      .map(([dealer, { accepted }]) => ({ dealer, root: accepted.root }))
      .sort((a, b) => a.dealer - b.dealer);
  }

  /** Writes down what this bank attests that it holds: after a restart it must still be able to give it back. */
  persist(digest: Uint8Array): void {
    const slices = [...this.held(digest)].map(([dealer, { part, fragment }]) => ({
      dealer,
      part,
      fragment,
    }));
    const { wal: journal, chain } = this.context;
    if (slices.length > 0)
      journal.write({ type: 'slices-stored', epoch: chain.epoch, draft: digest, slices });
  }

  /** Takes over what a log says that this bank holds under a draft. */
  restore(read: DecodedDraft, slices: readonly StoredFragment[]): void {
    const { manifest, suite } = this.context;
    const held = new Map<number, HeldSlices>();
    for (const { dealer, part, fragment: parcel } of slices) {
      const header = headerOf(read, dealer, part);
      const accepted = acceptSlices(manifest, suite, header, commitmentIn(read, dealer));
      if (typeof accepted !== 'string') held.set(dealer, { accepted, part, fragment: parcel });
    }
    this.#held.set(toHex(read.digest), held);
  }

  /** The headers under a draft that this bank can show others. */
  headers(digest: Uint8Array): SignedDispersal[] {
    return [...this.held(digest)].map(([dealer, { part }]) => ({ dealer, part }));
  }

  /** The view is over: takes no slices of it any more. */
  close(): void {
    this.#expected.clear();
    this.#early.clear();
    this.proofs.close();
  }

  /** A new view: takes no slices of earlier ones any more, and keeps those of the drafts for which `kept` says so. */
  prune(kept: (digest: string) => boolean): void {
    this.close();
    for (const digest of this.#held.keys()) if (!kept(digest)) this.#held.delete(digest);
  }

  #take(from: number, { slot, dispersal: part, envelope }: SlicesMessage): string | null {
    const { draft, dealers } = this.#expected.get(slotKey(slot))!;
    const held = this.#held.get(toHex(draft))!;
    const dealer = dealers.get(from);
    if (!dealer) return 'slices-unasked';
    const { manifest, suite, chain, self } = this.context;
    if (isOverlong(manifest, part, envelope)) return 'slices-too-long';
    const { claims, commitment } = dealer;
    const { dispersal, statistics } = part;
    const header = { epoch: chain.epoch, slot, dealer: from, draft, claims, dispersal, statistics };
    const root = slicesRoot(header);
    // Signed for another draft of this slot, perhaps: then the leader proposed two, and their notices will show it.
    if (!verifyAndObserve(this.context, from, slicesStatement(header), part.signature))
      return 'slices-unsigned';
    if (held.has(from)) return null;
    const accepted = acceptSlices(manifest, suite, header, commitment);
    if (typeof accepted === 'string') {
      this.context.accuse(badShares({ header, signature: part.signature }, commitment));
      return accepted;
    }
    const { slice, share, signature } = envelope;
    const parcel = digestAvidFragment(envelope);
    const statement = envelopeStatement({ epoch: header.epoch, slot, root }, self, parcel);
    const digest = statementDigest(manifest.consortiumId, statement);
    if (!suite.identity.verify(manifest.banks[from]!.identity, digest, signature)) return 'envelope-unsigned';
    const verdict = checkEnvelope(accepted, self, parcel);
    if (verdict !== 'valid') {
      const delivery = { receiver: self, envelope };
      this.context.accuse(badShares({ header, signature: part.signature }, commitment, delivery));
      return verdict;
    }
    this.proofs.whenProven(accepted, () => held.set(from, { accepted, part, fragment: { slice, share } }));
    return null;
  }
}

/** Bytes of slices as they are kept: those of their parts that can have any number. */
function bufferedSizeOf({ dispersal: { dispersal, statistics }, envelope }: SlicesMessage): number {
  const { slice, share } = envelope;
  const points = (dispersal?.keyCommitments.length ?? 0) + (statistics?.length ?? 0) + (share?.length ?? 0);
  return sliceSize(slice) + 32 * points + MESSAGE_OVERHEAD;
}

/** What slices count for besides: their place in memory. */
const MESSAGE_OVERHEAD = 1 << 9;

/** Bytes of a slice as it is kept. */
export const sliceSize = (slice: Slice | null): number =>
  slice ? slice.fragment.length + 32 * slice.proof.length : 0;

/** What the dealers of a draft have to deal, without its table, which may be ten times as large. */
interface ExpectedDispersals {
  /** The draft's digest. */
  readonly draft: Uint8Array;
  readonly dealers: ReadonlyMap<
    number,
    { readonly claims: Uint8Array; readonly commitment: SignedCommitment }
  >;
}

function expectedUnder(read: DecodedDraft): ExpectedDispersals {
  const dealers = read.dealers.map((dealer) => {
    const { key, items } = claimsOf(read, dealer);
    return [dealer, { claims: claimsDigest(key, items), commitment: commitmentIn(read, dealer) }] as const;
  });
  return { draft: read.digest, dealers: new Map(dealers) };
}

/** A dealer's whole header: what it sends of it, and what follows from the draft. */
export function headerOf(read: DecodedDraft, dealer: number, part: SlicesHeaderPart): SlicesHeader {
  const { epoch, slot } = read.draft.header;
  const { key, items } = claimsOf(read, dealer);
  const { dispersal, statistics } = part;
  return { epoch, slot, dealer, draft: read.digest, claims: claimsDigest(key, items), dispersal, statistics };
}

/** Notes the header that another bank shows of a dealer in this view. Returns a word for why it was refused, or null. */
export function observeDealerStatement(
  context: EpochContext,
  view: number,
  { bank, signed: testimony }: MessageOf<'signed-statement'>,
): string | null {
  const { statement, signature } = testimony;
  if (bank >= context.manifest.size || statement.epoch !== context.chain.epoch) return null;
  if (statement.type !== 'slices' || statement.slot?.view !== view) return null;
  if (statement.slot.index > lastSlotIndex(context.manifest.faults)) return null;
  return verifyAndObserve(context, bank, statement, signature) ? null : 'testimony-unsigned';
}
