import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { openReveal } from '../../../src/crypto/slices/open.js';
import { Dispersal, type DispersalShape, deal, open } from '../../../src/crypto/slices/slices.js';
import { commitTo } from '../../crypto/fixtures/slices-fixture.js';
import { type CheckResult, choices } from './lists.js';

/**
 * Checks that every k slices give one verdict, that a reveal opens only to that payload, and
 * that an honest dealer's reveal does open.
 *
 * The dealer encrypts two payloads under two keys. At each index, it commits to the fragment of either
 * ciphertext, and to the share of the first key below some index and of the second from there on.
 * A bank is then shown either key, with k fragments of either ciphertext at any indices.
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
  const accepted = Dispersal.accept(honest.header, context, shape, honest.header.length);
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
  const commitments = [...choices([0, 1], shape.n)].flatMap((committed) =>
    Array.from({ length: shape.n + 1 }, (_, firstShares) => ({ committed, firstShares })),
  );
  let cases = 0;
  for (const { committed, firstShares } of commitments) {
    const parts = committed.map((source, index) => ({
      ...dealings[source]!.slices[index]!,
      share: dealings[index < firstShares ? 0 : 1]!.slices[index]!.share,
    }));
    const { header, slices } = commitTo(accepted, parts);
    const dispersal = Dispersal.accept(header, context, shape, header.length);
    const name = `under ${committed.join('')} with ${firstShares} shares of key 0`;
    const verdicts = subsets.map((indices) => {
      const opening = open(
        dispersal,
        indices.map((index) => slices[index]!),
      );
      return opening.verdict === 'opened' ? toHex(opening.payload) : opening.verdict;
    });
    if (new Set(verdicts).size > 1) return { cases, found: `${name}, slices give several verdicts` };
    for (const reveal of reveals) {
      cases++;
      const payload = opener(dispersal, reveal);
      const where = `${name}, ${reveal.name}`;
      const other = payload && verdicts.find((verdict) => verdict !== toHex(payload));
      if (other) return { cases, found: `${where} opens, but slices give ${other}` };
      if (!payload && reveal.isTrue && !committed.includes(1) && firstShares === shape.n)
        return { cases, found: `${where} does not open` };
    }
  }
  return { cases, found: null };
}
