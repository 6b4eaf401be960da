// The account of a verified history, as `concordat verify --history` shows it.

import { groupBy } from '../../data/maps.js';
import type { VerifiedHistory } from '../../protocol/model/seal/history.js';
import { type Fact, listed } from './facts.js';
import { counted, fewInWords } from './numbers.js';
import { runInWords } from './seal.js';

/** The most epochs whose times the page shows. A month of nights fits. */
const MAX_TIMES = 40;
/** The most epochs that the page names for a bank that was left out. */
const MAX_ABSENCES = 10;

/** Says when the epochs ran, who was left out of which, and what each change of manifest changed. */
export const accountFacts = (history: VerifiedHistory): Fact[] => [
  ...listed('Ran', timesInWords(history)),
  ...listed('Left out', absencesInWords(history)),
  ...listed('Changed', history.changes.flatMap(changeInWords)),
];

function timesInWords({ dryRun, epochs }: VerifiedHistory): string[] {
  const times = epochs.flatMap(({ epoch, run }) =>
    run ? `epoch ${epoch} for ${runInWords(run, dryRun)}` : [],
  );
  if (times.length <= MAX_TIMES) return times;
  const omitted = `${counted(times.length - MAX_TIMES, 'further epoch')}, which --json has`;
  return [times[0]!, omitted, ...times.slice(1 - MAX_TIMES)];
}

function absencesInWords({ epochs }: VerifiedHistory): string[] {
  const absences = epochs.flatMap(({ epoch, leftOut }) => leftOut.map((bank) => ({ bank, epoch })));
  return [...groupBy(absences, ({ bank }) => bank)].map(([bank, own]) => {
    const numbers = own.map(({ epoch }) => `${epoch}`);
    return `${bank} of ${counted(own.length, 'epoch')}: ${fewInWords(numbers, MAX_ABSENCES)}`;
  });
}

/** Returns one line for each thing that a change did. */
function changeInWords(change: VerifiedHistory['changes'][number]): string[] {
  const { epoch, added, removed, rotated, terms } = change;
  const clauses = [
    ...(change.isRecovery ? ['the banks recovered the consortium'] : []),
    ...added.map((bank) => `${bank} joined`),
    ...removed.map((bank) => `${bank} left`),
    ...rotated.map((bank) => `${bank} has new keys`),
    ...terms.map(({ name, before, after }) => `${name} is ${shown(after)}, and was ${shown(before)}`),
    ...(change.keepsTable ? [] : ['the table starts empty']),
  ];
  if (clauses.length === 0) clauses.push('the members, their keys and the terms stay');
  return clauses.map((clause) => `in epoch ${epoch}: ${clause}`);
}

const shown = (value: unknown): string => (value === null ? 'not set' : JSON.stringify(value));
