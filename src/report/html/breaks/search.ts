/** Finds breaks in a report's data, without unpacking them. The report's script runs this module. */

import { countOccurrences } from '../../../data/maps.js';
import { concerns, type ShownBreak } from '../../model/shown-break.js';
import { visibleText } from '../../text/excerpts.js';
import { countsByState } from '../../text/findings.js';
import { counted, grouped } from '../../text/numbers.js';
import type { PackedBreak, PackedBreaks } from './packed.js';
import { STATE_NAMES } from './table.js';

/** The number of breaks on one page of the table. */
export const PAGE_SIZE = 100;

/** The conditions that a break must meet. An empty text sets none. */
export interface BreakFilter {
  /** Words that must all occur in the break, in any case. */
  readonly words: string;
  /** The whole key, as it is or as the table shows it, or its id. */
  readonly key: string;
  /** A bank that the break {@link concerns}. */
  readonly bank: string;
  readonly state: ShownBreak['state'] | '';
}

/** Filters the breaks of one report. */
export class BreakSearch {
  /** The key and values of each row in lower case. They are prepared for the first search by words. */
  #textByRow: readonly string[] | undefined;

  constructor(private readonly packed: PackedBreaks) {}

  /** Returns the indexes of the rows that match, in the given order. */
  find(order: readonly number[], filter: BreakFilter): number[] {
    const { templates, rows } = this.packed;
    const { bank, state } = filter;
    const words = filter.words.toLowerCase().match(/[^\s␣“”]+/g) ?? [];
    // For each template, these are the words that its rows must supply. Null excludes the template.
    const wantedWords = templates.map((template) => {
      if ((state && template.state !== state) || (bank && !concerns(template, bank))) return null;
      const text = words.length > 0 ? templateText(template) : '';
      return words.filter((word) => !text.includes(word));
    });
    const hasKey = keyTest(rows, filter.key);
    return order.filter((i) => {
      const row = rows[i]!;
      return hasKey(row) && wantedWords[row[0]]?.every((word) => this.#textOf(i).includes(word));
    });
  }

  #textOf(index: number): string {
    this.#textByRow ??= this.packed.rows.map((row) => row.slice(1).join('\n').toLowerCase());
    return this.#textByRow[index]!;
  }

  /** Says how many breaks were found, and in which states. */
  summary(found: readonly number[]): string {
    const { templates, rows } = this.packed;
    const all = counted(rows.length, 'break');
    if (found.length === rows.length) return `All ${all} match.`;
    if (found.length === 0) return `0 of ${all} match.`;
    const states = countOccurrences(found.map((i) => templates[rows[i]![0]]!.state));
    return `${grouped(found.length)} of ${all} match: ${countsByState(states)}.`;
  }
}

/** Returns the words that all breaks of a template have. A bank counts only if it differs. */
function templateText({ field, state, reason, dissenters, agreedRecord, sides }: ShownBreak): string {
  const records = [agreedRecord, ...sides.map(({ record }) => record)];
  const fields = records.flatMap((record) => record?.map(([name]) => name) ?? []);
  const banks = state === 'divergent' ? dissenters : sides.flatMap((side) => side.banks);
  return [field ?? 'whole record', state, STATE_NAMES[state], reason, ...banks, ...fields]
    .join('\n')
    .toLowerCase();
}

/** Returns the test for an exact key. Spaces around the typed text count only if some key has them. */
function keyTest(rows: readonly PackedBreak[], typed: string): (row: PackedBreak) => boolean {
  if (typed === '') return () => true;
  if (rows.some((row) => row[1] === typed)) return (row) => row[1] === typed;
  const wanted = typed.trim();
  const isSpelt = /[␣<]/.test(wanted);
  return ([, key, id]) =>
    key === wanted || id === wanted || (isSpelt && key !== null && visibleText(key) === wanted);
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
