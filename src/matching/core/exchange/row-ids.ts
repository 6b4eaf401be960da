/** The 8-byte ids by which two banks find their equal rows, and the sample by which they choose the fields in an id. */

import { utf8 } from '../../../crypto/encoding/bytes.js';
import { encode } from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import {
  SIPHASH_KEY_LENGTH,
  sipHash128,
  sipHashBytes,
  sipHashKey,
  sipHashLanes,
} from '../../../crypto/hashes/siphash.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { Sketch } from '../../../data/sketch/sketch.js';
import { SketchItems } from '../../../data/sketch/sketch-items.js';
import type { ItemHasher } from '../../../data/sketch/sketch-key.js';
import { MAX_SKETCH_SYMBOLS } from '../../../data/sketch/sketch-symbols.js';
import type { BothSides, SharedRow } from '../types.js';
import { encodeRows, PackedBytes, sharedRowCodec } from './row-codec.js';

/** The length of an id in bytes. */
export const ID_BYTES = 8;

/** The SipHash keys of one exchange. Neither bank knows them before it has committed to its rows and its seed. */
export class ExchangeKeys implements ItemHasher {
  readonly width = ID_BYTES / 4;
  readonly ids: Uint8Array;
  readonly #check: Uint32Array;

  constructor({ first, second }: BothSides<Uint8Array>) {
    const derive = (label: string) =>
      hash('row-exchange', first, second, utf8(label)).slice(0, SIPHASH_KEY_LENGTH);
    this.ids = derive('ids');
    this.#check = sipHashKey(derive('check'));
  }

  hashItem(lanes: Uint32Array, from: number, out: Uint32Array): void {
    sipHashLanes(this.#check, lanes, from, this.width, out);
  }
}

const viewOf = (bytes: Uint8Array) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** Returns the concatenated keyed hashes of the rows without `columns`, each as long as an id. */
function hashRows(
  rules: MatchingRules,
  keys: ExchangeKeys,
  rows: readonly SharedRow[],
  columns: readonly number[],
): Uint8Array {
  const codec = sharedRowCodec(
    rules,
    rules.shared.filter((field) => !columns.includes(field)),
  );
  const hashes = new Uint8Array(ID_BYTES * rows.length);
  const encoded =
    columns.length === 0
      ? encodeRows(rules, rows)
      : PackedBytes.of(rows.length, (writer, index) => codec.write(writer, rows[index]!));
  const key = sipHashKey(keys.ids);
  const view = viewOf(hashes);
  const digest = new Uint32Array(4);
  for (let index = 0; index < rows.length; index++) {
    sipHashBytes(key, encoded.at(index), digest);
    view.setUint32(ID_BYTES * index, digest[0]!, true);
    view.setUint32(ID_BYTES * index + 4, digest[1]!, true);
  }
  return hashes;
}

/** Compares id number `i` of `a` with id number `j` of `b`. */
const compareIds = (a: DataView, i: number, b: DataView, j: number): number =>
  a.getUint32(ID_BYTES * i) - b.getUint32(ID_BYTES * j) ||
  a.getUint32(ID_BYTES * i + 4) - b.getUint32(ID_BYTES * j + 4);

/**
 * The ids of a list of rows. An id is the keyed hash of all shared fields but the **columns**. Rows are a multiset,
 * so the number of earlier rows with the same hash is added to it.
 */
export class RowIds {
  /** The ids, concatenated in the order of the rows. */
  readonly bytes: Uint8Array;
  /** The indexes of the rows, in the order of their ids. */
  readonly #order: number[];
  #sketch: Sketch<ItemHasher> | undefined;

  constructor(
    rules: MatchingRules,
    private readonly keys: ExchangeKeys,
    rows: readonly SharedRow[],
    readonly columns: number[],
  ) {
    this.bytes = hashRows(rules, keys, rows, columns);
    const hashes = viewOf(this.bytes.slice());
    const ids = viewOf(this.bytes);
    // The sort is stable, so rows with the same hash follow one another in their own order.
    // A native sort by the leading bits, with the index below them, leaves little for the comparisons to do.
    const leading = new Float64Array(rows.length)
      .map((_, index) => (hashes.getUint32(ID_BYTES * index) >>> 4) * 2 ** 25 + index)
      .sort();
    const order = rows
      .map((_, at) => (leading[at]! % 2 ** 25) | 0)
      .sort((a, b) => compareIds(hashes, a, hashes, b));
    for (let at = 1; at < order.length; at++) {
      const earlier = order[at - 1]!;
      if (compareIds(hashes, earlier, hashes, order[at]!) === 0)
        ids.setBigUint64(ID_BYTES * order[at]!, ids.getBigUint64(ID_BYTES * earlier) + 1n);
    }
    this.#order = order;
  }

  /** Returns the index of the row with each of these concatenated ids, or undefined if no row has it. */
  find(bytes: Uint8Array): (number | undefined)[] {
    const own = viewOf(this.bytes);
    const wanted = viewOf(bytes);
    return Array.from({ length: bytes.length / ID_BYTES }, (_, i) => {
      for (let low = 0, high = this.#order.length; low < high; ) {
        const middle = (low + high) >>> 1;
        const difference = compareIds(own, this.#order[middle]!, wanted, i);
        if (difference === 0) return this.#order[middle];
        if (difference < 0) low = middle + 1;
        else high = middle;
      }
      return undefined;
    });
  }

  /** The rateless sketch of the ids. */
  get sketch(): Sketch<ItemHasher> {
    this.#sketch ??= new Sketch(SketchItems.fromJoined<ItemHasher>(this.keys, this.bytes));
    // Each extension is a pass over all ids, so the first one computes the symbols that a usual day needs.
    this.#sketch.first(Math.min(this.#order.length >>> 3, MAX_SKETCH_SYMBOLS));
    return this.#sketch;
  }

  /** Returns the indexes of all rows but `except`, in the order of their ids, which both banks know. */
  inOrder(except: Iterable<number>): number[] {
    const skipped = new Set(except);
    return this.#order.filter((index) => !skipped.has(index));
  }
}

/** Returns the shared fields by which the first pass does not pair rows. Only these can become columns. */
export function looseFields({ passes: [pass], shared, amount }: MatchingRules): number[] {
  if (!pass) return [];
  const pairing =
    pass.type === 'key'
      ? pass.key
      : [...pass.equal, ...(pass.window.some(({ field }) => field === amount) ? [] : [amount])];
  return shared.filter((field) => !pairing.includes(field));
}

/** A row in a sample. */
export interface SampledRow {
  /** The prefix of its id without the loose fields. */
  readonly prefix: number;
  /** One byte of the hash of each loose field. */
  readonly fingerprints: Uint8Array;
}

/** Returns the first four bytes of each row's id without the loose fields. Repeated rows share them. */
function prefixesOf(rules: MatchingRules, keys: ExchangeKeys, rows: readonly SharedRow[]): Uint32Array {
  const hashes = viewOf(hashRows(rules, keys, rows, looseFields(rules)));
  return new Uint32Array(rows.length).map((_, index) => hashes.getUint32(ID_BYTES * index));
}

function fingerprintsOf(rules: MatchingRules, keys: ExchangeKeys, row: SharedRow): Uint8Array {
  return Uint8Array.from(
    looseFields(rules),
    (field) => sipHash128(keys.ids, encode(sharedRowCodec(rules, [field]), row))[0]!,
  );
}

/** Returns a sample of `size` evenly spaced rows. */
export function sampleRows(
  rules: MatchingRules,
  keys: ExchangeKeys,
  rows: readonly SharedRow[],
  size: number,
): SampledRow[] {
  const picked = Array.from({ length: size }, (_, i) => rows[Math.floor((i * rows.length) / size)]!);
  const prefixes = prefixesOf(rules, keys, picked);
  return picked.map((row, i) => ({ prefix: prefixes[i]!, fingerprints: fingerprintsOf(rules, keys, row) }));
}

/**
 * Compares the other bank's sample with `rows`. For each sampled row it returns the loose fields in which its
 * counterpart differs, or null if it has none. A row with several candidates tells nothing, and is left out.
 */
export function compareSample(
  rules: MatchingRules,
  keys: ExchangeKeys,
  rows: readonly SharedRow[],
  sample: readonly SampledRow[],
): (number[] | null)[] {
  const loose = looseFields(rules);
  const prefixes = prefixesOf(rules, keys, rows);
  const candidates = new Map(sample.map(({ prefix }) => [prefix, [] as SharedRow[]]));
  for (const [index, row] of rows.entries()) candidates.get(prefixes[index]!)?.push(row);
  return sample
    .filter(({ prefix }) => candidates.get(prefix)!.length <= 1)
    .map(({ prefix, fingerprints }) => {
      const [row] = candidates.get(prefix)!;
      if (!row) return null;
      const own = fingerprintsOf(rules, keys, row);
      return loose.filter((_, i) => own[i] !== fingerprints[i]);
    });
}
