import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { type ConflictRow, type DigestPrefixes, VERSION_DIGEST_LENGTH } from './conflict-row.js';
import type { DisclosurePlan } from './disclosure.js';
import { type ClassRule, classify, isOpened, type KeyClassification } from './key-class.js';

/** Bits of a version digest. */
const DIGEST_BITS = 8 * VERSION_DIGEST_LENGTH;

/**
 * Which versions of a row the table shows a digest of: those that are opened of a disputed key, the winner of a settled one
 * that is handed out. A closed row shows none.
 *
 * @param plan null where nothing is closed
 */
export function shownVersions(
  row: Pick<ConflictRow, 'digests' | 'classification'>,
  plan: DisclosurePlan | null,
): boolean[] {
  const { class: keyClass, winner }: KeyClassification = row.classification;
  if (plan?.closed.has(row as ConflictRow)) return row.digests.map(() => false);
  if (isOpened(row.classification)) {
    const dealers = plan?.dealers.get(row as ConflictRow);
    return row.digests.map((_, v) => !dealers || dealers[v]!.length > 0);
  }
  return row.digests.map((_, v) => keyClass === 'settled' && winner === v + 1);
}

/** The first `bits` bits of a digest, in as few bytes as hold them. */
export function firstBits(digest: Uint8Array, bits: number): Uint8Array {
  const prefix = digest.slice(0, Math.ceil(bits / 8));
  const rest = bits % 8;
  if (rest > 0) prefix[prefix.length - 1]! &= 0xff << (8 - rest);
  return prefix;
}

/**
 * Whether versions that show no digest, and of which those with equal names may be one, could be a settled key that is not
 * charged to the rate limit. Who holds the same record as another bank and is listed in another version cannot tell, where neither shows a
 * digest: so a leader could take any settled key apart, and have it closed as one in dispute.
 */
function mayHideSettled(
  { column }: Pick<ConflictRow, 'column'>,
  shown: readonly boolean[],
  nameOf: (version: number) => string,
  rule: ClassRule,
): boolean {
  const first = new Map<string, number>();
  const merged = column.map((version) => {
    if (version === 0 || shown[version - 1]) return version;
    const name = nameOf(version);
    if (!first.has(name)) first.set(name, version);
    return first.get(name)!;
  });
  const { class: keyClass, winner, support } = classify(merged, rule);
  return keyClass === 'settled' && winner! > 0 && !shown[winner! - 1] && support > 2 * rule.faults;
}

/**
 * As many first bits of the withheld digests as it takes to see that no settled key is behind them: of rows that few hold
 * none, of others two or three mostly. Null for none.
 *
 * @param digests of all versions, withheld or not
 */
export function minimalPrefixes(
  row: Pick<ConflictRow, 'column'>,
  digests: readonly Uint8Array[],
  shown: readonly boolean[],
  rule: ClassRule,
): DigestPrefixes | null {
  for (let bits = 0; bits <= DIGEST_BITS; bits++) {
    const of = digests.map((digest, v) => (shown[v] ? null : firstBits(digest, bits)));
    if (!mayHideSettled(row, shown, (version) => toHex(of[version - 1]!), rule))
      return bits === 0 ? null : { bits, values: of };
  }
  return null; // all bits tell the versions apart, and the row is what its column says
}

/** Whether these are the prefixes that {@link minimalPrefixes} gives for some digests: as long as they must be, and no longer. */
export function areMinimalPrefixes(
  row: Pick<ConflictRow, 'column'>,
  prefixes: DigestPrefixes | null,
  shown: readonly boolean[],
  rule: ClassRule,
): boolean {
  const hidesAt = (bits: number): boolean =>
    mayHideSettled(row, shown, (version) => toHex(firstBits(prefixes!.values[version - 1]!, bits)), rule);
  if (!prefixes) return !mayHideSettled(row, shown, () => '', rule);
  return hidesAt(prefixes.bits - 1) && !hidesAt(prefixes.bits);
}

/**
 * Whether a digest may be that of a version of a row, by what the row shows: that version's own digest, or else no other
 * version's, and the bits that are shown of it.
 */
export function mayBeVersion(
  { digests, prefixes }: Pick<ConflictRow, 'digests' | 'prefixes'>,
  version: number,
  digest: Uint8Array,
): boolean {
  const shown = digests[version - 1];
  if (shown) return equalBytes(shown, digest);
  if (digests.some((other) => other !== null && equalBytes(other, digest))) return false;
  return !prefixes || equalBytes(prefixes.values[version - 1]!, firstBits(digest, prefixes.bits));
}
