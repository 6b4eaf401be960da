import { compareBytes, equalBytes, fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { decodeWireRecord } from '../../data/oprf/wire-record.js';
import type { Entry } from '../../data/records/dataset.js';
import { entriesRoot } from '../../data/records/records-root.js';
import type { Sketch } from '../../data/sketch/sketch.js';
import { SketchDecoder } from '../../data/sketch/sketch-decoder.js';
import { FIRST_SYMBOLS, symbolsFor, symbolsForBound } from '../../data/sketch/sketch-estimate.js';
import { SketchItems } from '../../data/sketch/sketch-items.js';
import { SKETCH_ITEM_LENGTH } from '../../data/sketch/sketch-key.js';
import { decodeSymbols, encodeSymbols, MIN_SYMBOL_LENGTH } from '../../data/sketch/sketch-symbols.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import { commonSketch } from '../proposal/amendment.js';
import { draftSalt, saltedRoot } from '../proposal/draft.js';
import type { DecodedDraft } from '../proposal/reading.js';
import type { MessageOf } from '../wire/messages.js';
import { commonSketchRequestStatement } from '../wire/requests.js';
import { requestRecords } from './record-exchange.js';

/** Runs out when what was asked for to catch up is overdue. */
export const CATCH_UP_TIMER = 'catch-up';
/** Runs out when one bank has been asked for long enough, whatever it has answered. */
export const HOLDER_TIMER = 'catch-up-holder';
/**
 * How often one bank is asked for symbols: as the estimate says, four times as many as that, and all that
 * there may be. An honest one needs 2 Δ each time, and 2 Δ for the records: less than {@link HOLDER_TIMEOUT_DELTAS}.
 */
const MAX_ROUNDS = 4;
/** Further turns through all inputs where too few answered, after pauses of 4 Δ, 8 Δ and so on: 1,020 Δ in all. */
const MAX_PAUSES = 8;
/** Δ that one bank is asked for, at most. It must have answered anything at all after a third of it. */
export const HOLDER_TIMEOUT_DELTAS = 12;

/**
 * The records under U. An input of the agreed draft has them. A bank that was left out compares its own with them, by the
 * sketch that any input can make of them, fetches those it lacks, drops those that are not among them, and checks the root:
 * it can believe any one bank, since U is agreed.
 *
 * Its first symbols are in the draft that left it out. If these do not list all, it asks for more, and is given no more than the
 * list of all records takes: who asks has shown nothing, and may lack nothing.
 */
export class CommonRecordsSync {
  #entries: readonly Entry[] | null = null;
  #sketch: Sketch | null = null;
  /** The bank that is compared with, and what of its sketch is here. */
  #holder = -1;
  #decoder: SketchDecoder | null = null;
  /** Symbols that were asked for last. */
  #requestedSymbols = 0;
  /** How often the holder was asked for symbols. */
  #rounds = 0;
  /** Records under U that this bank lacks: item (hex) by key id (hex). */
  readonly #missing = new Map<string, string>();
  #extra: ReadonlySet<string> = new Set();
  readonly #fetched: Entry[] = [];
  #attempt = 0;
  /** Inputs whose answers were of no use, and how often this bank paused because they were f or fewer. */
  readonly #unhelpful = new Set<number>();
  #pauses = 0;
  #gaveUp = false;

  constructor(
    private readonly context: EpochContext,
    private readonly value: Uint8Array,
    private readonly read: DecodedDraft,
  ) {
    const { inputs, commonRoot } = read.draft.header;
    const common = context.own.common(read.newView.sketchKey, new Set(read.rows.keys()));
    if (
      inputs.includes(context.self) ||
      equalBytes(saltedRoot(draftSalt(read.draft.saltProof), common.root), commonRoot)
    )
      this.#entries = common.entries;
  }

  /** The records under U in key-digest order; null while this bank does not have them. */
  get entries(): readonly Entry[] | null {
    return this.#entries;
  }

  /** Whether nobody could help this bank: it stays behind. */
  get gaveUp(): boolean {
    return this.#gaveUp;
  }

  /** Begins to catch up, or begins again with another bank. */
  begin(): void {
    if (this.#entries || this.#gaveUp) return;
    const { inputs } = this.read.draft.header;
    if (this.#attempt >= (2 + this.#pauses) * inputs.length) {
      this.#pause();
      return;
    }
    const { self, manifest } = this.context;
    this.#holder = inputs[(self + this.#attempt++) % inputs.length]!;
    this.#sketch ??= commonSketch(this.context, this.read);
    this.#decoder = new SketchDecoder(this.#sketch, this.#maxSymbols());
    this.#missing.clear();
    this.#fetched.length = 0;
    this.#extra = new Set();
    this.#rounds = 0;
    this.context.outbox.timer(HOLDER_TIMER, HOLDER_TIMEOUT_DELTAS * manifest.parameters.delta);
    // Inputs have checked them: of a draft that is not thin there are none. In vain once, they are not believed again.
    if (this.#attempt <= inputs.length) this.#decoder.add(this.#draftSymbols());
    if (this.#decoder.complete) this.#onDifference(this.#decoder.localOnly, this.#decoder.remoteOnly);
    else this.#requestSymbols(this.#nextSymbolCount());
  }

  /**
   * Symbols of the common sketch came. Returns whether this bank has caught up by them. A holder gives all it was asked for,
   * and is asked for more a few times only: one that gave a symbol at a time, none, or ones that decode to nothing just in
   * time would be listened to for as long as others are still there to help.
   */
  onCommon(from: number, message: MessageOf<'common-sketch'>): boolean {
    const decoder = this.#decoder;
    if (this.#entries || from !== this.#holder || !decoder || decoder.complete) return false;
    if (message.from !== decoder.received || this.#missing.size > 0) return false;
    try {
      if (message.listed) return this.#onList(message.symbols);
      decoder.add(message.symbols);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      this.#tryNextHolder();
      return false;
    }
    if (decoder.received !== message.from + this.#requestedSymbols) this.#tryNextHolder();
    else if (decoder.complete) return this.#onDifference(decoder.localOnly, decoder.remoteOnly);
    else if (this.#nextSymbolCount() > 0 && this.#rounds < MAX_ROUNDS)
      this.#requestSymbols(this.#nextSymbolCount());
    else this.#tryNextHolder();
    return false;
  }

  /** All records under U by their items. */
  #onList(bytes: Uint8Array): boolean {
    const own = this.#sketch!.items;
    const theirs = SketchItems.fromList(own.key, bytes, this.read.draft.header.commonRecords);
    if (theirs) return this.#onDifference(own.without(theirs), theirs.without(own));
    this.#tryNextHolder();
    return false;
  }

  /** It is known what this bank has beyond the records under U, and what it lacks. Returns whether it has caught up. */
  #onDifference(extra: readonly Uint8Array[], missing: readonly Uint8Array[]): boolean {
    this.#extra = new Set(extra.map((item) => toHex(item.subarray(0, 8))));
    for (const item of missing) this.#missing.set(toHex(item.subarray(0, 8)), toHex(item));
    if (this.#missing.size === 0) return this.#finish();
    this.#requestRecords();
    return false;
  }

  /** Records came. Returns whether this bank has caught up by them. */
  onRecords({ records }: MessageOf<'records'>): boolean {
    if (this.#entries || this.#missing.size === 0) return false;
    const { key } = this.context.own.keyed(this.read.newView.sketchKey);
    for (const { id, record } of records) {
      const wanted = this.#missing.get(toHex(id));
      const entry = wanted === undefined ? null : decodeWireRecord(this.context.manifest, record);
      if (!entry || toHex(key.item(entry.keyDigest, entry.digest)) !== wanted) continue;
      this.#missing.delete(toHex(id));
      this.#fetched.push(entry);
    }
    return this.#missing.size === 0 && this.#finish();
  }

  /** What was asked for did not come in time: asks the next bank. */
  onTimer(): void {
    this.begin();
  }

  /**
   * A bank that was left out wants to compare. Answered by inputs only, who are sure to hold U. Returns false when the
   * request is not signed by it.
   */
  onCompare(bank: number, message: MessageOf<'common-sketch-request'>): boolean {
    const { self, sender: courier, chain } = this.context;
    const { inputs } = this.read.draft.header;
    if (!inputs.includes(self) || inputs.includes(bank) || !equalBytes(message.value, this.value))
      return true;
    if (!verifyAndObserve(this.context, bank, commonSketchRequestStatement(message), message.signature))
      return false;
    const { from, count } = message;
    if (from + count > this.#maxSymbols()) return true;
    this.#sketch ??= commonSketch(this.context, this.read);
    const { size } = this.#sketch.items;
    const whole = SKETCH_ITEM_LENGTH * size;
    const listed = whole < MIN_SYMBOL_LENGTH * count;
    const amount = listed ? whole : MIN_SYMBOL_LENGTH * count;
    // An estimate is hardly ever wrong twice: what comes before the list has as many bytes at most.
    const cost = { to: bank, resource: `common/${chain.epoch}`, amount, burst: 2 * whole, refill: whole };
    if (!this.context.rateLimiter.take(cost)) return true;
    const symbols = listed ? this.#sketch.items.list() : this.#sketch.symbols(from, count);
    courier.send(bank, {
      type: 'common-sketch',
      epoch: chain.epoch,
      value: this.value,
      from,
      listed,
      symbols,
    });
    return true;
  }

  /** The bank that was asked has answered, and that did not help. */
  #tryNextHolder(): void {
    this.#unhelpful.add(this.#holder);
    this.begin();
  }

  /** All were asked. If an honest one has answered, nobody can help; else the network may have lost what they said. */
  #pause(): void {
    const { manifest, outbox } = this.context;
    this.#gaveUp = this.#unhelpful.size > manifest.faults || this.#pauses === MAX_PAUSES;
    if (this.#gaveUp) return;
    outbox.timer(HOLDER_TIMER, null);
    outbox.timer(CATCH_UP_TIMER, 4 * 2 ** this.#pauses++ * manifest.parameters.delta);
  }

  /** The symbols that came with the draft, up to as many as this bank would request first. */
  #draftSymbols(): Uint8Array {
    const symbols = decodeSymbols(this.read.draft.symbols, FIRST_SYMBOLS, null);
    return encodeSymbols(symbols, 0, Math.min(symbols.length, this.context.initialSymbols));
  }

  /** How many symbols to ask for after those that are here. */
  #nextSymbolCount(): number {
    const { received } = this.#decoder!;
    if (this.#attempt > this.read.draft.header.inputs.length) return this.#maxSymbols() - received;
    if (received === 0) return this.context.initialSymbols;
    const growth = this.#rounds <= 1 ? 2 : 4;
    const wanted = Math.max(symbolsFor(this.#decoder!.estimate(), received), growth * received);
    return (
      (this.#rounds === MAX_ROUNDS - 1 ? this.#maxSymbols() : Math.min(wanted, this.#maxSymbols())) - received
    );
  }

  #maxSymbols(): number {
    return symbolsForBound(this.context.manifest.parameters.maxDifferences);
  }

  #requestSymbols(count: number): void {
    const { chain, wal: journal, sender: courier, outbox, manifest } = this.context;
    this.#requestedSymbols = count;
    this.#rounds++;
    const request = { epoch: chain.epoch, value: this.value, from: this.#decoder!.received, count };
    const signature = journal.sign(commonSketchRequestStatement(request));
    courier.send(this.#holder, { type: 'common-sketch-request', ...request, signature });
    outbox.timer(CATCH_UP_TIMER, 4 * manifest.parameters.delta);
  }

  #requestRecords(): void {
    const { outbox, manifest } = this.context;
    const ids = [...this.#missing.keys()].map((id) => fromHex(id));
    requestRecords(this.context, this.#holder, this.value, ids);
    outbox.timer(CATCH_UP_TIMER, 4 * manifest.parameters.delta);
  }

  /** Own records under U and fetched ones, if their root is U; else begins again with another bank. */
  #finish(): boolean {
    const { own, outbox } = this.context;
    const keyed = own.keyed(this.read.newView.sketchKey);
    const mine = keyed.entries.filter((_, i) => {
      const id = keyed.ids[i]!;
      return !this.read.rows.has(id) && !this.#extra.has(id);
    });
    const entries = [...mine, ...this.#fetched].sort((a, b) => compareBytes(a.keyDigest, b.keyDigest));
    const root = entriesRoot(entries);
    const { header, saltProof } = this.read.draft;
    if (!equalBytes(saltedRoot(draftSalt(saltProof), root), header.commonRoot)) {
      this.#tryNextHolder();
      return false;
    }
    this.#entries = entries;
    for (const timer of [CATCH_UP_TIMER, HOLDER_TIMER]) outbox.timer(timer, null);
    return true;
  }
}
