import type { Field } from '../../data/schema/field.js';
import { scaleOf } from '../../data/schema/field.js';
import { plainDecimal } from '../../data/schema/plain-forms.js';
import type { Value } from '../../data/schema/value.js';
import { type Dialect, hasPlainCells } from '../dialects/dialect.js';

/** Returns the value that `readCell` gives for a text, or null to leave the text to that function. */
export type PlainCellReader = (text: string) => Value;

/** Matches printable ASCII. */
const PLAIN_TEXT = /^[ -~]+$/;
/** Matches visible ASCII without small letters. */
const PLAIN_CODE = /^[!-`{-~]+$/;
/** The normalisation steps that change neither a plain code nor a plain number. */
const HARMLESS_STEPS: readonly unknown[] = ['trim', 'collapse-spaces', 'upper', 'nfc', 'nfkc'];

/** Returns a fast path for the cells that seldom repeat, amounts and references, or null if the field has none. */
export function plainCellReader(field: Field, dialect: Dialect): PlainCellReader | null {
  const { normalise, min, max } = field;
  if (!hasPlainCells(dialect) || !normalise.every((step) => HARMLESS_STEPS.includes(step))) return null;
  if (field.type === 'string') {
    const pattern = normalise.length === 0 ? PLAIN_TEXT : PLAIN_CODE;
    return (text) => (text.length <= field.maxLength && pattern.test(text) ? text : null);
  }
  if (field.type !== 'decimal' && field.type !== 'integer') return null;
  const scale = scaleOf(field);
  return (text) => {
    const value = plainDecimal(text, scale);
    if (value === null || (min !== undefined && value < min) || (max !== undefined && value > max))
      return null;
    return value;
  };
}
