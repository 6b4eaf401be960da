import { toHex } from '../../crypto/encoding/bytes.js';
import type { EpochContext } from '../context.js';
import { commitmentStatement } from './commitment.js';
import { type DraftProposal, draftDigest, matchesHeader, type ProposalContents } from './draft.js';
import { type AgreedSlices, agreedValue } from './value.js';

/**
 * The drafts one bank keeps in an epoch, by digest, and what values made of them it knows. As bytes: a decoded conflict
 * table takes ten times as much or more, and of several drafts in a view at most one is ever decided.
 */
export class DraftStore {
  readonly #drafts = new Map<string, DraftProposal>();
  readonly #pinned = new Set<string>();
  /** By agreed value: which draft, and which slices. */
  readonly #values = new Map<string, { readonly digest: Uint8Array; readonly agreed: AgreedSlices }>();

  /** Whether everything behind this value is here. */
  has(value: Uint8Array): boolean {
    return this.get(value) !== undefined;
  }

  /** What stands behind this value. */
  get(value: Uint8Array): ProposalContents | undefined {
    const known = this.#values.get(toHex(value));
    const draft = known && this.#drafts.get(toHex(known.digest));
    return draft && { draft, agreed: known.agreed };
  }

  /** The draft of this digest. */
  draft(digest: Uint8Array): DraftProposal | undefined {
    return this.#drafts.get(toHex(digest));
  }

  /** The digest of the draft behind a value, as far as it is known, be the draft here or not. */
  digestOf(value: Uint8Array): Uint8Array | null {
    return this.#values.get(toHex(value))?.digest ?? null;
  }

  /** Keeps a draft that this bank has checked. */
  add(draft: DraftProposal): void {
    this.#drafts.set(toHex(draftDigest(draft.header)), draft);
  }

  /** Notes that these slices under this draft may be agreed; returns their value. */
  addValue(digest: Uint8Array, agreed: AgreedSlices): Uint8Array {
    const value = agreedValue(digest, agreed);
    this.#values.set(toHex(value), { digest, agreed });
    return value;
  }

  /**
   * Keeps the contents of a value that a certificate names. An honest attester has checked them, so this only checks that the
   * parts are those of the header, and returns whether they are.
   *
   * The Commitments go to the equivocation detector: where nothing is dealt, an input that the leader passed over sees them nowhere else.
   */
  addCertified(context: Pick<EpochContext, 'observe'>, contents: ProposalContents): boolean {
    if (!this.#addIfComplete(contents)) return false;
    for (const commitment of contents.draft.commitments)
      context.observe(commitment.bank, commitmentStatement(commitment), commitment.signature, true);
    return true;
  }

  #addIfComplete({ draft, agreed }: ProposalContents): boolean {
    if (!matchesHeader(draft)) return false;
    this.add(draft);
    this.addValue(draftDigest(draft.header), agreed);
    return true;
  }

  /**
   * Keeps a draft until the seal, across a restart too: this bank voted for it. Its certificate may be with one bank only,
   * unseen until that bank reports it views later; if the voters had dropped the draft by then, nobody could repeat it and
   * no view would ever end in a decision.
   */
  pin({ wal }: EpochContext, contents: ProposalContents): void {
    wal.write({ type: 'draft-stored', contents });
    this.#pinned.add(toHex(draftDigest(contents.draft.header)));
  }

  /** Takes over what a log says that this bank voted for. */
  restore(contents: ProposalContents): void {
    if (this.#addIfComplete(contents)) this.#pinned.add(toHex(draftDigest(contents.draft.header)));
  }

  /** Whether the draft of this digest (hex) is here. */
  hasDraft(digest: string): boolean {
    return this.#drafts.has(digest);
  }

  /** Drops all drafts but the pinned ones and those behind the values given. */
  prune(needed: readonly Uint8Array[]): void {
    const names = new Set(needed.flatMap((value) => this.digestOf(value) ?? []).map(toHex));
    for (const name of this.#drafts.keys())
      if (!names.has(name) && !this.#pinned.has(name)) this.#drafts.delete(name);
    for (const [name, { digest }] of this.#values)
      if (!this.#drafts.has(toHex(digest))) this.#values.delete(name);
  }
}
