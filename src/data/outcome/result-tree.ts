import { concatBytes, uint64 } from '../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { hash, hashEach } from '../../crypto/hashes/hash.js';
import { leafHashes } from '../../crypto/merkle/merkle-layers.js';
import { encodePartialRecord, recordDigest, writeRecord } from '../records/record.js';
import type { Schema } from '../schema/schema.js';
import type { Value } from '../schema/value.js';

/** A key of which nothing was decided. Not all banks know it, so it goes by its id. */
export interface UndecidedKey {
  /** Its id in the conflict table, 8 bytes. */
  readonly id: Uint8Array;
  /** Whether f banks or fewer hold it; else it is disputed. */
  readonly unvouched: boolean;
}

/** What the tree of a result is built from, besides its rows. As confidential as they are: it lets guesses of them be tested. */
export interface TreeOpening {
  /** From which the salt of each leaf follows, 32 bytes. */
  readonly secret: Uint8Array;
  /** The SipHash key of key ids, 16 bytes. */
  readonly idKey: Uint8Array;
  /** In the order of their ids. */
  readonly undecided: readonly UndecidedKey[];
  /** Totals and opened statistics, under a salt that does not follow from `secret`; 32 bytes. */
  readonly statisticsRoot: Uint8Array;
  /** What overrides decided; left out where they decided nothing. */
  readonly overridden?: {
    /** Of each such row its place among the rows, from 0, and the number of its override. */
    readonly rows: readonly (readonly [number, number])[];
    /** How many keys they made absent. */
    readonly absent: number;
  };
}

/** A row as the tree has it: the digest of its key, and its {@link rowDigest}. */
export interface TreeRow {
  readonly keyDigest: Uint8Array;
  readonly digest: Uint8Array;
}

/** The first byte of an entry. The tree has one head, the rows, the undecided keys and one leaf of statistics, in this order. */
export const LEAF = { head: 0, row: 1, undecided: 2, statistics: 3 } as const;

/** What a leaf is the hash of. It states its own place, since a Merkle root alone binds neither index nor size. */
export interface TreeEntry {
  readonly kind: number;
  readonly index: number;
  readonly size: number;
  /** 32 bytes, filled with zeros: a key digest; an id; of the head the key of ids, and the numbers of rows and of keys which overrides made absent. */
  readonly name: Uint8Array;
  /** To the content, under the leaf's own salt. It makes the hash of the leaf unguessable too. */
  readonly commitment: Uint8Array;
}

/** Bytes of an entry: 1, 4, 4, 32 and 32, numbers big-endian. */
export const ENTRY_LENGTH = 73;

const numberAt = (bytes: Uint8Array, at: number): number =>
  new DataView(bytes.buffer, bytes.byteOffset).getUint32(at);

function writeNumber(number: number, memory: Uint8Array, at: number): number {
  for (let i = 0; i < 4; i++) memory[at + i] = number >>> (24 - 8 * i);
  return at + 4;
}

/** The parts of {@link ENTRY_LENGTH} bytes. */
export const readEntry = (bytes: Uint8Array): TreeEntry => ({
  kind: bytes[0]!,
  index: numberAt(bytes, 1),
  size: numberAt(bytes, 5),
  name: bytes.subarray(9, 41),
  commitment: bytes.subarray(41),
});

/** What the head says. */
export const readHead = ({ name }: TreeEntry): { idKey: Uint8Array; rows: number; absent: number } => ({
  idKey: name.subarray(0, 16),
  rows: numberAt(name, 16),
  absent: numberAt(name, 20),
});

/** The commitment in an entry. @param salt 32 bytes: the caller has measured them */
export const leafCommitment = (salt: Uint8Array, content: Uint8Array): Uint8Array =>
  hash('result-leaf', concatBytes(salt, content));

/** The content of an undecided key's leaf. */
export const classContent = (unvouched: boolean): Uint8Array => Uint8Array.of(unvouched ? 0 : 1);

/**
 * The content of a row's leaf, 32 bytes: its record digest where it is a record. It is none with an undecided field, or where
 * fields of several versions together are too long. It follows from the values alone, however they were decided.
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

/** A {@link rowDigest}, and after it the number of the override that had a part in the row: it cannot pass for what the books agree on. */
export const rowContent = (digest: Uint8Array, override: number | undefined): Uint8Array =>
  override === undefined ? digest : concatBytes(digest, uint64(override));

const EMPTY = new Uint8Array(0);
const hashAt = (hashes: Uint8Array, index: number): Uint8Array =>
  hashes.subarray(32 * index, 32 * index + 32);

/** The leaves of a result: the root of RFC 9162 over them is the result root. Keeps 64 bytes a leaf. */
export class ResultLeaves {
  readonly size: number;
  readonly #salts: Uint8Array;
  readonly #commitments: Uint8Array;
  /** Numbers of overrides, by the place of their row among the rows. */
  readonly overrides: ReadonlyMap<number, number>;

  /** @param rows in key-digest order */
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

  /** Opens one commitment, and tells nothing of another salt. */
  salt(index: number): Uint8Array {
    return hashAt(this.#salts, index);
  }

  /** The bytes of a {@link TreeEntry}. */
  entry(index: number): Uint8Array {
    const bytes = new Uint8Array(ENTRY_LENGTH);
    this.#write(index, bytes, 0);
    return bytes;
  }

  /** Of all leaves, one after the other. */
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
