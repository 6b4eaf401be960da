// A verifier must reach the same verdict on a dispersal as the banks, so the two coders must agree on every input.
import { describe, expect, it } from 'vitest';
import { compactErasure } from '../../../src/crypto/slices/compact-erasure.js';
import * as erasure from '../../../src/crypto/slices/erasure.js';
import { Random } from '../../../src/protocol/local/random.js';

const SMALL = Array.from({ length: 10 }, (_, i) => i + 1).flatMap((n) =>
  Array.from({ length: n }, (_, i) => [i + 1, n] as const),
);
const LARGE = [
  [11, 31],
  [34, 100],
  [1, 256],
  [86, 256],
  [255, 256],
  [256, 256],
] as const;

describe.each([...SMALL, ...LARGE])('the compact coder for %i of %i fragments', (k, n) => {
  const random = new Random(`${k} of ${n}`);
  const lengths = [0, 1, 3 * k, 3 * k + 1];

  it('encodes like the coder of banks', () => {
    for (const payload of lengths.map((length) => random.bytes(length)))
      expect(compactErasure.encode(payload, k, n)).toEqual(erasure.encode(payload, k, n));
  });

  it('decodes like the coder of banks, also from fragments that are no codeword', () => {
    for (const length of lengths) {
      const payload = random.bytes(length);
      const codeword = erasure.encode(payload, k, n);
      const someOf = (fragments: Uint8Array[]) =>
        new Map(random.shuffle([...fragments.entries()]).slice(0, k + random.int(n - k + 1)));
      expect(compactErasure.decode(someOf(codeword), k, n, length)).toEqual(payload);
      expect(compactErasure.decode(new Map([...codeword.entries()].slice(-k)), k, n, length)).toEqual(
        payload,
      );
      const junk = someOf(codeword.map((fragment) => random.bytes(fragment.length)));
      expect(compactErasure.decode(junk, k, n, length)).toEqual(erasure.decode(junk, k, n, length));
    }
  });
});
