import { readFileSync } from 'node:fs';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { describe, expect, it, vi } from 'vitest';
import { fromHex, joinBytes } from '../../../src/crypto/encoding/bytes.js';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import { limbsOf } from '../../../src/crypto/hashes/field-module.js';
import { Field, NUMBER } from '../../../src/crypto/oprf/field.js';
import { GENERATOR, ORDER, type Ristretto, scalarFromUniform } from '../../../src/crypto/oprf/ristretto.js';
import { builtInRistretto, loadRistretto, sodiumOrBuiltIn } from '../../../src/crypto/oprf/ristretto-load.js';
import { nobleRistretto } from '../../../src/crypto/oprf/ristretto-noble.js';
import { randomness } from '../fixtures/sharing-fixture.js';

/** Random elements on which the library's arithmetic is held to libsodium's. */
const ROUNDS = Number(process.env.RISTRETTO_ROUNDS ?? 200);
const [wasm, sodium] = [builtInRistretto(), await loadRistretto()];
const P = 2n ** 255n - 19n;
const scalar = (i: number) => scalarFromUniform(randomness(`scalar ${i}`, 64));
const around = (value: bigint) => Array.from({ length: 8 }, (_, i) => numberToBytesLE(value + BigInt(i), 32));
const EDGES = [0n, P - 4n, 2n ** 255n - 2n, 2n ** 256n - 8n, 2n ** 232n - 4n].flatMap(around);

function expectAlike(run: (group: Ristretto) => unknown, groups = [nobleRistretto, wasm, sodium]): void {
  const [first, ...others] = groups.map((group) => {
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
    expect([wasm.name, sodium.name]).toEqual(['wasm', 'sodium']);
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
    expect(never.filter(wasm.isElement)).toEqual([]);
    expect(drawn.some(wasm.isElement)).toBe(true);
    for (const bytes of [...EDGES, ...drawn, ...never]) {
      expectAlike((group) => group.isElement(bytes));
      expectAlike((group) => group.multiply(3n, bytes));
      expectAlike((group) => group.add(bytes, bytes));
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
      16n,
      ORDER / 2n,
      ORDER / 2n + 1n,
      2n ** 252n - 1n,
      ORDER - 1n,
      ORDER,
    ].entries()) {
      const element = wasm.multiplyBase(scalar(i));
      expectAlike((group) => group.multiply(k, element));
      expectAlike((group) => group.multiplyBase(k));
      expectAlike((group) => group.shift([element], [k], element));
      expectAlike((group) => group.sum([k, 1n], [element, element]));
    }
  });

  it('agree on random elements', () => {
    for (let i = 0; i < ROUNDS; i++)
      expectAlike(
        (group) => group.multiply(scalar(i), group.fromUniform(randomness(`uniform ${i}`, 64))),
        [sodium, wasm],
      );
  });

  it('sum any number of terms', () => {
    const logarithms = Array.from({ length: 515 }, (_, i) => scalar(i % 40));
    const elements = logarithms.map(wasm.multiplyBase);
    for (const length of [0, 1, 7, 8, 16, 32, 64, 128, 512, 515]) {
      const weights = Array.from({ length }, (_, i) => scalar(-i));
      const total = weights.reduce((sum, weight, i) => (sum + weight * logarithms[i]!) % ORDER, 0n);
      expect(wasm.sum(weights, elements.slice(0, length))).toEqual(nobleRistretto.multiplyBase(total));
    }
  });

  it('weigh as they sum', () => {
    for (const length of [0, 1, 3, 32, 33, 70]) {
      const elements = Array.from({ length }, (_, i) => wasm.multiplyBase(scalar(i)));
      const weights = elements.map((_, i) =>
        i < 2 ? new Uint8Array(16).fill(i - 1) : randomness(`weight ${i}`, 16),
      );
      for (const group of length < 32 ? [wasm, nobleRistretto] : [wasm])
        expect(group.weigh(weights, elements)).toEqual(wasm.sum(weights.map(bytesToNumberLE), elements));
    }
    for (const weights of [[], [GENERATOR], [null as never]])
      expectAlike((group) => group.weigh(weights, [GENERATOR]));
  });

  it("refuse RFC 9496's invalid encodings", () => {
    const text = readFileSync(
      new URL('../../vectors/rfc-9496/invalid-encodings.txt', import.meta.url),
      'utf8',
    );
    const invalid = text.match(/^\w{64}$/gm)!.map((hex) => fromHex(hex));
    expect(invalid).toHaveLength(29);
    for (const group of [nobleRistretto, wasm, sodium]) {
      expect(invalid.filter(group.isElement)).toEqual([]);
      for (const bytes of invalid)
        expect(() => group.multiply(3n, bytes)).toThrow(
          expect.objectContaining({ code: 'OPRF_BAD_ELEMENT' }),
        );
    }
  });

  it('rest on a field that is right at the ends of its limbs, and up to 8p', () => {
    const field = new Field();
    const [x, y, z] = [field.reserve(NUMBER), field.reserve(NUMBER), field.reserve(NUMBER)];
    const read = () =>
      field.words
        .subarray(z / 4, (z + NUMBER) / 4)
        .reduceRight((sum, limb) => (sum << 29n) + BigInt(limb), 0n);
    const ends = [1n, 2n, 3n, 4n, 5n, 6n, 7n, 8n].flatMap((i) => [i * P, 2n ** (29n * i)]);
    const values = [1n, ...ends].flatMap((end) => [end - 1n, end]);
    const isProduct = (of: bigint) => read() < 2n * P && ((read() << 261n) - of) % P === 0n;
    for (const a of values) {
      field.words.set(limbsOf(a), x / 4);
      const canonical = bytesToNumberLE(field.bytes(x));
      field.module.square(z, x);
      expect([isProduct(a * a), canonical < P, ((canonical << 261n) - a) % P]).toEqual([true, true, 0n]);
      for (const b of values) {
        field.words.set(limbsOf(b), y / 4);
        field.module.mul(z, x, y);
        expect(isProduct(a * b)).toBe(true);
        if (b <= 2n * P) expect(field.equals(x, y)).toBe(Number((a - b) % P === 0n));
      }
    }
  });

  it('give way where they are missing or wrong', async () => {
    const wrong = {
      ready: Promise.resolve(),
      crypto_core_ristretto255_from_hash: () => GENERATOR,
      crypto_scalarmult_ristretto255: () => GENERATOR,
    };
    expect(await sodiumOrBuiltIn(async () => ({ default: wrong }))).toMatchObject({
      name: 'wasm',
      fallback: 'libsodium fails its self-test',
    });
    expect((await sodiumOrBuiltIn(() => Promise.reject(new Error('gone')))).fallback).toContain(
      'npm install',
    );
    vi.resetModules();
    const fresh = await import('../../../src/crypto/oprf/ristretto-load.js');
    vi.stubGlobal('WebAssembly', undefined);
    const { name } = fresh.builtInRistretto();
    vi.unstubAllGlobals();
    expect(name).toBe('noble');
  });
});
