import { equalBytes } from '../../crypto/encoding/bytes.js';
import { leaderOf } from '../config/chain.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import { lastSlotIndex, type Slot, slotKey } from '../signing/slot.js';
import type { ProposalNotice } from '../wire/agreement-messages.js';
import { proposalStatement } from './draft.js';

/**
 * What leaders proposed, as far as this bank has seen it: the first proposal of each slot of the last two views. Two of
 * one slot prove the leader faulty; banks show one another their notices so that the halves of a split view find out.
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
   * Whether the leader of its view signed this proposal; the first one of a slot of `view` is remembered. True also for
   * a proposal that says nothing to this bank, because it is of a view to come or of a slot that does not exist.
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

  /** Whether this is what was first proposed in its slot. A leader that proposes more gets no room for them. */
  isFirst(slot: Slot, subject: Uint8Array): boolean {
    const first = this.#first.get(slotKey(slot));
    return first !== undefined && equalBytes(first.notice.subject, subject);
  }

  /** True the first time it is asked of a slot: a proposal that comes again is not checked again. */
  markExamined(slot: Slot): boolean {
    const first = this.#first.get(slotKey(slot));
    if (!first || first.examined) return false;
    first.examined = true;
    return true;
  }

  /**
   * The same of what a bank shows, which may not be all that the leader signed for: until something {@link markExamined}d holds,
   * each bank has one try a slot, and the leader one more with an abridged table.
   */
  takeAttempt(slot: Slot, from: number | 'abridged'): boolean {
    const first = this.#first.get(slotKey(slot));
    if (!first || first.examined || first.tried.has(from)) return false;
    first.tried.add(from);
    return true;
  }

  /** Whether a proposal of this slot was examined. */
  isExamined(slot: Slot): boolean {
    return this.#first.get(slotKey(slot))?.examined ?? false;
  }

  /** The last proposal seen in a view, null when there was none. */
  last(view: number): ProposalNotice | null {
    let last: ProposalNotice | null = null;
    for (const { notice } of this.#first.values())
      if (notice.slot.view === view && (!last || notice.slot.index > last.slot.index)) last = notice;
    return last;
  }

  /**
   * The proposal that others contradict who attested or prepared something in its slot, the first time it is asked for.
   * @param draft the digest of the draft behind that value, null when this bank does not know it: then it may be another draft
   * than the one it saw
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

  /** Forgets what was proposed before this view. */
  pruneBefore(view: number): void {
    for (const [name, { notice }] of this.#first) if (notice.slot.view < view) this.#first.delete(name);
  }
}
