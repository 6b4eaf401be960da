import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { MerkleTree } from '../../../src/crypto/merkle/merkle.js';
import { leaves, openReveal } from '../../../src/crypto/slices/open.js';
import { Dispersal, type DispersalShape, deal, open } from '../../../src/crypto/slices/slices.js';
import { type CheckResult, choices } from './lists.js';

/**
 * Checks that a reveal opens only to the payload that every k slices give, and that an honest dealer's reveal does open.
 *
 * The dealer encrypts two payloads under two keys. It shares the first key, and commits to the fragment of either
 * ciphertext at each index. A bank is then shown either key, with k fragments of either ciphertext at any indices.
 * That includes every reveal that the bank completes with its own fragment. The model runs the real cryptography.
 *
 * @param opener the rule under test
 */
export function checkReveals(shape: DispersalShape, opener = openReveal): CheckResult {
  const context = new Uint8Array(1);
  const dealings = [0, 1].map((byte) =>
    deal({ ...shape, context, payload: new Uint8Array(20).fill(byte), entropy: new Uint8Array(32) }),
  );
  const honest = dealings[0]!;
  const { binding } = Dispersal.accept(honest.header, context, shape, honest.header.length);
  const subsets = [...choices([false, true], shape.n)]
    .map((flags) => [...flags.keys()].filter((index) => flags[index]))
    .filter((indices) => indices.length === shape.k);
  const reveals = subsets.flatMap((indices) =>
    [...choices([0, 1], shape.k + 1)].map(([key, ...sources]) => ({
      name: `key ${key} with ${sources.join('')} at ${indices.join('')}`,
      isTrue: key === 0 && !sources.includes(1),
      secret: dealings[key!]!.secret,
      fragments: indices.map((index, i) => dealings[sources[i]!]!.slices[index]!),
    })),
  );
  let cases = 0;
  for (const committed of choices([0, 1], shape.n)) {
    const fragments = committed.map((source, index) => dealings[source]!.slices[index]!.fragment);
    const tree = new MerkleTree(leaves(binding, fragments));
    const header = { ...honest.header, fragmentRoot: tree.root };
    const dispersal = Dispersal.accept(header, context, shape, header.length);
    const slices = honest.slices.map((slice, i) => ({
      ...slice,
      fragment: fragments[i]!,
      proof: tree.proof(i),
    }));
    const verdicts = subsets.map((indices) => {
      const opening = open(
        dispersal,
        indices.map((index) => slices[index]!),
      );
      return opening.verdict === 'opened' ? toHex(opening.payload) : opening.verdict;
    });
    for (const reveal of reveals) {
      cases++;
      const payload = opener(dispersal, reveal);
      const where = `under ${committed.join('')}, ${reveal.name}`;
      const other = payload && verdicts.find((verdict) => verdict !== toHex(payload));
      if (other) return { cases, found: `${where} opens, but slices give ${other}` };
      if (!payload && reveal.isTrue && !committed.includes(1))
        return { cases, found: `${where} does not open` };
    }
  }
  return { cases, found: null };
}
