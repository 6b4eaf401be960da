/** Offsets: bookings and their reversals, which a party takes out of its own book before it offers any row. */

import { groupBy } from '../../../data/maps.js';
import { type MatchingRules, signedAmount } from '../../../data/matching-rules/rules.js';
import { compareValues } from '../../../data/resolve/field-claims.js';
import type { Value } from '../../../data/schema/value.js';
import { rowText } from '../rows.js';
import type { SharedRow } from '../types.js';

/** The most dates of the open rows under one payment's reference. With more, it is a label, such as RENT. */
const MAX_DATES = 4;

/** Matches the words that SWIFT, ISO 20022 and SEPA statements have in place of a reference. */
const PLACEHOLDER = /^(NON?REF|NOT ?PROVIDED|[EKMP]REF\+?|MARF)$/i;

/** Returns the indexes of the rows whose reference is filled and occurs in another row too. Only they can offset. */
export function repeatedReferences({ reference }: MatchingRules, rows: readonly SharedRow[]): number[] {
  if (reference === null) return [];
  const seen = new Set<Value>();
  const repeated = new Set<Value>();
  for (const row of rows) if (seen.size === seen.add(row[reference]!).size) repeated.add(row[reference]!);
  for (const each of repeated) if (each === null || PLACEHOLDER.test(each as string)) repeated.delete(each);
  if (repeated.size === 0) return [];
  return [...rows.keys()].filter((index) => repeated.has(rows[index]![reference]!));
}

/**
 * Returns the indexes of each booking and its reversal: two rows with one filled reference, account and currency, whose
 * amounts cancel. Of several such rows, the earliest by date and then by place offset each other. Rows under a label do
 * not: two parties would each close other payments, and leave the partners of those open for good.
 */
export function findOffsets(rules: MatchingRules, rows: readonly SharedRow[]): number[][] {
  const { reference, account, currency, date } = rules;
  const amountAt = (index: number): bigint => signedAmount(rules, rows[index]!) ?? 0n;
  const candidates = repeatedReferences(rules, rows);
  if (date !== null) candidates.sort((a, b) => compareValues(rows[a]![date]!, rows[b]![date]!));

  const scope = [reference, account, currency].filter((field) => field !== null);
  const keyOf = (index: number, amount: bigint) =>
    rowText([...scope.map((field) => rows[index]![field]!), amount]);
  const payments = [...groupBy(candidates, (index) => keyOf(index, 0n)).values()].filter(
    (group) => new Set(group.map((index) => rows[index]![date ?? reference!])).size <= MAX_DATES,
  );
  const byAmount = groupBy(payments.flat().reverse(), (index) => keyOf(index, amountAt(index)));
  return candidates.flatMap((index) => {
    const other = amountAt(index) < 0n ? byAmount.get(keyOf(index, -amountAt(index)))?.pop() : undefined;
    return other === undefined ? [] : [[index, other].sort((a, b) => a - b)];
  });
}
