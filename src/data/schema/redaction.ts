import type { Field } from './field.js';

/** What is needed of a schema. */
interface KeyedSchema {
  readonly fields: readonly Field[];
  readonly keyIndexes: readonly number[];
}

/** What people are shown for a sensitive value. The same for all: a digest or the last digits would let guesses be tested. */
export const REDACTED = '***';

/** Whether any field is sensitive. */
export const hasSensitive = ({ fields }: Pick<KeyedSchema, 'fields'>): boolean =>
  fields.some(({ sensitive }) => sensitive);

/** The text of a value as people may see it. That there is none is not hidden. */
export const redactValue = (field: Field | undefined, text: string): string =>
  field?.sensitive && text !== '' ? REDACTED : text;

/** What `formatKey` gave, without its sensitive parts. */
export function redactKey({ fields, keyIndexes }: KeyedSchema, key: string): string {
  const parts = keyIndexes.length === 1 ? [key] : key.split(' / ');
  return keyIndexes.map((f, i) => redactValue(fields[f], parts[i] ?? '')).join(' / ');
}

/** Why a text is no value of a field, without a word of the text. */
export const redactedReason = ({ type }: Field): string =>
  `is no ${type} that the field takes (not shown: it may be sensitive)`;
