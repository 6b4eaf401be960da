import { estimateDifferences } from '../../data/sketch/sketch-estimate.js';
import type { Message } from '../../protocol/wire/messages.js';
import type { Alarm, CheckerFacts } from './facts.js';
import { symbolCounts } from './symbol-counts.js';

/** Further symbols that a bank may show for each difference it may see, and besides: three and 64, and twice a quarter more. */
const SYMBOLS_PER_DIFFERENCE = 5;
const EXTRA_SYMBOLS = 100;
/** Further symbols for each that the leader has shown; or so many, if it has shown few. */
const SYMBOLS_PER_LEADER_SYMBOL = 16;
const MIN_PART_LIMIT = 1 << 12;
/** Further symbols beyond one for each record, and the bytes of an item in the list that is given in place of more. */
const SYMBOLS_BEYOND_RECORDS = 128;
const ITEM_BYTES = 24;
/** Ways to read what a leader said of itself, if it contradicts itself. */
const MAX_READINGS = 64;

/** What passed between a leader and one bank in a view. */
interface SymbolExchange {
  /** Counts of the symbols that the bank has shown. */
  counts: number[];
  /** Of these, the ones that travelled with its Commitment. */
  first: number;
  /** Counts that the leader may have shown, for each part that it asked for: more than one way, if it sent two of a part. */
  readings: { readonly parts: number; readonly counts: readonly number[] }[];
}

/**
 * Watches in one epoch how many symbols of its sketch an honest bank shows a leader: no more than a multiple of what the
 * leader may lack, as far as its own symbols tell, nor of what it showed itself. It looks at the counts in the messages of
 * both, and at nothing that the bank computed.
 */
export class SketchChecker {
  readonly #exchanges = new Map<string, SymbolExchange>();

  constructor(
    private readonly facts: CheckerFacts,
    private readonly alarm: Alarm,
  ) {}

  /** A message of any bank, as it is sent. */
  onMessage(from: number, to: number, message: Message): void {
    if (message.type === 'sketch-request') this.#onRequest(from, to, message);
    if (!this.facts.honest.includes(from)) return;
    if (message.type === 'commitment') {
      const exchange = this.#between(to, from, message.sketch.view);
      if (exchange.first > 0) return; // said again after a restart
      exchange.counts = [...(symbolCounts(message.sketch.symbols, true) ?? [])];
      exchange.first = exchange.counts.length;
    }
    if (message.type === 'sketch') this.#onPart(from, to, message);
  }

  #onRequest(
    from: number,
    to: number,
    { view, part, symbols }: Extract<Message, { type: 'sketch-request' }>,
  ): void {
    const exchange = this.#between(from, to, view);
    const counts = symbolCounts(symbols, part === 1);
    if (!counts || exchange.readings.length >= MAX_READINGS) return;
    const before = part === 1 ? [{ parts: 0, counts: [] }] : exchange.readings;
    exchange.readings.push(
      ...before
        .filter(({ parts }) => parts === part - 1)
        .map((reading) => ({ parts: part, counts: [...reading.counts, ...counts] })),
    );
  }

  #onPart(from: number, to: number, { view, part, symbols }: Extract<Message, { type: 'sketch' }>): void {
    const exchange = this.#between(to, from, view);
    const records = exchange.counts[0] ?? 0;
    const isList = symbols.length === ITEM_BYTES * records;
    const given = isList ? [] : (symbolCounts(symbols, false) ?? []);
    const readings = exchange.readings.filter(({ parts }) => parts <= part);
    const differences = readings.map(({ counts }) =>
      estimateDifferences(counts.map((count, i) => count - (exchange.counts[i] ?? 0))),
    );
    const most = Math.max(0, ...differences);
    const shown = Math.max(0, ...readings.map(({ counts }) => counts.length));
    exchange.counts.push(...given);
    const further = isList ? records : exchange.counts.length - exchange.first;
    const who = `${this.facts.ids[from]} shows ${this.facts.ids[to]}`;
    if (further > SYMBOLS_PER_DIFFERENCE * most + EXTRA_SYMBOLS)
      this.alarm(
        'confidentiality',
        `${who} ${further} further symbols, where they seem to differ in ${most}`,
      );
    if (given.length > Math.max(MIN_PART_LIMIT, SYMBOLS_PER_LEADER_SYMBOL * shown))
      this.alarm('confidentiality', `${who} ${given.length} symbols at once, for ${shown} that it was shown`);
    if (further > records + SYMBOLS_BEYOND_RECORDS)
      this.alarm('bytes', `${who} ${further} further symbols of ${records} records`);
  }

  #between(leader: number, bank: number, view: number): SymbolExchange {
    const name = `${leader}/${bank}/${view}`;
    const exchange = this.#exchanges.get(name) ?? { counts: [], first: 0, readings: [] };
    this.#exchanges.set(name, exchange);
    return exchange;
  }
}
