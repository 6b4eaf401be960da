import type { QuorumCertificate } from '../../../consortium/consensus/certificate.js';
import { leaderOf } from '../../../consortium/manifest/chain.js';
import { lastSlotIndex, type Slot, slotKey } from '../../../consortium/signing/slot.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { proposalStatement } from '../../model/draft/draft.js';
import type { ProposalNotice } from '../../wire/messages.js';
import { type EpochContext, verifyAndObserve } from '../shared/context.js';

/**
 * Remembers the first proposal that this bank saw in each slot of the last two views. Two different proposals
 * in one slot prove that the leader equivocates, so banks exchange notices of what they saw.
 */
export class ProposalTracker {
  readonly #first = new Map<
    string,
    {
      readonly notice: ProposalNotice;
      announced: boolean;
      examined: boolean;
      readonly tried: Set<number | 'abridged'>;
    }
  >();

  constructor(private readonly context: Pick<EpochContext, 'manifest' | 'suite' | 'chain' | 'observe'>) {}

  /**
   * Returns whether the leader signed a proposal, and remembers the proposal if it is the first in a slot of
   * `view`. For a future view or a nonexistent slot, it returns true without checking.
   */
  check(notice: ProposalNotice, view: number): boolean {
    const { slot, subject, signature } = notice;
    const { manifest, chain } = this.context;
    if (slot.view > view || slot.index > lastSlotIndex(manifest.faults)) return true;
    const statement = proposalStatement(chain.epoch, slot, subject);
    if (!verifyAndObserve(this.context, leaderOf(chain, slot.view), statement, signature)) return false;
    if (slot.view === view && !this.#first.has(slotKey(slot))) {
      this.#first.set(slotKey(slot), {
        notice,
        announced: false,
        examined: false,
        tried: new Set(),
      });
    }
    return true;
  }

  /** Whether this is the first proposal of its slot. Later ones are not stored. */
  isFirst(slot: Slot, subject: Uint8Array): boolean {
    const first = this.#first.get(slotKey(slot));
    return first !== undefined && equalBytes(first.notice.subject, subject);
  }

  /**
   * Marks a slot's proposal as checked, so that copies of it are not checked again. Returns false if it
   * already was.
   */
  markExamined(slot: Slot): boolean {
    const first = this.#first.get(slotKey(slot));
    if (!first || first.examined) return false;
    first.examined = true;
    return true;
  }

  /**
   * Returns whether a sender's copy of a slot's proposal should be checked, and records that it was tried.
   * Parts of a proposal are not signed by the leader, so a bad copy must not keep a good one from being
   * checked. Until the slot is marked as examined, one copy from each bank is tried, and one abridged copy
   * (with a shortened conflict table) from the leader.
   */
  takeAttempt(slot: Slot, from: number | 'abridged'): boolean {
    const first = this.#first.get(slotKey(slot));
    if (!first || first.examined || first.tried.has(from)) return false;
    first.tried.add(from);
    return true;
  }

  /** Whether the proposal of this slot has been checked. */
  isExamined(slot: Slot): boolean {
    return this.#first.get(slotKey(slot))?.examined ?? false;
  }

  /** Returns the last proposal seen in a view, or null. */
  last(view: number): ProposalNotice | null {
    let last: ProposalNotice | null = null;
    for (const { notice } of this.#first.values()) {
      if (notice.slot.view === view && (!last || notice.slot.index > last.slot.index)) last = notice;
    }
    return last;
  }

  /**
   * Returns the proposal that this bank saw in a slot if other banks attested or prepared a different one, so
   * that it can be broadcast to expose the leader. Each proposal is returned at most once.
   * @param draft the digest of the certified value's draft. Null if this bank does not know it; the drafts
   * are then assumed to differ.
   */
  contradictedBy(
    { slot, value }: Pick<QuorumCertificate, 'slot' | 'value'>,
    draft: Uint8Array | null,
  ): ProposalNotice | null {
    const first = this.#first.get(slotKey(slot));
    if (!first || first.announced) return null;
    const { subject } = first.notice;
    if (equalBytes(subject, value) || (draft && equalBytes(subject, draft))) return null;
    first.announced = true;
    return first.notice;
  }

  /** Forgets the proposals of earlier views than this one. */
  pruneBefore(view: number): void {
    for (const [name, { notice }] of this.#first) if (notice.slot.view < view) this.#first.delete(name);
  }
}
