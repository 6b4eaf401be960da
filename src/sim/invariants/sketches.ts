import { getOrInsert } from '../../data/maps.js';
import { unlessRefused } from '../../errors/error.js';
import type { DraftHeader } from '../../protocol/model/draft/draft.js';
import { decodeSymbols, MAX_SKETCH_SYMBOLS } from '../../protocol/model/sketch/sketch-symbols.js';
import type { Message, MessageOf } from '../../protocol/wire/messages.js';
import { GuaranteeChecker } from './facts.js';

/**
 * The symbols that a bank may send after its commitment, for each estimated difference: 3, increased twice by
 * a margin of 25% and rounded up.
 */
const SYMBOLS_PER_DIFFERENCE = 5;
/** The symbols that a bank may send on top of those: 64, with the same margins. */
const EXTRA_SYMBOLS = 100;
/** The symbols that one reply may contain for each symbol that the bank sent before. */
const SYMBOLS_PER_EARLIER_SYMBOL = 16;
/** The symbols that one reply may contain however few it sent before. */
const MIN_PART_LIMIT = 1 << 12;
/** The most by which the symbols sent after the commitment may outnumber the bank's records. */
const SYMBOLS_BEYOND_RECORDS = 128;
/** The size of an item in the plain list that a bank sends when that is shorter than more symbols. */
export const ITEM_BYTES = 24;

/** The number of the last part of a sketch that a leader may request. */
const LAST_PART = 3;

/** The symbols exchanged between a leader and one bank in a view. */
interface SymbolExchange {
  /** The item counts of the symbols that the bank has sent. */
  counts: number[];
  /** The number of symbols that the bank sent with its commitment. */
  first: number;
  /** The largest difference that the leader has stated in a request. */
  stated: number;
}

/**
 * Checks how many sketch symbols an honest bank reveals to a leader in one epoch. The limit is a multiple of
 * the differences that the leader has stated, and a multiple of the symbols sent before. The check uses only
 * the numbers on the wire, and nothing that the bank computed.
 */
export class SketchChecker extends GuaranteeChecker {
  readonly #exchanges = new Map<string, SymbolExchange>();
  /** The honest banks that have sent an honest leader their last part, by view, until that view has a draft. */
  readonly #exhaustedByView = new Map<number, number[]>();
  #undecodedBanks = 0;

  /**
   * The number of views in which an honest leader needed the last part of an honest bank's sketch, and made
   * no draft. Two items share all of m symbols with probability 170/m⁴, and such a pair does not decode.
   */
  get undecodedViews(): number {
    return this.#exhaustedByView.size;
  }

  /** The number of times that such a leader made its draft without that bank, which must then ask to join. */
  get undecodedBanks(): number {
    return this.#undecodedBanks;
  }

  /** Checks a message that any bank sends. */
  onMessage(from: number, to: number, message: Message): void {
    if (message.type === 'sketch-request') this.#onRequest(from, to, message);
    if (!this.facts.honest.includes(from)) return;
    if (message.type === 'commitment') {
      const exchange = this.#between(to, from, message.sketch.view);
      if (exchange.first > 0) return; // resent after a restart
      exchange.counts = [...(symbolCounts(message.sketch.symbols, true) ?? [])];
      exchange.first = exchange.counts.length;
    }
    if (message.type === 'draft') this.#onDraft(message.draft.header);
    if (message.type !== 'sketch') return;
    if (message.part === LAST_PART && this.facts.honest.includes(to)) {
      getOrInsert(this.#exhaustedByView, message.view, () => []).push(from);
    }
    this.#onPart(from, to, message);
  }

  #onDraft({ slot, inputs }: DraftHeader): void {
    const exhausted = this.#exhaustedByView.get(slot.view) ?? [];
    this.#undecodedBanks += exhausted.filter((bank) => !inputs.includes(bank)).length;
    this.#exhaustedByView.delete(slot.view);
  }

  #onRequest(from: number, to: number, { view, estimate }: MessageOf<'sketch-request'>): void {
    const exchange = this.#between(from, to, view);
    exchange.stated = Math.max(exchange.stated, estimate);
  }

  #onPart(from: number, to: number, { view, symbols }: MessageOf<'sketch'>): void {
    const exchange = this.#between(to, from, view);
    const records = exchange.counts[0] ?? 0;
    const isList = symbols.length === ITEM_BYTES * records;
    const given = isList ? [] : (symbolCounts(symbols, false) ?? []);
    const { stated } = exchange;
    const before = exchange.counts.length;
    exchange.counts.push(...given);
    const further = isList ? records : exchange.counts.length - exchange.first;
    const who = `${this.facts.ids[from]} shows ${this.facts.ids[to]}`;
    if (further > SYMBOLS_PER_DIFFERENCE * stated + EXTRA_SYMBOLS) {
      this.alarm(
        'confidentiality',
        `${who} ${further} further symbols, for a stated difference of ${stated}`,
      );
    }
    if (given.length > Math.max(MIN_PART_LIMIT, SYMBOLS_PER_EARLIER_SYMBOL * before)) {
      this.alarm('confidentiality', `${who} ${given.length} symbols at once, after ${before}`);
    }
    if (further > records + SYMBOLS_BEYOND_RECORDS) {
      this.alarm('bytes', `${who} ${further} further symbols of ${records} records`);
    }
  }

  #between(leader: number, bank: number, view: number): SymbolExchange {
    const name = `${leader}/${bank}/${view}`;
    return getOrInsert(this.#exchanges, name, () => ({ counts: [], first: 0, stated: 0 }));
  }
}

/** An upper bound on the number of items in one symbol of any sketch. */
const MAX_SYMBOL_COUNT = 2 ** 30;

/**
 * Returns the item count of each encoded sketch symbol, or null if the bytes are malformed.
 * @param first whether the symbols start at symbol 0, which contains every item
 */
export function symbolCounts(symbols: Uint8Array, first: boolean): readonly number[] | null {
  const decoded = unlessRefused(() =>
    decodeSymbols(symbols, MAX_SKETCH_SYMBOLS, first ? null : MAX_SYMBOL_COUNT),
  );
  return decoded && [...decoded.counts.subarray(0, decoded.length)];
}
