import { toHex } from '../../../crypto/encoding/bytes.js';
import { commitmentStatement, isSignedCommitment } from '../../model/commitment/commitment.js';
import {
  type AgreedSlices,
  agreedValue,
  type DraftProposal,
  draftDigest,
  matchesHeader,
  type ProposalContents,
} from '../../model/draft/draft.js';
import type { EpochContext } from '../shared/context.js';

/**
 * Stores the drafts of one epoch by digest, and maps each known consensus value to its contents: a draft and
 * agreed slices. Drafts stay encoded: a decoded conflict table takes ten times the memory or more, and at
 * most one draft is ever decided.
 */
export class DraftStore {
  readonly #drafts = new Map<string, DraftProposal>();
  /** The digests of the drafts that this bank voted for, in hex. */
  readonly #pinned = new Set<string>();
  /** The draft digest and the agreed slices of each known value, by value in hex. */
  readonly #values = new Map<string, { readonly digest: Uint8Array; readonly agreed: AgreedSlices }>();

  /** Whether the contents of this value are stored. */
  has(value: Uint8Array): boolean {
    return this.get(value) !== undefined;
  }

  /** Returns the contents of a value. */
  get(value: Uint8Array): ProposalContents | undefined {
    const known = this.#values.get(toHex(value));
    const draft = known && this.#drafts.get(toHex(known.digest));
    return draft && { draft, agreed: known.agreed };
  }

  /** Returns the draft with this digest. */
  draft(digest: Uint8Array): DraftProposal | undefined {
    return this.#drafts.get(toHex(digest));
  }

  /** Returns the digest of a value's draft if it is known, even if the draft itself is not stored. */
  digestOf(value: Uint8Array): Uint8Array | null {
    return this.#values.get(toHex(value))?.digest ?? null;
  }

  /** Stores a draft that this bank has checked. */
  add(draft: DraftProposal): void {
    this.#drafts.set(toHex(draftDigest(draft.header)), draft);
  }

  /**
   * Computes the consensus value of a draft with these agreed slices, remembers its contents, and returns it.
   */
  addValue(digest: Uint8Array, agreed: AgreedSlices): Uint8Array {
    const value = agreedValue(digest, agreed);
    this.#values.set(toHex(value), { digest, agreed });
    return value;
  }

  /**
   * Stores the contents of a certified value. An honest attester has checked them, so this only checks that
   * the draft matches its header, and returns whether it does.
   *
   * The draft's signed commitments go to the equivocation detector: if no bank deals, an input to which the
   * leader never sent the draft sees them nowhere else.
   */
  addCertified(context: Pick<EpochContext, 'observe'>, contents: ProposalContents): boolean {
    if (!this.#addIfComplete(contents)) return false;
    for (const commitment of contents.draft.commitments.filter(isSignedCommitment)) {
      context.observe(commitment.bank, commitmentStatement(commitment), commitment.signature, true);
    }
    return true;
  }

  #addIfComplete({ draft, agreed }: ProposalContents): boolean {
    if (!matchesHeader(draft)) return false;
    this.add(draft);
    this.addValue(draftDigest(draft.header), agreed);
    return true;
  }

  /**
   * Keeps a draft that this bank voted for until the seal, across restarts too. The draft's prepare
   * certificate may be known to a single bank, which reports it several views later. If the voters had
   * dropped the draft by then, no leader could repropose it and no view would ever decide.
   */
  pin({ wal }: EpochContext, contents: ProposalContents): void {
    wal.write({ type: 'draft-stored', contents });
    this.#pinned.add(toHex(draftDigest(contents.draft.header)));
  }

  /** Restores a pinned draft from the log. */
  restore(contents: ProposalContents): void {
    if (this.#addIfComplete(contents)) this.#pinned.add(toHex(draftDigest(contents.draft.header)));
  }

  /** Whether the draft with this digest, in hex, is stored. */
  hasDraft(digest: string): boolean {
    return this.#drafts.has(digest);
  }

  /** Drops all drafts except the pinned ones and those of the given values. */
  prune(needed: readonly Uint8Array[]): void {
    const names = new Set(needed.flatMap((value) => this.digestOf(value) ?? []).map(toHex));
    for (const name of this.#drafts.keys()) {
      if (!names.has(name) && !this.#pinned.has(name)) this.#drafts.delete(name);
    }
    for (const [name, { digest }] of this.#values) {
      if (!this.#drafts.has(toHex(digest))) this.#values.delete(name);
    }
  }
}
