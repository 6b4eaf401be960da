/** The matcher for programs: rows as objects in, and the same objects out. It needs no keys and no network. */

import { ConcordatError, isConcordatError } from '../../../crypto/encoding/error.js';
import { formatAmount } from '../../../data/matching-rules/amounts.js';
import { matchingRules } from '../../../data/matching-rules/compile.js';
import { mirrorRow } from '../../../data/matching-rules/rules.js';
import { optionError } from '../../../data/option-error.js';
import { rowLoader } from '../../../data/records/row-loader.js';
import type { RowInput } from '../../../data/schema/row.js';
import type { Schema } from '../../../data/schema/schema.js';
import { type Value, valueError } from '../../../data/schema/value.js';
import { mapSides, pick, type Side, sharedRow } from '../rows.js';
import { sortRows } from '../sort-rows.js';
import type { BothSides, MatchKind } from '../types.js';
import { matchRows, toleratedTotals } from './match-rows.js';
import { findMentions } from './mentions.js';
import { findOffsets, repeatedReferences } from './preparation.js';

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
 * Open rows that may belong together, for a person to confirm.
 * @category Matching rows
 * @experimental
 */
export interface MatchProposal<R> extends OursAndTheirs<R> {
  /**
   * `pass`: a pass only proposes them. `typo`: the amounts are equal, and one text differs by one or two edits.
   * `same-amount`: the rows are equal but have no reference, or no other open rows have this amount. `sum`: two to four
   * rows add up to one of the other party.
   */
  readonly reason: 'pass' | 'typo' | 'same-amount' | 'sum';
  /** The shared fields in which the rows differ. Amounts are compared in total. */
  readonly differences: readonly string[];
}

/**
 * The result of {@link match}. Every row is in exactly one of `matches`, `offsets`, `ambiguous` and `unpaired`.
 * @category Matching rows
 * @experimental
 */
export interface MatchResult<R> {
  /** The paired rows: the exact matches, and then those of each pass. */
  readonly matches: readonly Match<R>[];
  /** The rows that cancel within one party's book: each booking, followed by its reversal. */
  readonly offsets: OursAndTheirs<R>;
  /** The rows that tied between unequal candidates, and those candidates. */
  readonly ambiguous: OursAndTheirs<R>;
  /** The rows for which no pass found a partner. */
  readonly unpaired: OursAndTheirs<R>;
  /** The sum of the tolerated differences of amounts, without their signs, for each currency that has any. */
  readonly tolerated: readonly { readonly currency: string | null; readonly total: string }[];
  /** The proposals among the ambiguous and unpaired rows. Only the sums can depend on which side is ours. */
  readonly proposals: readonly MatchProposal<R>[];
  /** False if the search for near misses used up its steps, so that there may be more. */
  readonly hasAllProposals: boolean;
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
 * local fields sort last. A row whose `referenceIn` text names a reference of the other party counts as having it.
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
 *   fields: { ref: { type: 'string' }, day: { type: 'date' }, amount: { type: 'decimal', scale: 2 } },
 *   matching: { amount: 'amount', mirror: { amount: 'negate' }, passes: [{ equal: ['ref'], window: { day: 3 } }] },
 * });
 * const { matches } = match({
 *   rules,
 *   ours: [{ ref: 'INV-1001', day: '2025-03-03', amount: '-120.00' }],
 *   theirs: [{ ref: 'INV-1001', day: '2025-03-04', amount: '120.00' }],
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
  const ours = loadRows(schema, 'first', options.ours);
  const theirs = loadRows(schema, 'second', options.theirs);
  const rows = { first: ours.shared, second: theirs.shared };
  const books = { first: ours, second: theirs };
  const mentions = mapSides((side) => findMentions(rules, rows, side, books[side].booked));
  const result = matchRows(rules, rows, [], { mentions });

  const given = ({ first, second }: BothSides<readonly number[]>) => ({
    ours: ours.given(first),
    theirs: theirs.given(second),
  });
  const names = (fields: readonly number[]): string[] => fields.map((field) => rules.fields[field]!.name);
  // Most matches are exact, so they are built without the lists of indexes that the others need.
  const { equal } = result;
  const partners = theirs.at(equal.second);
  const exact = ours.at(equal.first).map(
    (row, place): Match<RowInput<S>> => ({
      kind: 'exact',
      pass: 'exact',
      differences: [],
      ours: [row],
      theirs: [partners[place]!],
    }),
  );
  const others = result.matches.map((each) => ({
    kind: each.kind,
    pass: rules.passes[each.pass!]!.name,
    differences: names(each.differences),
    ...given(each),
  }));
  return {
    matches: exact.concat(others),
    offsets: { ours: ours.offsets, theirs: theirs.offsets },
    ambiguous: given(result.ambiguous),
    unpaired: given(result.unpaired),
    tolerated: toleratedTotals(rules, rows, result.matches).map(({ currency, total }) => ({
      currency: currency as string | null,
      total: formatAmount(rules, total, currency),
    })),
    proposals: result.proposals.map((each) => ({
      reason: each.reason as MatchProposal<never>['reason'],
      differences: names(each.differences),
      ...given(each),
    })),
    hasAllProposals: result.hasAllProposals,
  };
}

/** Checks one party's rows, takes out the offsets, and sorts the rest so that their given order decides nothing. */
function loadRows<R>(schema: Schema, side: Side, rows: Iterable<R>) {
  const party = side === 'first' ? 'ours' : 'theirs';
  if (typeof rows?.[Symbol.iterator] !== 'function') optionError(party, 'is not a list of rows');
  const rules = matchingRules(schema);
  const { counterparty, shared, unshared } = rules;
  const given: R[] = [];
  const loaded: (readonly Value[])[] = [];
  const load = rowLoader(schema, {}, (values) => {
    if (counterparty !== null && values[counterparty] !== (loaded[0] ?? values)[counterparty])
      valueError(schema.fields[counterparty]!.name, 'differs from the rows before: match one pair at a time');
    loaded.push(values);
  });
  try {
    for (const row of rows) {
      load(row);
      given.push(row);
    }
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    throw new ConcordatError(error.detail, `${party}, ${error.message}`, { cause: error });
  }
  // Offsets are chosen in the party's own orientation, so they do not depend on who calls.
  const repeated = repeatedReferences(rules, loaded);
  const candidates = pick(repeated, sortRows(pick(loaded, repeated), [...unshared, ...shared]).order);
  const offsets = new Set(pick(candidates, findOffsets(rules, pick(loaded, candidates)).flat()));
  const oriented = side === 'first' ? loaded : loaded.map((values) => mirrorRow(rules, values));
  const order = sortRows(oriented, [...shared, ...unshared]).order.filter((index) => !offsets.has(index));
  const byId = (indexes: number[]) =>
    indexes.length < 2 ? indexes : pick(indexes, sortRows(pick(loaded, indexes), unshared).order);
  return {
    /** Returns the object at each of these places of `shared`. */
    at: (places: Uint32Array) => pick(pick(given, order), places),
    /** Returns the objects at some places of `shared`, in the order of their ids and local fields. */
    given: (places: readonly number[]) =>
      byId(places.map((place) => order[place]!)).map((index) => given[index]!),
    booked: (place: number) => loaded[order[place]!]!,
    shared: pick(
      oriented.map((values) => sharedRow(rules, values, 'first')),
      order,
    ),
    offsets: pick(given, [...offsets]),
  };
}
