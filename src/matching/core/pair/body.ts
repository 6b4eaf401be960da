/**
 * The body of a pair result: a salted Merkle tree (RFC 6962) with one leaf for each match that reconciles its rows.
 *
 * A path in an ordinary tree shows roughly how many leaves there are, and the rank of its own. This tree therefore
 * always has 2^24 positions. The matches fill one subtree at a pseudo-random place, and every subtree beside it is
 * replaced by a pseudo-random filler, so its cost depends only on the number of matches.
 */

import { joinBytes, uint64 } from '../../../crypto/encoding/bytes.js';
import { type Codec, list, oneOf, restricted, struct } from '../../../crypto/encoding/encoding.js';
import { hash, hashEach } from '../../../crypto/hashes/hash.js';
import type { WriteMessage } from '../../../crypto/hashes/sha256.js';
import { leafHash, nodeHash } from '../../../crypto/merkle/layers.js';
import { HASH_LENGTH, MerkleTree } from '../../../crypto/merkle/merkle.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { PackedBytes, sharedRowCodec } from '../exchange/row-codec.js';
import { leavesOf } from '../matcher/candidates.js';
import { mapSides, pick } from '../rows.js';
import type { BothSides, MatchKind, PairOutcome, SharedRow } from '../types.js';

/** The length of every path. */
export const BODY_DEPTH = 24;

/** The number of positions, and so the most rows that any limit can allow. */
export const BODY_SIZE = 2 ** BODY_DEPTH;

const kindCodec = oneOf(['exact', 'within-tolerance', 'grouped', 'manual'] as const, 'kind');

/** A match that reconciles its rows, with the rows themselves, in the first bank's orientation. */
export interface ReconciledMatch extends BothSides<readonly SharedRow[]> {
  readonly kind: Exclude<MatchKind, 'with-differences'>;
}

/** Returns the codec of a leaf's content. */
export function reconciledMatchCodec(rules: MatchingRules): Codec<ReconciledMatch> {
  const rows = restricted(list(sharedRowCodec(rules), BODY_SIZE, 'rows'), 'rows', ({ length }) => length > 0);
  return struct<ReconciledMatch>({ kind: kindCodec, first: rows, second: rows });
}

/** Returns the content of each leaf, as {@link reconciledMatchCodec} has it. */
export function leafContents(
  rules: MatchingRules,
  outcome: Pick<PairOutcome, 'rows' | 'matches'>,
): PackedBytes {
  const codec = reconciledMatchCodec(rules);
  const matches = Array.from(leavesOf(outcome.matches), ([, match]) => match);
  return PackedBytes.of(matches.length, (writer, at) => {
    const match = matches[at]!;
    const rows = mapSides((side) =>
      pick(
        outcome.rows[side],
        match[side].toSorted((a, b) => a - b),
      ),
    );
    codec.write(writer, { kind: match.kind as ReconciledMatch['kind'], ...rows });
  });
}

/** Returns the hash of a leaf, from its salt of 32 bytes and its content. */
export const saltedLeaf = (salt: Uint8Array, content: Uint8Array): Uint8Array =>
  leafHash(joinBytes([salt, content]));

/** The proof of one leaf, for `verifyInclusion` with the size {@link BODY_SIZE}. */
export interface BodyProof {
  readonly salt: Uint8Array;
  readonly position: number;
  readonly path: readonly Uint8Array[];
}

/** The tree of one pair result. */
export class BodyTree {
  readonly root: Uint8Array;
  readonly #key: Uint8Array;
  /** Match i is at position i XOR this mask. */
  readonly #mask: number;
  readonly #subtree: MerkleTree;
  /** The siblings from the subtree up to the root. */
  readonly #fillers: Uint8Array[] = [];

  /**
   * @param key 32 secret bytes, from which all salts and fillers derive
   * @param contents the result of {@link leafContents}
   */
  constructor(key: Uint8Array, contents: PackedBytes) {
    this.#key = key;
    this.#mask = this.#derive(2 * BODY_SIZE).reduce((mask, byte) => (256 * mask + byte) % BODY_SIZE, 0);
    let height = 0;
    while (2 ** height < contents.length) height++;
    const width = 2 ** height;
    const indexAt = (position: number): number => (position ^ this.#mask) % width;
    // A position without a match keeps its salt as its hash.
    const leaves = this.#deriveEach(width, indexAt);
    for (let index = 0; index < contents.length; index++) {
      const slot = HASH_LENGTH * indexAt(index);
      leaves.set(saltedLeaf(leaves.subarray(slot, slot + HASH_LENGTH), contents.at(index)), slot);
    }
    this.#subtree = new MerkleTree(leaves);
    let node = this.#subtree.root;
    // Nobody can have a receipt from an empty tree, so one filler stands for all of it.
    for (; height < BODY_DEPTH && contents.length > 0; height++) {
      const filler = this.#derive(BODY_SIZE + height);
      this.#fillers.push(filler);
      node = (this.#mask >> height) & 1 ? nodeHash(filler, node) : nodeHash(node, filler);
    }
    this.root = node;
  }

  /** Returns the proof of the leaf with `contents[index]`. */
  proof(index: number): BodyProof {
    const position = index ^ this.#mask;
    const path = [...this.#subtree.proof(position % this.#subtree.size), ...this.#fillers];
    return { salt: this.#derive(index), position, path };
  }

  #derive(label: number): Uint8Array {
    return hash('pair-body', this.#key, uint64(label));
  }

  /** Returns what `#derive` gives for `count` labels, concatenated. */
  #deriveEach(count: number, labelAt: (index: number) => number): Uint8Array {
    const derived = new Uint8Array(HASH_LENGTH * count);
    const writeLabel: WriteMessage = (index, memory, at) => {
      const label = labelAt(index);
      for (let i = 0; i < 8; i++) memory[at + i] = i < 4 ? 0 : label >>> (8 * (7 - i));
      return at + 8;
    };
    hashEach('pair-body', [this.#key], count, writeLabel, derived);
    return derived;
  }
}
