/** Amounts as people read them. */

import { decimalsOf } from '../schema/currency.js';
import { scaleOf } from '../schema/field.js';
import { formatDecimal, formatValue, type Value } from '../schema/value.js';
import type { MatchingRules } from './rules.js';

/** Returns an amount with its currency's decimals, or with more if it has more. Without a currency it has the field's. */
export function formatAmount(rules: MatchingRules, amount: bigint, currency: Value): string {
  const scale = scaleOf(rules.fields[rules.amount]!);
  const text = formatDecimal(amount, scale);
  if (typeof currency !== 'string' || scale === 0) return text;
  const shortest = text.length - scale + decimalsOf(currency);
  let end = text.length;
  while (end > shortest && text[end - 1] === '0') end--;
  return text.slice(0, text[end - 1] === '.' ? end - 1 : end);
}

/** Returns the text of one field of a row. It does not mask a sensitive one. */
export function formatCell(rules: MatchingRules, row: readonly Value[], field: number): string {
  if (field !== rules.amount || rules.currency === null)
    return formatValue(rules.fields[field]!, row[field]!);
  return formatAmount(rules, row[field] as bigint, row[rules.currency]!);
}
