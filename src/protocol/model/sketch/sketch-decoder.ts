import type { Sketch } from './sketch.js';
import { estimateDifferences } from './sketch-estimate.js';
import { ItemTable, SketchItems } from './sketch-items.js';
import {
  HASH_LANES,
  ITEM_LANES,
  lanesToBytes,
  SKETCH_ITEM_LENGTH,
  type SketchError,
  throwSketchError,
} from './sketch-key.js';
import { Cursors } from './sketch-mapping.js';
import { decodeSymbols, MAX_SKETCH_SYMBOLS, SYMBOL_LANES, Symbols } from './sketch-symbols.js';

/**
 * Finds the differences between the local items and a remote sketch under the same sketch key, by peeling. It
 * subtracts the two sketches, reads off any symbol that holds a single item, and removes that item from the
 * other symbols.
 *
 * The remote bytes are untrusted. Memory and time are linear in their length, plus one pass over the local
 * items. Decoding always terminates, because each item is accepted once and there are never more items than
 * symbols. A sender who knows the sketch key can still claim any set; the protocol's commitments check that.
 */
export class SketchDecoder {
  readonly #local: Sketch;
  readonly #limit: number;
  /** The remote symbols minus the local symbols, minus the items found so far. */
  readonly #residual = new Symbols();
  /**
   * The item count of each symbol in the difference of the two sketches, before peeling and without the items
   * given to {@link assume}. {@link estimate} is based on these counts.
   */
  readonly #counts: number[] = [];
  readonly #found: ItemTable;
  readonly #cursors = new Cursors(0);
  /** The side of each found item: +1 if only the remote side holds it, −1 if only the local side does. */
  readonly #sides: (1 | -1)[] = [];
  /** The checksum of each found item. */
  readonly #checksums: number[] = [];
  readonly #remoteOnly: Uint8Array[] = [];
  readonly #localOnly: Uint8Array[] = [];
  readonly #hash = new Uint32Array(HASH_LANES);
  #complete = false;
  /** The number of items given to {@link assume}. They are the first entries of `#found`. */
  #assumed = 0;
  #remoteCount = 0;
  #failure: SketchError | null = null;

  /**
   * Creates a decoder that has received no symbols.
   * @param local the sketch of the local items, which many decoders may share
   * @param limit the maximum total number of symbols to accept
   */
  constructor(local: Sketch, limit: number = MAX_SKETCH_SYMBOLS) {
    this.#local = local;
    this.#found = new ItemTable(0, local.items.key);
    this.#limit = Math.min(limit, MAX_SKETCH_SYMBOLS);
  }

  /** The number of symbols received so far, which is also the index of the next symbol to request. */
  get received(): number {
    return this.#residual.length;
  }

  /**
   * Whether all differences have been found, so that every symbol is empty. It is false before the first
   * symbol.
   */
  get complete(): boolean {
    return this.#complete;
  }

  /**
   * The number of items that the remote side claims to hold, or 0 before the first symbol. The caller should
   * compare it with the remote commitment.
   */
  get remoteCount(): number {
    return this.#remoteCount;
  }

  /**
   * The absolute difference between the sizes of the two sets, not counting the items given to
   * {@link assume}. It is a lower bound on the number of differences, and 0 before the first symbol.
   */
  get surplus(): number {
    return Math.abs(this.#counts[0] ?? 0);
  }

  /**
   * The items found so far that only the remote side holds. The list is final once
   * {@link complete} is true.
   */
  get remoteOnly(): readonly Uint8Array[] {
    return this.#remoteOnly;
  }

  /**
   * The items found so far that only the local side holds. The list is final once
   * {@link complete} is true.
   */
  get localOnly(): readonly Uint8Array[] {
    return this.#localOnly;
  }

  /**
   * Estimates the number of differences, not counting the items given to {@link assume}. The result is exact
   * once {@link complete} is true. Until then its relative standard error is about √(2 / received).
   * `symbolsFor` turns it into a number of symbols to request.
   */
  estimate(): number {
    const found = this.#found.size - this.#assumed;
    if (this.#complete) return found;
    return Math.max(found, estimateDifferences(this.#counts));
  }

  /**
   * Declares items that only the remote side is believed to hold, so that no symbols are needed to find them.
   * If the assumption is wrong, the decoder does not become {@link complete}. Call this before adding any
   * symbols.
   *
   * @param items distinct items, none of which is held locally
   */
  assume(items: readonly Uint8Array[]): void {
    const { table, key } = SketchItems.fromItems(this.#local.items.key, items);
    for (let i = 0; i < table.size; i++) {
      key.hashItem(table.lanes, i * ITEM_LANES, this.#hash);
      this.#remember(table.lanes, i * ITEM_LANES, 1);
    }
    this.#assumed = this.#found.size;
  }

  /**
   * Adds the next symbols of the remote sketch, in order, and peels as many items as possible.
   *
   * @param symbols the untrusted encoding of any number of whole symbols
   * @throws `SKETCH_MALFORMED` if the encoding is invalid; the decoder is then unchanged
   * @throws `SKETCH_INCONSISTENT` if no set of items has these symbols; the decoder then throws the same
   * error on every further call, and its results are meaningless
   */
  add(symbols: Uint8Array): void {
    if (this.#failure) throwSketchError(this.#failure);
    const from = this.received;
    const items = from === 0 ? null : this.#remoteCount;
    const remote = decodeSymbols(symbols, this.#limit - from, items);
    if (remote.length === 0) return;
    if (from === 0) this.#remoteCount = remote.counts[0]!;
    this.#append(remote);
    this.#peel(from);
    this.#complete = this.#isEmpty();
  }

  /** Appends the remote symbols minus the local symbols and the items already found. */
  #append(remote: Symbols): void {
    const from = this.received;
    const to = from + remote.length;
    const local = this.#local.first(to);
    const rest = this.#residual;
    rest.extend(to);
    for (let symbol = from; symbol < to; symbol++) {
      rest.counts[symbol] = remote.counts[symbol - from]! - local.counts[symbol]!;
      for (let lane = 0; lane < SYMBOL_LANES; lane++) {
        rest.lanes[symbol * SYMBOL_LANES + lane] =
          remote.lanes[(symbol - from) * SYMBOL_LANES + lane]! ^ local.lanes[symbol * SYMBOL_LANES + lane]!;
      }
    }
    for (let i = 0; i < this.#assumed; i++) this.#subtract(i, null);
    for (let symbol = from; symbol < to; symbol++) this.#counts.push(rest.counts[symbol]!);
    for (let i = this.#assumed; i < this.#found.size; i++) this.#subtract(i, null);
  }

  /**
   * Subtracts a found item from the received symbols that still contain it. Symbols that may now hold a
   * single item are appended to `changed`.
   */
  #subtract(found: number, changed: number[] | null): void {
    const cursors = this.#cursors;
    const { lanes } = this.#found;
    const sign = this.#sides[found] === 1 ? -1 : 1;
    for (; cursors.next[found]! < this.#residual.length; cursors.advance(found)) {
      const symbol = cursors.next[found]!;
      this.#residual.mix(symbol, lanes, found * ITEM_LANES, this.#checksums[found]!, sign);
      const count = this.#residual.counts[symbol];
      if (count === 1 || count === -1) changed?.push(symbol);
    }
  }

  #peel(from: number): void {
    const pending: number[] = [];
    for (let symbol = this.received - 1; symbol >= from; symbol--) pending.push(symbol);
    for (let symbol = pending.pop(); symbol !== undefined; symbol = pending.pop()) {
      if (!this.#isPure(symbol)) continue;
      const count = this.#residual.counts[symbol] as 1 | -1;
      this.#accept(symbol, count);
      this.#subtract(this.#found.size - 1, pending);
    }
  }

  /**
   * Returns whether a symbol holds exactly one item: its count is ±1, the checksum matches, and the item maps
   * to this symbol.
   */
  #isPure(symbol: number): boolean {
    const { counts, lanes } = this.#residual;
    if (counts[symbol] !== 1 && counts[symbol] !== -1) return false;
    const at = symbol * SYMBOL_LANES;
    this.#local.items.key.hashItem(lanes, at, this.#hash);
    if (this.#hash[0] !== lanes[at + SYMBOL_LANES - 1]) return false;
    const cursors = this.#cursors;
    const found = this.#found.size;
    cursors.start(found, this.#hash);
    while (cursors.next[found]! < symbol) cursors.advance(found);
    return cursors.next[found] === symbol;
  }

  /** Records the item of a pure symbol, or fails if that contradicts what is already known. */
  #accept(symbol: number, side: 1 | -1): void {
    const { lanes } = this.#residual;
    const at = symbol * SYMBOL_LANES;
    const held = this.#local.items.table.has(lanes, at, this.#hash);
    // An item that both sides hold cancels before peeling. An item that neither holds was forged or
    // subtracted too often.
    if (side === 1 && held) this.#fail('held-by-both');
    if (side === -1 && !held) this.#fail('held-by-neither');
    // Each found item empties one symbol permanently. Without this bound and the check for repeats, crafted
    // symbols could add and remove one item forever.
    if (this.#found.size - this.#assumed === this.received) this.#fail('more-items-than-symbols');
    if (!this.#remember(lanes, at, side)) this.#fail('twice');
    (side === 1 ? this.#remoteOnly : this.#localOnly).push(lanesToBytes(lanes, at, SKETCH_ITEM_LENGTH));
  }

  /**
   * Adds an item, whose hash is in `#hash`, to the found items, which are subtracted from every symbol.
   * Returns false if it is already there.
   */
  #remember(lanes: Uint32Array, from: number, side: 1 | -1): boolean {
    if (!this.#found.add(lanes, from, this.#hash)) return false;
    const found = this.#found.size - 1;
    this.#sides.push(side);
    this.#checksums.push(this.#hash[0]!);
    this.#cursors.start(found, this.#hash);
    return true;
  }

  #isEmpty(): boolean {
    for (let symbol = 0; symbol < this.received; symbol++) if (!this.#residual.isEmpty(symbol)) return false;
    return true;
  }

  #fail(reason: (SketchError & { code: 'SKETCH_INCONSISTENT' })['reason']): never {
    this.#complete = false;
    this.#failure = { code: 'SKETCH_INCONSISTENT', reason };
    return throwSketchError(this.#failure);
  }
}
