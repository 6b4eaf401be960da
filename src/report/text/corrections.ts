// The wording for a bank's corrections, which the commands and a node's page share.

import type { HoldReason, UncorrectedBreaks } from '../../corrections/correction.js';
import type { CorrectionsSummary, KnownSummary } from '../../corrections/lists.js';
import { counted, grouped } from './numbers.js';

const CAUSES: Readonly<Record<keyof UncorrectedBreaks, string>> = {
  undecided: 'undecided',
  partialRow: 'in a row with an unresolved field',
  abstention: 'where the others abstain',
  possibleTie: 'that absent banks or undisclosed rows could overturn',
  unreadable: 'in an unreadable row',
};

const HOLD_REASONS: Readonly<Record<HoldReason, string>> = {
  outdated: 'outdated by a later result',
  'many-deletes': 'among so many deletes that an export may be cut short',
  pending: 'deleted by an owner that has more changes to come',
  filter: 'that a filter may only hide',
  spelling: 'that this bank would read or spell differently',
  'older-date': 'with an older date',
  'no-master-table': 'to delete without "masterTable"',
  vote: 'decided by vote',
  standing: 'in which this bank is not known to be behind',
};

/** A dry run has no `masterTable`, so its words give the doubt itself. */
const DRY_RUN_HOLD_REASONS = { ...HOLD_REASONS, 'no-master-table': 'to delete that may only have aged out' };

/** Lists the counts that are not zero, each with its words. */
function countsInWords<Name extends string>(
  words: Readonly<Record<Name, string>>,
  counts: Readonly<Partial<Record<NoInfer<Name>, number>>>,
): string {
  return (Object.keys(words) as Name[])
    .flatMap((name) => (counts[name] ? `${grouped(counts[name])} ${words[name]}` : []))
    .join(', ');
}

/** Says why the overwrites are no corrections. */
const whyHeldBack = ({ hasSource, heldBack }: KnownSummary, isDryRun: boolean): string =>
  hasSource
    ? `: ${countsInWords(isDryRun ? DRY_RUN_HOLD_REASONS : HOLD_REASONS, heldBack)}`
    : ', because the table has no owners or authorities';

/** Says how many corrections and overwrites a bank has, and how many of its breaks have neither and why. */
export function correctionsInWords(
  bank: string,
  summary: CorrectionsSummary,
  { isDryRun = false } = {},
): string {
  if (!summary.isKnown) return `the corrections of ${bank} are unknown, because ${summary.reason}`;
  const { count, overwrites, uncorrected } = summary;
  const toApprove = `${counted(overwrites, 'overwrite')} for a person to approve`;
  const found = `${counted(count, 'correction')} for ${bank}, and ${toApprove}${overwrites > 0 ? whyHeldBack(summary, isDryRun) : ''}`;
  const total = Object.values(uncorrected).reduce((sum, breaks) => sum + breaks, 0);
  if (total === 0) return found;
  return `${found}; none for ${grouped(total)} of its breaks: ${countsInWords(CAUSES, uncorrected)}`;
}
