/**
 * Adds up the column statistics of all banks without revealing those of any one bank, by Pedersen verifiable
 * secret sharing (VSS; Pedersen, "Non-Interactive and Information-Theoretic Secure Verifiable Secret
 * Sharing", CRYPTO 1991).
 *
 * Each dealer shares its statistics with polynomials of degree f. The first commitment of the sharing is the
 * statistics commitment that the bank signed for the epoch. After the decision each bank releases only the
 * sum of its shares, and any f + 1 valid sums give the totals. `openings.ts` is the cheaper way for banks
 * that need not hide their figures. The other files of this folder add optional Groth16 proofs that the
 * shared statistics fit the dealer's records.
 */

import type { Manifest } from '../../../../consortium/manifest/manifest.js';
import { concatBytes, eraseBytes, uint64 } from '../../../../crypto/encoding/bytes.js';
import { WIDE_LENGTH } from '../../../../crypto/groups/babyjubjub.js';
import { keyedHash } from '../../../../crypto/hashes/hash.js';
import {
  pedersen,
  SharingCommitments,
  deal as shareOut,
  type VectorShare,
  type VerifiableSharing,
} from '../../../../crypto/sharing/verifiable-sharing.js';
import { scalarsToStatistics } from '../../../../data/records/statistics.js';
import type { OwnData } from '../../../model/commitment/own-data.js';
import type { EpochContext } from '../context.js';

/**
 * Shares a bank's statistics and their blinding among all banks. The coefficients are derived from the
 * commitment too, because reusing them for other statistics would reveal the difference between the two.
 *
 * @param commitment the bank's commitment to these statistics
 * @param context the `dispersalContext` of the slices that carry the shares
 */
export function shareStatistics(
  manifest: Manifest,
  own: OwnData,
  commitment: Uint8Array,
  context: Uint8Array,
): VerifiableSharing {
  const { values, blinding } = own.statistics('on');
  const secret = own.entropy('statistics', context);
  const half = (i: number, part: number) =>
    keyedHash('dealing-scalars', secret, commitment, uint64(i), Uint8Array.of(part));
  const coefficients = Array.from({ length: manifest.faults * (values.length + 1) }, (_, i) =>
    concatBytes(half(i, 0), half(i, 1)).subarray(0, WIDE_LENGTH),
  );
  const all = concatBytes(...coefficients);
  try {
    return shareOut(pedersen(values.length), [...values, blinding], {
      threshold: manifest.faults + 1,
      shares: manifest.size,
      coefficients: all,
    });
  } finally {
    eraseBytes(secret, all, ...coefficients);
  }
}

/** Reconstructs the totals from the banks' shares of the sum. */
export class TotalsReconstructor {
  readonly #shares = new Map<number, VectorShare>();
  /** The banks whose share has been verified, whether it was valid or not. */
  readonly #checked = new Set<number>();
  #commitments: SharingCommitments | null = null;
  #totals: bigint[] | null = null;

  constructor(private readonly context: EpochContext) {}

  /** The summed statistics, or null until f + 1 valid shares have arrived. */
  get totals(): bigint[] | null {
    return this.#totals;
  }

  /** Stores a bank's share of the sum, unless that bank has sent one before. */
  addShare(bank: number, share: readonly bigint[]): void {
    if (!this.#shares.has(bank) && !this.#checked.has(bank)) {
      this.#shares.set(bank, { x: bank + 1, ys: share });
    }
  }

  /**
   * Recovers the totals once f + 1 shares are here. Every share is verified once, even after the totals are
   * known, and the sender of an invalid one is reported as suspected.
   *
   * @param sharings the commitments of every dealer in the sum
   */
  recover(sharings: SharingCommitments[]): void {
    const { manifest, outbox, chain, suite } = this.context;
    if (this.#shares.size <= manifest.faults) return;
    this.#commitments ??= suite.dispersal.sum?.(sharings) ?? SharingCommitments.sum(sharings);
    const scalars = this.#totals ? null : this.#commitments.recover([...this.#shares.values()]);
    for (const [bank, share] of this.#shares) {
      if (this.#checked.has(bank)) continue;
      this.#checked.add(bank);
      if (this.#commitments.verify(share)) continue;
      this.#shares.delete(bank);
      outbox.output({ type: 'suspected', epoch: chain.epoch, bank, reason: 'false share of the totals' });
    }
    // The last scalar is the sum of the blindings.
    if (scalars) this.#totals = scalarsToStatistics(scalars.slice(0, -1));
  }
}
