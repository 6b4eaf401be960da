/** What a row must meet to be read, as it is written. */
export interface Condition {
  /** Of a field, or of a column. */
  readonly name: string;
  readonly operator: '=' | '!=' | '<' | '<=' | '>' | '>=';
  /** Alternatives; more than one only with `=` and `!=`. Empty for no value. */
  readonly values: readonly string[];
}

/** What is said of a text that is none. */
export const CONDITION_FORM = 'a name, one of = != < <= > >=, and a value, as "currency = EUR|USD"';

/** Null for a text that is no condition. SQL's `<>`, `==` and quotes are none: taken for values they would match nothing. */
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
