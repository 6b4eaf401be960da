import { concatBytes, uint64 } from '../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { hash, hashEach } from '../../crypto/hashes/hash.js';
import { leafHashes } from '../../crypto/merkle/layers.js';
import { encodePartialRecord, recordDigest, writeRecord } from '../records/record.js';
import type { Schema } from '../schema/schema.js';
import type { Value } from '../schema/value.js';

/** A key of which nothing was decided. It is identified by its id, because not all banks know the key. */
export interface UndecidedKey {
  /** The key's id in the conflict table, 8 bytes. */
  readonly id: Uint8Array;
  /** Whether at most f banks hold the key. Otherwise it is disputed. */
  readonly unvouched: boolean;
}

/**
 * The data, besides the rows, from which the result tree (the Merkle tree under the result root) is built. It
 * is as confidential as the rows, because it allows testing guesses of them.
 */
export interface TreeOpening {
  /** The secret from which the salt of each leaf is derived, 32 bytes. */
  readonly secret: Uint8Array;
  /** The SipHash key of key ids, 16 bytes. */
  readonly idKey: Uint8Array;
  /** The undecided keys, in ascending order of id. */
  readonly undecided: readonly UndecidedKey[];
  /** The hash of the totals and opened statistics, 32 bytes. Its salt cannot be derived from `secret`. */
  readonly statisticsRoot: Uint8Array;
  /** The effect of overrides. It is omitted if they decided nothing. */
  readonly overridden?: {
    /** The index (from 0) of each overridden row, with the number of its override. */
    readonly rows: readonly (readonly [number, number])[];
    /** The number of keys that overrides declared absent. */
    readonly absent: number;
  };
}

/** A row as the result tree stores it: its key digest and its {@link rowDigest}. */
export interface TreeRow {
  readonly keyDigest: Uint8Array;
  readonly digest: Uint8Array;
}

/**
 * The kinds of leaves, as the first byte of an entry. The tree has one head, the rows, the undecided keys and
 * one statistics leaf, in this order.
 */
export const LEAF = { head: 0, row: 1, undecided: 2, statistics: 3 } as const;

/**
 * The preimage of a leaf hash. It includes its own index and the tree size, because a Merkle root alone binds
 * neither.
 */
export interface TreeEntry {
  readonly kind: number;
  readonly index: number;
  readonly size: number;
  /**
   * The identifier of the leaf, padded with zeros to 32 bytes: a row's key digest, or an undecided key's id.
   * The head leaf instead stores the SipHash key of key ids, the number of rows and the number of keys that
   * overrides declared absent.
   */
  readonly name: Uint8Array;
  /** The commitment to the leaf's content under its own salt, which also makes the leaf hash unguessable. */
  readonly commitment: Uint8Array;
}

/** The length of an encoded {@link TreeEntry}: 1 + 4 + 4 + 32 + 32 bytes, with big-endian numbers. */
export const ENTRY_LENGTH = 73;

const numberAt = (bytes: Uint8Array, at: number): number =>
  new DataView(bytes.buffer, bytes.byteOffset).getUint32(at);

function writeNumber(number: number, memory: Uint8Array, at: number): number {
  for (let i = 0; i < 4; i++) memory[at + i] = number >>> (24 - 8 * i);
  return at + 4;
}

/** Decodes an entry of {@link ENTRY_LENGTH} bytes. */
export const readEntry = (bytes: Uint8Array): TreeEntry => ({
  kind: bytes[0]!,
  index: numberAt(bytes, 1),
  size: numberAt(bytes, 5),
  name: bytes.subarray(9, 41),
  commitment: bytes.subarray(41),
});

/** Decodes the `name` of the head entry. */
export const readHead = ({ name }: TreeEntry): { idKey: Uint8Array; rows: number; absent: number } => ({
  idKey: name.subarray(0, 16),
  rows: numberAt(name, 16),
  absent: numberAt(name, 20),
});

/**
 * Returns the salted hash of a leaf's content, which is the `commitment` of its {@link TreeEntry}.
 * @param salt exactly 32 bytes, which the caller must check
 */
export const leafCommitment = (salt: Uint8Array, content: Uint8Array): Uint8Array =>
  hash('result-leaf', concatBytes(salt, content));

/**
 * Returns the content of an undecided key's leaf: one byte, 0 for an unvouched key and 1 for a disputed one.
 */
export const classContent = (unvouched: boolean): Uint8Array => Uint8Array.of(unvouched ? 0 : 1);

/**
 * Returns the digest of a row, 32 bytes, which depends only on its values. This is the record digest if the
 * values form a valid record. A row with an undecided field, or one whose fields come from several versions
 * and together exceed the size limit of a record, is hashed in a separate domain instead.
 * @throws `ValueError`
 */
export function rowDigest(schema: Schema, values: readonly (Value | undefined)[]): Uint8Array {
  const record = values.includes(undefined)
    ? null
    : unlessRefused(() => writeRecord(schema, values as Value[]));
  return record
    ? recordDigest(schema, record)
    : hash('result-row', schema.digest, encodePartialRecord(schema, values));
}

/**
 * Returns the content of a row's leaf: its {@link rowDigest}, followed by the number of its override if it
 * has one. An overridden row therefore cannot pass for one on which the banks' datasets agree.
 */
export const rowContent = (digest: Uint8Array, override: number | undefined): Uint8Array =>
  override === undefined ? digest : concatBytes(digest, uint64(override));

const EMPTY = new Uint8Array(0);
const hashAt = (hashes: Uint8Array, index: number): Uint8Array =>
  hashes.subarray(32 * index, 32 * index + 32);

/**
 * The leaves of the result tree. Their RFC 9162 Merkle root is the result root. The class keeps 64 bytes for
 * each leaf.
 */
export class ResultLeaves {
  readonly size: number;
  readonly #salts: Uint8Array;
  readonly #commitments: Uint8Array;
  /** The override numbers, by row index. */
  readonly overrides: ReadonlyMap<number, number>;

  /** @param rows the rows in key-digest order */
  constructor(
    private readonly opening: TreeOpening,
    private readonly rows: readonly TreeRow[],
  ) {
    this.overrides = new Map(opening.overridden?.rows);
    this.size = rows.length + opening.undecided.length + 2;
    this.#salts = new Uint8Array(32 * this.size);
    this.#commitments = new Uint8Array(32 * this.size);
    hashEach('result-salt', [opening.secret], this.size, writeNumber, this.#salts);
    const salted = (index: number, memory: Uint8Array, at: number): number => {
      const { content } = this.#leaf(index);
      memory.set(this.salt(index), at);
      memory.set(content, at + 32);
      return at + 32 + content.length;
    };
    hashEach('result-leaf', [], this.size, salted, this.#commitments);
  }

  /** Returns the salt of one leaf, which opens its commitment and reveals nothing about other salts. */
  salt(index: number): Uint8Array {
    return hashAt(this.#salts, index);
  }

  /** Returns the encoded {@link TreeEntry} of a leaf. */
  entry(index: number): Uint8Array {
    const bytes = new Uint8Array(ENTRY_LENGTH);
    this.#write(index, bytes, 0);
    return bytes;
  }

  /** Returns the concatenated hashes of all leaves. */
  hashes(): Uint8Array {
    return leafHashes(this.size, (index, memory, at) => this.#write(index, memory, at));
  }

  #write(index: number, memory: Uint8Array, at: number): number {
    const { kind, name } = this.#leaf(index);
    memory[at] = kind;
    writeNumber(index, memory, at + 1);
    writeNumber(this.size, memory, at + 5);
    if (name.length < 32) memory.fill(0, at + 9, at + 41);
    memory.set(name, at + 9);
    memory.set(hashAt(this.#commitments, index), at + 41);
    return at + ENTRY_LENGTH;
  }

  #leaf(index: number): { kind: number; name: Uint8Array; content: Uint8Array } {
    const { rows, opening } = this;
    if (index === 0) {
      const name = concatBytes(opening.idKey, new Uint8Array(12));
      writeNumber(rows.length, name, 16);
      writeNumber(opening.overridden?.absent ?? 0, name, 20);
      return { kind: LEAF.head, name, content: EMPTY };
    }
    const row = rows[index - 1];
    if (row)
      return {
        kind: LEAF.row,
        name: row.keyDigest,
        content: rowContent(row.digest, this.overrides.get(index - 1)),
      };
    const key = opening.undecided[index - 1 - rows.length];
    if (key) return { kind: LEAF.undecided, name: key.id, content: classContent(key.unvouched) };
    return { kind: LEAF.statistics, name: EMPTY, content: opening.statisticsRoot };
  }
}
