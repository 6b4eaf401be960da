/** A parsed condition of a dialect's `where`, which a row must meet to be read. */
export interface Condition {
  /** The name of a field or column. */
  readonly name: string;
  readonly operator: '=' | '!=' | '<' | '<=' | '>' | '>=';
  /** The values to compare with. Only `=` and `!=` allow more than one. An empty text stands for null. */
  readonly values: readonly string[];
}

/** The description of the expected syntax, for error messages. */
export const CONDITION_FORM = 'a name, one of = != < <= > >=, and a value, as "currency = EUR|USD"';

/**
 * Parses a condition, or returns null if it is invalid. SQL's `<>`, `==` and quotes are refused, because as
 * part of a value they would silently match nothing.
 */
export function parseCondition(text: unknown): Condition | null {
  const [, name, operator, rest = ''] =
    (typeof text === 'string' && /^([^=!<>]+)(!=|[<>]=?|=)([^=<>]*)$/.exec(text)) || [];
  const values = rest
    .normalize('NFC')
    .split('|')
    .map((value) => value.trim());
  if (!name?.trim() || values.some((value) => /^['"]/.test(value))) return null;
  if (/[<>]/.test(operator!) && (values.length > 1 || values[0] === '')) return null;
  return { name: name.trim(), operator: operator as Condition['operator'], values };
}
