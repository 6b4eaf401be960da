import { listedNames, quotedName } from '../../data/resolve/bank-names.js';
import type { BankReport, Report } from '../model/report.js';
import { counted, grouped } from './amount.js';
import { type BankTotal, type Differences, WHOLE_RECORD } from './differences.js';
import type { ParseWarning } from './doubts.js';
import { excessInWords } from './verdict.js';

/**
 * The facts about a result that the verdict and the next steps are based on. A node knows the required members from its seal. The
 * optional ones are measured in a dry run, whose `Report` is a summary too.
 */
export interface ResultSummary
  extends Pick<
      Report,
      'agreement' | 'banks' | 'faults' | 'quorum' | 'profile' | 'keys' | 'statistics' | 'statisticsWithheld'
    >,
    Partial<
      Pick<
        Report,
        'protocol' | 'seed' | 'invariantsChecked' | 'violations' | 'tooDifferent' | 'accuracy' | 'resultRoot'
      >
    > {
  readonly perBank: readonly (Pick<BankReport, 'id' | 'state'> & Partial<Pick<BankReport, 'adversary'>>)[];
}

/** Returns true if the banks reached agreement and no violation of a guarantee was found. */
export function isSound({
  agreement,
  violations = [],
}: Pick<ResultSummary, 'agreement' | 'violations'>): boolean {
  return agreement && violations.length === 0;
}

/** What a run found, beside its report, as far as there is such a thing. */
export interface Findings {
  /** What the breaks come to; null where the run tells of none. */
  readonly differences: Differences | null;
  /** Rows of the banks' files that were left out since they could not be read. */
  readonly skippedRows: number;
  /** How many of each bank's, by its name; only banks of which there are any. None when left out. */
  readonly skippedOf?: ReadonlyMap<string, number>;
  /** The bank to which it is told; null or left out where it is told to whoever has the books of all. */
  readonly reportOf?: string | null;
  /** Fields that may have been read otherwise than they were meant, and on which the result depends. None when left out. */
  readonly parseWarnings?: readonly ParseWarning[];
  /** Where a person finds the breaks, e.g. `breaks.csv`. */
  readonly place: string;
}

/** Findings of a run of which nothing but the report is known. */
export const NO_FINDINGS: Findings = { differences: null, skippedRows: 0, place: 'breaks.csv' };

/** What a run came to, in a few words. */
export interface Verdict {
  /** `good` where nothing is left to do, `odd` where something is, `bad` where it failed. */
  readonly tone: 'good' | 'odd' | 'bad';
  readonly mark: '✔' | '!' | '✘';
  /** Without the mark, in small letters. */
  readonly text: string;
}

/** Keys that the result leaves open: unresolved, in a field or in whole, and unvouched. */
export const openKeys = ({ keys }: Pick<ResultSummary, 'keys'>): number => keys.unresolved + keys.unvouched;

/** The verdict on a run: good only where the table is complete, and made from all rows of all files as they were meant. */
export function verdictOf(
  report: ResultSummary,
  { differences, skippedRows, parseWarnings: doubts = [] }: Findings,
): Verdict {
  if (!report.agreement) return { tone: 'bad', mark: '✘', text: 'no agreement' };
  if (!isSound(report)) {
    const isExcess = excessInWords(report) !== null;
    return { tone: 'bad', mark: '✘', text: isExcess ? 'more banks lied than may' : 'a guarantee was broken' };
  }
  const open = openKeys(report);
  const isEmpty = report.keys.total === 0 || differences?.rows === 0;
  const left = [
    ...(isEmpty ? ['the table is empty'] : []),
    ...(open > 0 ? [`${counted(open, 'key')} open`] : []),
    ...(skippedRows > 0 ? [`${counted(skippedRows, 'row')} left out`] : []),
    ...(doubts.length > 0
      ? [`${counted(new Set(doubts.map(({ field }) => field)).size, 'field')} in doubt`]
      : []),
  ];
  if (left.length === 0) return { tone: 'good', mark: '✔', text: 'agreed' };
  return { tone: 'odd', mark: '!', text: `agreed, ${left.join(', ')}` };
}

/** How much of the table was agreed, as a sentence. */
export const rowsInWords = (report: Pick<ResultSummary, 'keys'>, differences: Differences): string =>
  `${grouped(differences.rowsAgreed)} agreed${restOfRows(report, differences)}`;

/** What became of the keys that are no agreed row, as the end of a sentence: `, 1 in part, of 9 keys`. */
export function restOfRows({ keys }: Pick<ResultSummary, 'keys'>, { rowsAgreed, rows }: Differences): string {
  const partly = rows - rowsAgreed;
  const partlyAgreed = partly === 0 ? '' : `, ${grouped(partly)} in part`;
  const gone = keys.total - rows - Math.max(0, openKeys({ keys }) - partly);
  const goneInWords = gone > 0 ? `; ${grouped(gone)} agreed not to exist` : '';
  return `${partlyAgreed}, of ${counted(keys.total, 'key')}${goneInWords}`;
}

/** What stays open, as a sentence; null where nothing does. */
export function openInWords(report: Pick<ResultSummary, 'keys'>): string | null {
  const { unresolved, unvouched } = report.keys;
  if (unresolved + unvouched === 0) return null;
  const all = counted(unresolved + unvouched, 'key');
  if (unresolved === 0 || unvouched === 0) return `${all}, ${unresolved === 0 ? 'unvouched' : 'unresolved'}`;
  return `${all}: ${grouped(unresolved)} unresolved, ${grouped(unvouched)} unvouched`;
}

/** Most fields that are named of a bank. */
const MAX_FIELDS = 3;

/** Most banks that a sentence names. */
export const MAX_NAMED_BANKS = 4;

/** Names in a sentence: the first {@link MAX_NAMED_BANKS}, and how many more there are. */
export function fewNames(names: readonly string[]): string {
  const rest = names.length - MAX_NAMED_BANKS;
  return rest > 0
    ? `${listedNames(names.slice(0, MAX_NAMED_BANKS))} and ${grouped(rest)} more`
    : listedNames(names);
}

/** On how many keys a bank differs, and in what mostly. */
export const bankInWords = (total: BankTotal): string =>
  `${quotedName(total.bank)} on ${counted(total.keys, 'key')}: ${fieldsInWords(total)}`;

/** In what a bank differs mostly, with on how many keys: `qty (2), records it lacks (1)`; also as said to the bank itself. */
export function fieldsInWords({ fields }: BankTotal, whom: 'it' | 'you' = 'it'): string {
  const nameOf = (name: string): string =>
    name === WHOLE_RECORD.lacks && whom === 'you' ? 'records you lack' : name;
  const named = fields.slice(0, MAX_FIELDS).map(({ name, keys }) => `${nameOf(name)} (${grouped(keys)})`);
  const rest = fields.length - MAX_FIELDS;
  return `${named.join(', ')}${rest > 0 ? ` and ${grouped(rest)} more` : ''}`;
}

/** What is within tolerance, as a sentence; null for nothing. */
export function toleratedInWords({ tolerated, byField }: Differences): string | null {
  if (tolerated === 0) return null;
  const fields = byField.filter((field) => field.tolerated > 0).map(({ field }) => field);
  const named = fields.slice(0, MAX_FIELDS).join(', ');
  const rest = fields.length > MAX_FIELDS ? ` and ${counted(fields.length - MAX_FIELDS, 'other field')}` : '';
  return `${counted(tolerated, 'value')} of ${named}${rest} within tolerance of the agreed ones: no breaks`;
}

/** On how many keys a bank holds something else than was agreed, in words; empty for none. */
export const differingInWords = (keys: number): string =>
  keys === 0 ? '' : `differs on ${counted(keys, 'key')}`;

/** How many rows of a bank were left out, in words; empty for none. */
export const skippedInWords = (rows: number): string =>
  rows === 0 ? '' : `${counted(rows, 'row')} left out`;
