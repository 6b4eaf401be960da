/** The options and the result of `simulateMatching`. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Traffic } from '../../protocol/local/traffic.js';
import type { NetworkPreset } from '../../sim/network/presets.js';
import type { Book } from '../core/book/book.js';
import type { PairStatus } from '../core/pair/chain.js';
import type { PairResultDocument } from '../core/pair/document.js';
import type { CoSignedPair } from '../core/pair/result.js';
import type { BookRow } from '../core/types.js';

/** The names of all strategies of a Byzantine party. */
export const MATCHING_ADVERSARIES = [
  'silent',
  'change-rows',
  'flood',
  'withhold-signature',
  'two-results',
  'withdraw-all',
] as const satisfies readonly MatchingAdversary[];

/**
 * The strategy of a Byzantine party in bilateral matching.
 *
 * - `silent` sends nothing.
 * - `change-rows` commits to its rows, and then exchanges others.
 * - `flood` sends its counterparties noise, repetitions and oversized messages.
 * - `withhold-signature` takes its counterparty's signature of the result, and keeps its own.
 * - `two-results` does the same, and then asks for a second result with the same parent.
 * - `withdraw-all` withdraws every standing match, and matches that never were.
 * @category Adversaries
 * @experimental
 */
export type MatchingAdversary =
  | 'silent'
  | 'change-rows'
  | 'flood'
  | 'withhold-signature'
  | 'two-results'
  | 'withdraw-all';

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
  /** The co-signed results that the party holds. Its rows for all other members stay open. */
  readonly results: readonly PairResultDocument[];
  /** @internal The same results, with their rows. */
  readonly coSigned: readonly CoSignedPair[];
  /** @internal */
  readonly book: Book;
  /** @internal The state of each pair. A silent party has none. */
  readonly statuses: readonly PairStatus[];
}

/**
 * The result of {@link simulateMatching}.
 * @category Simulating
 * @experimental
 */
export interface SimulatedMatching {
  /** The manifest. It is marked as a dry run, because one process has held all keys. */
  readonly manifest: Manifest;
  /** Whether every pair of honest parties has a result, and the same one at both. */
  readonly agreement: boolean;
  /** The parties, in the order of `books` and of the manifest. */
  readonly parties: readonly SimulatedParty[];
  /** The numbers of pairs whose parties both hold the result, and of all others. */
  readonly pairs: { readonly confirmed: number; readonly unconfirmed: number };
  /** The invariant checker's findings. Empty if all guarantees held. */
  readonly violations: readonly string[];
  /** The messages and bytes that were sent, in total and by kind. */
  readonly traffic: Traffic;
}
