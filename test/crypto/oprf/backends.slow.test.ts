import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { describe, expect, it } from 'vitest';
import { fromHex, joinBytes } from '../../../src/crypto/encoding/bytes.js';
import { GENERATOR, ORDER, type Ristretto, scalarFromUniform } from '../../../src/crypto/oprf/ristretto.js';
import { loadRistretto, sodiumOrNoble } from '../../../src/crypto/oprf/ristretto-load.js';
import { nobleRistretto } from '../../../src/crypto/oprf/ristretto-noble.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { RFC_9496_INVALID } from '../../vectors/known-answers.js';
import { randomness } from '../fixtures/sharing-fixture.js';

/** Random elements on which the two backends are compared. */
const ROUNDS = Number(process.env.RISTRETTO_ROUNDS ?? 200);
const sodium = await loadRistretto();
const BACKENDS = [nobleRistretto, sodium];
const P = 2n ** 255n - 19n;
const scalar = (i: number) => scalarFromUniform(randomness(`scalar ${i}`, 64));
const around = (value: bigint) => Array.from({ length: 8 }, (_, i) => numberToBytesLE(value + BigInt(i), 32));
const EDGES = [0n, P - 4n, 2n ** 255n - 2n, 2n ** 256n - 8n, 2n ** 232n - 4n].flatMap(around);

function expectAlike(run: (group: Ristretto) => unknown): void {
  const [first, ...others] = BACKENDS.map((group) => {
    try {
      return run(group);
    } catch (error) {
      if (isConcordatError(error)) return error.code;
      throw error;
    }
  });
  for (const other of others) expect(other).toEqual(first);
}

describe('the backends of ristretto255', () => {
  it('refuse the same encodings', () => {
    expect(sodium.name).toBe('sodium');
    const drawn = Array.from({ length: 60 }, (_, i) =>
      randomness(`bytes ${i}`, 32)
        .with(0, 2 * i)
        .with(31, i),
    );
    const never = [
      new Uint8Array(32),
      GENERATOR.with(31, GENERATOR[31]! | 128),
      GENERATOR.subarray(1),
      joinBytes([GENERATOR, GENERATOR]),
      'x'.repeat(32) as never,
    ];
    expect(never.filter(sodium.isElement)).toEqual([]);
    expect(drawn.some(sodium.isElement)).toBe(true);
    for (const bytes of [...EDGES, ...drawn, ...never]) {
      expectAlike((group) => group.isElement(bytes));
      expectAlike((group) => group.multiply(3n, bytes));
      expectAlike((group) => group.multiply(0n, bytes));
      expectAlike((group) => group.add(bytes, bytes));
      for (const k of [0n, 1n, ORDER - 1n]) expectAlike((group) => group.sum([k], [bytes]));
      expectAlike((group) => group.weightedSum([new Uint8Array(16)], [bytes]));
      expectAlike((group) => group.addMultiples([], [], bytes));
    }
  });

  it('derive the same elements at the edges of the field', () => {
    for (const half of EDGES) expectAlike((group) => group.fromUniform(joinBytes([half, half])));
  });

  it('take the same scalars, under bases that change', () => {
    for (const [i, k] of [
      -1n,
      0n,
      1n,
      4n,
      5n,
      16n,
      ORDER / 2n,
      ORDER / 2n + 1n,
      2n ** 252n - 1n,
      ORDER - 5n,
      ORDER - 4n,
      ORDER - 1n,
      ORDER,
    ].entries()) {
      const element = sodium.multiplyBase(scalar(i));
      expectAlike((group) => group.multiply(k, element));
      expectAlike((group) => group.multiplyBase(k));
      expectAlike((group) => group.addMultiples([element], [k], element));
      expectAlike((group) => group.sum([k, 1n], [element, element]));
    }
  });

  it('agree on random elements', () => {
    for (let i = 0; i < ROUNDS; i++)
      expectAlike((group) => group.multiply(scalar(i), group.fromUniform(randomness(`uniform ${i}`, 64))));
  });

  it('sum any number of terms', () => {
    const logarithms = Array.from({ length: 515 }, (_, i) => scalar(i % 40));
    const elements = logarithms.map(sodium.multiplyBase);
    for (const length of [0, 1, 7, 64, 511, 515]) {
      const weights = Array.from({ length }, (_, i) => scalar(-i));
      const total = weights.reduce((sum, weight, i) => (sum + weight * logarithms[i]!) % ORDER, 0n);
      for (const group of BACKENDS)
        expect(group.sum(weights, elements.slice(0, length))).toEqual(nobleRistretto.multiplyBase(total));
    }
  });

  it('sum small coefficients of both signs beside large ones, and validate every element', () => {
    const elements = [1, 2, 3].map((i) => sodium.multiplyBase(scalar(i)));
    for (let k = -34n; k <= 34n; k++)
      for (const other of [0n, 1n, ORDER - 6n, ORDER / 3n]) {
        const scalars = [(ORDER + k) % ORDER, other, 1n];
        const total = scalars.reduce((sum, each, i) => (sum + each * scalar(i + 1)) % ORDER, 0n);
        expect(sodium.sum(scalars, elements)).toEqual(sodium.multiplyBase(total));
        for (const i of elements.keys())
          expect(() => sodium.sum(scalars, elements.with(i, new Uint8Array(32).fill(1)))).toThrow(
            expect.objectContaining({ code: 'OPRF_BAD_ELEMENT' }),
          );
      }
  });

  it('sum coefficients at the limit of the small ones, also where they are equal or cancel', () => {
    const values = [1n, 2n, 3n, 255n, 65_535n, 65_536n].flatMap((value) => [value, ORDER - value]);
    const elements = [GENERATOR, GENERATOR, sodium.multiplyBase(scalar(1))];
    for (const a of values)
      for (const b of values) {
        expect(sodium.sum([a, b], elements.slice(0, 2))).toEqual(sodium.multiplyBase((a + b) % ORDER));
        expect(sodium.sum([a, b, a], elements)).toEqual(sodium.multiplyBase((a + b + a * scalar(1)) % ORDER));
      }
  });

  it('give the same result from weightedSum as from sum', () => {
    for (const length of [0, 1, 3, 32, 33, 70]) {
      const elements = Array.from({ length }, (_, i) => sodium.multiplyBase(scalar(i)));
      const weights = elements.map((_, i) =>
        i < 2 ? new Uint8Array(16).fill(i - 1) : randomness(`weight ${i}`, 16),
      );
      for (const group of BACKENDS)
        expect(group.weightedSum(weights, elements)).toEqual(
          sodium.sum(weights.map(bytesToNumberLE), elements),
        );
    }
    for (const weights of [[], [GENERATOR], [null as never]])
      expectAlike((group) => group.weightedSum(weights, [GENERATOR]));
  });

  it("refuse RFC 9496's invalid encodings", () => {
    const invalid = RFC_9496_INVALID.map((hex) => fromHex(hex));
    expect(invalid).toHaveLength(29);
    for (const group of BACKENDS) {
      expect(invalid.filter(group.isElement)).toEqual([]);
      for (const bytes of invalid)
        expect(() => group.multiply(3n, bytes)).toThrow(
          expect.objectContaining({ code: 'OPRF_BAD_ELEMENT' }),
        );
    }
  });

  it('shift many elements by multiples of one base', () => {
    for (const base of [GENERATOR, sodium.multiplyBase(7n)])
      for (const length of [9, 129]) {
        const scalars = Array.from({ length }, (_, i) => scalar(i));
        expectAlike((group) => group.addMultiples(scalars.map(sodium.multiplyBase).reverse(), scalars, base));
      }
  });

  it('fall back to noble where libsodium is missing, or any of its functions is wrong', async () => {
    const real = (await import('libsodium-wrappers-sumo')).default;
    const wrong = {
      crypto_core_ristretto255_is_valid_point: () => false,
      crypto_core_ristretto255_from_hash: () => GENERATOR,
      crypto_core_ristretto255_add: () => GENERATOR,
      crypto_core_ristretto255_sub: () => GENERATOR,
      crypto_scalarmult_ristretto255: () => GENERATOR,
      crypto_scalarmult_ristretto255_base: () => GENERATOR,
    };
    for (const [name, broken] of Object.entries(wrong))
      expect(await sodiumOrNoble(async () => ({ default: { ...real, [name]: broken } })), name).toMatchObject(
        {
          name: 'noble',
          fallback: 'libsodium fails its self-test',
        },
      );
    expect(await sodiumOrNoble(() => Promise.reject(new Error('gone')))).toMatchObject({
      name: 'noble',
      fallback: 'libsodium does not load: gone',
    });
  });
});
