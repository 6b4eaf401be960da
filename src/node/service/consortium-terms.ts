// This type is public, so it has its own file: the declarations of `consortium-rules.ts` would need internal ones.

import type { Profile, StatisticsMode } from '../../consortium/manifest/parameters.js';

/**
 * The terms that the banks sign, apart from the members and the schema. They mean the same as in `consortium.json`.
 *
 * @category Creating and changing a consortium
 * @stable
 */
export interface ConsortiumTerms {
  /** The privacy profile. It can never be weakened. */
  readonly profile: Profile;
  /** The consortium's name, by default that of the schema. */
  readonly name?: string | undefined;
  /** The number of Byzantine banks to tolerate, by default the most that are possible. */
  readonly faults?: number | undefined;
  /** Δ, the assumed bound on a message's delay, in milliseconds. */
  readonly delta?: number | undefined;
  /** Whether and how totals are opened. */
  readonly statistics?: StatisticsMode | undefined;
  /** The most keys on which a bank may differ from the leader and still contribute. */
  readonly maxDifferences?: number | undefined;
  /** The most disputed records that a bank discloses in one epoch. */
  readonly disclosureRateLimit?: number | undefined;
  /** The function that decides disputed keys, as `name@version`, or `none`. */
  readonly reconcileFunction?: string | undefined;
  /** The time allowed for that function, in milliseconds. */
  readonly functionTimeLimit?: number | undefined;
  /** The OPRF evaluations that the named banks may obtain a day, under `private`. */
  readonly oprfAllowances?: Readonly<Record<string, number>> | undefined;
}
