// Makes circuits/development.zkey.br and src/crypto/proofs/circuit-constants.ts; with --check, compares with them instead.
// This is the setup of Groth16 with its trapdoor in the open, so ANYBODY PROVES ANYTHING under these keys. Knowing tau, every
// point is one multiple of a generator, where a ceremony needs Fourier transforms over the groups.
import { readFileSync, writeFileSync } from 'node:fs';
import { brotliCompressSync, constants } from 'node:zlib';
import { normalizeZ } from '@noble/curves/abstract/curve.js';
import { bn254 } from '@noble/curves/bn254.js';
import { trapdoor } from '../../dist/crypto/proofs/development-key.js';
import { developmentZkey } from '../../dist/zk/prover/development-zkey.js';
import { compile } from '../../dist/zk/tools/compile.js';
import { constraintsOf } from '../../dist/zk/tools/constraints.js';
import { digestOf, headerOf } from '../../dist/zk/tools/formats.js';
import { inPackage } from '../../dist/zk/tools/peers.js';

const { Fp, Fr } = bn254.fields;
const [tau, alpha, beta, delta] = ['tau', 'alpha', 'beta', 'delta'].map(trapdoor);
const circuit = await compile();
const { wires, signals, power } = circuit;

/** Lagrange's polynomials at tau, over the roots of unity of snarkjs, which are powers of 5. */
function lagrange(size) {
  const n = BigInt(size);
  const root = Fr.pow(5n, (Fr.ORDER - 1n) / n);
  const roots = [1n];
  while (roots.length < size) roots.push(Fr.mul(roots.at(-1), root));
  const factor = Fr.div(Fr.pow(tau, n) - 1n, n);
  return Fr.invertBatch(roots.map((x) => Fr.sub(tau, x))).map((inverse, i) =>
    Fr.create(inverse * roots[i] * factor),
  );
}

// One more constraint for each public wire makes their polynomials independent.
const constraints = [
  ...constraintsOf(circuit),
  ...Array.from({ length: signals + 1 }, (_, wire) => [[[wire, 1n]], [], []]),
];
const basis = lagrange(2 ** power);
const [a, b, c] = [0, 1, 2].map(() => new Array(wires).fill(0n));
const coefficients = [];
for (const [row, sides] of constraints.entries())
  for (const [side, atTau] of [a, b, c].entries())
    for (const [wire, value] of sides[side]) {
      atTau[wire] = Fr.create(atTau[wire] + value * basis[row]);
      if (side < 2) coefficients.push(headerOf(side, row, wire, Fr.create(value << 512n)));
    }
const mixed = a.map((_, i) => Fr.create(beta * a[i] + alpha * b[i] + c[i]));
const inputs = mixed.slice(0, signals + 1);
const overDelta = Fr.inv(delta);

/** Multiples of a generator as snarkjs stores them: affine, times 2^256, infinity as zeros. */
function multiplesIn({ Point }, coordinates) {
  Point.BASE.precompute(12);
  return (scalars) =>
    Buffer.concat(
      normalizeZ(
        Point,
        scalars.map((x) => Point.BASE.multiplyUnsafe(x)),
      ).map((point) => headerOf(...coordinates(point.toAffine()).map((x) => Fp.create(x << 256n)))),
    );
}
const g1 = multiplesIn(bn254.G1, ({ x, y }) => [x, y]);
const g2 = multiplesIn(bn254.G2, ({ x, y }) => [x.c0, x.c1, y.c0, y.c1]);

const sections = [
  headerOf(1),
  Buffer.concat([
    headerOf(32, Fp.ORDER, 32, Fr.ORDER, wires, signals, 2 ** power),
    g1([alpha, beta]),
    g2([beta, 1n]),
    g1([delta]),
    g2([delta]),
  ]),
  g1(inputs),
  Buffer.concat([headerOf(coefficients.length), ...coefficients]),
  g1(a),
  g1(b),
  g2(b),
  g1(mixed.slice(signals + 1).map((x) => Fr.mul(x, overDelta))),
  // The prover evaluates A·B − C at the odd roots of twice the order; at the even ones it is zero.
  g1(lagrange(2 ** (power + 1)).flatMap((x, i) => (i % 2 ? [Fr.mul(x, overDelta)] : []))),
  // No contributions.
  Buffer.alloc(68),
];
const zkey = Buffer.concat([
  Buffer.from('zkey'),
  headerOf(1, sections.length),
  ...sections.flatMap((bytes, i) => [headerOf(i + 1, bytes.length, 0), bytes]),
]);
const source = `// Written by tools/zk/development-keys.mjs.

/** SHA-256, in hex, of the constraints that circom makes of \`circuits/main.circom\`: keys are for one such circuit. */
export const CIRCUIT_DIGEST: string = '${circuit.digest}';

/** The discrete logarithms of the points IC of the development key. */
export const DEVELOPMENT_INPUTS: readonly bigint[] = [
${inputs.map((x) => `  ${x}n,\n`).join('')}];
`;

const sourceFile = inPackage('src/crypto/proofs/circuit-constants.ts');
console.log(`${circuit.constraints} constraints; a key of ${zkey.length} bytes, SHA-256 ${digestOf(zkey)}`);
if (process.argv.includes('--check')) {
  const isSame = zkey.equals(developmentZkey()) && source === readFileSync(sourceFile, 'utf8');
  console.log(isSame ? 'the development keys are reproduced' : 'the development keys differ');
  process.exitCode = isSame ? 0 : 1;
} else {
  writeFileSync(sourceFile, source);
  writeFileSync(
    inPackage('circuits/development.zkey.br'),
    brotliCompressSync(zkey, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }),
  );
}
