import { csvLine, joinedNames, neutralise } from './csv-text.js';
import type { NamedBreak, NamedRecord, NamedSide } from './model/outcome-details.js';

/** How breaks are written. */
export interface BreaksStyle {
  /** Name of the bank to which they are told; null, the default, where the books of all banks are shown. */
  readonly reportOf?: string | null;
  /** Whether cells that a spreadsheet would run are made harmless, see {@link neutralise}; by default they are. */
  readonly isNeutral?: boolean;
}

/** The columns of `breaks.csv`, in their order; more may be added at the end. */
const COLUMNS = [
  ...['key', 'field', 'state', 'reason', 'holders', 'support'],
  ...['about', 'agreed', 'dissenters', 'sides'],
  ...['key_text', 'bank', 'mine', 'mine_is', 'candidates', 'difference', 'within_tolerance'],
] as const;

/**
 * `breaks.csv`: unresolved keys and fields first, then unvouched ones, then those decided against somebody, each by key.
 * `key` of an unvouched key is its id, even where this run knows more: who does not hold it is not to learn it; `key_text` has
 * its text where whoever is told may know it.
 */
export function* breaksCsv(breaks: readonly NamedBreak[], style: BreaksStyle = {}): Generator<string> {
  const { reportOf = null, isNeutral = true } = style;
  yield csvLine(COLUMNS);
  for (const each of sortedBreaks(breaks)) {
    const mine = ownSide(each, reportOf);
    const cells = [
      shownKey(each),
      each.field ?? '',
      each.state,
      each.reason,
      joinedNames(each.holders),
      String(each.support),
      each.about ?? '',
      agreedText(each),
      joinedNames(each.dissenters),
      each.sides.map((side) => `${heldText(side)}: ${joinedNames(side.banks)}`).join(' | '),
      each.keyText ?? '',
      reportOf ?? '',
      mine?.value ?? (mine?.record ? recordJson(mine.record) : ''),
      mine?.holds ?? '',
      candidatesOf(each)
        .map((side) => `${heldText(side)}: ${side.banks.length}`)
        .join(' | '),
      each.difference?.text ?? '',
      joinedNames(each.sides.flatMap(({ holds, banks }) => (holds === 'near' ? banks : []))),
    ];
    yield csvLine(isNeutral ? cells.map(neutralise) : cells);
  }
}

/** What a side holds: `"12.50"`, a record that did not win as JSON, or a word where no value is shown. */
function heldText({ holds, hasRecord, value, record }: NamedSide): string {
  if (holds === 'empty') return 'empty';
  if (value !== null) return JSON.stringify(value);
  if (!hasRecord) return 'none';
  if (holds === 'agreed') return 'agreed';
  return record ? recordJson(record) : 'hidden';
}

const recordJson = (record: NamedRecord): string => JSON.stringify(Object.fromEntries(record));

/** What was agreed: the field's value, or the whole record as JSON, or `none` where it was agreed that there is none. */
function agreedText({ agreed, agreedRecord, sides, field }: NamedBreak): string {
  if (field !== null) return agreed ?? '';
  if (agreedRecord) return recordJson(agreedRecord);
  return isAgreedAbsent(sides) ? 'none' : '';
}

/** Whether it was agreed that the key does not exist. */
export const isAgreedAbsent = (sides: readonly NamedSide[]): boolean =>
  sides.some(({ holds, hasRecord }) => holds === 'agreed' && !hasRecord);

/** What the bank to which a break is told holds itself; null where it is told to nobody, or its bank was no input. */
export function ownSide({ sides }: Pick<NamedBreak, 'sides'>, reportOf: string | null): NamedSide | null {
  return (reportOf !== null && sides.find(({ banks }) => banks.includes(reportOf))) || null;
}

/**
 * Between what a person has to choose: what holders hold of an unresolved key or field, most voices first; where it is open
 * whether the key exists, also that it does not.
 */
export function candidatesOf({
  state,
  about,
  sides,
}: Pick<NamedBreak, 'state' | 'about' | 'sides'>): NamedSide[] {
  if (state !== 'unresolved') return [];
  return sides
    .filter(({ hasRecord, holds }) => (hasRecord || about === 'existence') && holds !== 'empty')
    .sort((a, b) => b.banks.length - a.banks.length);
}

/** What needs a person first: what stays open, then what too few hold, then what was decided against somebody. */
export const URGENCY: readonly NamedBreak['state'][] = ['unresolved', 'unvouched', 'divergent'];

/** Breaks in the order in which they are shown: what needs a person first, then by key, then field. */
export function sortedBreaks(breaks: readonly NamedBreak[]): NamedBreak[] {
  return [...breaks].sort(
    (a, b) =>
      URGENCY.indexOf(a.state) - URGENCY.indexOf(b.state) ||
      compareKeyText(a.keyText ?? shownKey(a), b.keyText ?? shownKey(b)) ||
      compareText(a.field ?? '', b.field ?? ''),
  );
}

/** The key of a break as it may be shown to everybody. */
export function shownKey({ key, id, state }: Pick<NamedBreak, 'key' | 'id' | 'state'>): string {
  return state === 'unvouched' || key === null ? id : key;
}

/** Digits of the longest number that a key can be. */
const NUMBER = /^(-?)([0-9]{1,154})(?:\.([0-9]{1,38}))?$/;

/** Keys that are numbers first, by their size, then others by UTF-16 units, which is the same everywhere. */
export function compareKeyText(a: string, b: string): number {
  const [x, y] = [NUMBER.exec(a), NUMBER.exec(b)];
  if (!x || !y) return x ? -1 : y ? 1 : compareText(a, b);
  const digits = Math.max(x[3]?.length ?? 0, y[3]?.length ?? 0);
  const unitsOf = ([, sign, whole, fraction = '']: RegExpExecArray): bigint =>
    BigInt(`${sign}${whole}${fraction.padEnd(digits, '0')}`);
  const [units, others] = [unitsOf(x), unitsOf(y)];
  return units < others ? -1 : units > others ? 1 : compareText(a, b);
}

const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
