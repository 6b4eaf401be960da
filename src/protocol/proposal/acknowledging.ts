import { deltaIn, paceOf } from '../consensus/pacemaker.js';
import type { EpochContext } from '../context.js';
import type { SliceStore } from '../dispersal/slice-store.js';
import type { AcknowledgementMessage, ForwardedDraft } from '../wire/view-messages.js';
import { acknowledgementStatement } from './acknowledgements.js';
import type { ProofDeadlines } from './proof-deadlines.js';
import type { DecodedDraft } from './reading.js';

/** Prefix of the timers that run out when a bank has waited long enough for the slices that it acknowledges. */
export const ACKNOWLEDGE_TIMER = 'acknowledge/';

/** A draft that is not acknowledged yet. */
interface PendingAcknowledgement {
  readonly read: Pick<DecodedDraft, 'draft' | 'digest' | 'dealers'>;
  /** Who is told; null for all, where the draft takes this bank in. */
  readonly askers: Set<number> | null;
  /** Whether the 2 Δ for slices are over. */
  overdue: boolean;
}

/**
 * What an input owes to the drafts of a view, whatever it votes for: it tells which slices it holds. Where a draft takes it in
 * by its amendment, it tells everybody; else whoever asks, as banks do with whom they miss among the attesters.
 * W counts on it, and a leader could show it another slot, or pass over its attestation, or let its patience with the view
 * run out, to keep it from being counted.
 */
export class AcknowledgementSender {
  /** Drafts that are not acknowledged yet, by slot index. */
  readonly #pending = new Map<number, PendingAcknowledgement>();
  /** What was said of the others. */
  readonly #sent = new Map<number, AcknowledgementMessage>();
  /** Who was told again, by slot index and bank. */
  readonly #answered = new Set<string>();

  constructor(
    private readonly context: EpochContext,
    private readonly slices: SliceStore,
    private readonly deadlines: ProofDeadlines,
  ) {}

  /** A draft takes this bank in. */
  onDraft(read: DecodedDraft, forward: ForwardedDraft): void {
    this.#begin(read, forward, null);
  }

  /**
   * A bank asks what this one holds under a draft that has it. It was perhaps not in the view yet when this bank acknowledged it: then it is
   * told again, once.
   */
  answer(to: number, read: DecodedDraft, forward: ForwardedDraft): void {
    const { index } = read.draft.header.slot;
    const said = this.#sent.get(index);
    const name = `${index}/${to}`;
    if (!said) {
      const waiting = this.#pending.get(index);
      if (waiting) waiting.askers?.add(to);
      else this.#begin(read, forward, new Set([to]));
      return;
    }
    if (this.#answered.has(name)) return;
    this.#answered.add(name);
    this.context.sender.send(to, { type: 'acknowledgement', ...said });
  }

  /** Acknowledges each draft whose slices are complete, or overdue with no proof left to wait for. */
  retry(): void {
    for (const [index, { read, overdue }] of this.#pending) {
      const isOver = overdue && !this.deadlines.awaitsProof(read);
      if (isOver || this.slices.missing(read).length === 0) this.#send(index);
    }
  }

  /** The time for a draft's slices is over. */
  onTimer(id: string): void {
    const waiting = this.#pending.get(Number(id.slice(ACKNOWLEDGE_TIMER.length)));
    if (waiting) waiting.overdue = true;
    this.retry();
  }

  /** Waits 2 Δ at most for slices: those who have seen the draft wait 4 Δ for the acknowledgement. */
  #begin(read: DecodedDraft, forward: ForwardedDraft, askers: Set<number> | null): void {
    const { manifest, outbox, sender } = this.context;
    if (read.dealers.length === 0) return;
    const { index, view } = read.draft.header.slot;
    this.#pending.set(index, { read, askers, overdue: false });
    for (const bank of this.slices.undelivered(read))
      sender.send(bank, { type: 'forward', ...forward, wantsAcknowledgement: false });
    outbox.timer(ACKNOWLEDGE_TIMER + index, 2 * deltaIn(paceOf(manifest), view));
    this.retry();
  }

  #send(index: number): void {
    const { chain, self: bank, wal, sender } = this.context;
    const waiting = this.#pending.get(index);
    if (!waiting) return;
    this.#pending.delete(index);
    const { read, askers } = waiting;
    const said = {
      epoch: chain.epoch,
      slot: read.draft.header.slot,
      draft: read.digest,
      holdings: this.slices.holdings(read.digest),
    };
    const statement = acknowledgementStatement(said);
    // Before a restart, perhaps, it held other slices.
    if (!wal.permits(statement)) return;
    this.slices.persist(read.digest);
    const message = { bank, ...said, signature: wal.sign(statement) };
    this.#sent.set(index, message);
    if (!askers) sender.broadcast({ type: 'acknowledgement', ...message });
    else for (const to of askers) sender.send(to, { type: 'acknowledgement', ...message });
  }
}
