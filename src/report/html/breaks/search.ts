/**
 * Finds breaks by the words that Concordat shows for them, without unpacking them. The report's script and
 * the ledger's page both run this module.
 */

import { concerns } from '../../../corrections/own-breaks.js';
import { countOccurrences } from '../../../data/maps.js';
import { type ShownState, shownState } from '../../model/break-order.js';
import { subjectOf } from '../../model/break-tally.js';
import { WHOLE_RECORD, wholeOf } from '../../model/differences.js';
import type { ShownBreak } from '../../model/shown-break.js';
import { visibleText } from '../../text/excerpts.js';
import { COUNT_WORDS, countsByState } from '../../text/findings.js';
import { counted, distance, grouped } from '../../text/numbers.js';
import type { PackedBreak, PackedBreaks } from './packed.js';
import { STATE_NAMES, sideWords } from './table.js';

/** The number of breaks on one page of the table. */
export const PAGE_SIZE = 100;

/**
 * Matches a word of a search. “No record” and “missing row” count as one each, because other breaks can have
 * both of their parts.
 */
const WORD = /(?:no record|missing row)[:,;]?|[^\s␣“”"]+/g;

/** Matches the punctuation after a word, as in “no record: north, south”. */
const SEPARATOR = /(?<=.)[:,;]$/;

const wordsOf = (text: string): string[] =>
  (text.toLowerCase().replace(/\s+/g, ' ').match(WORD) ?? []).map((word) => word.replace(SEPARATOR, ''));

/** The conditions that a break must meet. An empty text sets none. */
export interface BreakFilter {
  /** Words that must all occur in the break, in any case. A number may have thousands separators. */
  readonly words: string;
  /** The whole key, as it is or as the table shows it, or its id. Its spaces may be left out. */
  readonly key: string;
  /** A bank that the break {@link concerns}. */
  readonly bank: string;
  readonly state: ShownState | '';
}

/** Filters the breaks of one report or ledger. */
export class BreakSearch {
  /** The key and values of each row in lower case. They are prepared for the first search by words. */
  #textByRow: readonly string[] | undefined;

  /** @param furtherTextOf returns what else a page shows for the row with an index, such as its owner */
  constructor(
    private readonly packed: PackedBreaks,
    private readonly furtherTextOf: (index: number) => string = () => '',
  ) {}

  /**
   * Returns the indexes of the rows that match, in the given order. If the filter or its words name banks,
   * “missing row” and “no record” find only the rows that those banks lack.
   * @param owner a further such bank, if the caller keeps only its breaks
   */
  find(order: readonly number[], filter: BreakFilter, owner = ''): number[] {
    const { templates, rows } = this.packed;
    const { bank, state } = filter;
    const typed = wordsOf(filter.words);
    const words = typed.map(testForWord);
    const named = [bank, owner, ...banksNamedBy(typed, templates)].filter(Boolean);
    // For each template, these are the words that its rows must supply. Null excludes the template.
    const wantedWords = templates.map((template) => {
      if ((state && shownState(template) !== state) || (bank && !concerns(template, bank))) return null;
      const text = words.length > 0 ? templateText(template, named) : '';
      return words.filter((isIn) => !isIn(text));
    });
    const hasKey = keyTest(rows, filter.key);
    return order.filter((i) => {
      const row = rows[i]!;
      return hasKey(row) && wantedWords[row[0]]?.every((isIn) => isIn(this.#textOf(i)));
    });
  }

  #textOf(index: number): string {
    this.#textByRow ??= this.packed.rows.map((row, i) =>
      `${rowText(row)}\n${this.furtherTextOf(i)}`.toLowerCase(),
    );
    return this.#textByRow[index]!;
  }

  /** Says how many breaks were found, and in which states. */
  summary(found: readonly number[]): string {
    const { templates, rows } = this.packed;
    const all = counted(rows.length, 'break');
    if (found.length === rows.length) return `All ${all} match.`;
    if (found.length === 0) return `0 of ${all} match.`;
    const states = countOccurrences(found.map((i) => shownState(templates[rows[i]![0]]!)));
    return `${grouped(found.length)} of ${all} match: ${countsByState(states)}.`;
  }
}

/** Returns the banks whose whole names are among the words. “North East” does not also name “North”. */
function banksNamedBy(words: readonly string[], templates: readonly ShownBreak[]): string[] {
  const banks = new Set(templates.flatMap(({ sides }) => sides.flatMap((side) => side.banks)));
  const named: string[] = [];
  let rest = ` ${words.join(' ')} `;
  for (const bank of [...banks].sort((a, b) => b.length - a.length)) {
    const name = ` ${wordsOf(bank).join(' ')} `;
    if (rest.includes(name)) named.push(bank);
    rest = rest.replace(name, ' ');
  }
  return named;
}

/** Returns whether a break is one of a bank's own because that bank lacks the row. */
const isLackedBy = (shown: ShownBreak, bank: string): boolean =>
  concerns(shown, bank) && shown.sides.some(({ banks, hasRecord }) => !hasRecord && banks.includes(bank));

/** Returns the test whether a text has a word. Values are stored without thousands separators. */
function testForWord(word: string): (text: string) => boolean {
  const plain = /^-?\d{1,3}(,\d{3})*(,\d{0,2}|\.\d*)?$/.test(word) ? word.replaceAll(',', '') : word;
  return (text) => text.includes(word) || (plain !== word && text.includes(plain));
}

const withoutSpaces = (text: string): string => text.replace(/\s+/g, '');

/** Returns the key, the id and the values of a row, both as they are and as the table shows them. */
function rowText([, key, id, ...values]: PackedBreak): string {
  const texts = [key ?? '', withoutSpaces(key ?? ''), id ?? '', ...values];
  if (values.includes('')) texts.push('empty');
  // Only a difference in seconds can be shown in another unit.
  for (const value of values) if (value.endsWith(' s')) texts.push(distance(value));
  const all = texts.join(' ');
  return /[^ -~]/.test(all) ? `${all} ${visibleText(all)}` : all;
}

/**
 * Returns the words that all breaks of a template have in the table, in the totals and in the terminal's
 * summary. A bank counts only if it differs.
 * @param named the banks that must lack the row for its absence to count
 */
function templateText(template: ShownBreak, named: readonly string[]): string {
  const { field, state, reason, dissenters, agreedRecord, sides } = template;
  const records = [agreedRecord, ...sides.map(({ record }) => record)];
  const fields = records.flatMap((record) => record?.map(([name]) => name) ?? []);
  const banks = state === 'divergent' ? dissenters : sides.flatMap((side) => side.banks);
  const holders = sides.flatMap((side) => (side.hasRecord ? side.banks : []));
  const unreadable = sides.flatMap((side) => (side.isUnreadable ? side.banks : []));
  const isLacked = named.every((bank) => isLackedBy(template, bank));
  const isAboutExistence = template.about === 'existence' && !template.isRepeat;
  const texts = [
    field ?? 'whole record',
    isLacked || !isAboutExistence ? subjectOf(template) : '',
    ...(field === null ? dissenters.map((bank) => wholeOf({ ...template, holders, unreadable }, bank)) : []),
    unreadable.length > 0 ? WHOLE_RECORD.unreadable : '',
    state,
    STATE_NAMES[shownState(template)],
    COUNT_WORDS[shownState(template)],
    ...sides.filter(({ hasRecord }) => hasRecord || isLacked).map((side) => sideWords(side, template)),
    reason,
    ...banks,
    ...fields,
  ];
  return texts.join('\n').toLowerCase();
}

/** Returns the test for an exact key. Spaces count only if some key has them as they were typed. */
function keyTest(rows: readonly PackedBreak[], typed: string): (row: PackedBreak) => boolean {
  if (typed === '') return () => true;
  if (rows.some((row) => row[1] === typed)) return (row) => row[1] === typed;
  const wanted = typed.trim();
  const isSpelt = /[␣<]/.test(wanted);
  const isExact = ([, key, id]: PackedBreak): boolean =>
    key === wanted || id === wanted || (isSpelt && key !== null && visibleText(key) === wanted);
  if (rows.some(isExact)) return isExact;
  const compact = withoutSpaces(wanted);
  return ([, key]) => key !== null && withoutSpaces(key) === compact;
}

/** Describes a filter for paper, which has no form. Returns an empty text if it sets no condition. */
export function filterInWords({ words, key, bank, state }: BreakFilter): string {
  const conditions = [
    words.trim() && `the words “${words.trim()}”`,
    key && `the key “${visibleText(key)}”`,
    bank && `the bank ${bank}`,
    state && `the state “${STATE_NAMES[state]}”`,
  ].filter(Boolean);
  return conditions.length > 0 ? `Filtered by ${conditions.join(', ')}.` : '';
}

/** Says which of the breaks that were found are in the table. `first` counts from 0. */
export const rangeInWords = (first: number, count: number, total: number): string =>
  count === 0 ? '' : `Showing ${grouped(first + 1)} to ${grouped(first + count)} of ${grouped(total)}`;
