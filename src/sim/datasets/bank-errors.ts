import { getOrInsert } from '../../data/maps.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import { settledBound } from '../../protocol/model/conflict/key-class.js';
import type { Random } from '../../virtual/random.js';
import { misstateField, restateField } from './falsify.js';

/**
 * The erroneous rows of each bank, by bank index and then by row index in the true table. Null is a missing
 * row, and an index beyond the true table is an extra row.
 */
export type BankErrors = Map<number, Map<number, readonly Value[] | null>>;

/** The true table and the banks among which errors are distributed. */
export interface ErrorSource {
  readonly schema: Schema;
  /** The true rows. */
  readonly rows: readonly (readonly Value[])[];
  /** The banks that may have errors. */
  readonly honest: readonly number[];
}

/** Returns the mutable errors of one bank. */
function errorsOf(errors: BankErrors, bank: number): Map<number, readonly Value[] | null> {
  return getOrInsert(errors, bank, () => new Map<number, readonly Value[] | null>());
}

/**
 * Draws `wrong` errors, each at one random honest bank. Of every four errors, two change one field, one drops
 * a row and one adds a row.
 * @param extra creates a row under a key that the true table lacks
 * @returns the errors, and the indices of the true rows that were drawn
 */
export function drawErrors(
  { schema, rows, honest }: ErrorSource,
  wrong: number,
  extra: (place: number) => readonly Value[],
  random: Random,
): { readonly errors: BankErrors; readonly places: ReadonlySet<number> } {
  const errors: BankErrors = new Map();
  const places = random.shuffle([...rows.keys()]).slice(0, wrong);
  for (const [i, place] of places.entries()) {
    const own = errorsOf(errors, random.pick(honest));
    if (i % 4 === 1) own.set(place, null);
    else if (i % 4 === 3) own.set(rows.length + i, extra(rows.length + i));
    else own.set(place, misstateField(schema, rows[place]!, random));
  }
  return { errors, places: new Set(places) };
}

/**
 * Returns the fewest banks that must have different errors in a record to make its key disputed. The banks
 * with the true version, including Byzantine ones, are then one too few to settle it.
 */
export const dissentersNeeded = (banks: number, faults: number): number =>
  banks - settledBound(banks, faults) + 1;

/**
 * Gives `dissenters` honest banks an error in each row at `places`. Each bank errs in a different field, as
 * long as there are enough fields. Most banks then have the right value in every single field, although few
 * have the same record.
 */
export function addDisputes(
  errors: BankErrors,
  { schema, rows, honest }: ErrorSource,
  places: readonly number[],
  dissenters: number,
  random: Random,
): void {
  const fields = [...schema.fields.keys()].filter((field) => !schema.keyIndexes.includes(field));
  for (const place of places) {
    const order = random.shuffle(fields);
    const banks = random.shuffle(honest).slice(0, dissenters);
    for (const [i, bank] of banks.entries()) {
      const row = restateField(schema, rows[place]!, order[i % order.length]!, random);
      errorsOf(errors, bank).set(place, row);
    }
  }
}

/** The largest offset that {@link addNoise} adds, in units of the last digit. */
export const MAX_NOISE = 5;

/**
 * Adds an offset from −5 to 5 units to one numeric field of these rows at every honest bank, on top of any
 * other error. Up to eleven banks get distinct offsets.
 */
export function addNoise(
  errors: BankErrors,
  { rows, honest }: ErrorSource,
  places: readonly number[],
  field: number,
  random: Random,
): void {
  const offsets = Array.from({ length: 2 * MAX_NOISE + 1 }, (_, i) => BigInt(i - MAX_NOISE));
  for (const place of places) {
    const drawn = random.shuffle([...offsets]);
    for (const [i, bank] of honest.entries()) {
      const own = errorsOf(errors, bank);
      const row = own.has(place) ? own.get(place)! : rows[place]!;
      if (row !== null) own.set(place, row.with(field, (row[field] as bigint) + drawn[i % drawn.length]!));
    }
  }
}
