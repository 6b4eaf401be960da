/** The order of a table's column: numbers come first, then texts, then hexadecimal ids. */

/** The value by which a cell is sorted. */
export type SortValue =
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'text' | 'id'; readonly value: string };

const RANKS = { number: 0, text: 1, id: 2 };

/** Matches a displayed number, possibly in quotation marks. */
const NUMBER = /^“?(-?[0-9][0-9,]*(?:\.[0-9]+)?)”?$/;

const collator = new Intl.Collator('en', { numeric: true });

/** Returns the sort value of a text, which may be a number. */
export function sortValueOf(text: string): SortValue {
  const digits = NUMBER.exec(text.trim())?.[1];
  return digits
    ? { kind: 'number', value: Number(digits.replaceAll(',', '')) }
    : { kind: 'text', value: text };
}

function compare(a: SortValue, b: SortValue): number {
  if (a.kind !== b.kind) return RANKS[a.kind] - RANKS[b.kind];
  if (a.value === b.value) return 0;
  if (a.kind === 'text' && b.kind === 'text') return collator.compare(a.value, b.value);
  return a.value < b.value ? -1 : 1;
}

/**
 * Sorts items by their values. Items with equal values keep their order.
 * @param sign 1 for ascending order, and -1 for descending
 */
export function sortedBy<T>(items: readonly T[], sortValue: (item: T) => SortValue, sign: number): T[] {
  return items
    .map((item) => ({ item, value: sortValue(item) }))
    .sort((a, b) => sign * compare(a.value, b.value))
    .map(({ item }) => item);
}
