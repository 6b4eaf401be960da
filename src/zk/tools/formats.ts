import { createHash } from 'node:crypto';
import { bn254 } from '@noble/curves/bn254.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { joinBytes } from '../../crypto/encoding/bytes.js';
import { encodeG1, encodeG2, g1At, g2At } from '../../crypto/proofs/bn254-points.js';
import { VerificationKey } from '../../crypto/proofs/groth16.js';
import { unusable } from './zk-error.js';

/** SHA-256 in hex, as `sha256sum` prints it. */
export const digestOf = (bytes: Uint8Array | string): string =>
  createHash('sha256').update(bytes).digest('hex');

/**
 * The sections, by number, of a file in iden3's container: four letters, version, count, and then number, length and bytes of
 * each. Exactly these must be there, once each, so that no other reader finds anything else in the file.
 * @throws `ZK_FILE_UNUSABLE`
 */
export function sectionsOf(bytes: Buffer, kind: string, numbers: readonly number[], file: string): Buffer[] {
  const refuse = (): never => unusable(file, `it is no ${kind} file`);
  if (
    bytes.length < 12 ||
    bytes.toString('latin1', 0, 4) !== kind ||
    bytes.readUInt32LE(8) !== numbers.length
  )
    refuse();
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

/** Those of a proving key. */
export const zkeySections = (bytes: Buffer, file: string): Buffer[] =>
  sectionsOf(bytes, 'zkey', [1, 2, 3, 4, 5, 6, 7, 8, 9, 10], file);

const { Fp, Fr } = bn254.fields;

/** What a header of these numbers is: a count in four bytes, an element in 32, little-endian. */
export const headerOf = (...numbers: readonly (number | bigint)[]): Buffer =>
  Buffer.concat(numbers.map((x) => numberToBytesLE(x, typeof x === 'number' ? 4 : 32)));

/** Whether a proving key has the curve and all the sizes of one for this circuit. @throws `ZK_FILE_UNUSABLE` */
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

/** Coordinates are stored times 2^256, little-endian. */
const FROM_MONTGOMERY = Fp.inv(Fp.create(1n << 256n));

/**
 * Points that follow one another from `at`, each of the group named, checked and in our encoding.
 * @throws `PROOF_POINT_INVALID`
 */
export function pointsAt(bytes: Buffer, at: number, groups: readonly (1 | 2)[], what: string): Uint8Array[] {
  let end = at;
  const next = (): bigint => {
    end += 32;
    const stored = bytesToNumberLE(bytes.subarray(end - 32, end));
    // What is not reduced stays so, and is refused below.
    return stored < Fp.ORDER ? Fp.mul(stored, FROM_MONTGOMERY) : stored;
  };
  const pair = () => ({ c0: next(), c1: next() });
  return groups.map((group) =>
    group === 1 ? encodeG1(g1At(next(), next(), what)) : encodeG2(g2At(pair(), pair(), what)),
  );
}

/** The verification key within a proving key that fits its circuit. @throws `ZK_FILE_UNUSABLE`, `PROOF_POINT_INVALID`, `PROOF_KEY_INVALID` */
export function keyOf(zkey: Buffer, file: string): VerificationKey {
  const sections = zkeySections(zkey, file);
  const [header, inputs] = [sections[2]!, sections[3]!];
  const [alpha, , beta, gamma, , delta] = pointsAt(header, 84, [1, 1, 2, 2, 1, 2], 'key');
  const ic = pointsAt(inputs, 0, new Array(inputs.length / 64).fill(1), 'IC');
  return VerificationKey.decode(joinBytes([alpha!, beta!, gamma!, delta!, ...ic]));
}

/** A proof as snarkjs gives it: affine coordinates in decimals. */
export interface SnarkjsProof {
  readonly pi_a: readonly string[];
  readonly pi_b: readonly (readonly string[])[];
  readonly pi_c: readonly string[];
}

/** Its 128 bytes. @throws `PROOF_POINT_INVALID` */
export function proofOf({ pi_a, pi_b, pi_c }: SnarkjsProof): Uint8Array {
  const g1 = ([x, y]: readonly string[], what: string) => encodeG1(g1At(BigInt(x!), BigInt(y!), what));
  const [x, y] = pi_b.map(([c0, c1]) => ({ c0: BigInt(c0!), c1: BigInt(c1!) }));
  return joinBytes([g1(pi_a, 'A'), encodeG2(g2At(x!, y!, 'B')), g1(pi_c, 'C')]);
}
