import { toHex } from '../../crypto/encoding/bytes.js';
import type { Field } from '../../data/schema/field.js';
import { formatKey } from '../../data/schema/record.js';
import type { Schema } from '../../data/schema/schema.js';
import { formatValue } from '../../data/schema/value.js';
import type { Break, BreakSide } from '../../protocol/model/outcome/breaks.js';
import type { OutcomeRow } from '../../protocol/model/outcome/outcome.js';

/** A group of banks that hold the same version of a key, or the same value of a field. */
export interface NamedSide {
  /** The names of the banks, in the order of the inputs. */
  readonly banks: readonly string[];
  /** The relation of this side's version to the agreed one. */
  readonly holds: BreakSide['holds'];
  /**
   * True if these banks hold a record of the key. If the key was agreed not to exist, the agreeing side holds
   * none.
   */
  readonly hasRecord: boolean;
  /**
   * The field's value as in reconciled.csv. Null if the version was not opened, or the break is about a whole
   * record.
   */
  readonly value: string | null;
  /** The side's record, if the break is about a whole record and the reader may know it. */
  readonly record?: NamedRecord;
  /** Set if the reader knows that these banks could not read the row. */
  readonly isUnreadable?: true;
}

/** The decided non-key fields of a record as pairs of name and text, in the schema's order. */
export type NamedRecord = readonly (readonly [field: string, value: string])[];

/** The distance between two numbers, dates or timestamps of one field. */
export interface Distance {
  /** The distance in the field's units: a decimal's last digit, days or milliseconds. Never negative. */
  readonly units: bigint;
  /** The distance as text, such as `0.05`, `3 days` or `1.5 s`. */
  readonly text: string;
}

/** A break in readable form: its key, id and values are text. */
export interface NamedBreak extends Omit<Break, 'id' | 'entry' | 'sides' | 'agreed'> {
  /** The key's text, or null if its holders did not have to disclose it. */
  readonly key: string | null;
  /**
   * The key's text if the reader knows it, or null. Unlike `key`, it is set for an unvouched key that the
   * reader holds, and in a dry run that shows all datasets.
   */
  readonly keyText?: string | null;
  /** The key's id in this epoch, in hex. */
  readonly id: string;
  /** The agreed value as in reconciled.csv. Null if none was agreed, or the break is about a whole record. */
  readonly agreed?: string | null;
  /**
   * The agreed record, if the break is about a whole record, one was agreed, and the reader knows the key.
   */
  readonly agreedRecord?: NamedRecord;
  /** The sides of the break. Every input is in exactly one. */
  readonly sides: readonly NamedSide[];
  /**
   * The spread of the field's known values: from the agreed value to the furthest or, if none was agreed,
   * from the smallest to the largest. Null unless two different numbers are known.
   */
  readonly difference?: Distance | null;
  /** Set if the break is an exact copy of a row in the dissenters' files, found while reading them. */
  readonly isRepeat?: true;
}

/**
 * Converts a break into readable form. It reveals nothing that the break does not contain.
 * @param agreedOf returns the agreed row for a key digest
 * @internal
 */
export function nameBreak(
  schema: Schema,
  found: Break,
  agreedOf: (keyDigest: Uint8Array) => OutcomeRow | undefined,
): NamedBreak {
  const { id, entry, field: name, about, state, reason, cause, agreed } = found;
  const { holders, dissenters, sides, support, owner, unreadable } = found;
  const keyText = entry === null ? null : formatKey(schema, entry.values);
  const fieldIndex = schema.fields.findIndex((each) => each.name === name);
  const field = schema.fields[fieldIndex];
  const row = !field && entry && state === 'divergent' ? agreedOf(entry.keyDigest) : undefined;
  return {
    field: name,
    state,
    reason,
    holders,
    dissenters,
    support,
    id: toHex(id),
    key: state === 'unvouched' ? null : keyText,
    keyText,
    agreed: field && agreed !== undefined ? formatValue(field, agreed) : null,
    difference: field ? differenceOf(field, fieldIndex, sides, agreed) : null,
    sides: nameSides(schema, fieldIndex, found),
    ...(about && { about }),
    ...(cause && { cause }),
    ...(owner && { owner }),
    ...(unreadable && { unreadable }),
    ...(row && { agreedRecord: recordOf(schema, row) }),
  };
}

/**
 * Converts the sides of a break. Versions with the same value in the break's field are merged into one side.
 * @param fieldIndex the field's position in the schema, or -1 for a break about a whole record
 */
function nameSides(schema: Schema, fieldIndex: number, { sides, holders, unreadable }: Break): NamedSide[] {
  const isAboutRecord = fieldIndex < 0;
  const sideByValue = new Map<string, NamedSide>();
  for (const { banks, holds, entry } of sides) {
    const value =
      isAboutRecord || entry === null
        ? null
        : formatValue(schema.fields[fieldIndex]!, entry.values[fieldIndex] ?? null);
    // Unopened versions may differ from each other, so they are never merged.
    const name = value === null ? `#${sideByValue.size}` : `=${value}`;
    const known = sideByValue.get(name);
    sideByValue.set(name, {
      banks: known
        ? [...known.banks, ...banks].sort((a, b) => holders.indexOf(a) - holders.indexOf(b))
        : banks,
      holds,
      hasRecord: banks.some((bank) => holders.includes(bank)),
      value,
      ...(isAboutRecord && entry !== null && { record: recordOf(schema, entry) }),
      ...(unreadable?.includes(banks[0]!) && { isUnreadable: true }),
    });
  }
  return [...sideByValue.values()];
}

const recordOf = (schema: Schema, { values }: Pick<OutcomeRow, 'values'>): NamedRecord =>
  schema.fields.flatMap((field, fieldIndex) =>
    schema.keyIndexes.includes(fieldIndex) || values[fieldIndex] === undefined
      ? []
      : [[field.name, formatValue(field, values[fieldIndex]!)] as const],
  );

function differenceOf(
  field: Field,
  fieldIndex: number,
  sides: Break['sides'],
  agreed: Break['agreed'],
): Distance | null {
  const known = sides.flatMap(({ entry, holds }) => {
    const value = holds === 'hidden' ? null : entry?.values[fieldIndex];
    return typeof value === 'bigint' ? [value] : [];
  });
  return spreadOf(field, known, agreed);
}

/** Returns {@link NamedBreak.difference} for the known numbers of a field, and its agreed value if any. */
export function spreadOf(field: Field, known: readonly bigint[], agreed: Break['agreed']): Distance | null {
  const isAgreed = typeof agreed === 'bigint';
  if (known.length === 0 || (agreed !== undefined && !isAgreed)) return null;
  const low = known.reduce(smaller);
  const high = known.reduce(larger);
  const units = isAgreed ? larger(high - agreed, agreed - low) : high - low;
  // If all known numbers are equal, the break is about a value that is empty or not disclosed.
  return units === 0n ? null : { units, text: distanceText(field, units) };
}

const smaller = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const larger = (a: bigint, b: bigint): bigint => (a > b ? a : b);

function distanceText(field: Field, units: bigint): string {
  if (field.type === 'date') return `${units} ${units === 1n ? 'day' : 'days'}`;
  if (field.type !== 'timestamp') return formatValue(field, units);
  const fraction = String(units % 1000n)
    .padStart(3, '0')
    .replace(/0+$/, '');
  return `${units / 1000n}${fraction === '' ? '' : `.${fraction}`} s`;
}
