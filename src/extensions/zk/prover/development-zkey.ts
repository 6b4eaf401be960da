// The development proving key: the setup of Groth16, computed from a public trapdoor. ANYBODY CAN PROVE
// ANYTHING under it. With tau known, every point is a single multiple of a generator, whereas a ceremony
// needs Fourier transforms over the groups.
//
// The repository contains the key. The package leaves it out because of its size, and generates it into the
// cache on request.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { normalizeZ } from '@noble/curves/abstract/curve.js';
import type { WeierstrassPointCons } from '@noble/curves/abstract/weierstrass.js';
import { bn254 } from '@noble/curves/bn254.js';
import { CIRCUIT_DIGEST } from '../../../crypto/proofs/circuit-constants.js';
import { trapdoor } from '../../../crypto/proofs/development-key.js';
import { writeAtomically } from '../../../system/output.js';
import {
  type Circuit,
  cacheFolder,
  constraintsOf,
  statisticsCircuit,
  type WireCombination,
} from '../tools/compile.js';
import { headerOf, readBounded } from '../tools/formats.js';
import { inPackage, peerFolder } from '../tools/peers.js';
import { throwZkError, withFile } from '../tools/zk-error.js';

const { Fp, Fr } = bn254.fields;

const cachedFile = (): string => join(cacheFolder(), `development-${CIRCUIT_DIGEST.slice(0, 16)}.zkey.br`);

/**
 * Returns the path of the compressed development proving key: the repository's copy, or else the one in the
 * cache.
 * @throws `ZK_DEVELOPMENT_KEY_MISSING`, `ZK_PACKAGE_MISSING`
 */
export function developmentZkeyFile(): string {
  const file = [inPackage('circuits/development.zkey.br'), cachedFile()].find((path) => existsSync(path));
  if (file) return file;
  // Generating the key needs the optional packages, so report their absence first.
  peerFolder('snarkjs');
  peerFolder('circom2');
  const command = 'npx --no concordat ceremony development-key';
  return throwZkError(
    { code: 'ZK_DEVELOPMENT_KEY_MISSING', command },
    `the development proving key is not part of the package; generate it once with: ${command}`,
  );
}

/** Reads and decompresses the development proving key. */
export const developmentZkey = (file = developmentZkeyFile()): Buffer =>
  brotliDecompressSync(readBounded(file));

/** Compresses a proving key into the form that {@link developmentZkey} reads. */
export const compressZkey = (zkey: Buffer): Buffer =>
  brotliCompressSync(zkey, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } });

/**
 * Generates the development proving key into the cache, and returns its path. It blocks the thread while it
 * computes.
 * @throws `ZkError`
 */
export async function cacheDevelopmentZkey(): Promise<string> {
  const { zkey } = deriveDevelopmentZkey(await statisticsCircuit());
  const file = cachedFile();
  withFile(file, () => writeAtomically(file, compressZkey(zkey)));
  return file;
}

/** Evaluates at tau the Lagrange basis over snarkjs's `size`-th roots of unity, which are powers of 5. */
function lagrangeBasisAt(tau: bigint, size: number): bigint[] {
  const n = BigInt(size);
  const root = Fr.pow(5n, (Fr.ORDER - 1n) / n);
  const roots = [1n];
  while (roots.length < size) roots.push(Fr.mul(roots.at(-1)!, root));
  const factor = Fr.div(Fr.pow(tau, n) - 1n, n);
  const inverses = Fr.invertBatch(roots.map((x) => Fr.sub(tau, x)));
  return inverses.map((inverse, i) => Fr.create(inverse * roots[i]! * factor));
}

/**
 * Returns a function that encodes multiples of the generator as snarkjs stores them: affine, times 2^256,
 * infinity as zeros.
 */
function multiplesEncoder<T>(Point: WeierstrassPointCons<T>, limbsOf: (coordinate: T) => bigint[]) {
  const generator = Point.fromAffine(Point.BASE.toAffine()).precompute(12);
  return (scalars: readonly bigint[]): Buffer => {
    const multiples = scalars.map((scalar) => generator.multiplyUnsafe(scalar));
    return Buffer.concat(
      normalizeZ(Point, multiples).map((point) => {
        const { x, y } = point.toAffine();
        return headerOf(...[...limbsOf(x), ...limbsOf(y)].map((limb) => Fp.create(limb << 256n)));
      }),
    );
  };
}

/**
 * Evaluates each wire's polynomials A, B and C at tau, and lists the coefficients of A and B as a proving key
 * stores them.
 */
function evaluateWires(circuit: Circuit, tau: bigint) {
  const constraints: WireCombination[][] = constraintsOf(circuit);
  // One more constraint per public wire makes their polynomials linearly independent.
  for (let wire = 0; wire <= circuit.signals; wire++) constraints.push([[[wire, 1n]], [], []]);
  const basis = lagrangeBasisAt(tau, 2 ** circuit.power);
  const zeros = () => new Array<bigint>(circuit.wires).fill(0n);
  const a = zeros();
  const b = zeros();
  const c = zeros();
  const coefficients: Buffer[] = [];
  for (const [row, sides] of constraints.entries()) {
    for (const [side, values] of [a, b, c].entries()) {
      for (const [wire, coefficient] of sides[side]!) {
        values[wire] = Fr.create(values[wire]! + coefficient * basis[row]!);
        if (values !== c) coefficients.push(headerOf(side, row, wire, Fr.create(coefficient << 512n)));
      }
    }
  }
  return { a, b, c, coefficients };
}

/**
 * Computes a circuit's development proving key, deterministically.
 * @returns the key in snarkjs's format, and the discrete logarithms of its IC points
 */
export function deriveDevelopmentZkey(circuit: Circuit): { zkey: Buffer; inputs: bigint[] } {
  const { wires, signals, power } = circuit;
  const tau = trapdoor('tau');
  const alpha = trapdoor('alpha');
  const beta = trapdoor('beta');
  const delta = trapdoor('delta');
  const { a, b, c, coefficients } = evaluateWires(circuit, tau);
  const combined = a.map((value, i) => Fr.create(beta * value + alpha * b[i]! + c[i]!));
  const inputs = combined.slice(0, signals + 1);
  const deltaInverse = Fr.inv(delta);
  const overDelta = (values: bigint[]) => values.map((value) => Fr.mul(value, deltaInverse));
  const g1 = multiplesEncoder(bn254.G1.Point, (x) => [x]);
  const g2 = multiplesEncoder(bn254.G2.Point, ({ c0, c1 }) => [c0, c1]);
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
    g1(overDelta(combined.slice(signals + 1))),
    // The prover evaluates A·B − C at the odd roots of unity of twice the order; at the even ones it is zero.
    g1(overDelta(lagrangeBasisAt(tau, 2 ** (power + 1)).filter((_, i) => i % 2 === 1))),
    // The list of contributions is empty.
    Buffer.alloc(68),
  ];
  const zkey = Buffer.concat([
    Buffer.from('zkey'),
    headerOf(1, sections.length),
    ...sections.flatMap((bytes, i) => [headerOf(i + 1, bytes.length, 0), bytes]),
  ]);
  return { zkey, inputs };
}
