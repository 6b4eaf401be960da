// The lines of `simulate` on what each cryptographic primitive did in the last epoch. They describe the draft
// that was sealed, and do not count the work on drafts that failed.

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { defaultStatistics } from '../../consortium/manifest/parameters.js';
import { countRows } from '../../protocol/model/outcome/result.js';
import type { Seal } from '../../protocol/model/seal/seal.js';
import type { FinishedDryRun } from '../model/dry-run-report.js';
import type { Report } from '../model/report.js';
import type { Fact } from './facts.js';
import { fewNames } from './findings.js';
import { counted } from './numbers.js';

/**
 * Returns one fact for each of the five primitives, from an honest bank's seal. Without agreement there are
 * none.
 */
export function primitiveFacts({ consortium, last, adversaries }: FinishedDryRun, report: Report): Fact[] {
  const sealed = last.sealed.find((output, bank) => output?.outcome && !adversaries.has(bank));
  if (!report.agreement || !sealed?.outcome) return [];
  const { header, commit } = sealed.seal;
  const inputs = counted(header.inputs.length, 'bank');
  const votes = counted(commit.signers.length, 'vote');
  return [
    [
      'Merkle',
      `roots fix the data of ${inputs}, and the result’s ${counted(countRows(sealed.outcome), 'row')}`,
    ],
    ['Pedersen', commitmentsInWords(consortium.manifest, report)],
    ['Shamir', slicesInWords(consortium.manifest, sealed.seal, last.hasOpenedSlices)],
    ['BLS', `one signature of ${commit.signature.length} bytes certifies the decision, with ${votes}`],
    ['VRF', leaderInWords(consortium.manifest, sealed.seal)],
  ];
}

function commitmentsInWords({ parameters, profile }: Manifest, { statistics }: Report): string {
  if (parameters.statistics === 'none') {
    return defaultStatistics(profile) === 'none'
      ? `${profile} turns column totals off; --statistics on commits to them`
      : 'column totals are turned off; --statistics on commits to them';
  }
  if (statistics === null) return 'the banks committed to column totals, but the result has none';
  return `the column totals match the summed commitments of ${counted(statistics.banks.length, 'bank')}`;
}

function slicesInWords(
  { faults, totalsRoute }: Manifest,
  { agreed }: Seal,
  hasOpenedSlices: boolean,
): string {
  if (agreed.holdings.length === 0) return 'no share was needed, because no disputed record was disclosed';
  // If totals are secret-shared, every input deals them, and the seal does not say who also dealt records.
  const withTotals = hasOpenedSlices ? 'disputed records and column totals' : 'column totals';
  const what = totalsRoute === 'sharing' ? withTotals : 'disputed records';
  return `${counted(agreed.holdings.length, 'bank')} secret-shared ${what}; any ${faults + 1} can recover them`;
}

/**
 * Names the leader that made the sealed draft. Its proof seeds the next epoch even if a later view decided
 * that draft.
 */
function leaderInWords({ banks }: Manifest, { header: { schedule, slot } }: Seal): string {
  const order = schedule.map((bank) => banks[bank]!.id);
  const leader = order[slot.view % order.length];
  const replaced = order.slice(0, slot.view).filter((id) => id !== leader);
  const after = replaced.length > 0 ? ` after ${fewNames(replaced)}` : '';
  return `${leader} led${after}; its proof orders the next epoch’s leaders`;
}
