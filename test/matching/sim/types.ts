/** The result of a simulated period. */

import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import type { Book } from '../../../src/matching/core/book/book.js';
import type { CoSignedPair } from '../../../src/matching/core/pair/result.js';
import type { Traffic } from '../../../src/protocol/local/traffic.js';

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
