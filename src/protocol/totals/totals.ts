import { isConcordatError } from '../../crypto/encoding/error.js';
import { addScalars } from '../../crypto/groups/polynomial.js';
import { SharingCommitments } from '../../crypto/sharing/verifiable-sharing.js';
import { type OpenedStatistics, scalarsToStatistics } from '../../data/records/statistics.js';
import type { Manifest } from '../consortium/manifest.js';
import { maskersOf } from '../consortium/masking.js';
import type { EpochContext } from '../context/context.js';
import type { Commitment } from '../drafts/commitment.js';
import { type Draft, type DraftHeader, totalsDigest } from '../drafts/draft.js';
import { statisticsWidth } from '../slices/slice-payload.js';

type TotalsContext = Pick<EpochContext, 'manifest' | 'suite' | 'chain'>;

/**
 * Leader: what its draft says of masked statistics. There are totals only if all banks that have masks are inputs, and what
 * they sent opens the sum of their commitments. Which of them lied, if one did, nobody can tell.
 *
 * @param commitments of the inputs
 * @param sent masked statistics by bank, unchecked
 * @param salt of the draft
 */
export function addUp(
  context: TotalsContext,
  commitments: readonly Commitment[],
  sent: ReadonlyMap<number, readonly bigint[]>,
  salt: Uint8Array,
): Pick<DraftHeader, 'masked'> & Pick<Draft, 'totals'> {
  const banks = maskersOf(context.manifest, context.chain);
  if (banks.length === 0) return { masked: null, totals: [] };
  const sum = Array.from({ length: statisticsWidth(context.manifest.schema) + 1 }, (_, i) =>
    banks.reduce((total, bank) => addScalars(total, sent.get(bank)?.[i] ?? 0n), 0n),
  );
  const totals = opens(context, banks, commitments, sum) ? sum : [];
  return { masked: { banks: totals.length > 0 ? banks : [], digest: totalsDigest(salt, totals) }, totals };
}

/**
 * Whether a whole draft is one of masks exactly if its epoch is, and has either no totals or the true ones over the banks that
 * have masks. That a leader could have had totals and left them out, nobody can tell.
 */
export function areTotalsRight(context: TotalsContext, { header, commitments, totals }: Draft): boolean {
  const banks = maskersOf(context.manifest, context.chain);
  if (!header.masked) return banks.length === 0;
  if (banks.length === 0) return false;
  if (header.masked.banks.length === 0) return totals.length === 0;
  return header.masked.banks.join() === banks.join() && opens(context, banks, commitments, totals);
}

/** The totals of an agreed draft, where they were added up under masks. */
export function unmaskedStatistics(manifest: Manifest, { header, totals }: Draft): OpenedStatistics | null {
  if (!header.masked || totals.length === 0) return null;
  const banks = header.masked.banks.map((bank) => manifest.banks[bank]!.id);
  return { banks, totals: scalarsToStatistics(totals.slice(0, -1)), each: null };
}

/** Whether these scalars open the sum of these banks' commitments; false where one is missing, or no point of the group. */
function opens(
  { manifest, suite: { dispersal } }: TotalsContext,
  banks: readonly number[],
  commitments: readonly Commitment[],
  scalars: readonly bigint[],
): boolean {
  const theirs = commitments.filter(({ bank }) => banks.includes(bank));
  if (theirs.length !== banks.length) return false;
  const width = statisticsWidth(manifest.schema);
  try {
    // A commitment is a sharing of degree 0.
    const points = theirs.map(({ statistics }) => dispersal.statistics(1, width, [statistics]));
    return (dispersal.sum?.(points) ?? SharingCommitments.sum(points)).opens(scalars);
  } catch (error) {
    if (isConcordatError(error)) return false;
    throw error;
  }
}
