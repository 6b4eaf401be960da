import { bn254 } from '@noble/curves/bn254.js';
import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { describe, expect, it } from 'vitest';
import { decodeG1, decodeG2, encodeG1, encodeG2 } from '../../../src/crypto/proofs/bn254-points.js';
import {
  developmentKey,
  isDevelopmentKey,
  trapdoorProof,
} from '../../../src/crypto/proofs/development-key.js';
import { type Claim, MAX_KEY_LENGTH, VerificationKey } from '../../../src/crypto/proofs/groth16.js';
import { FIELD } from '../../../src/crypto/proofs/poseidon.js';
import { codeOf } from '../../code-of.js';
import { drawn, outsideSubgroup, seeded, upTo } from '../../extensions/zk/fixture.js';

const key = developmentKey();
const SECRET = seeded('secret');
const G = bn254.G1.Point.BASE;
const H = bn254.G2.Point.BASE;
const claims = upTo(33).map((i): Claim => {
  const signals = [...upTo(41).map((j) => drawn([i, j])), 0n];
  return { signals, proof: trapdoorProof(signals) };
});
const { signals, proof } = claims[0]!;

function patched(bytes: Uint8Array, at: number, patch: Uint8Array): Uint8Array {
  const copy = bytes.slice();
  copy.set(patch, at);
  return copy;
}
const unreduced = (at: number) =>
  patched(
    proof,
    at,
    numberToBytesBE(bytesToNumberBE(proof.subarray(at, at + 32)) + bn254.fields.Fp.ORDER, 32),
  );
const shifted = (claim: Claim, by = G): Claim => ({
  ...claim,
  proof: patched(claim.proof, 96, encodeG1(decodeG1(claim.proof, 96, 'C').add(by))),
});

describe('the verifier of Groth16', () => {
  it('accepts true claims singly, in an empty batch, and in a batch that needs several loops', () => {
    expect([key.verify(claims[0]!), key.verifyBatch([], SECRET), key.verifyBatch(claims, SECRET)]).toEqual([
      true,
      true,
      true,
    ]);
  });

  it.each(
    Object.entries<object>({
      'a trailing zero dropped': { signals: signals.slice(0, -1) },
      'a zero added': { signals: [...signals, 0n] },
      'a signal plus the order': { signals: signals.with(41, FIELD) },
      'a signal minus the order': { signals: signals.with(41, -FIELD) },
      'an oversized signal': { signals: signals.with(41, FIELD << 4096n) },
      'a signal that is a number': { signals: [...signals.slice(0, -1), 0] },
      'holes for signals': { signals: new Array(42) },
      'another first signal': { signals: signals.with(0, 1n) },
      'another last signal': { signals: signals.with(41, 1n) },
      'no proof': { proof: null },
      'a byte more': { proof: Uint8Array.of(...proof, 0) },
      'a byte fewer': { proof: proof.subarray(0, 127) },
      'zeros, as others write infinity': { proof: new Uint8Array(128) },
      ...Object.fromEntries(
        [0, 32, 64, 96].map((at) => [`the coordinate at ${at} plus the modulus`, { proof: unreduced(at) }]),
      ),
    }),
  )('refuses %s, alone and in a batch', (_, change) => {
    const claim = { signals, proof, ...change };
    expect([key.verify(claim), key.verifyBatch([claims[1]!, claim], SECRET)]).toEqual([false, false]);
  });

  it('refuses errors that cancel in a plain sum, and one false claim after the first loop', () => {
    expect(key.verifyBatch([shifted(claims[0]!), shifted(claims[1]!, G.negate())], SECRET)).toBe(false);
    expect(
      key.verifyBatch(
        [
          { ...claims[1]!, proof },
          { ...claims[1]!, signals },
        ],
        SECRET,
      ),
    ).toBe(false);
    expect(key.verifyBatch(claims.with(32, shifted(claims[32]!)), SECRET)).toBe(false);
  });

  it('reads both signs of a point, and none off the curve or outside the subgroup; infinity has no bytes', () => {
    for (const point of [G, G.negate()]) expect(decodeG1(encodeG1(point), 0, 'A').equals(point)).toBe(true);
    for (const point of [H, H.negate()]) expect(decodeG2(encodeG2(point), 0, 'B').equals(point)).toBe(true);
    expect(() => decodeG1(new Uint8Array(32), 0, 'A')).toThrow('not on the curve');
    expect(() => decodeG2(new Uint8Array(64), 0, 'B')).toThrow('not on the curve');
    expect(() => decodeG2(encodeG2(outsideSubgroup()), 0, 'B')).toThrow('not in the subgroup');
    expect(() => encodeG1(G.subtract(G))).toThrow('infinity');
    expect(() => encodeG2(H.subtract(H))).toThrow('infinity');
  });

  it('refuses a point with a part of any order that the cofactor has', () => {
    const { h } = bn254.G2.Point.CURVE();
    const small = [10069n, 5864401n, 1875725156269n];
    const outside = outsideSubgroup()
      .multiplyUnsafe(FIELD - 1n)
      .add(outsideSubgroup());
    for (const order of [...small, small.reduce((rest, factor) => rest / factor, h)]) {
      const part = outside.multiplyUnsafe(h / order);
      expect([part.is0(), part.multiplyUnsafe(order).is0()]).toEqual([false, true]);
      for (const point of [part, H.add(part)])
        expect(() => decodeG2(encodeG2(point), 0, 'B')).toThrow('not in the subgroup');
    }
  });

  it('refuses keys whose delta is gamma or its negative, of a wrong length, or with a false point', () => {
    const refusal = (bytes: Uint8Array) => codeOf(() => VerificationKey.decode(bytes));
    for (const delta of [H, H.negate()])
      expect(refusal(patched(key.bytes, 160, encodeG2(delta)))).toBe('PROOF_KEY_INVALID');
    for (const length of [0, 224, 1599, MAX_KEY_LENGTH + 32])
      expect(refusal(new Uint8Array(length))).toBe('PROOF_KEY_INVALID');
    for (const at of [32, 96, 160])
      expect(refusal(patched(key.bytes, at, encodeG2(outsideSubgroup())))).toBe('PROOF_POINT_INVALID');
    for (const at of [0, 224, 1568])
      expect(refusal(patched(key.bytes, at, new Uint8Array(32)))).toBe('PROOF_POINT_INVALID');
  });

  it('knows the development key, also after a contribution to it, which has another digest', () => {
    const contributed = patched(key.bytes, 160, encodeG2(H.double()));
    const other = patched(contributed, 0, Uint8Array.of(...encodeG1(G), ...encodeG2(H)));
    expect([key.bytes, contributed, other].map(isDevelopmentKey)).toEqual([true, true, false]);
    expect(VerificationKey.decode(contributed).digest).not.toEqual(key.digest);
  });
});
