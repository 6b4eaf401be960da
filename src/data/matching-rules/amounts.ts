/** Amounts as people read them. */

import { scaleOf } from '../schema/field.js';
import { formatDecimal, formatValue, type Value } from '../schema/value.js';
import type { MatchingRules } from './rules.js';

/** The currencies of ISO 4217 whose minor unit is not 2. `Intl` follows everyday use instead, and changes with Node. */
const MINOR_UNITS = new Map(
  Object.entries({
    0: 'BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF',
    3: 'BHD IQD JOD KWD LYD OMR TND',
    4: 'CLF UYW',
  }).flatMap(([digits, codes]) => codes.split(' ').map((code) => [code, Number(digits)])),
);

/** Returns an amount with its currency's decimals, or with more if it has more. Without a currency it has the field's. */
export function formatAmount(rules: MatchingRules, amount: bigint, currency: Value): string {
  const scale = scaleOf(rules.fields[rules.amount]!);
  const text = formatDecimal(amount, scale);
  if (typeof currency !== 'string' || scale === 0) return text;
  const shortest = text.length - scale + (MINOR_UNITS.get(currency) ?? 2);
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
