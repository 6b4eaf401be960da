import { DAY_MS, MAX_DAY } from '../../data/schema/date.js';
import { type Field, MAX_INTEGER } from '../../data/schema/field.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import type { Random } from '../../virtual/random.js';

/** The probability that {@link falsifyRecord} changes each further field after the first. */
const ANOTHER_FIELD = 0.25;
/** The base value for a missing date: 1 January 2000, in days since 1970. */
const SOME_DAY = 10_957n;

/**
 * Returns a copy of a record with different values in one or more fields. The key is unchanged and all values
 * are valid, so only a comparison with the true record reveals the change. The copy equals the original only
 * if no field outside the key can take another value.
 *
 * @param values the record's values, in the order of the schema's fields
 */
export function falsifyRecord(schema: Schema, values: readonly Value[], random: Random): Value[] {
  return alter(schema, values, random, ANOTHER_FIELD);
}

/** Like {@link falsifyRecord}, but changes exactly one field, as a typing error would. */
export function misstateField(schema: Schema, values: readonly Value[], random: Random): Value[] {
  return alter(schema, values, random, 0);
}

/**
 * Returns a copy of a record with a different value in the given field. The field must allow at least two
 * values.
 */
export function restateField(
  schema: Schema,
  values: readonly Value[],
  field: number,
  random: Random,
): Value[] {
  return values.with(field, otherValue(schema.fields[field]!, values[field]!, random));
}

function alter(schema: Schema, values: readonly Value[], random: Random, another: number): Value[] {
  const out = [...values];
  for (const [place, i] of random.shuffle(changeableFields(schema)).entries()) {
    if (place === 0 || random.chance(another)) out[i] = otherValue(schema.fields[i]!, out[i]!, random);
  }
  return out;
}

/** Returns the indexes of the fields outside the key that allow at least two values. */
export const changeableFields = ({ fields, keyIndexes }: Schema): number[] =>
  [...fields.keys()].filter((i) => !keyIndexes.includes(i) && hasOtherValue(fields[i]!));

function hasOtherValue(field: Field): boolean {
  if (field.min !== undefined && field.min === field.max) return false;
  return field.type !== 'enum' || field.values.length > 1 || field.optional;
}

function otherValue(field: Field, value: Value, random: Random): Value {
  switch (field.type) {
    case 'integer':
    case 'decimal':
      return bounded(field, shifted(value ?? 0n, 1_000_000n, MAX_INTEGER, random), value);
    case 'date':
      return shifted(value ?? SOME_DAY, 30n, MAX_DAY, random);
    case 'timestamp':
      return shifted(value ?? SOME_DAY * DAY_MS, DAY_MS, (MAX_DAY + 1n) * DAY_MS - 1n, random);
    case 'boolean':
      return value === null ? random.chance(0.5) : !value;
    case 'enum': {
      const others = field.values.filter((other) => other !== value);
      return others.length > 0 ? random.pick(others) : null;
    }
    case 'string':
      return otherText(typeof value === 'string' ? value : '', random);
  }
}

/** Clamps `other` to the field's bounds, avoiding `value`. */
function bounded({ min, max }: Field, other: bigint, value: Value): bigint {
  if (min !== undefined && other < min) return value === min ? min + 1n : min;
  if (max !== undefined && other > max) return value === max ? max - 1n : max;
  return other;
}

/**
 * Moves a number up or down by 1 to `most`, or by up to an eighth of its magnitude if that is larger. The
 * result never exceeds `limit`.
 */
function shifted(value: Value, most: bigint, limit: bigint, random: Random): bigint {
  const from = value as bigint;
  const eighth = (from < 0n ? -from : from) / 8n;
  const span = most < eighth ? eighth : most;
  const by = 1n + (span < 2n ** 53n ? BigInt(random.int(Number(span))) : span / BigInt(1 + random.int(1000)));
  return from + by > limit || (random.chance(0.5) && from > by) ? from - by : from + by;
}

const ALPHABETS = ['abcdefghijklmnopqrstuvwxyz', 'ABCDEFGHIJKLMNOPQRSTUVWXYZ', '0123456789'];

/**
 * Replaces one letter or digit with another of the same kind, so that the length in bytes stays the same and
 * the field's `normalise` steps do not undo the change. A text without letters or digits becomes a single
 * letter, which fits every field.
 */
function otherText(text: string, random: Random): string {
  const places = [...text].flatMap((_, i) => (alphabetOf(text[i]) ? [i] : []));
  if (places.length === 0) return random.pick(lettersBut(ALPHABETS[0]!, text));
  const at = random.pick(places);
  const other = random.pick(lettersBut(alphabetOf(text[at])!, text[at]!));
  return (text.slice(0, at) + other + text.slice(at + 1)).normalize('NFC');
}

function alphabetOf(character: string | undefined): string | undefined {
  return character === undefined ? undefined : ALPHABETS.find((alphabet) => alphabet.includes(character));
}

const lettersBut = (alphabet: string, but: string): string[] =>
  [...alphabet].filter((letter) => letter !== but);
