import { createRequire } from 'node:module';
import { poseidon2 } from 'poseidon-lite/poseidon2';
import { describe, expect, it } from 'vitest';
import { ORDER, ZERO } from '../../../src/crypto/groups/babyjubjub.js';
import { FIELD, poseidon } from '../../../src/crypto/proofs/poseidon.js';
import { pedersen } from '../../../src/crypto/sharing/basis.js';
import { sourceOf } from '../../../src/extensions/zk/tools/compile.js';
import { sweep } from '../../sweep.js';
import { systemOf } from './constraint-system.js';
import { drawn, mod, upTo } from './fixture.js';

const INPUTS = sweep(12, 2000);

const template = (body: string, replaced: Record<string, string> = {}) =>
  systemOf({
    ...replaced,
    'main.circom': `pragma circom 2.2.3; include "statistics-chunk.circom"; template Main() { ${body} } component main = Main();`,
  });

const RANGE = 'signal input x, span; SubsetSum(4)(x, RangeWeights(4)(span));';

describe('templates', () => {
  it(`Poseidon, sums and multiples of points, and bits equal circomlibjs, poseidon-lite and noble on ${INPUTS} inputs`, async () => {
    const circomlib = createRequire(import.meta.url)('circomlibjs');
    const [theirHash, curve] = [await circomlib.buildPoseidon(), await circomlib.buildBabyjub()];
    const system = await template(`
      signal input a, b, k, p[2], q[2];
      var g[7][2] = generators();
      signal output hash <== Poseidon()(a, b);
      signal output sum[2] <== PointSum()(p, q);
      signal output multiple[2] <== AddMultiple(252, multiples(252, g[6]))(p, k);
      signal output bits[252] <== Bits(252)(k);`);
    const h = pedersen(0)[0]!;
    const xy = (point: typeof h) => [point.x, point.y];
    const theirs = (point: typeof h) => xy(point).map((x) => curve.F.e(x));
    let p = ZERO;
    for (const i of upTo(INPUTS)) {
      const [a, b] = ['a', 'b'].map((name) => [0n, FIELD - 1n][i] ?? drawn([name, i])) as [bigint, bigint];
      const k = [0n, 1n, ORDER, 2n ** 252n - 1n][i] ?? drawn(['k', i], 2n ** 252n);
      const product = h.multiplyUnsafe(k % ORDER);
      const q = [ZERO, p, p.negate()][i % 10] ?? product.double();
      const wires = await system.wiresOf({ a, b, k, p: xy(p), q: xy(q) });
      expect(system.broken(wires)).toBe(0);
      expect([poseidon(a, b), poseidon2([a, b]), theirHash.F.toObject(theirHash([a, b]))]).toEqual(
        Array(3).fill(wires[1]),
      );
      expect(wires.slice(2, 6)).toEqual([...xy(p.add(q)), ...xy(p.add(product))]);
      const sums = [theirs(q), curve.mulPointEscalar(theirs(h), k)].flatMap((point) =>
        curve.addPoint(theirs(p), point),
      );
      expect(wires.slice(2, 6)).toEqual(sums.map((x) => curve.F.toObject(x)));
      expect(wires.slice(6, 258).reverse().join('')).toBe(k.toString(2).padStart(252, '0'));
      p = p.add(product);
    }
  }, 900_000);

  it('a range of four bits takes exactly 0 ≤ x ≤ span < 16', async () => {
    const system = await template(RANGE);
    for (let span = -2n; span < 19n; span++)
      for (let x = -2n; x < 19n; x++)
        expect((await system.brokenBy({ x: mod(x), span: mod(span) })) === 0).toBe(
          x >= 0n && x <= span && span < 16n,
        );
  });

  it('a constraint catches each kind of false hint, even if the rest of the witness is computed from it', async () => {
    const lying = (file: string, hint: string, lie: string) => {
      expect(sourceOf(file)).toContain(hint);
      return { [file]: sourceOf(file).replace(hint, `${lie} : (${hint})`) };
    };
    const system = await template(
      `${RANGE} signal input k, p[2]; signal output bits[4] <== Bits(4)(k); signal output sum[2] <== PointSum()(p, p);`,
      {
        ...lying('bits.circom', '(in >> i) & 1', 'in == 16 ? (i == 3) * 2'),
        ...lying('subset-sum.circom', 'in - sum >= weights[i] ? weights[i] : 0', 'in == 11 ? (i == 1) * in'),
        ...lying('range-weights.circom', 'span >> i', 'span == 7 ? (i == 1) * (-1)'),
        'point-sum.circom': sourceOf('point-sum.circom').replace(
          'out <-- sum;',
          'out <-- [sum[0], p[1] == -1 ? 2 : sum[1]];',
        ),
      },
    );
    const honest = { x: 3n, span: 10n, k: 15n, p: [0n, 1n] };
    expect(await system.brokenBy(honest)).toBe(0);
    for (const lie of [{ k: 16n }, { x: 11n }, { span: 7n, x: 7n }, { p: [0n, FIELD - 1n] }])
      expect(await system.brokenBy({ ...honest, ...lie }), Object.keys(lie).join()).toBeGreaterThan(0);
  });
});
