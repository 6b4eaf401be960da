import { deltaIn, paceOf } from '../consensus/pacemaker.js';
import type { EpochContext } from '../context.js';
import type { SliceStore } from '../dispersal/slice-store.js';
import type { AcknowledgementMessage, ForwardedDraft } from '../wire/view-messages.js';
import { acknowledgementStatement } from './acknowledgements.js';
import type { ProofDeadlines } from './proof-deadlines.js';
import type { DecodedDraft } from './reading.js';

/** The prefix of the timers that end the wait for slices before an acknowledgement. */
export const ACKNOWLEDGE_TIMER = 'acknowledge/';

/** A draft that this bank has yet to acknowledge. */
interface PendingAcknowledgement {
  readonly decoded: Pick<DecodedDraft, 'draft' | 'digest' | 'dealers'>;
  /**
   * The banks that asked for the acknowledgement; null if it goes to all, because this bank was included by
   * request.
   */
  readonly askers: Set<number> | null;
  /** Whether the wait of 2Δ for slices is over. */
  overdue: boolean;
}

/**
 * Sends this bank's acknowledgements in one view. A bank that was included by request sends one to all banks.
 * Any other input sends one to the banks that ask, which they do if a proposal lists it as non-attesting.
 *
 * It does so regardless of its votes. A leader could otherwise keep its slices from being counted, by sending
 * it another slot, ignoring its attestation, or letting its view time out.
 */
export class AcknowledgementSender {
  /** The drafts that are yet to be acknowledged, by slot index. */
  readonly #pending = new Map<number, PendingAcknowledgement>();
  /** The acknowledgements that were sent, by slot index. */
  readonly #sent = new Map<number, AcknowledgementMessage>();
  /** The banks to which an acknowledgement was sent again, keyed by slot index and bank. */
  readonly #answered = new Set<string>();

  constructor(
    private readonly context: EpochContext,
    private readonly slices: SliceStore,
    private readonly deadlines: ProofDeadlines,
  ) {}

  /** Starts to acknowledge a draft that includes this bank by request. */
  onDraft(read: DecodedDraft, forward: ForwardedDraft): void {
    this.#begin(read, forward, null);
  }

  /**
   * Answers a bank that asks for the acknowledgement. If it was already sent, the bank gets it once more,
   * because it may not have been in the view at the time.
   */
  answer(to: number, read: DecodedDraft, forward: ForwardedDraft): void {
    const { index } = read.draft.header.slot;
    const acknowledgement = this.#sent.get(index);
    const name = `${index}/${to}`;
    if (!acknowledgement) {
      const waiting = this.#pending.get(index);
      if (waiting) waiting.askers?.add(to);
      else this.#begin(read, forward, new Set([to]));
      return;
    }
    if (this.#answered.has(name)) return;
    this.#answered.add(name);
    this.context.sender.send(to, { type: 'acknowledgement', ...acknowledgement });
  }

  /** Acknowledges each draft whose slices are complete, or are overdue with no proof left to wait for. */
  retry(): void {
    for (const [index, { decoded: read, overdue }] of this.#pending) {
      const isOver = overdue && !this.deadlines.awaitsProof(read);
      if (isOver || this.slices.missing(read).length === 0) this.#send(index);
    }
  }

  /** Ends the wait for a draft's slices. */
  onTimer(id: string): void {
    const waiting = this.#pending.get(Number(id.slice(ACKNOWLEDGE_TIMER.length)));
    if (waiting) waiting.overdue = true;
    this.retry();
  }

  /**
   * Waits at most 2Δ for slices, because the banks that forwarded the draft wait 4Δ for the acknowledgement.
   */
  #begin(read: DecodedDraft, forward: ForwardedDraft, askers: Set<number> | null): void {
    const { manifest, outbox, sender } = this.context;
    if (read.dealers.length === 0) return;
    const { index, view } = read.draft.header.slot;
    this.#pending.set(index, { decoded: read, askers, overdue: false });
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
    const { decoded: read, askers } = waiting;
    const acknowledgement = {
      epoch: chain.epoch,
      slot: read.draft.header.slot,
      draft: read.digest,
      holdings: this.slices.holdings(read.digest),
    };
    const statement = acknowledgementStatement(acknowledgement);
    // Before a restart, this bank may have acknowledged other slices.
    if (!wal.permits(statement)) return;
    this.slices.persist(read.digest);
    const message = { bank, ...acknowledgement, signature: wal.sign(statement) };
    this.#sent.set(index, message);
    if (!askers) sender.broadcast({ type: 'acknowledgement', ...message });
    else for (const to of askers) sender.send(to, { type: 'acknowledgement', ...message });
  }
}
