import { equalBytes } from '../../crypto/encoding/bytes.js';
import { leaderOf } from '../config/chain.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import { lastSlotIndex, type Slot, slotKey } from '../signing/slot.js';
import type { ProposalNotice } from '../wire/messages.js';
import { proposalStatement } from './draft.js';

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
   * Verifies the leader's signature on a proposal, and remembers it if it is the first in a slot of `view`. A
   * proposal for a future view or a nonexistent slot is ignored and passes.
   */
  check(notice: ProposalNotice, view: number): boolean {
    const { slot, subject, signature } = notice;
    const { manifest, chain } = this.context;
    if (slot.view > view || slot.index > lastSlotIndex(manifest.faults)) return true;
    const statement = proposalStatement(chain.epoch, slot, subject);
    if (!verifyAndObserve(this.context, leaderOf(chain, slot.view), statement, signature)) return false;
    if (slot.view === view && !this.#first.has(slotKey(slot)))
      this.#first.set(slotKey(slot), {
        notice,
        announced: false,
        examined: false,
        tried: new Set(),
      });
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
   * Uses up a sender's attempt at a slot, and returns whether it had one. Parts of a proposal are not signed
   * by the leader, so a bad copy must not block the slot. Until the slot is marked as examined, each bank has
   * one attempt, and the leader has one more with an abridged table.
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
    for (const { notice } of this.#first.values())
      if (notice.slot.view === view && (!last || notice.slot.index > last.slot.index)) last = notice;
    return last;
  }

  /**
   * Returns the proposal that this bank saw in a slot if other banks attested or prepared something else in
   * it, at most once.
   * @param draft the digest of the value's draft. If it is null because this bank does not know it, the draft
   * may be a different one.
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
