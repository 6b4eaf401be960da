import { bn254 } from '@noble/curves/bn254.js';
import { unlessRefused } from '../../../errors/error.js';
import type { Circuit } from '../tools/compile.js';
import { digestOf, fitsCircuit, headerOf, pointsAt, sectionsOf, zkeySections } from '../tools/formats.js';

/**
 * snarkjs hashes a beacon 2^BEACON_DELAY times. 10 is the least that it accepts, and provides no meaningful
 * delay.
 */
export const BEACON_DELAY = 10;

/**
 * The layout of the record that snarkjs appends to its file for each contribution, by phase. `groups` says
 * whether each point is in G1 or G2. `length` is the number of bytes before the record's type and parameters.
 */
const RECORD = {
  1: { groups: [1, 2, 1, 1, 2, 1, 1, 1, 1, 1, 1, 2, 2, 2], length: 1496 },
  2: { groups: [1, 1, 1, 2], length: 384 },
} as const;

/**
 * Returns the contributions section of a powers-of-tau file, or null if the header or another section's size
 * is wrong.
 */
function listInPowers(bytes: Buffer, power: number, isPrepared: boolean): Buffer | null {
  const n = 2 ** power;
  const lengths = {
    2: 64 * (2 * n - 1),
    3: 128 * n,
    4: 64 * n,
    5: 64 * n,
    6: 128,
    ...(isPrepared && {
      12: 64 * (4 * n - 1),
      13: 128 * (2 * n - 1),
      14: 64 * (2 * n - 1),
      15: 64 * (2 * n - 1),
    }),
  };
  const sections = sectionsOf(bytes, 'ptau', [1, 7, ...Object.keys(lengths).map(Number)], 'powers');
  const fits =
    sections[1]!.equals(headerOf(32, bn254.fields.Fp.ORDER, power, power)) &&
    Object.entries(lengths).every(([number, length]) => sections[Number(number)]!.length === length);
  return fits ? sections[7]! : null;
}

const listInKey = (bytes: Buffer, circuit: Circuit): Buffer | null =>
  fitsCircuit(bytes, circuit, 'key') ? zkeySections(bytes, 'key')[10]!.subarray(64) : null;

/**
 * Returns the digest of each contribution record in a file. Returns null unless the file has the sizes that
 * the circuit requires and exactly the expected contributions, with valid points. A hostile file therefore
 * cannot use a large size or count to slow down its verification.
 * @param seeds for each contribution, its beacon's seed, or null for a bank's contribution
 */
export function recordsOf(
  bytes: Buffer,
  phase: 1 | 2,
  circuit: Circuit,
  seeds: readonly (string | null)[],
): string[] | null {
  return unlessRefused(() => {
    const list =
      phase === 1 ? listInPowers(bytes, circuit.power, seeds.at(-1) !== null) : listInKey(bytes, circuit);
    if (!list?.subarray(0, 4).equals(headerOf(seeds.length))) return null;
    const { groups, length } = RECORD[phase];
    const digests: string[] = [];
    let at = 4;
    for (const seed of seeds) {
      // The record ends with its type, the length of its parameters, and the parameters. Parameter 2 is the
      // delay, and parameter 3 the length-prefixed seed.
      const tail =
        seed === null
          ? headerOf(0, 0)
          : Buffer.concat([headerOf(1, 36), Uint8Array.of(2, BEACON_DELAY, 3, 32), Buffer.from(seed, 'hex')]);
      const record = list.subarray(at, at + length + tail.length);
      if (!record.subarray(length).equals(tail)) return null;
      pointsAt(record, 0, groups, 'contribution');
      digests.push(digestOf(record));
      at += record.length;
    }
    return at === list.length ? digests : null;
  });
}
