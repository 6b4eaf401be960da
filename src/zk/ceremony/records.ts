import { bn254 } from '@noble/curves/bn254.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { Circuit } from '../tools/compile.js';
import { digestOf, fitsCircuit, headerOf, pointsAt, sectionsOf, zkeySections } from '../tools/formats.js';

/** snarkjs hashes a beacon 2^10 times, the least it takes. That is no delay to rely on. */
export const BEACON_DELAY = 10;

/** A record of a contribution in each phase: the groups of its points, and its bytes before type and parameters. */
const RECORD = {
  1: { groups: [1, 2, 1, 1, 2, 1, 1, 1, 1, 1, 1, 2, 2, 2], length: 1496 },
  2: { groups: [1, 1, 1, 2], length: 384 },
} as const;

/** The list of contributions in a file of powers of tau, if all else in it has the size that it should. */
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
 * The digest of each contribution that a file records. Null unless the file has the sizes that the circuit asks for and exactly
 * these contributions, whose points are in their groups: so no number in it decides how long it takes to check it.
 * @param seeds for each contribution that of its beacon, or null for a bank's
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
      // Type, bytes of parameters, and these: number 2 is the delay, number 3 the seed with its length.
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
