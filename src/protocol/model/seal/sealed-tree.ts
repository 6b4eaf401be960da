/**
 * The format of tree.bin, which opens a sealed result: its list, and every leaf of its base with record and
 * salts. The result root is salted, so rows can be checked against a seal only with these bytes.
 * `verifyTable` and the commands `verify` and `receipt` all read them with {@link TreeReader}.
 *
 * tree.bin is a line that names the format, followed by frames, each a length of 4 bytes and a value in the
 * binary codec. The first frame has the list, and each further one has the next {@link FRAME_LEAVES} leaves.
 */

import { copyBytes, equalBytes, joinBytes, utf8 } from '../../../crypto/encoding/bytes.js';
import { bytes, type Codec, decode, encode, list, u32 } from '../../../crypto/encoding/encoding.js';
import { expectVersion } from '../../../crypto/encoding/versions.js';
import { rootOfLeaves } from '../../../crypto/merkle/layers.js';
import { hashEncodedLeaves, MAX_LEAF_BYTES, rowOf } from '../../../data/base/leaf.js';
import type { WireRecordFormat } from '../../../data/oprf/wire-record.js';
import { unlessRefused } from '../../../errors/error.js';
import { type Result, type ResultList, resultListCodec, type StoredRow } from '../outcome/result.js';
import { resultRoot } from '../outcome/result-tree.js';
import { resultRootOf, type Seal } from './seal.js';

const TREE_VERSION = 2;
const FORMAT_LINE = utf8(`concordat-tree ${TREE_VERSION}\n`);
/**
 * The number of leaves in every frame but the last. It is a power of two, so that a frame is a subtree of the
 * base.
 */
const FRAME_LEAVES = 4096;
/** The maximum length of a frame, which is enough for leaves of the greatest length. */
const MAX_FRAME_BYTES = 2 ** 29;

const leavesCodec = list(bytes(MAX_LEAF_BYTES, 'leaf'), FRAME_LEAVES, 'list of leaves');

/** Yields tree.bin in pieces. It reads the result's base meanwhile. */
export function* treeBytes({ base, list }: Result): Generator<Uint8Array> {
  // A program may overwrite or transfer the pieces that it gets.
  yield copyBytes(FORMAT_LINE);
  yield* frame(resultListCodec(base.format.schema), list);
  for (let from = 0; from < base.summary.leaves; from += FRAME_LEAVES) {
    yield* frame(leavesCodec, base.encodedLeaves(from, FRAME_LEAVES));
  }
}

function frame<T>(codec: Codec<T>, value: T): Uint8Array[] {
  const encoded = encode(codec, value);
  return [encode(u32, encoded.length), encoded];
}

/** The parts of a seal that bind its result. */
export type SealedRoots = Pick<Seal, 'root' | 'resolution' | 'base' | 'header' | 'totals'>;

/** The bytes of a tree, in a file or in memory. */
export interface TreeInput {
  /** The number of bytes that `read` has not returned yet. */
  readonly remaining: number;
  /** Returns the next `length` bytes, or fewer at the end. */
  read(length: number): Uint8Array;
}

/**
 * Reads the line with which a tree begins, and returns whether it is that of this format.
 * @throws `VERSION_UNSUPPORTED`
 */
export function readFormatLine(input: TreeInput): boolean {
  const line = input.read(FORMAT_LINE.length);
  const version = /^concordat-tree (\d+)/.exec(String.fromCharCode(...line))?.[1];
  expectVersion('concordat-tree', Number(version), TREE_VERSION);
  return equalBytes(line, FORMAT_LINE);
}

/**
 * Reads a tree from after its first line to its end, and checks it against a seal. Every method calls
 * `refuse` if it differs.
 */
export class TreeReader {
  readonly list: ResultList;

  constructor(
    private readonly format: WireRecordFormat,
    private readonly seal: SealedRoots,
    private readonly input: TreeInput,
    readonly refuse: () => never,
  ) {
    // A forged list of millions of short rows would exhaust the heap before any root is compared. Each item
    // of an honest list is one of the keys that the seal counts.
    const { unanimous, settled, disputed, unvouched } = seal.totals;
    const keys = unanimous + settled + disputed + unvouched;
    this.list = this.#frame(resultListCodec(format.schema, keys));

    const root = resultRoot({ base: { format, summary: seal.base }, list: this.list });
    if (!equalBytes(root, resultRootOf(seal))) this.refuse();
  }

  /** The number of keys that have no row, although some bank holds them. */
  get undecidedKeys(): number {
    return this.list.undecidedIds.length + this.list.undecidedRows.length;
  }

  /**
   * Yields the leaves of the base. They are well formed, but known to be the sealed ones only once the
   * generator ends.
   */
  *leaves(): Generator<{ readonly from: number; readonly leaves: Uint8Array[] }> {
    const { root, leaves: count } = this.seal.base;
    const subtrees: Uint8Array[] = [];
    for (let from = 0; from < count; from += FRAME_LEAVES) {
      const leaves = this.#frame(leavesCodec);
      if (leaves.length !== Math.min(FRAME_LEAVES, count - from)) this.refuse();
      subtrees.push(rootOfLeaves(hashEncodedLeaves(this.format, from, leaves) ?? this.refuse()));
      yield { from, leaves };
    }
    if (this.input.remaining > 0 || !equalBytes(rootOfLeaves(joinBytes(subtrees)), root)) this.refuse();
  }

  /**
   * Yields the rows that `storedRows` would, without a store. They too are the sealed ones only once the
   * generator ends.
   */
  *rows(): Generator<StoredRow> {
    for (const { from, leaves } of this.leaves()) {
      for (const [i, leaf] of leaves.entries()) {
        const row = rowOf(this.format, from + i, leaf);
        if (row && !row.isSuspended) yield row;
      }
    }
    yield* this.list.rows;
  }

  #frame<T>(codec: Codec<T>): T {
    const read = (length: number): Uint8Array =>
      length > Math.min(this.input.remaining, MAX_FRAME_BYTES) ? this.refuse() : this.input.read(length);
    const encoded = read(decode(u32, read(4)));
    return unlessRefused(() => decode(codec, encoded)) ?? this.refuse();
  }
}
