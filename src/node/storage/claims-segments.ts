/**
 * Encodes a bank's claims as a sequence of segments, for its files. The first segment names the
 * base and the removed rows, and each further one has about a megabyte of records. The claims of a first epoch are
 * the whole table, so they are never encoded as a whole.
 */

import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode, fixed, list, Reader, struct, u32, u53 } from '../../crypto/encoding/encoding.js';
import type { Base, BaseStore } from '../../data/base/base.js';
import type { Claims } from '../../data/base/claims.js';
import { OprfElementCache } from '../../data/oprf/element-cache.js';
import { MAX_WIRE_RECORD_BYTES, OPRF_ELEMENT_LENGTH } from '../../data/oprf/wire-record.js';
import { Dataset, entryOf } from '../../data/records/dataset.js';
import { decodeRecord, keyDigest } from '../../data/schema/record.js';
import type { Schema } from '../../data/schema/schema.js';

/** The number of bytes of records after which a segment ends. */
const SEGMENT_BYTES = 1 << 20;
/** In a segment, each record follows its length, which is big-endian in this many bytes. */
const LENGTH_BYTES = 3;

const headerCodec = struct({
  base: fixed(32, 'base'),
  records: u53,
  removed: list(u32, 2 ** 32 - 1, 'removed'),
});

/** Returns claims as they are, and a whole dataset as claims against the empty base. */
export const asClaims = (records: Dataset | Claims, { empty }: BaseStore): Claims =>
  records instanceof Dataset ? { base: empty, records, removed: new Uint32Array(0) } : records;

/** Yields the segments of claims. A record with OPRF outputs is followed by its two elements. */
export function* encodeClaims({ base, records, removed }: Claims): Iterable<Uint8Array> {
  yield encode(headerCodec, { base: base.summary.root, records: records.size, removed: [...removed] });
  const { store } = records;
  const buffer = new Uint8Array(SEGMENT_BYTES + LENGTH_BYTES + MAX_WIRE_RECORD_BYTES);
  let size = 0;
  for (const row of records.rows) {
    const start = size + LENGTH_BYTES;
    const end = store.write(row, buffer, start);
    const elements = store.oprfElements?.(row);
    if (elements) buffer.set(elements, end);
    size = end + (elements?.length ?? 0);
    for (let i = 0; i < LENGTH_BYTES; i++) buffer[start - 1 - i] = (size - start) >>> (8 * i);
    if (size < SEGMENT_BYTES) continue;
    yield buffer.slice(0, size);
    size = 0;
  }
  if (size > 0) yield buffer.slice(0, size);
}

/** Rebuilds claims from untrusted segments. */
export class ClaimsDecoder {
  readonly #builder: ReturnType<typeof Dataset.builder>;
  readonly #elements: OprfElementCache | null;
  #header: { readonly base: Base | null; readonly records: number; readonly removed: number[] } | null = null;
  /** The rows of the base that the records replace. */
  readonly #replaced = new Set<number>();
  #repeatsBase = false;

  /** @param oprfKey the OPRF public key, if the records come with their elements */
  constructor(
    private readonly schema: Schema,
    private readonly bases: BaseStore,
    oprfKey?: Uint8Array,
  ) {
    this.#builder = Dataset.builder(schema);
    this.#elements = oprfKey ? new OprfElementCache(oprfKey) : null;
  }

  /**
   * Takes the next segment.
   * @throws `EncodingError`, `ValueError` or `DATASET_DUPLICATE_KEY`
   */
  add(segment: Uint8Array): void {
    if (this.#header) {
      for (const reader = new Reader(segment); reader.left > 0; )
        this.#addRecord(reader.bytes(reader.uint(LENGTH_BYTES, 'record'), 'record'), this.#header.base);
      return;
    }
    const header = decode(headerCodec, segment);
    this.#header = { ...header, base: this.bases.get(header.base) };
  }

  /** Returns the claims, or null if records are missing, the store lacks the base, or the claims do not fit it. */
  end(): Claims | null {
    if (!this.#header?.base || this.#repeatsBase) return null;
    const { base, removed } = this.#header;
    const isRemovable = (number: number, i: number): boolean =>
      number > (removed[i - 1] ?? 0) && !this.#replaced.has(number) && base.row(number) !== null;
    const plain = this.#builder.end();
    if (plain.size !== this.#header.records || !removed.every(isRemovable)) return null;
    const records = this.#elements?.withOprfOutputs(plain) ?? plain;
    return { base, records, removed: Uint32Array.from(removed) };
  }

  #addRecord(record: Uint8Array, base: Base | null): void {
    const { schema } = this;
    const plain = this.#elements ? record.subarray(0, -2 * OPRF_ELEMENT_LENGTH) : record;
    const values = decodeRecord(schema, plain);
    this.#builder.add(values);
    const row = base?.summary.rows ? base.find(keyDigest(schema, values)) : null;
    if (row) this.#replaced.add(row.number);
    if (row && equalBytes(row.bytes, plain)) this.#repeatsBase = true;
    if (!this.#elements) return;
    const entry = entryOf(schema, plain);
    this.#elements.add(entry.keyDigest, record.subarray(plain.length, -OPRF_ELEMENT_LENGTH));
    this.#elements.add(entry.digest, record.subarray(-OPRF_ELEMENT_LENGTH));
  }
}

/**
 * Decodes the segments of claims without OPRF outputs. Returns null as {@link ClaimsDecoder.end} does.
 * @throws as {@link ClaimsDecoder.add} does
 */
export function decodeClaims(
  schema: Schema,
  bases: BaseStore,
  segments: Iterable<Uint8Array>,
): Claims | null {
  const decoder = new ClaimsDecoder(schema, bases);
  for (const segment of segments) decoder.add(segment);
  return decoder.end();
}
