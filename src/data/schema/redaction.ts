import type { Field } from './field.js';

/** The parts of a schema that redaction needs. */
interface KeyedSchema {
  readonly fields: readonly Field[];
  readonly keyIndexes: readonly number[];
}

/**
 * The placeholder for a sensitive value. It is the same for all values, because a digest or the last digits
 * would allow testing guesses.
 */
export const REDACTED = '***';

/** Returns whether any field is sensitive. */
export const hasSensitive = ({ fields }: Pick<KeyedSchema, 'fields'>): boolean =>
  fields.some(({ sensitive }) => sensitive);

/** Returns a value's text, or the placeholder if its field is sensitive. An empty text stays empty. */
export const redactValue = (field: Pick<Field, 'sensitive'> | undefined, text: string): string =>
  field?.sensitive && text !== '' ? REDACTED : text;

/** Redacts the sensitive parts of a key that `formatKey` formatted. */
export function redactKey({ fields, keyIndexes }: KeyedSchema, key: string): string {
  const parts = keyIndexes.length === 1 ? [key] : key.split(' / ');
  return keyIndexes.map((f, i) => redactValue(fields[f], parts[i] ?? '')).join(' / ');
}
