import { chacha20poly1305 } from '@noble/ciphers/chacha.js';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { ORDER } from '../../../src/crypto/groups/babyjubjub.js';
import { dispersalBinding, fragmentLeaf } from '../../../src/crypto/slices/dispersal.js';
import * as erasure from '../../../src/crypto/slices/erasure.js';
import { openReveal } from '../../../src/crypto/slices/open.js';
import { checkSlice, Dispersal, open, type Slice } from '../../../src/crypto/slices/slices.js';
import { NONSENSE, randomness, subsets } from '../fixtures/sharing-fixture.js';
import {
  choose,
  commitTo,
  context,
  type Deviation,
  dealer,
  dealt,
  entropy,
  flip,
  LIMIT,
  payload,
  shape,
  verdictOf,
} from '../fixtures/slices-fixture.js';

describe('checkSlice', () => {
  const { dispersal, slices, header } = dealt();
  const good = slices[2]!;
  const check = (over: Partial<Record<keyof Slice, unknown>>) =>
    checkSlice(dispersal, { ...good, ...over } as Slice);

  it('refuses an invalid index', () => {
    for (const index of [-1, 7, 8, 0.5, 2 ** 53, '2', 2n, ...NONSENSE])
      expect(check({ index })).toBe('wrong-index');
    for (const bad of NONSENSE) expect(checkSlice(dispersal, bad as Slice)).toBe('wrong-index');
  });

  it('refuses a fragment at another index, with its own proof and with that of the index', () => {
    expect(check({ index: 3 })).toBe('wrong-fragment');
    expect(check({ index: 3, proof: slices[3]!.proof })).toBe('wrong-fragment');
    expect(check({ fragment: slices[3]!.fragment })).toBe('wrong-fragment');
  });

  it('refuses a fragment of which any byte was changed, cut or added', () => {
    const { fragment } = good;
    for (const at of [0, 1, fragment.length - 1])
      expect(check({ fragment: flip(fragment, at) })).toBe('wrong-fragment');
    for (const bad of [
      fragment.slice(1),
      fragment.slice(0, -1),
      Uint8Array.of(...fragment, 0),
      new Uint8Array(),
    ])
      expect(check({ fragment: bad })).toBe('wrong-fragment');
    for (const bad of NONSENSE) expect(check({ fragment: bad })).toBe('wrong-fragment');
  });

  it('refuses a proof with a changed, missing, extra, swapped or malformed sibling', () => {
    const { proof } = good;
    proof.forEach((sibling, at) => {
      expect(check({ proof: proof.with(at, flip(sibling)) })).toBe('wrong-fragment');
      expect(check({ proof: proof.toSpliced(at, 1) })).toBe('wrong-fragment');
      expect(check({ proof: proof.toSpliced(at, 0, sibling) })).toBe('wrong-fragment');
      for (const bad of NONSENSE)
        expect(check({ proof: proof.with(at, bad as never) })).toBe('wrong-fragment');
    });
    for (const bad of [[], proof.toReversed(), slices[1]!.proof, ...NONSENSE])
      expect(check({ proof: bad })).toBe('wrong-fragment');
  });

  it('refuses a share that is another receiver’s, altered, unreduced, zero or of the wrong type', () => {
    for (const share of [
      slices[3]!.share,
      (good.share + 1n) % ORDER,
      ORDER - good.share,
      good.share + ORDER,
      good.share - ORDER,
      0n,
      5,
      ...NONSENSE,
    ])
      expect(check({ share })).toBe('wrong-fragment');
  });

  it('refuses slices of another context, payload or entropy', () => {
    const otherContext = Dispersal.accept(header, utf8('epoch 8'), shape, LIMIT);
    for (const slice of slices) expect(checkSlice(otherContext, slice)).toBe('wrong-fragment');
    for (const over of [{ context: utf8('x') }, { payload: flip(payload) }, { entropy: flip(entropy) }])
      expect(checkSlice(dispersal, dealt(over).slices[2]!)).toBe('wrong-fragment');
  });

  it('refuses the slices of the same fragments in a header of another length', () => {
    const longer = Dispersal.accept({ ...header, length: 1001 }, context, shape, LIMIT);
    expect(longer.fragmentLength).toBe(dispersal.fragmentLength);
    expect(checkSlice(longer, good)).toBe('wrong-fragment');
  });

  it('relies on a leaf hash that covers the binding, the index, the fragment and the share', () => {
    const leaf = (binding: Uint8Array, index: number, fragment: Uint8Array, share = good.share) =>
      toHex(fragmentLeaf(binding, index, fragment, share));
    const { binding } = dispersal;
    const { fragment } = good;
    const leaves = [
      leaf(binding, 2, fragment),
      leaf(flip(binding), 2, fragment),
      leaf(binding, 3, fragment),
      leaf(binding, 2, flip(fragment)),
      leaf(binding, 2, fragment, 1n),
    ];
    expect(new Set(leaves).size).toBe(5);
    const bindings = [
      dispersalBinding(context, shape, 1000),
      dispersalBinding(flip(context), shape, 1000),
      dispersalBinding(context, { ...shape, n: 8 }, 1000),
      dispersalBinding(context, { ...shape, k: 4 }, 1000),
      dispersalBinding(context, { ...shape, f: 1 }, 1000),
      dispersalBinding(context, shape, 1001),
    ];
    expect(new Set(bindings.map(toHex)).size).toBe(6);
  });
});

describe('open', () => {
  const { dispersal, slices, header } = dealt();

  it('waits, and accuses nobody, while there are less than k slices, whatever else comes with them', () => {
    const bad = slices.slice(2).map((slice) => ({ ...slice, fragment: flip(slice.fragment) }));
    const noise = [...bad, ...(NONSENSE as Slice[])];
    expect(open(dispersal, [])).toEqual({ verdict: 'incomplete' });
    for (const set of subsets(2, 7))
      expect(open(dispersal, [...noise, ...choose(slices, set), ...choose(slices, set)])).toEqual({
        verdict: 'incomplete',
      });
  });

  it('waits while there are k fragments and less than f + 1 shares', () => {
    const unshared = slices.map((slice, i) => (i < 5 ? { ...slice, share: 1n } : slice));
    expect(open(dispersal, unshared)).toEqual({ verdict: 'incomplete' });
    expect(open(dispersal, [...unshared, slices[0]!])).toEqual({ verdict: 'opened', payload });
  });

  it('ignores false slices at any index, even when mixed with the true ones', () => {
    const lies: ((slice: Slice) => Slice)[] = [
      (slice) => ({ ...slice, fragment: flip(slice.fragment) }),
      (slice) => ({ ...slice, share: (slice.share + 1n) % ORDER }),
      (slice) => ({ ...slice, proof: [] }),
      (slice) => ({ ...slice, index: (slice.index + 1) % 7 }),
    ];
    for (const lie of lies) {
      for (const byzantine of subsets(4, 7)) {
        const mixed = slices.map((slice, i) => (byzantine.includes(i) ? lie(slice) : slice));
        expect(verdictOf(dispersal, mixed)).toBe(toHex(payload));
      }
      expect(verdictOf(dispersal, [...slices.map(lie), ...slices])).toBe(toHex(payload));
    }
  });

  it.each([
    { n: 2, k: 2, f: 0 },
    { n: 3, k: 2, f: 0 },
    { n: 4, k: 2, f: 1 },
    { n: 6, k: 3, f: 1 },
    { n: 7, k: 3, f: 2 },
  ])('gives one verdict for every choice of k slices, of honest and of forged dispersals: %o', (terms) => {
    const bytes = payload.subarray(0, 49);
    const honest = dealt({ ...terms, payload: bytes });
    const shifted = (by: (x: number) => number) =>
      honest.slices.map((slice) => ({
        ...slice,
        share: (slice.share + BigInt(by(slice.index + 1))) % ORDER,
      }));
    const dealings = new Map([
      ['honest', honest.slices],
      ['another key', shifted(() => 1)],
      ['the key zero', honest.slices.map((slice) => ({ ...slice, share: 0n }))],
      ['the same key on another polynomial', shifted((x) => x)],
      ['too high a degree', shifted((x) => x ** (terms.f + 1))],
    ]);
    for (const [i, slice] of honest.slices.entries()) {
      dealings.set(`wrong share ${i}`, honest.slices.with(i, { ...slice, share: 1n }));
      const fragment = flip(slice.fragment, slice.fragment.length - 1);
      dealings.set(`wrong fragment ${i}`, honest.slices.with(i, { ...slice, fragment }));
    }
    const sets = subsets(terms.k, terms.n).flatMap((set) => [set, set.toReversed()]);
    for (const [name, parts] of dealings) {
      const committed = commitTo(honest.dispersal, parts);
      const accepted = Dispersal.accept(committed.header, context, terms, LIMIT);
      const choices = sets.map((set) => choose(committed.slices, set));
      const verdicts = new Set(choices.map((chosen) => verdictOf(accepted, chosen)));
      expect([...verdicts], name).toEqual([
        name === 'honest' ? toHex(bytes) : expect.stringMatching(/^not-/),
      ]);
      for (const fragments of [honest.slices, ...choices])
        expect(openReveal(accepted, { secret: honest.secret, fragments }), name).toEqual(
          name === 'honest' ? bytes : null,
        );
    }
  });

  it('refuses shares that meet in the right key, but are not those that the key determines', () => {
    const cheat = dealer({ shares: (shares) => shares.map((y, i) => (y + BigInt(i + 1)) % ORDER) });
    for (const slice of cheat.slices) expect(checkSlice(cheat.dispersal, slice)).toBe('valid');
    expect(open(cheat.dispersal, cheat.slices)).toEqual({ verdict: 'not-codeword' });
  });

  it('opens nothing in another context', () => {
    const other = Dispersal.accept(header, utf8('epoch 8'), shape, LIMIT);
    expect(open(other, slices)).toEqual({ verdict: 'incomplete' });
  });

  /** Fragments no polynomial of degree below k goes through. */
  const notCodewords: Record<string, (ciphertext: Uint8Array) => Uint8Array[]> = {
    'one fragment changed': (c) => erasure.encode(c, 3, 7).map((f, i) => (i === 4 ? flip(f) : f)),
    'a data fragment changed': (c) => erasure.encode(c, 3, 7).map((f, i) => (i === 0 ? flip(f, 9) : f)),
    'two payloads, half of each': (c) => {
      const other = erasure.encode(
        c.map((byte) => byte ^ 255),
        3,
        7,
      );
      return erasure.encode(c, 3, 7).map((f, i) => (i % 2 === 0 ? f : other[i]!));
    },
    'a code of more data fragments': (c) => {
      const each = Math.ceil(c.length / 3);
      const longer = new Uint8Array(4 * each);
      longer.set(c);
      longer.set(randomness('more', each), 3 * each);
      return erasure.encode(longer, 4, 7);
    },
    'random bytes': (c) => erasure.encode(c, 3, 7).map((f, i) => randomness(`noise ${i}`, f.length)),
    'the codeword of a padding that is not zero': (c) => {
      const each = Math.ceil(c.length / 3);
      const padded = new Uint8Array(3 * each).fill(7);
      padded.set(c);
      return erasure.encode(padded, 3, 7);
    },
  };

  it('detects fragments that are not a codeword, from any k of them and from all', () => {
    // With 1000 + 16 bytes in 3 fragments there is padding: 1 byte.
    expect(3 * dispersal.fragmentLength - dispersal.codedLength).toBeGreaterThan(0);
    for (const [name, code] of Object.entries(notCodewords)) {
      const cheat = dealer({ code });
      for (const slice of cheat.slices) expect(checkSlice(cheat.dispersal, slice), name).toBe('valid');
      const verdicts = subsets(3, 7).map((set) => verdictOf(cheat.dispersal, choose(cheat.slices, set)));
      verdicts.push(
        verdictOf(cheat.dispersal, cheat.slices),
        verdictOf(cheat.dispersal, cheat.slices.slice(1)),
      );
      expect(new Set(verdicts), name).toEqual(new Set(['not-codeword']));
    }
  });

  it('gives no verdict from slices whose key shares are not under the root', () => {
    const cheat = dealer({ code: notCodewords['random bytes']! });
    const wrong = cheat.slices.map((slice) => ({ ...slice, share: 1n }));
    expect(open(cheat.dispersal, wrong)).toEqual({ verdict: 'incomplete' });
  });

  it('needs the codeword check, because different subsets would otherwise decode to different payloads', () => {
    const cheat = dealer({ code: notCodewords['one fragment changed']! });
    const decoded = subsets(3, 7).map((set) => {
      const fragments = new Map(set.map((i) => [i, cheat.slices[i]!.fragment]));
      return toHex(erasure.decode(fragments, 3, 7, cheat.dispersal.codedLength));
    });
    expect(new Set(decoded).size).toBeGreaterThan(1);
  });

  const undecryptable: Record<string, Deviation['encrypt']> = {
    'another key': (bytes, { key, binding }) =>
      chacha20poly1305(flip(key), new Uint8Array(12), binding).encrypt(bytes),
    'another nonce': (bytes, { key, binding }) =>
      chacha20poly1305(key, new Uint8Array(12).fill(1), binding).encrypt(bytes),
    'another dispersal, which a copied ciphertext would be of': (bytes, { key, binding }) =>
      chacha20poly1305(key, new Uint8Array(12), flip(binding)).encrypt(bytes),
    'no associated data': (bytes, { key }) => chacha20poly1305(key, new Uint8Array(12)).encrypt(bytes),
    'no encryption': (bytes) => Uint8Array.of(...bytes, ...new Uint8Array(16)),
    'a tag that was changed': (bytes, { key, binding }) =>
      flip(chacha20poly1305(key, new Uint8Array(12), binding).encrypt(bytes), bytes.length),
  };

  it('finds what does not decrypt under the committed key, alike from every k slices', () => {
    for (const [name, encrypt] of Object.entries(undecryptable)) {
      const cheat = dealer({ encrypt: encrypt! });
      for (const slice of cheat.slices) expect(checkSlice(cheat.dispersal, slice), name).toBe('valid');
      const verdicts = subsets(3, 7).map((set) => verdictOf(cheat.dispersal, choose(cheat.slices, set)));
      expect(new Set(verdicts), name).toEqual(new Set(['not-decryptable']));
    }
  });

  it('waits for shares before it says that something does not decrypt', () => {
    const cheat = dealer({ encrypt: undecryptable['another key']! });
    const unshared = cheat.slices.map((slice, i) => (i < 5 ? { ...slice, share: 1n } : slice));
    expect(open(cheat.dispersal, unshared)).toEqual({ verdict: 'incomplete' });
    expect(open(cheat.dispersal, [...unshared, cheat.slices[0]!])).toEqual({ verdict: 'not-decryptable' });
  });

  it('gives all honest banks one verdict, whatever the dealer did to the fragments', () => {
    fc.assert(
      fc.property(
        fc.array(fc.tuple(fc.nat({ max: 6 }), fc.nat({ max: 338 }), fc.integer({ min: 1, max: 255 })), {
          maxLength: 4,
        }),
        (changes) => {
          const cheat = dealer({
            code: (ciphertext) => {
              const fragments = erasure.encode(ciphertext, 3, 7).map((f) => f.slice());
              for (const [i, at, by] of changes) fragments[i]![at]! ^= by;
              return fragments;
            },
          });
          const sets = [...subsets(3, 7).filter((_, i) => i % 4 === 0), [0, 1, 2, 3, 4, 5, 6]];
          const verdicts = new Set(sets.map((set) => verdictOf(cheat.dispersal, choose(cheat.slices, set))));
          expect(verdicts.size).toBe(1);
        },
      ),
      { numRuns: 12 },
    );
  });
});
