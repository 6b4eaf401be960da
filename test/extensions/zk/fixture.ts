import { bn254 } from '@noble/curves/bn254.js';
import { bytesToNumberBE } from '@noble/curves/utils.js';
import { utf8 } from '../../../src/crypto/encoding/bytes.js';
import { ORDER } from '../../../src/crypto/groups/babyjubjub.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import type { ColumnRules } from '../../../src/crypto/proofs/chunk.js';
import { MAX_VALUE, MIN_VALUE } from '../../../src/crypto/proofs/limits.js';
import { FIELD } from '../../../src/crypto/proofs/poseidon.js';
import { type ProofRow, prepareStatistics } from '../../../src/crypto/proofs/statistics-proof.js';

export const seeded = (label: unknown): Uint8Array => hash('simulation', utf8(String(label)));
export const drawn = (label: unknown, below = FIELD): bigint => bytesToNumberBE(seeded(label)) % below;
export const mod = (x: bigint, order = FIELD): bigint => ((x % order) + order) % order;
export const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);

export const ANY: ColumnRules = { mandatory: false, min: MIN_VALUE, max: MAX_VALUE };
export const BLINDING = drawn('blinding', ORDER);

/** Rows of any values of 64 bits, one in five absent. */
export const rowsOf = (count: number, columns = 2): ProofRow[] =>
  upTo(count).map((i) => ({
    salt: seeded(['salt', i]),
    values: upTo(columns).map((c) => ((i + c) % 5 === 4 ? null : MIN_VALUE + drawn([i, c], 1n << 64n))),
  }));

export const witnessesOf = (count: number) =>
  prepareStatistics(
    { binding: seeded('binding'), columns: [ANY, ANY] },
    rowsOf(count),
    BLINDING,
    seeded('secret'),
  ).witnesses;

/** The point of the twist with x = 1, which is not of the group's order. */
export function outsideSubgroup() {
  const { Fp2 } = bn254.fields;
  return bn254.G2.Point.fromAffine({ x: Fp2.ONE, y: Fp2.sqrt(Fp2.add(Fp2.ONE, bn254.G2.Point.CURVE().b)) });
}
