import { bls12_381 } from '@noble/curves/bls12-381.js';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { ProvenKey } from '../../../src/crypto/bls/bls.js';
import { batchWeights, hashToPoint, POSSESSION_DST } from '../../../src/crypto/bls/core.js';
import type { KeyWithProof } from '../../../src/crypto/bls/possession.js';
import {
  backends,
  infiniteKey,
  infiniteSignature,
  native,
  notKeys,
  notSignatures,
  scalar,
} from '../fixtures/bls-fixture.js';
import { encodeG1, encodeG2, torsionG1, torsionG2 } from '../fixtures/bls-points.js';

const G1 = bls12_381.G1.Point;
const G2 = bls12_381.G2.Point;

const honest: KeyWithProof[] = [11n, 22n, 33n].map((secret) => ({
  publicKey: native.publicKey(scalar(secret)),
  possession: native.provePossession(scalar(secret)),
}));
const [first, second, third] = honest as [KeyWithProof, KeyWithProof, KeyWithProof];

const shifted = (item: KeyWithProof, error: typeof G2.BASE): KeyWithProof => ({
  ...item,
  possession: encodeG2(G2.fromBytes(item.possession).add(error)),
});
const refusal = (code: string, index: number) =>
  expect.objectContaining({ name: 'ConcordatError', detail: expect.objectContaining({ code, index }) });
const notProven = (index: number) => refusal('BLS_POSSESSION_NOT_PROVEN', index);

afterEach(() => vi.restoreAllMocks());

describe.each(backends)('a batch of proofs of possession, with $name', (bls) => {
  it('gives valid keys in order, without checking any by itself', () => {
    const single = vi.spyOn(ProvenKey, 'prove');
    for (const batch of [[first], [third, first, first, second]]) {
      const keys = bls.proveKeys(batch);
      expect(keys.map((key) => key.bytes)).toEqual(batch.map(({ publicKey }) => publicKey));
      expect(keys.every(ProvenKey.is)).toBe(true);
    }
    expect(bls.proveKeys([])).toEqual([]);
    expect(single).not.toHaveBeenCalled();
  });

  it.each([0, 1, 2])('names the invalid proof at position %i', (index) => {
    expect(() => bls.proveKeys(honest.with(index, shifted(honest[index]!, G2.BASE)))).toThrow(
      notProven(index),
    );
  });

  it('refuses proofs whose plain sum is right', () => {
    const cancelling = [first, shifted(second, G2.BASE), shifted(third, G2.BASE.negate())];
    expect(() => bls.proveKeys(cancelling)).toThrow(notProven(1));
    const swapped = [
      { ...first, possession: second.possession },
      { ...second, possession: first.possession },
    ];
    expect(() => bls.proveKeys(swapped)).toThrow(notProven(0));
  });

  it('refuses errors that cancel out under the weights of the valid batch', () => {
    const keys = [first.publicKey, second.publicKey];
    const [a, b] = batchWeights(keys, [first.possession, second.possession]);
    const adapted = [shifted(first, G2.BASE.multiply(b!)), shifted(second, G2.BASE.multiply(a!).negate())];
    expect(() => bls.proveKeys(adapted)).toThrow(notProven(0));
  });

  it('refuses a rogue key whose proof would make up for the others', () => {
    const publicKey = G1.BASE.multiply(66n).subtract(G1.fromBytes(first.publicKey)).toBytes();
    const possession = hashToPoint(publicKey, POSSESSION_DST)
      .multiply(66n)
      .subtract(G2.fromBytes(first.possession))
      .toBytes();
    expect(() => bls.proveKeys([first, { publicKey, possession }])).toThrow(notProven(1));
  });

  it('refuses an ordinary signature on the key', () => {
    const possession = bls.sign(scalar(11n), first.publicKey);
    expect(() => bls.proveKeys([{ ...first, possession }])).toThrow(notProven(0));
  });

  it('refuses a key outside the subgroup, which a pairing cannot tell from the one inside', () => {
    const publicKey = encodeG1(G1.fromBytes(first.publicKey).add(torsionG1));
    const possession = hashToPoint(publicKey, POSSESSION_DST).multiply(11n).toBytes();
    expect(() => bls.proveKeys([second, { publicKey, possession }])).toThrow(refusal('BLS_KEY_INVALID', 1));
  });

  it('refuses proofs outside the subgroup', () => {
    const batch = [shifted(first, torsionG2), shifted(second, torsionG2.negate())];
    expect(() => bls.proveKeys(batch)).toThrow(notProven(0));
  });

  it('refuses infinity with infinity as its proof, which adds nothing to either side', () => {
    const batch = [first, { publicKey: infiniteKey, possession: infiniteSignature }];
    expect(() => bls.proveKeys(batch)).toThrow(refusal('BLS_KEY_INVALID', 1));
  });

  it('refuses every malformed key and proof', () => {
    for (const [name, publicKey] of Object.entries(notKeys))
      expect(() => bls.proveKeys([{ ...first, publicKey }]), name).toThrow(refusal('BLS_KEY_INVALID', 0));
    const uncompressed = G2.fromBytes(first.possession).toBytes(false);
    for (const possession of [...Object.values(notSignatures), uncompressed, null as never])
      expect(() => bls.proveKeys([{ ...first, possession }])).toThrow(notProven(0));
  });
});
