// The wording for a bank's corrections, which the commands and a node's page share.

import type { CorrectionsSummary } from '../model/correction-plan.js';
import type { UncorrectedBreaks } from '../model/corrections.js';
import { counted, grouped } from './numbers.js';

const CAUSES: Readonly<Record<keyof UncorrectedBreaks, string>> = {
  undecided: 'undecided',
  partialRow: 'in a row with an unresolved field',
  abstention: 'where the others abstain',
  possibleTie: 'that absent banks or undisclosed rows could overturn',
  unreadable: 'in an unreadable row',
};

/** Says how many corrections and overwrites a bank has, and how many of its breaks have none and why. */
export function correctionsInWords(bank: string, summary: CorrectionsSummary): string {
  if (!summary.isKnown) return `the corrections of ${bank} are unknown, because ${summary.reason}`;
  const { count, overwrites } = summary;
  const toApprove =
    overwrites === undefined ? '' : `, and ${counted(overwrites, 'overwrite')} for a person to approve`;
  const found = `${counted(count, 'correction')} for ${bank}${toApprove}`;
  const causes = (Object.keys(CAUSES) as (keyof UncorrectedBreaks)[])
    .map((cause) => ({ breaks: summary.uncorrected[cause], words: CAUSES[cause] }))
    .filter(({ breaks }) => breaks > 0);
  if (causes.length === 0) return found;

  const total = causes.reduce((sum, { breaks }) => sum + breaks, 0);
  const reasons = causes.map(({ breaks, words }) => `${grouped(breaks)} ${words}`);
  return `${found}; none for ${grouped(total)} of its breaks: ${reasons.join(', ')}`;
}
