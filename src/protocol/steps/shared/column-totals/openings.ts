/**
 * Adds up the column statistics through the leader, where members need not hide them from each other. It
 * relies on the additivity of Pedersen commitments (Pedersen, CRYPTO 1991); the exchange is our own
 * construction.
 *
 * Each bank sends the leader the opening of the commitment that it signed. The draft carries the sum of its
 * inputs' openings, and every bank checks that against the sum of their commitments. A commitment binds its
 * opening, so openings need no signature, and stay out of evidence, which outsiders see.
 *
 * Not guaranteed: members can learn each bank's figures, and a Byzantine input can commit to any figures. A
 * Byzantine leader commits last, so it can set the totals to anything that `feasibility.ts` accepts.
 */

import type { Manifest } from '../../../../consortium/manifest/manifest.js';
import { statisticsWidth } from '../../../../consortium/manifest/payload-size.js';
import { ORDER, verifyPublic } from '../../../../crypto/sharing/pedersen.js';
import { type OpenedStatistics, scalarsToStatistics } from '../../../../data/records/statistics.js';
import type { Commitment, OpeningScalars } from '../../../model/commitment/commitment.js';
import { type DraftProposal, minSummedBanks } from '../../../model/draft/draft.js';
import type { EpochContext } from '../context.js';

/** Returns the opening for this bank's commitment. It is empty unless totals go through the leader. */
export function ownOpening({ manifest, own }: Pick<EpochContext, 'manifest' | 'own'>): OpeningScalars {
  if (manifest.totalsRoute !== 'leader') return [];
  const { values, blinding } = own.statistics('on');
  return [...values, blinding];
}

/**
 * Checks one opening against its commitment. Openings are never checked in a batch: the errors of two banks
 * could cancel, and a draft with only one of them would then fail.
 */
export function isValidOpening(
  manifest: Manifest,
  { statistics }: Pick<Commitment, 'statistics'>,
  opening: OpeningScalars,
): boolean {
  if (manifest.totalsRoute !== 'leader') return opening.length === 0;
  // A commitment does not bind the number of its values, but only openings of one width can be added.
  if (opening.length !== statisticsWidth(manifest.schema) + 1) return false;
  return verifyPublic(statistics, opening.slice(0, -1), opening.at(-1)!);
}

/** Adds one or more valid openings. */
export function addOpenings(openings: readonly OpeningScalars[]): OpeningScalars {
  return openings.reduce((sum, opening) => sum.map((scalar, i) => (scalar + opening[i]!) % ORDER));
}

/** Checks a draft's sum of openings against the sum of its inputs' commitments. */
export function isValidOpeningSum(
  { manifest, suite }: Pick<EpochContext, 'manifest' | 'suite'>,
  commitments: readonly Pick<Commitment, 'statistics'>[],
  openingSum: OpeningScalars,
): boolean {
  if (manifest.totalsRoute !== 'leader') return openingSum.length === 0;
  const statistics = suite.dispersal.addCommitments(commitments.map((each) => each.statistics));
  return statistics !== null && isValidOpening(manifest, { statistics }, openingSum);
}

/**
 * Returns the totals of a decided draft, or null if it has so few inputs that they would expose one of them.
 */
export function totalsOfDraft(
  manifest: Manifest,
  { header, openingSum }: DraftProposal,
): OpenedStatistics | null {
  if (header.inputs.length < minSummedBanks(manifest)) return null;
  return {
    banks: header.inputs.map((bank) => manifest.banks[bank]!.id),
    totals: scalarsToStatistics(openingSum.slice(0, -1)),
  };
}
