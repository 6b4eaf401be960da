import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { deltaIn, paceOf } from '../consensus/pacemaker.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import type { AcknowledgementMessage } from '../wire/view-messages.js';
import { acknowledgementStatement } from './acknowledgements.js';
import { type DraftHeader, draftDigest } from './draft.js';
import { areHoldings } from './value.js';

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
 * A bank votes for the agreed slices only if they count every input's attestation or acknowledgement, except
 * those that have not answered 4Δ after it forwarded them the draft. So a leader cannot drop an honest bank's
 * list, and with it an honest dealer. Byzantine banks that acknowledge later cannot get one proposal after
 * another refused.
 */
export class AcknowledgementTracker {
  /** The drafts for which a bank was asked, by digest in hex. */
  readonly #waits = new Map<string, DraftAcknowledgements>();
  /** The acknowledgements of other drafts: the first of each bank in each slot. */
  readonly #early = new Map<string, AcknowledgementMessage>();

  /** @param isExcused whether a bank may still be waiting for proofs, so that it is awaited beyond the 4 Δ */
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
    const delta = deltaIn(paceOf(manifest), header.slot.view);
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

  /** Stops waiting for the overdue banks that proofs no longer excuse. */
  expire(): void {
    for (const { header, overdue, received: held, late } of this.#waits.values())
      for (const bank of overdue) if (!held.has(bank) && !this.isExcused(header, bank)) late.add(bank);
  }

  /** Verifies and stores an acknowledgement, from its sender or relayed. Returns a refusal code, or null. */
  add(acknowledgement: AcknowledgementMessage): string | null {
    const { manifest, chain } = this.context;
    const { bank, slot, draft } = acknowledgement;
    const known = this.#waits.get(toHex(draft));
    const early = this.#early.get(earlyKey(slot.index, bank));
    if (known?.received.has(bank) || (early && equalBytes(early.signature, acknowledgement.signature)))
      return null;
    if (bank >= manifest.size || acknowledgement.epoch !== chain.epoch) return 'acknowledgement-invalid';
    if (
      !verifyAndObserve(
        this.context,
        bank,
        acknowledgementStatement(acknowledgement),
        acknowledgement.signature,
      )
    )
      return 'acknowledgement-unsigned';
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

  #take(acknowledgement: AcknowledgementMessage): string | null {
    const wait = this.#waits.get(toHex(acknowledgement.draft));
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
