/**
 * The row exchange, in which each bank of a pair learns the other's rows. Only the rows that differ travel.
 *
 * 1. The bank with fewer rows, the **opener**, sends a short keyed hash of each of its rows, the row's **id**.
 * 2. The **responder** sends the **difference**: the ids that it lacks, as a bitmap, and the rows that the opener lacks.
 * 3. The opener sends the **rest**: the rows that the bitmap names.
 *
 * Nothing rests on the ids or on the other bank's honesty: each bank checks the rows that it has put together against
 * the other's commitment, whose sizes also bound every message.
 */

import { bitmapCodec, bitmapLength } from '../../../crypto/encoding/bitmap.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { compress } from '../../../crypto/encoding/compression.js';
import { decompress } from '../../../crypto/encoding/decompression.js';
import { Reader, Writer } from '../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { SIPHASH_KEY_LENGTH, sipHashBytes, sipHashKey } from '../../../crypto/hashes/siphash.js';
import { countOccurrences, takeOccurrence } from '../../../data/maps.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { otherSide, pick, type Side } from '../rows.js';
import { sortRows } from '../sort-rows.js';
import type { BothSides, SharedRow } from '../types.js';
import { commitRows, encodeRows, type RowCommitment, readColumns, writeColumns } from './row-codec.js';

/** The inputs of a {@link RowExchange}. */
export interface RowExchangeOptions {
  readonly rules: MatchingRules;
  /** The side of this bank. */
  readonly side: Side;
  /** This bank's rows, in canonical order. */
  readonly rows: readonly SharedRow[];
  /** The commitments of both banks. The caller has checked the other's `count` and `bytes` against its limits. */
  readonly commitments: BothSides<RowCommitment>;
  /** The seeds under which the banks have committed, as revealed. */
  readonly seeds: BothSides<Uint8Array>;
}

/** The outcome of one step. After `done` or `failed`, the exchange must get no more messages. */
export type ExchangeStep =
  /** The bank sends `send`, if there is one, and waits for the next message. */
  | { readonly type: 'waiting'; readonly send: Uint8Array | null }
  /** The other bank's rows, in canonical order, match its commitment. It still needs `send`, if there is one. */
  | { readonly type: 'done'; readonly send: Uint8Array | null; readonly rows: readonly SharedRow[] }
  /**
   * A message is invalid, or the rows are not those of the other bank's commitment. Between honest banks with n rows,
   * colliding ids cause a failure with a probability of about n²/2^64.
   */
  | { readonly type: 'failed'; readonly reason: 'malformed' | 'wrong-rows' };

const MALFORMED = { type: 'failed', reason: 'malformed' } as const;
const WRONG_ROWS = { type: 'failed', reason: 'wrong-rows' } as const;

/** The length of an id in bytes. */
const ID_BYTES = 8;

/** Returns an upper bound on the length of a message between banks with these commitments. */
export function maxExchangeMessageBytes({ first, second }: BothSides<RowCommitment>): number {
  return 2 * Math.max(first.bytes, second.bytes) + ID_BYTES * Math.max(first.count, second.count) + 64;
}

/**
 * One bank's side of a row exchange. The caller calls `start` once, and then `receive` with each of the other bank's
 * messages, once and in order. Neither throws on what the other bank sends. Banks with equal rows need no message.
 */
export class RowExchange {
  readonly #theirs: RowCommitment;
  readonly #isOpener: boolean;
  /** The responder's rows that the opener has too, once its ids have arrived. */
  #common: SharedRow[] | null = null;

  constructor(private readonly options: RowExchangeOptions) {
    const { side, commitments } = options;
    this.#theirs = commitments[otherSide(side)];
    this.#isOpener = side === (commitments.first.count <= commitments.second.count ? 'first' : 'second');
  }

  start(): ExchangeStep {
    const { rows, side, seeds, commitments } = this.options;
    // A bank that copies this bank's root, and then its seed, would claim the same rows without knowing them.
    if (equalBytes(seeds.first, seeds.second)) return WRONG_ROWS;
    if (commitments[side].bytes === this.#theirs.bytes && this.#areTheirs(rows))
      return { type: 'done', send: null, rows };
    return { type: 'waiting', send: this.#isOpener ? this.#ids() : null };
  }

  receive(message: Uint8Array): ExchangeStep {
    const step = unlessRefused(() => {
      if (this.#isOpener) return this.#onDifference(message);
      if (!this.#common) return this.#onIds(message);
      return this.#finish(this.#common, new Reader(decompress(message, this.#theirs.bytes)), null);
    });
    return step ?? MALFORMED;
  }

  /** Returns the concatenated ids of this bank's rows. Neither bank knew their key when it committed to its rows. */
  #ids(): Uint8Array {
    const { rules, rows, seeds } = this.options;
    const key = sipHashKey(hash('row-exchange', seeds.first, seeds.second).slice(0, SIPHASH_KEY_LENGTH));
    const encoded = encodeRows(rules, rows);
    const ids = new DataView(new ArrayBuffer(ID_BYTES * rows.length));
    const digest = new Uint32Array(4);
    for (let index = 0; index < rows.length; index++) {
      sipHashBytes(key, encoded.at(index), digest);
      ids.setUint32(ID_BYTES * index, digest[0]!, true);
      ids.setUint32(ID_BYTES * index + 4, digest[1]!, true);
    }
    return new Uint8Array(ids.buffer);
  }

  #onIds(message: Uint8Array): ExchangeStep {
    const { rules, rows } = this.options;
    const { count } = this.#theirs;
    if (message.length !== ID_BYTES * count) return MALFORMED;
    const { lacking, extra } = compareIds(this.#ids(), message);
    this.#common = without(rows, extra);
    const writer = new Writer();
    bitmapCodec(count).write(writer, lacking);
    writeColumns(writer, rules, pick(rows, extra));
    return { type: 'waiting', send: compress(writer.view()) };
  }

  #onDifference(message: Uint8Array): ExchangeStep {
    const { rules, rows } = this.options;
    const reader = new Reader(decompress(message, bitmapLength(rows.length) + this.#theirs.bytes));
    const lacking = bitmapCodec(rows.length).read(reader);
    const rest = new Writer();
    writeColumns(rest, rules, pick(rows, lacking));
    return this.#finish(without(rows, lacking), reader, compress(rest.view()));
  }

  /** Reads the rows that only the other bank has, and checks them with the common ones against its commitment. */
  #finish(common: readonly SharedRow[], reader: Reader, send: Uint8Array | null): ExchangeStep {
    const { rules } = this.options;
    const count = this.#theirs.count - common.length;
    // Each value takes at least a byte, so a short message cannot make this bank allocate many rows.
    if (count * rules.shared.length > reader.left) return MALFORMED;
    const unsorted = common.concat(readColumns(reader, rules, count));
    reader.finish();
    const rows = pick(unsorted, sortRows(unsorted, rules.shared).order);
    return this.#areTheirs(rows) ? { type: 'done', send, rows } : WRONG_ROWS;
  }

  #areTheirs(rows: readonly SharedRow[]): boolean {
    const { rules, side, seeds } = this.options;
    const { root, count, bytes } = commitRows(rules, rows, seeds[otherSide(side)]);
    return (
      equalBytes(root, this.#theirs.root) && count === this.#theirs.count && bytes === this.#theirs.bytes
    );
  }
}

/** Compares two multisets of ids. Returns the indexes of their ids that we lack, and of ours that they lack. */
function compareIds(ourIds: Uint8Array, theirIds: Uint8Array): { lacking: number[]; extra: number[] } {
  // The copies are aligned. The order of the bytes in a number does not matter, because ids are only tested for equality.
  const ours = new BigUint64Array(Uint8Array.from(ourIds).buffer);
  const theirs = new BigUint64Array(Uint8Array.from(theirIds).buffer);
  // Only our ids become keys, because a Byzantine bank could choose ids that collide in the map.
  const unpaired = countOccurrences(ours);
  const lacking = [...theirs.keys()].filter((index) => !takeOccurrence(unpaired, theirs[index]!));
  const extra = [...ours.keys()].filter((index) => takeOccurrence(unpaired, ours[index]!));
  return { lacking, extra };
}

function without(rows: readonly SharedRow[], indexes: readonly number[]): SharedRow[] {
  const skipped = new Set(indexes);
  return rows.filter((_, index) => !skipped.has(index));
}
