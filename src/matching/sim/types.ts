/** The strategies of Byzantine parties in matching, and the result of a simulated period. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Traffic } from '../../protocol/local/traffic.js';
import type { Book } from '../core/book/book.js';
import type { CoSignedPair } from '../core/pair/result.js';

/** The names of all strategies of a Byzantine party. */
export const MATCHING_ADVERSARIES = [
  'silent',
  'change-rows',
  'flood',
  'withhold-signature',
  'two-results',
  'withdraw-all',
] as const;

/**
 * The strategy of a Byzantine party in bilateral matching.
 *
 * - `silent` sends nothing.
 * - `change-rows` commits to its rows, and then exchanges others.
 * - `flood` sends its counterparties noise, repetitions and oversized messages.
 * - `withhold-signature` takes its counterparty's signature of the result, and keeps its own.
 * - `two-results` does the same, and then asks for a second result with the same parent.
 * - `withdraw-all` withdraws every standing match, and matches that never were.
 */
export type MatchingAdversary = (typeof MATCHING_ADVERSARIES)[number];

/** One party's view of a simulated period. */
export interface SimulatedParty {
  readonly name: string;
  readonly book: Book;
  /** The co-signed results that the party holds, with their rows. Its rows for all other members stay open. */
  readonly coSigned: readonly CoSignedPair[];
}

/** The result of a simulated period. */
export interface SimulatedMatching {
  /** The manifest. It is marked as a dry run, because one process has held all keys. */
  readonly manifest: Manifest;
  /** Whether every pair of honest parties has a result, and the same one at both. */
  readonly agreement: boolean;
  /** The parties, in the order of the manifest. */
  readonly parties: readonly SimulatedParty[];
  /** The numbers of pairs whose parties both hold the result, and of all others. */
  readonly pairs: { readonly confirmed: number; readonly unconfirmed: number };
  /** The invariant checker's findings. Empty if all guarantees held. */
  readonly violations: readonly string[];
  /** The messages and bytes that were sent, in total and by kind. */
  readonly traffic: Traffic;
}
