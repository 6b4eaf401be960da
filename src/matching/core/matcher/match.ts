/** The matcher for programs: rows as objects in, and the same objects out. It needs no keys and no network. */

import { ConcordatError, isConcordatError } from '../../../crypto/encoding/error.js';
import { optionError } from '../../../data/option-error.js';
import { rowLoader } from '../../../data/records/row-loader.js';
import { matchingRules } from '../../../data/schema/matching/compile.js';
import type { RowInput } from '../../../data/schema/row.js';
import type { Schema } from '../../../data/schema/schema.js';
import { checkValue, formatValue, type Value, valueError } from '../../../data/schema/value.js';
import { sharedRow } from '../rows.js';
import { sortRows } from '../sort-rows.js';
import type { BothSides, MatchKind } from '../types.js';
import { matchRows, toleratedTotals } from './match-rows.js';
import { suggestMatches } from './suggest.js';

/**
 * Rows of the two parties.
 * @category Matching rows
 * @experimental
 */
export interface OursAndTheirs<R> {
  /** Our rows, as we have booked them. */
  readonly ours: readonly R[];
  /** The other party's rows, as that party has booked them. */
  readonly theirs: readonly R[];
}

/**
 * Rows that belong together. Each party has at least one.
 * @category Matching rows
 * @experimental
 */
export interface Match<R> extends OursAndTheirs<R> {
  /** The way in which the rows were paired. */
  readonly kind: MatchKind;
  /** The name of the pass that paired them, or `exact`. */
  readonly pass: string;
  /** The fields that differ by more than the rules allow. There are none unless the kind is `with-differences`. */
  readonly differences: readonly string[];
}

/**
 * Open rows that may belong together, for a person to review.
 * @category Matching rows
 * @experimental
 */
export interface MatchSuggestion<R> extends OursAndTheirs<R> {
  /**
   * `typo`: the amounts are equal, and one text differs by one or two edits. `same-amount`: no other open rows have
   * this amount. `sum`: two to four rows add up to one of the other party.
   */
  readonly reason: 'typo' | 'same-amount' | 'sum';
  /** The shared fields in which the rows differ, apart from the amount. */
  readonly differences: readonly string[];
}

/**
 * The result of {@link match}. Every row is in exactly one of `matches`, `ambiguous` and `unpaired`.
 * @category Matching rows
 * @experimental
 */
export interface MatchResult<R> {
  /** The paired rows: the exact matches, and then those of each pass. */
  readonly matches: readonly Match<R>[];
  /** The rows that tied between unequal candidates, and those candidates. */
  readonly ambiguous: OursAndTheirs<R>;
  /** The rows for which no pass found a partner. */
  readonly unpaired: OursAndTheirs<R>;
  /** The sum of the tolerated differences of amounts, without their signs, for each currency that has any. */
  readonly tolerated: readonly { readonly currency: string | null; readonly total: string }[];
  /** Near misses among the ambiguous and unpaired rows. Unlike the rest, they can depend on which side is ours. */
  readonly suggestions: readonly MatchSuggestion<R>[];
  /** False if the search for suggestions used up its steps, so that there may be more. */
  readonly hasAllSuggestions: boolean;
}

/**
 * The options of {@link match}.
 *
 * @category Matching rows
 * @experimental
 */
export interface MatchOptions<S extends Schema = Schema> {
  /** A schema with `matching`. */
  readonly rules: S;
  /** Our rows with the other party. */
  readonly ours: Iterable<RowInput<S>>;
  /** The other party's rows with us, as that party has booked them. */
  readonly theirs: Iterable<RowInput<S>>;
}

/**
 * Matches two parties' rows under the `matching` rules of a schema. The result contains the objects that were given.
 * It does not depend on their order, and the other party gets the same matches from its side.
 *
 * Rows that are equal in all shared fields are interchangeable. If some are left over, they are those whose id and
 * local fields sort last.
 *
 * @throws `SCHEMA_INVALID` if the schema has no matching rules; `DATASET_ROW_INVALID` for a row that is invalid, or
 * that names another counterparty than the rows before it
 * @example
 * ```ts
 * import { defineSchema } from 'concordat';
 * import { match } from 'concordat/matching';
 *
 * const rules = defineSchema({
 *   name: 'payments',
 *   version: 1,
 *   fields: { day: { type: 'date' }, amount: { type: 'decimal', scale: 2 } },
 *   matching: { amount: 'amount', mirror: { amount: 'negate' }, passes: [{ equal: [], window: { day: 3 } }] },
 * });
 * const { matches } = match({
 *   rules,
 *   ours: [{ day: '2025-03-03', amount: '-120.00' }],
 *   theirs: [{ day: '2025-03-04', amount: '120.00' }],
 * });
 * console.log(matches[0]?.kind); // within-tolerance
 * ```
 * @category Matching rows
 * @experimental
 */
export function match<S extends Schema>(options: MatchOptions<S>): MatchResult<RowInput<S>> {
  const schema = options?.rules;
  if (!Array.isArray(schema?.fields))
    optionError('rules', 'is not a schema from defineSchema or parseSchema');
  const rules = matchingRules(schema);
  const ours = loadRows(schema, 'ours', options.ours);
  const theirs = loadRows(schema, 'theirs', options.theirs);
  const rows = {
    first: ours.map(({ values }) => sharedRow(rules, values, 'first')),
    second: theirs.map(({ values }) => sharedRow(rules, values, 'second')),
  };
  const result = matchRows(rules, rows);
  const { suggestions, isComplete } = suggestMatches(rules, rows, result);

  const given = ({ first, second }: BothSides<readonly number[]>) => ({
    ours: first.map((index) => ours[index]!.given),
    theirs: second.map((index) => theirs[index]!.given),
  });
  const names = (fields: readonly number[]): string[] => fields.map((field) => rules.fields[field]!.name);
  return {
    matches: result.matches.map((each) => ({
      kind: each.kind,
      pass: each.pass === null ? 'exact' : rules.passes[each.pass]!.name,
      differences: names(each.differences),
      ...given(each),
    })),
    ambiguous: given(result.ambiguous),
    unpaired: given(result.unpaired),
    tolerated: toleratedTotals(rules, rows, result.matches).map(({ currency, total }) => ({
      currency: currency as string | null,
      total: formatValue(rules.fields[rules.amount]!, total),
    })),
    suggestions: suggestions.map((each) => ({
      reason: each.reason,
      differences: names(each.differences),
      ...given(each),
    })),
    hasAllSuggestions: isComplete,
  };
}

/** Checks one party's rows, and sorts them by the fields that are not shared, so that their given order decides nothing. */
function loadRows<R>(schema: Schema, party: string, rows: Iterable<R>) {
  if (typeof rows?.[Symbol.iterator] !== 'function') optionError(party, 'is not a list of rows');
  const { counterparty, unshared } = matchingRules(schema);
  const loaded: { readonly given: R; readonly values: readonly Value[] }[] = [];
  let given: R;
  const load = rowLoader(schema, {}, (values) => {
    for (const [index, field] of schema.fields.entries()) checkValue(field, values[index] as Value);
    if (counterparty !== null && values[counterparty] !== (loaded[0]?.values ?? values)[counterparty])
      valueError(schema.fields[counterparty]!.name, 'differs from the rows before: match one pair at a time');
    loaded.push({ given, values });
  });
  try {
    for (given of rows) load(given);
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    throw new ConcordatError(error.detail, `${party}, ${error.message}`, { cause: error });
  }
  const { order } = sortRows(
    loaded.map(({ values }) => values),
    unshared,
  );
  return loaded.map((_, at) => loaded[order[at]!]!);
}
