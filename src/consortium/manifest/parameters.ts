import { type Codec, nullable, oneOf, struct, u32 } from '../../crypto/encoding/encoding.js';

/** The names of the privacy profiles. */
export const PROFILES = ['shared', 'private'] as const satisfies readonly Profile[];
/**
 * A privacy profile, which decides what the members of a consortium can learn about each other's records.
 * - `shared`: digests are plain hashes, and a Byzantine member can obtain any record. It suits reference data.
 * - `private`: digests are outputs of a threshold OPRF, and a record leaves a bank only if 2f + 1 banks hold its key.
 *
 * @category Manifests and seals
 * @stable
 */
export type Profile = 'shared' | 'private';

/** The values of {@link ProtocolParameters.statistics}. */
export const STATISTICS_MODES = ['none', 'on'] as const satisfies readonly StatisticsMode[];
/**
 * A mode of column statistics: see {@link ProtocolParameters.statistics}.
 *
 * @category Manifests and seals
 * @stable
 */
export type StatisticsMode = 'none' | 'on';

/** The way in which statistics are added up: not at all, in clear by the `leader`, or by secret `sharing`. */
export type TotalsRoute = 'none' | 'leader' | 'sharing';

/**
 * The largest consortium in which votes go to all banks. That saves two message delays and costs 270 bytes
 * from every bank to every other. In a larger one they go to the leader, so that the number of consensus
 * messages is linear in n.
 */
export const MAX_BANKS_VOTING_TO_ALL = 32;

/**
 * The protocol parameters. They are part of the manifest, so all banks use the same.
 *
 * @category Manifests and seals
 * @stable
 */
export interface ProtocolParameters {
  /** Δ, the longest delay of a message in milliseconds; 1,000 by default. Too low a value costs time, and never safety. */
  readonly delta: number;
  /**
   * Whether the result has totals of the numeric columns, which without proofs are as declared by the banks.
   * Each bank's own figures are hidden from the other members only under `private` or with proofs.
   */
  readonly statistics: StatisticsMode;
  /**
   * The most keys on which a bank may differ from the leader of a view and still be an input, from 32 to
   * 2^18. A conflict table has at most f + 2 times as many rows.
   */
  readonly maxDifferences: number;
  /**
   * The most records that one bank can be made to disclose in an epoch, for keys that are disputed or were
   * settled with fewer than 2f + 1 holders. It bounds the work that Byzantine banks can cause. It is renewed
   * in every epoch, so it is not a privacy bound. Null, the default, stands for as many records of the schema
   * as always fit into one payload of 16 MiB. With a higher limit, a bank whose records do not fit opens none
   * of them.
   */
  readonly disclosureRateLimit: number | null;
}

/**
 * The smallest `maxDifferences`. Below it, a decoder would accept fewer symbols (`symbolsForBound`) than the
 * 256 that a commitment or a partial draft carries.
 */
export const MIN_DIFFERENCES = 32;
/**
 * The largest `maxDifferences`. A leader may accept four symbols for each differing key, and above this limit
 * that is more than a sketch can produce.
 */
const MAX_DIFFERENCES = 1 << 18;

/**
 * Parameters that suit a wide-area network under the `shared` profile. Under `private`, `statistics` defaults
 * to `none`.
 */
export const DEFAULT_PARAMETERS: ProtocolParameters = {
  delta: 1000,
  statistics: 'on',
  maxDifferences: 1 << 16,
  disclosureRateLimit: null,
};

/**
 * Returns the default statistics mode of a profile. Totals can reveal a single balance, so `private` opens
 * none.
 */
export const defaultStatistics = (profile: Profile): StatisticsMode =>
  profile === 'private' ? 'none' : DEFAULT_PARAMETERS.statistics;

export const parametersCodec: Codec<ProtocolParameters> = struct<ProtocolParameters>({
  delta: u32,
  statistics: oneOf(STATISTICS_MODES),
  maxDifferences: u32,
  disclosureRateLimit: nullable(u32),
});

/** Describes the first parameter that is out of range, or returns null if all are valid. */
export function parameterFault({ delta, maxDifferences }: ProtocolParameters): string | null {
  if (delta < 1) return `delta is ${delta}, not 1 or more`;
  if (maxDifferences < MIN_DIFFERENCES || maxDifferences > MAX_DIFFERENCES)
    return `maxDifferences is ${maxDifferences}, not from ${MIN_DIFFERENCES} to ${MAX_DIFFERENCES}`;
  return null;
}
