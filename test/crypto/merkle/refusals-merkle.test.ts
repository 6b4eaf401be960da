// Proofs that leaves are in a Merkle tree, against claims that are wrong in each way they can be.
import { concatBytes, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { type Inclusion, leafHash, MerkleTree, verifyInclusion } from '../../../src/crypto/merkle/merkle.js';
import { about, describeVerifier, each, flip, holds, junk, otherLengths } from '../fixtures/refusals.js';

const data = Array.from({ length: 13 }, (_, i) => utf8(`leaf ${i}`));
const leaves = data.map(leafHash);
const treeOf = (size: number) => new MerkleTree(leaves.slice(0, size));
const tree = treeOf(11);
const other = new MerkleTree(leaves.with(3, leafHash(utf8('another'))).slice(0, 11));
const empty = new MerkleTree([]).root;
const node = (left: Uint8Array, right: Uint8Array) => new MerkleTree([left, right]).root;

/** Numbers that are no index and no size of anything. */
const NO_NUMBERS = [-1, 0.5, Number.NaN, Number.POSITIVE_INFINITY, 2 ** 53, '3', 3n];
const notCurves = {
  canonical: 'a hash has one form, its bytes',
  curve: 'hashes are not points',
  subgroup: 'hashes are not points',
} as const;

const claim: Inclusion = { index: 3, size: 11, leaf: leaves[3]!, proof: tree.proof(3), root: tree.root };
const included = (over: Partial<Inclusion>) => holds(() => verifyInclusion({ ...claim, ...over }));
const { proof } = claim;
describeVerifier('merkle.verifyInclusion', {
  accepts: {
    'a leaf': () => included({}),
    'the last leaf, whose path is shorter': () =>
      included({ index: 10, leaf: leaves[10]!, proof: tree.proof(10) }),
  },
  refuses: {
    type: {
      ...about(
        'index',
        junk((index) => included({ index }), ...NO_NUMBERS),
      ),
      ...about(
        'size',
        junk((size) => included({ size }), ...NO_NUMBERS),
      ),
      ...about(
        'leaf',
        junk((leaf) => included({ leaf }), [...claim.leaf]),
      ),
      ...about(
        'root',
        junk((root) => included({ root }), [...claim.root]),
      ),
      ...about(
        'proof',
        junk((list) => included({ proof: list })),
      ),
      ...about(
        'sibling',
        junk((sibling) => included({ proof: proof.with(1, sibling) })),
      ),
      'holes for siblings': () => included({ proof: new Array(proof.length) }),
    },
    length: {
      ...about(
        'leaf',
        each(otherLengths(claim.leaf), (leaf) => included({ leaf })),
      ),
      ...about(
        'root',
        each(otherLengths(claim.root), (root) => included({ root })),
      ),
      ...about(
        'sibling',
        each(otherLengths(proof[0]!), (sibling) => included({ proof: proof.with(0, sibling) })),
      ),
    },
    neutral: {
      'the root with no proof': () => included({ leaf: claim.root, proof: [] }),
      'an absent leaf with no proof': () => included({ leaf: leaves[12]!, proof: [] }),
      'an absent leaf as the only one': () => included({ leaf: leaves[12]!, proof: [], index: 0, size: 1 }),
      'something in the empty tree': () =>
        included({ index: 0, size: 0, leaf: empty, proof: [], root: empty }),
    },
    binding: {
      'another leaf': () => included({ leaf: leaves[4]! }),
      'another root': () => included({ root: other.root }),
      'the path of another leaf': () => included({ proof: tree.proof(4) }),
      'the path in another tree': () => included({ proof: treeOf(12).proof(3) }),
      'a bit of a sibling': () => included({ proof: proof.with(2, flip(proof[2]!, 31, 0x80)) }),
    },
    domain: {
      // 0x00 before leaves and 0x01 before nodes: neither passes for the other.
      'the bytes of a node as data': () =>
        included({
          index: 1,
          size: 6,
          leaf: leafHash(concatBytes(leaves[2]!, leaves[3]!)),
          proof: proof.slice(1),
        }),
      'a node for a leaf': () => included({ leaf: node(leaves[2]!, leaves[3]!), proof: proof.slice(1) }),
      'data for its hash': () => included({ leaf: hash('record', data[3]!) }),
    },
    order: {
      'siblings exchanged': () => included({ proof: proof.with(0, proof[1]!).with(1, proof[0]!) }),
      'from the root down': () => included({ proof: proof.toReversed() }),
    },
    place: {
      ...Object.fromEntries(
        leaves
          .slice(0, 11)
          .flatMap((_, index) => (index === 3 ? [] : [[`index ${index}`, () => included({ index })]])),
      ),
      'an index at the size': () => included({ index: 11 }),
      'a size under which the path is shorter': () => included({ size: 8 }),
      'a size under which it is longer': () => included({ size: 17 }),
      'a sibling fewer': () => included({ proof: proof.slice(1) }),
      'a sibling more': () => included({ proof: [...proof, proof[0]!] }),
      'a sibling before': () => included({ proof: [proof[0]!, ...proof] }),
    },
  },
  without: notCurves,
});
