import { ed25519 } from '@noble/curves/ed25519.js';
import { babyjubjub } from '@noble/curves/misc.js';
import { bytesToNumberBE } from '@noble/curves/utils.js';
import { describe, expect, it, vi } from 'vitest';
import { uint64 } from '../../../src/crypto/encoding/bytes.js';
import { curvePoint } from '../../../src/crypto/groups/arithmetic.js';
import { arithmeticOf, nobleArithmetic } from '../../../src/crypto/hashes/edwards.js';
import { fieldModule, limbsOf } from '../../../src/crypto/hashes/field-module.js';
import { sha256 } from '../../../src/crypto/hashes/sha256.js';

const drawn = Array.from({ length: 80 }, (_, i) => bytesToNumberBE(sha256(uint64(i))));

function unlessRefused<T>(make: () => T): T[] {
  try {
    return [make()];
  } catch {
    return [];
  }
}

describe.each([
  ['edwards25519', ed25519.Point],
  ['Baby Jubjub', babyjubjub.Point],
])('the arithmetic of %s', (_, Point) => {
  const { Fp, Fn } = Point;
  const p = Fp.ORDER;
  const [fast, plain] = [arithmeticOf(Point)(), nobleArithmetic(Point)];
  // Of the orders 4, 1 and 2, and then mostly of mixed order.
  const points = [0n, 1n, p - 1n, ...drawn].flatMap((y) =>
    unlessRefused(() => Point.fromBytes(Fp.toBytes(y % p))),
  );

  it("is WebAssembly, and noble's where there is none", () => {
    expect(fast.name).toBe('wasm');
    vi.stubGlobal('WebAssembly', undefined);
    const { name } = arithmeticOf(Point)();
    vi.unstubAllGlobals();
    expect(name).toBe('noble');
  });

  it('loses no carry and keeps its bounds, up to the largest operands', () => {
    const field = fieldModule(p);
    const words = new Uint32Array(field.memory.buffer);
    const of = (name: 'mul' | 'add' | 'sub', a: bigint, b: bigint) => {
      words.set([...limbsOf(a), ...limbsOf(b)]);
      field[name](0, 0, 36);
      return words.subarray(0, 9).reduceRight((high, limb) => (high << 29n) + BigInt(limb), 0n);
    };
    const values = [
      0n,
      1n,
      p - 1n,
      p,
      2n * p - 1n,
      8n * p - 1n,
      2n ** 232n,
      2n ** 256n - 1n,
      ...drawn.slice(0, 12),
    ];
    for (const a of values)
      for (const b of values) {
        const product = of('mul', a, b);
        expect([(product << 261n) % p, product < 2n * p, of('add', a, b)]).toEqual([
          (a * b) % p,
          true,
          a + b,
        ]);
        if (b < 2n * p) expect(of('sub', a, b)).toBe(a - b + 2n * p);
      }
  });

  it('multiplies points of small and of mixed order as noble does', () => {
    for (const point of points.slice(0, 6))
      for (const scalar of [0n, 1n, 16n, Fn.ORDER - 1n]) {
        const expected = point.multiplyUnsafe(scalar).toHex();
        for (const each of [fast, plain]) expect(each.sum([point], [scalar]).toHex()).toBe(expected);
      }
  });

  it.each([1, 2, 255, 256, 65_535])('evaluates a polynomial of points at %i as noble does', (x) => {
    expect(fast.evaluate(points, x).toHex()).toBe(plain.evaluate(points, x).toHex());
  });

  it('gives the same for points that it keeps, for those it has no room for, and for both together', () => {
    const keeping = arithmeticOf(Point)();
    const many = [...points, ...points].slice(0, 34).map((point) => keeping.keep(point.negate()));
    const scalars = drawn.map((scalar) => scalar % Fn.ORDER);
    for (const some of [many.slice(0, 32), many.slice(32), many])
      expect(keeping.sum(some, scalars).toHex()).toBe(fast.sum(some, scalars).toHex());
  });

  it('sums no points, and more than its memory holds', () => {
    const scalars = points.map((_, i) => drawn[i]! % Fn.ORDER);
    expect(points.length).toBeGreaterThan(24);
    expect(fast.sum(points, scalars).toHex()).toBe(plain.sum(points, scalars).toHex());
    expect(fast.sum([], []).is0()).toBe(true);
  });
});

it('Baby Jubjub decodes what noble decodes, and nothing else', () => {
  const { Point } = babyjubjub;
  const p = Point.Fp.ORDER;
  for (const y of [0n, 1n, p - 1n, p, p + 1n, ...drawn.slice(0, 20).map((y) => y % p)])
    for (const sign of [0n, 1n << 255n]) {
      const bytes = Uint8Array.from({ length: 32 }, (_, i) => Number(((y | sign) >> BigInt(8 * i)) & 255n));
      expect(unlessRefused(() => curvePoint(bytes).toAffine())).toEqual(
        unlessRefused(() => Point.fromBytes(bytes, false).toAffine()),
      );
    }
});
