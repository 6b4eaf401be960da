/**
 * Formats the keys that lead to a member of a JSON document, as in `fields.amount.columns[1]`. Errors name members in
 * this form, and the search for a member's line and column relies on it.
 */
export const formatJsonPath = (path: readonly unknown[]): string =>
  path.map((key, i) => (typeof key === 'number' ? `[${key}]` : `${i > 0 ? '.' : ''}${String(key)}`)).join('');
