// Strict readers for the files and proofs of circom and snarkjs.
import { createHash } from 'node:crypto';
import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs';
import { bn254 } from '@noble/curves/bn254.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { joinBytes } from '../../../crypto/encoding/bytes.js';
import { encodeG1, encodeG2, g1At, g2At } from '../../../crypto/proofs/bn254-points.js';
import { VerificationKey } from '../../../crypto/proofs/groth16.js';
import { throwUnusable, withFile } from './zk-error.js';

/** SHA-256 in hex, as `sha256sum` prints it. */
export const digestOf = (bytes: Uint8Array | string): string =>
  createHash('sha256').update(bytes).digest('hex');

/**
 * Splits a file in iden3's container format into its sections, indexed by number. The format is a four-letter
 * type, a version and a count, then each section's number, length and bytes. Exactly the given sections must
 * occur, once each, so that no other parser can read the file differently.
 * @throws `ZK_FILE_UNUSABLE`
 */
export function sectionsOf(bytes: Buffer, kind: string, numbers: readonly number[], file: string): Buffer[] {
  const refuse = (): never => throwUnusable(file, `it is not a valid ${kind} file`);
  if (
    bytes.length < 12 ||
    bytes.toString('latin1', 0, 4) !== kind ||
    bytes.readUInt32LE(8) !== numbers.length
  ) {
    refuse();
  }
  const sections: Buffer[] = [];
  let at = 12;
  for (const _ of numbers) {
    if (at + 12 > bytes.length) refuse();
    const number = bytes.readUInt32LE(at);
    if (!numbers.includes(number) || sections[number]) refuse();
    const end = at + 12 + Number(bytes.readBigUInt64LE(at + 4));
    sections[number] = bytes.subarray(at + 12, end);
    at = end;
  }
  return at === bytes.length ? sections : refuse();
}

/** Splits a proving key into its ten sections. */
export const zkeySections = (bytes: Buffer, file: string): Buffer[] =>
  sectionsOf(bytes, 'zkey', [1, 2, 3, 4, 5, 6, 7, 8, 9, 10], file);

const { Fp, Fr } = bn254.fields;

/** Encodes values as iden3's files do, little-endian: a number in four bytes and a bigint in 32. */
export const headerOf = (...numbers: readonly (number | bigint)[]): Buffer =>
  Buffer.concat(numbers.map((x) => numberToBytesLE(x, typeof x === 'number' ? 4 : 32)));

/**
 * Whether a proving key has the right curve and section sizes for a circuit.
 * @throws `ZK_FILE_UNUSABLE`
 */
export function fitsCircuit(
  zkey: Buffer,
  { wires, signals, power }: Readonly<Record<'wires' | 'signals' | 'power', number>>,
  file: string,
): boolean {
  const sections = zkeySections(zkey, file);
  const lengths = {
    2: 660,
    3: 64 * (signals + 1),
    5: 64 * wires,
    6: 64 * wires,
    7: 128 * wires,
    8: 64 * (wires - signals - 1),
    9: 64 << power,
  };
  return (
    sections[1]!.equals(headerOf(1)) &&
    sections[2]!.subarray(0, 84).equals(headerOf(32, Fp.ORDER, 32, Fr.ORDER, wires, signals, 2 ** power)) &&
    Object.entries(lengths).every(([number, length]) => sections[Number(number)]!.length === length)
  );
}

/** The factor that undoes Montgomery form. snarkjs stores coordinates multiplied by 2^256, little-endian. */
const FROM_MONTGOMERY = Fp.inv(Fp.create(1n << 256n));

/**
 * Reads consecutive points from offset `at`. Each entry of `groups` says whether the next point is in G1 or
 * G2. Returns the points validated, in Concordat's compressed encoding.
 * @throws `PROOF_POINT_INVALID`
 */
export function pointsAt(bytes: Buffer, at: number, groups: readonly (1 | 2)[], what: string): Uint8Array[] {
  let end = at;
  const next = (): bigint => {
    end += 32;
    const stored = bytesToNumberLE(bytes.subarray(end - 32, end));
    // An unreduced coordinate is left as it is, so that it is rejected below.
    return stored < Fp.ORDER ? Fp.mul(stored, FROM_MONTGOMERY) : stored;
  };
  const pair = () => ({ c0: next(), c1: next() });
  return groups.map((group) =>
    group === 1 ? encodeG1(g1At(next(), next(), what)) : encodeG2(g2At(pair(), pair(), what)),
  );
}

/**
 * Extracts the verification key from a proving key that has passed {@link fitsCircuit}.
 * @throws `ZK_FILE_UNUSABLE`, `PROOF_POINT_INVALID`, `PROOF_KEY_INVALID`
 */
export function keyOf(zkey: Buffer, file: string): VerificationKey {
  const sections = zkeySections(zkey, file);
  const header = sections[2]!;
  const inputs = sections[3]!;
  const [alpha, , beta, gamma, , delta] = pointsAt(header, 84, [1, 1, 2, 2, 1, 2], 'key');
  const ic = pointsAt(inputs, 0, new Array(inputs.length / 64).fill(1), 'IC');
  return VerificationKey.decode(joinBytes([alpha!, beta!, gamma!, delta!, ...ic]));
}

/** A proof in the format of snarkjs: affine coordinates as decimal strings. */
export interface SnarkjsProof {
  readonly pi_a: readonly string[];
  readonly pi_b: readonly (readonly string[])[];
  readonly pi_c: readonly string[];
}

/**
 * Converts a proof of snarkjs to our 128-byte encoding.
 * @throws `PROOF_POINT_INVALID`
 */
export function proofOf({ pi_a, pi_b, pi_c }: SnarkjsProof): Uint8Array {
  const g1 = ([x, y]: readonly string[], what: string) => encodeG1(g1At(BigInt(x!), BigInt(y!), what));
  const [x, y] = pi_b.map(([c0, c1]) => ({ c0: BigInt(c0!), c1: BigInt(c1!) }));
  return joinBytes([g1(pi_a, 'A'), encodeG2(g2At(x!, y!, 'B')), g1(pi_c, 'C')]);
}

/**
 * Reads a regular file of at most `limit` bytes. It checks the opened descriptor without blocking, so
 * replacing the file with a pipe cannot stall it.
 * @throws `ZK_FILE_UNUSABLE`
 */
export const readBounded = (file: string, limit = 64 << 20): Buffer =>
  withFile(file, () => {
    const descriptor = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const stats = fstatSync(descriptor);
      if (!stats.isFile() || stats.size > limit) {
        throwUnusable(file, `it is not a regular file of at most ${limit} bytes`);
      }
      return readFileSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  });
