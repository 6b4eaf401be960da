import type { CommitCertificate } from '../../../consortium/consensus/certificate.js';
import { LAST_DRAFT_INDEX, lastSlotIndex, slotKey } from '../../../consortium/signing/slot.js';
import { equalBytes, toHex } from '../../../crypto/encoding/bytes.js';
import type { Slice } from '../../../crypto/slices/dispersal.js';
import type { Reveal } from '../../../crypto/slices/format.js';
import { invariant } from '../../../errors/invariant.js';
import type { StoredFragment } from '../../effects/write-ahead-log.js';
import { commitmentIn, type DecodedDraft, dealerVersions } from '../../model/draft/decoded-draft.js';
import { type AgreedSlices, agreedValue, type Holding } from '../../model/draft/draft.js';
import { verifySignedStatement } from '../../model/evidence/signed-statement.js';
import { badShares } from '../../model/evidence/slice-evidence.js';
import {
  type AcceptedSlices,
  acceptSlices,
  isHeaderFault,
  isOverlong,
  isShareOf,
  isSliceOf,
} from '../../model/slices/slice-check.js';
import {
  type AvidFragment,
  claimsDigest,
  type Envelope,
  envelopeOf,
  envelopeStatement,
  type SlicesHeader,
  type SlicesHeaderPart,
  type SlicesPosition,
  slicesStatement,
} from '../../model/slices/slice-header.js';
import type { MessageOf, SignedDispersal, SlicesMessage } from '../../wire/messages.js';
import type { RefusalCode } from '../../wire/refusal-code.js';
import { ProofExchange } from '../shared/column-totals/proof-exchange.js';
import { ownNamedRows } from '../shared/column-totals/rows.js';
import { type EpochContext, verifyAndObserve } from '../shared/context.js';
import { dealSlices } from './avid-dealer.js';

/** One dealer's checked header, with this bank's portion of the dispersal. */
export interface HeldSlices {
  readonly accepted: AcceptedSlices;
  readonly part: SlicesHeaderPart;
  readonly fragment: AvidFragment;
}

/**
 * Deals this bank's slices in an epoch, and checks and stores those that other banks deal to it. A signed
 * header or share of the statistics that is invalid becomes evidence at once. A slice is unsigned, so one
 * that is not under the header's root counts as silence.
 */
export class SliceStore {
  /** The dispersals that are expected under each draft of the current view, by slot. */
  readonly #expected = new Map<string, ExpectedDispersals>();
  /** The valid slices, by draft digest (hex) and then by dealer. */
  readonly #held = new Map<string, Map<number, HeldSlices>>();
  /** This bank's reveals, by draft digest (hex). They are not logged: after a restart, the slices serve. */
  readonly #reveals = new Map<string, Reveal>();
  /**
   * Slices that arrived before their draft, by slot and dealer. Each dealer's buffer space limits their size.
   */
  readonly #early = new Map<string, Map<number, SlicesMessage>>();

  /** The proofs of statistics. If they are required, slices count as held only with a verified proof. */
  readonly proofs: ProofExchange;

  constructor(private readonly context: EpochContext) {
    this.proofs = new ProofExchange(context);
  }

  /**
   * Starts accepting slices under this draft, beginning with those that arrived early. Bad ones among those
   * are reported here, because their handler has already returned.
   */
  expect(decoded: DecodedDraft): void {
    if (decoded.dealers.length === 0) return;
    const { slot } = decoded.draft.header;
    this.proofs.begin(decoded);
    this.#expected.set(slotKey(slot), expectedUnder(decoded));
    if (!this.#held.has(toHex(decoded.digest))) this.#held.set(toHex(decoded.digest), new Map());
    for (const [dealer, message] of this.#early.get(slotKey(slot)) ?? []) {
      const code = this.#take(dealer, message);
      if (code) this.context.outbox.output({ type: 'refused', from: dealer, code });
    }
    this.#early.delete(slotKey(slot));
  }

  /**
   * Deals this bank's slices to all banks, under a draft that it has checked.
   * @throws `DealerError` if the records to open do not fit into a payload
   */
  deal(decoded: DecodedDraft): void {
    const { manifest, self, own, wal, sender, chain } = this.context;
    if (!decoded.dealers.includes(self)) return;
    const { slot } = decoded.draft.header;
    const { items } = dealerVersions(decoded, self);
    const { header, root, fragments, reveal } = dealSlices({
      manifest,
      own,
      position: positionOf(decoded, self),
      key: decoded.newView.sketchKey,
      namedRows: ownNamedRows(manifest, own, decoded, self),
      ids: items.map((item) => item.slice(0, 8)),
    });
    const statement = slicesStatement(header);
    // Before a crash this bank may have dealt under another draft in the same slot. It must not sign a second
    // header.
    if (!wal.permits(statement)) return;
    if (reveal) this.#reveals.set(toHex(decoded.digest), reveal);
    const { dispersal, statistics } = header;
    const part = { dispersal, statistics, signature: wal.sign(statement) };
    for (const [receiver, fragment] of fragments.entries()) {
      const envelope = envelopeOf({ ...header, root }, receiver, fragment, (each) => wal.sign(each));
      sender.send(receiver, { type: 'slices', epoch: chain.epoch, slot, dispersal: part, envelope });
    }
  }

  /** Handles a dealer's slices for this bank. Returns the reason for refusing them, or null. */
  onSlices(from: number, message: MessageOf<'slices'>): RefusalCode | null {
    if (this.#expected.has(slotKey(message.slot))) return this.#take(from, message);
    if (message.slot.index > LAST_DRAFT_INDEX) return 'no-such-slot';
    const early = this.#early.get(slotKey(message.slot)) ?? new Map<number, SlicesMessage>();
    // Nothing can be checked without the draft, and a Byzantine bank may send slices for every slot, so the
    // buffer is bounded.
    if (!early.has(from) && bufferedSizeOf(message) <= this.context.bufferSpaceFor(from)) {
      this.#early.set(slotKey(message.slot), early.set(from, message));
    }
    return null;
  }

  /** Returns the bytes of a bank's slices and proofs that are buffered until their draft arrives. */
  bufferedBytes(bank: number): number {
    let total = this.proofs.bufferedBytes(bank);
    for (const early of this.#early.values()) {
      const message = early.get(bank);
      if (message) total += bufferedSizeOf(message);
    }
    return total;
  }

  /** Returns the dealers of a draft whose slices this bank does not hold. */
  missing(decoded: Pick<DecodedDraft, 'digest' | 'dealers'>): number[] {
    const held = this.held(decoded.digest);
    return decoded.dealers.filter((dealer) => !held.has(dealer));
  }

  /**
   * Returns the missing dealers whose slices have not arrived at all. The other missing dealers lack only a
   * verified proof.
   */
  undelivered(decoded: Pick<DecodedDraft, 'draft' | 'digest' | 'dealers'>): number[] {
    return this.missing(decoded).filter((dealer) => !this.proofs.hasDealt(decoded.draft.header.slot, dealer));
  }

  /** Returns the slices that this bank holds under a draft, by dealer. */
  held(digest: Uint8Array): ReadonlyMap<number, HeldSlices> {
    return this.#held.get(toHex(digest)) ?? new Map();
  }

  /**
   * Returns the key and ciphertext that this bank dealt under a draft, against the proof that it is decided.
   */
  reveal(decision: CommitCertificate, digest: Uint8Array, agreed: AgreedSlices): Reveal | undefined {
    invariant(equalBytes(decision.value, agreedValue(digest, agreed)), 'only the decided draft is revealed');
    return this.#reveals.get(toHex(digest));
  }

  /** Returns the list of held slices that this bank attests to, ordered by dealer. */
  holdings(digest: Uint8Array): Holding[] {
    return [...this.held(digest)]
      .map(([dealer, { accepted }]) => ({ dealer, root: accepted.root }))
      .sort((a, b) => a.dealer - b.dealer);
  }

  /**
   * Writes the held slices to the write-ahead log. A bank that attests to them must be able to release them
   * after a restart.
   */
  persist(digest: Uint8Array): void {
    const slices = [...this.held(digest)].map(([dealer, { part, fragment }]) => ({
      dealer,
      part,
      fragment,
    }));
    const { wal, chain } = this.context;
    if (slices.length > 0) {
      wal.write({ type: 'slices-stored', epoch: chain.epoch, draftDigest: digest, slices });
    }
  }

  /** Restores the slices that {@link SliceStore.persist} logged before a restart. */
  restore(decoded: DecodedDraft, slices: readonly StoredFragment[]): void {
    const { manifest, suite } = this.context;
    const held = new Map<number, HeldSlices>();
    for (const { dealer, part, fragment } of slices) {
      const header = headerOf(decoded, dealer, part);
      const accepted = acceptSlices(manifest, suite, header);
      if (!isHeaderFault(accepted)) held.set(dealer, { accepted, part, fragment });
    }
    this.#held.set(toHex(decoded.digest), held);
  }

  /** Returns the signed headers that this bank holds under a draft. */
  headers(digest: Uint8Array): SignedDispersal[] {
    return [...this.held(digest)].map(([dealer, { part }]) => ({ dealer, part }));
  }

  /** Stops accepting slices of the current view. */
  close(): void {
    this.#expected.clear();
    this.#early.clear();
    this.proofs.close();
  }

  /**
   * Stops accepting slices of the current view, and keeps only the slices of drafts for whose digest (hex)
   * `kept` returns true.
   */
  prune(kept: (digest: string) => boolean): void {
    this.close();
    for (const byDraft of [this.#held, this.#reveals]) {
      for (const digest of byDraft.keys()) if (!kept(digest)) byDraft.delete(digest);
    }
  }

  #take(from: number, { slot, dispersal: part, envelope }: SlicesMessage): RefusalCode | null {
    const { draftDigest, dealers } = this.#expected.get(slotKey(slot))!;
    const held = this.#held.get(toHex(draftDigest))!;
    const position = dealers.get(from);
    if (!position) return 'slices-unasked';
    const { manifest, suite, self } = this.context;
    if (isOverlong(manifest, part, envelope)) return 'slices-too-long';
    const { dispersal, statistics } = part;
    const header = { ...position, dispersal, statistics };
    // The header may be signed for another draft in this slot. Then the leader equivocated, which proposal
    // notices will expose.
    if (!verifyAndObserve(this.context, from, slicesStatement(header), part.signature)) {
      return 'slices-unsigned';
    }
    if (held.has(from)) return null;
    const accepted = acceptSlices(manifest, suite, header);
    if (isHeaderFault(accepted)) {
      this.context.accuse(badShares({ header, signature: part.signature }));
      return accepted;
    }
    const refusal = this.#checkShare(accepted, part, envelope);
    if (refusal) return refusal;
    const { slice, share } = envelope;
    if (!isSliceOf(accepted, self, slice)) return 'wrong-slice';
    this.proofs.whenProven(accepted, () => held.set(from, { accepted, part, fragment: { slice, share } }));
    return null;
  }

  /** Returns why a share of the statistics is refused, or null. A signed wrong share becomes evidence. */
  #checkShare(
    accepted: AcceptedSlices,
    part: SlicesHeaderPart,
    { share, signature }: Envelope,
  ): RefusalCode | null {
    const { manifest, suite, self } = this.context;
    const { header } = accepted;
    if (!share) return isShareOf(accepted, self, null) ? null : 'wrong-share';
    const statement = envelopeStatement(accepted, self, share);
    if (!signature || !verifySignedStatement(manifest, suite, header.dealer, { statement, signature })) {
      return 'envelope-unsigned';
    }
    if (isShareOf(accepted, self, share)) return null;
    this.context.accuse(
      badShares({ header, signature: part.signature }, { receiver: self, share, signature }),
    );
    return 'wrong-share';
  }
}

/** Returns the bytes that a buffered message counts for: its variable-length parts plus a fixed overhead. */
function bufferedSizeOf({ dispersal: { statistics }, envelope }: SlicesMessage): number {
  const { slice, share } = envelope;
  const points = (statistics?.length ?? 0) + (share?.length ?? 0);
  return sliceSize(slice) + 32 * points + MESSAGE_OVERHEAD;
}

/** The bytes charged for the memory of a buffered message, in addition to its contents. */
const MESSAGE_OVERHEAD = 1 << 9;

/** Returns the bytes that a stored slice takes. */
export const sliceSize = (slice: Slice | null): number =>
  slice ? slice.fragment.length + 32 * slice.proof.length : 0;

/**
 * The dispersals that a draft calls for. The decoded conflict table is not retained, because it can be ten
 * times as large as the encoded one.
 */
interface ExpectedDispersals {
  /** The draft's digest. */
  readonly draftDigest: Uint8Array;
  readonly dealers: ReadonlyMap<number, SlicesPosition>;
}

function expectedUnder(decoded: DecodedDraft): ExpectedDispersals {
  const dealers = decoded.dealers.map((dealer) => [dealer, positionOf(decoded, dealer)] as const);
  return { draftDigest: decoded.digest, dealers: new Map(dealers) };
}

/** Returns the part of a dealer's header that follows from the draft. */
export function positionOf(decoded: DecodedDraft, dealer: number): SlicesPosition {
  const { epoch, slot } = decoded.draft.header;
  const claims = claimsDigest(dealerVersions(decoded, dealer));
  return {
    epoch,
    slot,
    dealer,
    draftDigest: decoded.digest,
    claimsDigest: claims,
    commitment: commitmentIn(decoded, dealer),
  };
}

/** Rebuilds a dealer's whole header from the part that it sent and from the draft. */
export function headerOf(decoded: DecodedDraft, dealer: number, part: SlicesHeaderPart): SlicesHeader {
  return { ...positionOf(decoded, dealer), dispersal: part.dispersal, statistics: part.statistics };
}

/**
 * Passes a dealer's signed `slices` statement, relayed by another bank, to the equivocation detector. Returns
 * the reason for refusing it, or null.
 */
export function observeDealerStatement(
  context: EpochContext,
  view: number,
  { bank, signed }: MessageOf<'signed-statement'>,
): RefusalCode | null {
  const { statement, signature } = signed;
  if (bank >= context.manifest.size || statement.epoch !== context.chain.epoch) return null;
  if (statement.type !== 'slices' || statement.slot?.view !== view) return null;
  if (statement.slot.index > lastSlotIndex(context.manifest.faults)) return null;
  return verifyAndObserve(context, bank, statement, signature) ? null : 'statement-unsigned';
}
