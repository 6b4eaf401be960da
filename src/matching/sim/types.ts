/** The options and the result of `simulateMatching`. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Traffic } from '../../protocol/local/traffic.js';
import type { NetworkPreset } from '../../sim/network/presets.js';
import type { PeriodSealDocument } from '../core/period/seal.js';
import type { PeriodEnd } from '../core/period/types.js';
import type { BookRow, PairOutcome } from '../core/types.js';

/** The names of all strategies of a Byzantine party. */
export const MATCHING_ADVERSARIES = [
  'silent',
  'change-rows',
  'flood',
  'withhold-signature',
  'two-results',
  'block-close',
] as const satisfies readonly MatchingAdversary[];

/**
 * The strategy of a Byzantine party in bilateral matching.
 *
 * - `silent` sends nothing.
 * - `change-rows` commits to its rows, and then exchanges others.
 * - `flood` sends its counterparties noise, repetitions and oversized messages.
 * - `withhold-signature` takes its counterparty's signature of the result, and keeps its own.
 * - `two-results` signs one result for a pair, and states another in the log.
 * - `block-close` posts no statement in time, and tries to close the period without those of honest banks.
 * @category Adversaries
 * @experimental
 */
export type MatchingAdversary =
  | 'silent'
  | 'change-rows'
  | 'flood'
  | 'withhold-signature'
  | 'two-results'
  | 'block-close';

/**
 * The options of {@link simulateMatching}.
 * @category Simulating
 * @experimental
 */
export interface SimulateMatchingOptions {
  /** A schema with `matching` rules. */
  readonly schema: Schema;
  /** The rows of each party, by its name. There are at least two parties. Rows that face a non-member take no part. */
  readonly books: ReadonlyMap<string, readonly BookRow[]>;
  /** The strategy of each Byzantine party, by its name. */
  readonly adversaries?: ReadonlyMap<string, MatchingAdversary> | undefined;
  /** The number of tolerated faults, f. Default: ⌊(n − 1)/3⌋. */
  readonly faults?: number | undefined;
  /** The network preset. Default: `synchronous`. */
  readonly network?: NetworkPreset | undefined;
  /** Makes the run repeatable, and its keys and salts known to anyone who knows the seed. By default they are random. */
  readonly seed?: number | undefined;
  /** Called now and then with the number of pairs that have a result, and the number of all pairs. */
  readonly onProgress?: ((progress: { readonly done: number; readonly pairs: number }) => void) | undefined;
}

/**
 * One party's view of a simulated period.
 * @category Simulating
 * @experimental
 */
export interface SimulatedParty {
  /** The party's name. */
  readonly name: string;
  /** The party's strategy, or null if it is honest. */
  readonly adversary: MatchingAdversary | null;
  /** @internal The party's confirmed results. Its rows for all other members stay open. */
  readonly outcomes: readonly PairOutcome[];
  /** @internal The end of the period at this party, with all that receipts need. It is null if the party saw none. */
  readonly end: PeriodEnd | null;
}

/**
 * The result of {@link simulateMatching}.
 * @category Simulating
 * @experimental
 */
export interface SimulatedMatching {
  /** The manifest. It is marked as a dry run, because one process has held all keys. */
  readonly manifest: Manifest;
  /** Whether all honest parties have ended the period with the same seal. */
  readonly agreement: boolean;
  /** The seal as a JSON document, or null if there is none. */
  readonly seal: PeriodSealDocument | null;
  /** The parties, in the order of `books` and of the manifest. */
  readonly parties: readonly SimulatedParty[];
  /** The numbers of pairs that the seal confirms, and of all others. */
  readonly pairs: { readonly confirmed: number; readonly unconfirmed: number };
  /** The invariant checker's findings. Empty if all guarantees held. */
  readonly violations: readonly string[];
  /** The messages and bytes that were sent, in total and by kind. */
  readonly traffic: Traffic;
}
