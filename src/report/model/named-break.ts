import { toHex } from '../../crypto/encoding/bytes.js';
import type { Advice } from '../../data/advice/truth-discovery.js';
import type { Break, BreakSide } from '../../data/outcome/breaks.js';
import type { OutcomeRow } from '../../data/outcome/outcome.js';
import { formatKey } from '../../data/records/record.js';
import type { Field } from '../../data/schema/field.js';
import type { Schema } from '../../data/schema/schema.js';
import { formatValue } from '../../data/schema/value.js';

/** Banks that hold the same of a key, or of a field where the break is about one. */
export interface NamedSide {
  /** Names of inputs, in the order of the inputs. */
  readonly banks: readonly string[];
  /** See {@link BreakSide}. */
  readonly holds: BreakSide['holds'];
  /** Whether these banks hold a record of the key: where it was agreed not to exist, those who agree hold none. */
  readonly hasRecord: boolean;
  /** The field's text as reconciled.csv would have it; null where the version was not opened, or no field is meant. */
  readonly value: string | null;
  /** Where the break is about a whole record, and this one is known here; else left out. */
  readonly record?: NamedRecord;
}

/** The fields of a record outside its key that have a value or are decided to have none, in the schema's order. */
export type NamedRecord = readonly (readonly [field: string, value: string])[];

/** How far numbers, days or moments of one field lie apart. */
export interface Distance {
  /** In units of the field's `Value`: a decimal's last digit, days, milliseconds; at least 0. */
  readonly units: bigint;
  /** The same for people: `0.05`, `3 days`, `1.5 s`. */
  readonly text: string;
}

/** A break as people read it. */
export interface NamedBreak extends Omit<Break, 'id' | 'entry' | 'sides' | 'agreed'> {
  /** The key's text; null for one that its holders did not have to disclose. */
  readonly key: string | null;
  /**
   * The key's text wherever it is known here, also of an unvouched key: to a bank that holds it, and in a rehearsal, which
   * has the books of all. Null where it is not.
   */
  readonly keyText?: string | null;
  /** The key's id in this epoch, hex. */
  readonly id: string;
  /** The agreed value's text, as reconciled.csv has it; null where none was agreed, or no field is meant. */
  readonly agreed?: string | null;
  /**
   * Where the break is about a whole record: the one that was agreed for its key. Left out where none was, or the key is not
   * known here.
   */
  readonly agreedRecord?: NamedRecord;
  /** Every input is in one of them. */
  readonly sides: readonly NamedSide[];
  /**
   * How far the known values of the field go: from the agreed one to the furthest, or, where none was agreed, from the
   * smallest to the largest. Null where no two numbers are known.
   */
  readonly difference?: Distance | null;
  /** Of an unresolved field: which side truth discovery would believe. The field stays open all the same. */
  readonly advice?: Advice;
}

/**
 * A break of an outcome with texts instead of values. What the outcome does not know stays unknown.
 * @param agreedOf the agreed row of a key, by its digest
 */
export function nameBreak(
  schema: Schema,
  { id, entry, sides, agreed, ...rest }: Break,
  agreedOf: (keyDigest: Uint8Array) => OutcomeRow | undefined,
): NamedBreak {
  const keyText = entry && formatKey(schema, entry.values);
  const f = schema.fields.findIndex(({ name }) => name === rest.field);
  const field = schema.fields[f];
  const row = !field && entry && rest.state === 'divergent' ? agreedOf(entry.keyDigest) : undefined;
  return {
    ...rest,
    ...(row && { agreedRecord: recordOf(schema, row) }),
    id: toHex(id),
    key: rest.state === 'unvouched' ? null : keyText,
    keyText,
    agreed: field && agreed !== undefined ? formatValue(field, agreed) : null,
    difference: field ? differenceOf(field, f, sides, agreed) : null,
    sides: nameSides(schema, f, sides, rest.holders),
  };
}

/** Versions that say the same of the field in question are one side of it. */
function nameSides(
  schema: Schema,
  f: number,
  sides: Break['sides'],
  holders: readonly string[],
): NamedSide[] {
  const place = new Map(holders.map((bank, i) => [bank, i]));
  const merged = new Map<string, NamedSide>();
  for (const { banks, holds, entry } of sides) {
    const value = f < 0 || entry === null ? null : formatValue(schema.fields[f]!, entry.values[f] ?? null);
    // Closed versions may differ from one another: they stay apart.
    const name = value === null ? `#${merged.size}` : `=${value}`;
    const known = merged.get(name);
    const all = [...(known?.banks ?? []), ...banks];
    merged.set(name, {
      banks: all.sort((a, b) => (place.get(a) ?? 0) - (place.get(b) ?? 0)),
      holds,
      hasRecord: banks.some((bank) => place.has(bank)),
      value,
      ...(f < 0 && entry !== null && { record: recordOf(schema, entry) }),
    });
  }
  return [...merged.values()];
}

const recordOf = (schema: Schema, { values }: Pick<OutcomeRow, 'values'>): NamedRecord =>
  schema.fields.flatMap((field, f) =>
    schema.keyIndexes.includes(f) || values[f] === undefined
      ? []
      : [[field.name, formatValue(field, values[f]!)] as const],
  );

function differenceOf(
  field: Field,
  f: number,
  sides: Break['sides'],
  agreed: Break['agreed'],
): Distance | null {
  const known = sides.flatMap(({ entry, holds }) => {
    const value = holds === 'hidden' ? null : entry?.values[f];
    return typeof value === 'bigint' ? [value] : [];
  });
  const isAgreed = typeof agreed === 'bigint';
  if (known.length < (isAgreed ? 1 : 2) || (agreed !== undefined && !isAgreed)) return null;
  const low = known.reduce((least, value) => (value < least ? value : least));
  const high = known.reduce(larger);
  const units = isAgreed ? larger(high - agreed, agreed - low) : high - low;
  return { units, text: distanceText(field, units) };
}

const larger = (a: bigint, b: bigint): bigint => (a > b ? a : b);

function distanceText(field: Field, units: bigint): string {
  if (field.type === 'date') return `${units} ${units === 1n ? 'day' : 'days'}`;
  if (field.type !== 'timestamp') return formatValue(field, units);
  const fraction = String(units % 1000n)
    .padStart(3, '0')
    .replace(/0+$/, '');
  return `${units / 1000n}${fraction === '' ? '' : `.${fraction}`} s`;
}
