import { toHex } from '../../crypto/encoding/bytes.js';
import { deltaIn, paceOf, provingTimeIn } from '../consensus/pacemaker.js';
import type { EpochContext } from '../context.js';
import type { SliceStore } from '../dispersal/slice-store.js';
import type { ForwardedDraft } from '../wire/view-messages.js';
import { type DraftHeader, draftDigest } from './draft.js';
import type { DecodedDraft } from './reading.js';

/** The prefix of the timers that mark the proof deadlines of a draft. */
export const PROOF_TIMER = 'proofs/';

/** The deadlines of a draft in order. They pass 4 Δ, 6 Δ, 8 Δ and 10 Δ plus `provingTime` after this bank took the draft. */
const DEADLINES = ['proofs', 'attestations', 'acknowledgements', 'refusals'] as const;

/** A deadline, named after the messages that are awaited until it passes. */
export type ProofDeadline = (typeof DEADLINES)[number];

interface TimedDraft {
  readonly decoded: DecodedDraft;
  /** The draft as it is forwarded to dealers that have sent no slices after 2 Δ; null once that is done. */
  forward: ForwardedDraft | null;
  /** The number of deadlines that have passed. */
  passed: number;
}

/**
 * Tracks the deadlines of the drafts of one view that list this bank as an input and require proofs.
 *
 * Every wait of a view first runs for its usual multiple of Δ. After that it continues only for a bank whose
 * slices have arrived, and only until a deadline that is counted from the draft. Honest dealers send their
 * slices before they prove, so a bank that sends none costs no proving time, and the waits under one draft
 * share one `provingTime`. docs/security.md, "Time for proofs", has the argument.
 */
export class ProofDeadlines {
  /** The drafts by digest in hex. */
  readonly #drafts = new Map<string, TimedDraft>();

  constructor(
    private readonly context: EpochContext,
    private readonly slices: SliceStore,
  ) {}

  /** Starts the deadlines of a draft that this bank has just taken. */
  begin(read: DecodedDraft, forward: ForwardedDraft): void {
    const { manifest, outbox } = this.context;
    const name = toHex(read.digest);
    this.#drafts.set(name, { decoded: read, forward, passed: 0 });
    outbox.timer(PROOF_TIMER + name, 2 * deltaIn(paceOf(manifest), read.draft.header.slot.view));
  }

  /** Whether a draft requires proofs and this deadline of it has not passed. */
  isBefore(header: DraftHeader, deadline: ProofDeadline): boolean {
    const draft = this.#drafts.get(toHex(draftDigest(header)));
    return draft !== undefined && draft.passed <= DEADLINES.indexOf(deadline);
  }

  /** Whether proofs can still explain why one of these banks is late: its slices have arrived, and the deadline has not passed. */
  excusesAny(header: DraftHeader, banks: readonly number[], deadline: ProofDeadline): boolean {
    return (
      banks.some((bank) => this.slices.proofs.hasDealt(header.slot, bank)) && this.isBefore(header, deadline)
    );
  }

  /** Whether this bank still waits for the proof of a dealer whose slices have arrived. */
  awaitsProof(read: Pick<DecodedDraft, 'draft' | 'digest' | 'dealers'>): boolean {
    return this.excusesAny(read.draft.header, this.slices.missing(read), 'proofs');
  }

  /** Advances a draft to its next deadline. */
  onTimer(id: string): void {
    const draft = this.#drafts.get(id.slice(PROOF_TIMER.length));
    if (!draft) return;
    const { manifest, outbox, sender } = this.context;
    const { view } = draft.decoded.draft.header.slot;
    const step = 2 * deltaIn(paceOf(manifest), view);
    if (draft.forward) {
      // The deadlines assume that every honest dealer has the draft 3 Δ after this bank, whatever the leader has proposed since.
      for (const bank of this.slices.undelivered(draft.decoded))
        sender.send(bank, { type: 'forward', ...draft.forward, wantsAcknowledgement: false });
      draft.forward = null;
      outbox.timer(id, step + provingTimeIn(manifest, view));
      return;
    }
    draft.passed++;
    if (draft.passed < DEADLINES.length) outbox.timer(id, step);
  }

  /** Cancels the timers at the end of the view. */
  close(): void {
    for (const name of this.#drafts.keys()) this.context.outbox.timer(PROOF_TIMER + name, null);
  }
}
