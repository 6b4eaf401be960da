import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { deltaIn, paceOf } from '../consensus/pacemaker.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import type { AcknowledgementMessage } from '../wire/view-messages.js';
import { acknowledgementStatement } from './acknowledgements.js';
import { type DraftHeader, draftDigest } from './draft.js';
import { areHoldings } from './value.js';

/** Prefix of the timers that run out when inputs that did not attest a draft have had their time to acknowledge it. */
export const AWAIT_TIMER = 'await/';

/** The acknowledgements of one draft. */
interface DraftAcknowledgements {
  readonly header: DraftHeader;
  /** Banks that were asked, by the wait that began then. */
  readonly asked: (readonly number[])[];
  readonly received: Map<number, AcknowledgementMessage>;
  /** Banks whose 4 Δ are over. */
  readonly overdue: Set<number>;
  /** Banks whose acknowledgement had not come when their wait was over. */
  readonly late: Set<number>;
}

/**
 * The acknowledgements of a view, and whose are still to be waited for. A proposal of W gets a vote only if it has the list of
 * every input: by its attestation, or by its acknowledgement; or else, 4 Δ after this bank showed it the draft, if none had
 * come. So a leader cannot keep what an honest bank holds, and with it an honest dealer, out of W; and liars that acknowledge
 * later cannot have one proposal of W after the other refused.
 */
export class AcknowledgementTracker {
  /** By draft (hex), those of which somebody was asked. */
  readonly #waits = new Map<string, DraftAcknowledgements>();
  /** Acknowledgements of other drafts: the first of each bank in a slot. */
  readonly #early = new Map<string, AcknowledgementMessage>();

  /** @param isExcused whether a bank may still be waiting for proofs, so that it is awaited beyond the 4 Δ */
  constructor(
    private readonly context: EpochContext,
    private readonly isExcused: (header: DraftHeader, bank: number) => boolean,
  ) {}

  /**
   * Begins to wait for these inputs, which have the draft now, or within Δ. Returns those that were not waited for before, and
   * are to be shown it.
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

  /** The wait for some of a draft's acknowledgements is over. */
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

  /** An acknowledgement, from its bank or shown by another. Returns a word for why it was refused, or null. */
  add(said: AcknowledgementMessage): string | null {
    const { manifest, chain } = this.context;
    const { bank, slot, draft } = said;
    const known = this.#waits.get(toHex(draft));
    const early = this.#early.get(earlyKey(slot.index, bank));
    if (known?.received.has(bank) || (early && equalBytes(early.signature, said.signature))) return null;
    if (bank >= manifest.size || said.epoch !== chain.epoch) return 'acknowledgement-invalid';
    if (!verifyAndObserve(this.context, bank, acknowledgementStatement(said), said.signature))
      return 'acknowledgement-unsigned';
    if (known) return this.#take(said);
    if (!early) this.#early.set(earlyKey(slot.index, bank), said);
    return null;
  }

  /** The acknowledgements of a draft that are here, by bank ascending. */
  received(header: DraftHeader): readonly AcknowledgementMessage[] {
    const held = this.#waits.get(toHex(draftDigest(header)))?.received;
    return header.inputs.flatMap((bank) => held?.get(bank) ?? []);
  }

  /** Those of these banks that came in time. */
  inTime(header: DraftHeader, banks: readonly number[]): readonly AcknowledgementMessage[] {
    const late = this.#waits.get(toHex(draftDigest(header)))?.late;
    return this.received(header).filter(({ bank }) => banks.includes(bank) && !late?.has(bank));
  }

  /** Whether none of these banks is still waited for. */
  isOver(header: DraftHeader, banks: readonly number[]): boolean {
    const wait = this.#waits.get(toHex(draftDigest(header)));
    return !wait || banks.every((bank) => wait.received.has(bank) || wait.late.has(bank));
  }

  #take(said: AcknowledgementMessage): string | null {
    const wait = this.#waits.get(toHex(said.draft));
    const { header } = wait ?? {};
    const fitting =
      header?.inputs.includes(said.bank) &&
      header.slot.index === said.slot.index &&
      areHoldings(said.holdings, header.inputs);
    if (!wait || !fitting) return 'acknowledgement-invalid';
    if (!wait.received.has(said.bank)) wait.received.set(said.bank, said);
    return null;
  }
}

const earlyKey = (index: number, bank: number): string => `${index}/${bank}`;
