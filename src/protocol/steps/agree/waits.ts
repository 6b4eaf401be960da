/**
 * The waits of an attester that continue when a later draft or proposal arrives: for proofs, and for
 * acknowledgements of slices.
 */

import { deltaIn, provingTimeIn } from '../../../consortium/consensus/pacemaker.js';
import { equalBytes, toHex } from '../../../crypto/encoding/bytes.js';
import { acknowledgementStatement } from '../../model/draft/attestations.js';
import type { DecodedDraft } from '../../model/draft/decoded-draft.js';
import { areHoldings, type DraftHeader, draftDigest } from '../../model/draft/draft.js';
import type { AcknowledgementMessage, ForwardedDraft } from '../../wire/messages.js';
import type { RefusalCode } from '../../wire/refusal-code.js';
import type { SliceStore } from '../escrow/slice-store.js';
import { type EpochContext, verifyAndObserve } from '../shared/context.js';

/** The prefix of the timers that mark the proof deadlines of a draft. */
export const PROOF_TIMER = 'proofs/';

/**
 * The deadlines of a draft, in order. They pass 4Δ, 6Δ, 8Δ and 10Δ after this bank accepted the draft, each
 * plus `provingTime`.
 */
const DEADLINES = ['proofs', 'attestations', 'acknowledgements', 'refusals'] as const;

/** A deadline, named after the messages that are awaited until it passes. */
export type ProofDeadline = (typeof DEADLINES)[number];

interface TimedDraft {
  readonly decoded: DecodedDraft;
  /** The draft as it is forwarded to dealers that have sent no slices after 2Δ; null once that is done. */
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
 * share one `provingTime`. docs/explanation/security-of-features.md has the argument.
 */
export class ProofDeadlines {
  /** The drafts by digest in hex. */
  readonly #drafts = new Map<string, TimedDraft>();

  constructor(
    private readonly context: EpochContext,
    private readonly slices: SliceStore,
  ) {}

  /** Starts the deadlines of a draft that this bank has just accepted. */
  begin(decoded: DecodedDraft, forward: ForwardedDraft): void {
    const { manifest, outbox } = this.context;
    const name = toHex(decoded.digest);
    this.#drafts.set(name, { decoded, forward, passed: 0 });
    outbox.timer(PROOF_TIMER + name, 2 * deltaIn(manifest, this.context.backoffLevel()));
  }

  /** Whether a draft requires proofs and this deadline of it has not passed. */
  isBefore(header: DraftHeader, deadline: ProofDeadline): boolean {
    const draft = this.#drafts.get(toHex(draftDigest(header)));
    return draft !== undefined && draft.passed <= DEADLINES.indexOf(deadline);
  }

  /**
   * Whether any of these banks may be late only because proofs take time: its slices have arrived, and the
   * deadline has not passed.
   */
  excusesAny(header: DraftHeader, banks: readonly number[], deadline: ProofDeadline): boolean {
    return (
      banks.some((bank) => this.slices.proofs.hasDealt(header.slot, bank)) && this.isBefore(header, deadline)
    );
  }

  /** Whether this bank still waits for the proof of a dealer whose slices have arrived. */
  awaitsProof(decoded: Pick<DecodedDraft, 'draft' | 'digest' | 'dealers'>): boolean {
    return this.excusesAny(decoded.draft.header, this.slices.missing(decoded), 'proofs');
  }

  /** Advances a draft to its next deadline. */
  onTimer(id: string): void {
    const draft = this.#drafts.get(id.slice(PROOF_TIMER.length));
    if (!draft) return;
    const { manifest, outbox, sender } = this.context;
    const step = 2 * deltaIn(manifest, this.context.backoffLevel());
    if (draft.forward) {
      // The deadlines assume that every honest dealer has the draft 3Δ after this bank, whatever the leader
      // has proposed since.
      for (const bank of this.slices.undelivered(draft.decoded)) {
        sender.send(bank, { type: 'forward', ...draft.forward, wantsAcknowledgement: false });
      }
      draft.forward = null;
      outbox.timer(id, step + provingTimeIn(manifest, this.context.backoffLevel()));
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

/** The prefix of the timers that end the wait for slices before an acknowledgement. */
export const ACKNOWLEDGE_TIMER = 'acknowledge/';

/** A draft that this bank has yet to acknowledge. */
interface PendingAcknowledgement {
  readonly decoded: Pick<DecodedDraft, 'draft' | 'digest' | 'dealers'>;
  /** The banks that asked for the acknowledgement; null for all, if this bank was included by request. */
  readonly askers: Set<number> | null;
  /** Whether the wait of 2Δ for slices is over. */
  overdue: boolean;
}

/**
 * Sends this bank's acknowledgements in one view. A bank that was included by request sends one to all banks.
 * Any other input sends one to the banks that ask, which they do if a proposal lists it as non-attesting.
 *
 * A bank acknowledges regardless of how it voted. A leader could otherwise keep the slices that the bank
 * holds from being counted, by sending it a proposal for another slot, ignoring its attestation, or letting
 * its view time out.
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
  onDraft(decoded: DecodedDraft, forward: ForwardedDraft): void {
    this.#begin(decoded, forward, null);
  }

  /**
   * Answers a bank that asks for the acknowledgement. If it was already sent, the bank gets it once more,
   * because it may not have been in the view at the time.
   */
  answer(to: number, decoded: DecodedDraft, forward: ForwardedDraft): void {
    const { index } = decoded.draft.header.slot;
    const acknowledgement = this.#sent.get(index);
    const name = `${index}/${to}`;
    if (!acknowledgement) {
      const waiting = this.#pending.get(index);
      if (waiting) waiting.askers?.add(to);
      else this.#begin(decoded, forward, new Set([to]));
      return;
    }
    if (this.#answered.has(name)) return;
    this.#answered.add(name);
    this.context.sender.send(to, { type: 'acknowledgement', ...acknowledgement });
  }

  /** Acknowledges each draft whose slices are complete, or are overdue with no proof left to wait for. */
  retry(): void {
    for (const [index, { decoded, overdue }] of this.#pending) {
      const isOver = overdue && !this.deadlines.awaitsProof(decoded);
      if (isOver || this.slices.missing(decoded).length === 0) this.#send(index);
    }
  }

  /** Ends the wait for a draft's slices. */
  onTimer(id: string): void {
    const waiting = this.#pending.get(Number(id.slice(ACKNOWLEDGE_TIMER.length)));
    if (waiting) waiting.overdue = true;
    this.retry();
  }

  /**
   * Prepares to acknowledge a draft. It waits at most 2Δ for slices, because the banks that forwarded the
   * draft wait only 4Δ for the acknowledgement.
   */
  #begin(decoded: DecodedDraft, forward: ForwardedDraft, askers: Set<number> | null): void {
    const { manifest, outbox, sender } = this.context;
    if (decoded.dealers.length === 0) return;
    const { index } = decoded.draft.header.slot;
    this.#pending.set(index, { decoded, askers, overdue: false });
    for (const bank of this.slices.undelivered(decoded)) {
      sender.send(bank, { type: 'forward', ...forward, wantsAcknowledgement: false });
    }
    outbox.timer(ACKNOWLEDGE_TIMER + index, 2 * deltaIn(manifest, this.context.backoffLevel()));
    this.retry();
  }

  #send(index: number): void {
    const { chain, self: bank, wal, sender } = this.context;
    const waiting = this.#pending.get(index);
    if (!waiting) return;
    this.#pending.delete(index);
    const { decoded, askers } = waiting;
    const acknowledgement = {
      epoch: chain.epoch,
      slot: decoded.draft.header.slot,
      draftDigest: decoded.digest,
      holdings: this.slices.holdings(decoded.digest),
    };
    const statement = acknowledgementStatement(acknowledgement);
    // Before a restart, this bank may have acknowledged other slices.
    if (!wal.permits(statement)) return;
    this.slices.persist(decoded.digest);
    const message = { bank, ...acknowledgement, signature: wal.sign(statement) };
    this.#sent.set(index, message);
    if (!askers) sender.broadcast({ type: 'acknowledgement', ...message });
    else for (const to of askers) sender.send(to, { type: 'acknowledgement', ...message });
  }
}

/** The prefix of the timers that end the wait for acknowledgements. */
export const AWAIT_TIMER = 'await/';

/** The acknowledgements of one draft. */
interface DraftAcknowledgements {
  readonly header: DraftHeader;
  /** The banks that were asked, grouped by the timer that was started for them. */
  readonly asked: (readonly number[])[];
  readonly received: Map<number, AcknowledgementMessage>;
  /** The banks whose 4Δ are over. */
  readonly overdue: Set<number>;
  /** The banks whose acknowledgement had not arrived when their wait ended. */
  readonly late: Set<number>;
}

/**
 * Collects the acknowledgements of one view, and tracks which are still awaited.
 *
 * A bank votes for the agreed slices only if they take into account every input's attestation or
 * acknowledgement. The exception is an input that has not answered within 4Δ of being forwarded the draft. So
 * a leader cannot ignore an honest bank's holdings and thereby drop an honest dealer. Nor can Byzantine banks
 * get one proposal after another refused by acknowledging late.
 */
export class AcknowledgementTracker {
  /** The state of each draft whose acknowledgements this bank has started to wait for, by digest in hex. */
  readonly #waits = new Map<string, DraftAcknowledgements>();
  /** The acknowledgements of other drafts: the first of each bank in each slot. */
  readonly #early = new Map<string, AcknowledgementMessage>();

  /** @param isExcused whether a bank may still be waiting for proofs, so that it is awaited beyond the 4Δ */
  constructor(
    private readonly context: EpochContext,
    private readonly isExcused: (header: DraftHeader, bank: number) => boolean,
  ) {}

  /**
   * Starts waiting for these inputs, which have the draft or will within Δ. Returns those that were not
   * awaited before.
   */
  begin(header: DraftHeader, banks: readonly number[]): readonly number[] {
    const name = toHex(draftDigest(header));
    const wait: DraftAcknowledgements = this.#waits.get(name) ?? {
      header,
      asked: [],
      received: new Map(),
      overdue: new Set(),
      late: new Set(),
    };
    const asked = banks.filter((bank) => !wait.asked.flat().includes(bank));
    if (asked.length === 0) return [];
    this.#waits.set(name, wait);
    const { manifest, outbox } = this.context;
    const delta = deltaIn(manifest, this.context.backoffLevel());
    outbox.timer(`${AWAIT_TIMER}${name}/${wait.asked.length}`, 4 * delta);
    wait.asked.push(asked);
    for (const bank of header.inputs) {
      const early = this.#early.get(earlyKey(header.slot.index, bank));
      if (early) this.#take(early);
    }
    return asked;
  }

  /** Marks a group of awaited banks as overdue. */
  onTimer(id: string): void {
    const [name, place] = id.slice(AWAIT_TIMER.length).split('/') as [string, string];
    const wait = this.#waits.get(name);
    for (const bank of wait?.asked[Number(place)] ?? []) wait!.overdue.add(bank);
    this.expire();
  }

  /** Stops waiting for overdue banks, except those that may still be waiting for proofs. */
  expire(): void {
    for (const { header, overdue, received: held, late } of this.#waits.values()) {
      for (const bank of overdue) if (!held.has(bank) && !this.isExcused(header, bank)) late.add(bank);
    }
  }

  /** Verifies and stores an acknowledgement, from its sender or relayed. Returns a refusal code, or null. */
  add(acknowledgement: AcknowledgementMessage): RefusalCode | null {
    const { manifest, chain } = this.context;
    const { bank, slot, draftDigest: digest } = acknowledgement;
    const known = this.#waits.get(toHex(digest));
    const early = this.#early.get(earlyKey(slot.index, bank));
    if (known?.received.has(bank) || (early && equalBytes(early.signature, acknowledgement.signature))) {
      return null;
    }
    if (bank >= manifest.size || acknowledgement.epoch !== chain.epoch) return 'acknowledgement-invalid';
    if (
      !verifyAndObserve(
        this.context,
        bank,
        acknowledgementStatement(acknowledgement),
        acknowledgement.signature,
      )
    ) {
      return 'acknowledgement-unsigned';
    }
    if (known) return this.#take(acknowledgement);
    if (!early) this.#early.set(earlyKey(slot.index, bank), acknowledgement);
    return null;
  }

  /** Returns the acknowledgements of a draft that have arrived, by ascending bank. */
  received(header: DraftHeader): readonly AcknowledgementMessage[] {
    const held = this.#waits.get(toHex(draftDigest(header)))?.received;
    return header.inputs.flatMap((bank) => held?.get(bank) ?? []);
  }

  /** Returns the acknowledgements of these banks that arrived in time. */
  inTime(header: DraftHeader, banks: readonly number[]): readonly AcknowledgementMessage[] {
    const late = this.#waits.get(toHex(draftDigest(header)))?.late;
    return this.received(header).filter(({ bank }) => banks.includes(bank) && !late?.has(bank));
  }

  /** Whether none of these banks is still awaited. */
  isOver(header: DraftHeader, banks: readonly number[]): boolean {
    const wait = this.#waits.get(toHex(draftDigest(header)));
    return !wait || banks.every((bank) => wait.received.has(bank) || wait.late.has(bank));
  }

  #take(acknowledgement: AcknowledgementMessage): RefusalCode | null {
    const wait = this.#waits.get(toHex(acknowledgement.draftDigest));
    const { header } = wait ?? {};
    const fitting =
      header?.inputs.includes(acknowledgement.bank) &&
      header.slot.index === acknowledgement.slot.index &&
      areHoldings(acknowledgement.holdings, header.inputs);
    if (!wait || !fitting) return 'acknowledgement-invalid';
    if (!wait.received.has(acknowledgement.bank)) wait.received.set(acknowledgement.bank, acknowledgement);
    return null;
  }
}

const earlyKey = (index: number, bank: number): string => `${index}/${bank}`;
