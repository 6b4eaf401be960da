import { getOrInsert } from '../../data/maps.js';
import type { Value } from '../../data/schema/value.js';
import { settledBound } from '../../protocol/model/conflict/key-class.js';
import type { Random } from '../../virtual/random.js';

/** The values of a record, in the order of the schema's fields. */
export type Values = readonly Value[];

/** The way in which the records of one table go wrong. Every row that it returns is valid. */
export interface ErrorModel {
  /** The indexes of the fields in which errors occur. */
  readonly fields: readonly number[];
  /** Returns a copy of a row with another value in one of the `fields`, or null if there are none. */
  misstate(row: Values, random: Random): Values | null;
  /** Returns a copy of a row with another value in the given field. */
  restate(row: Values, field: number, random: Random): Values;
  /**
   * Returns a function that makes a row under a new key, or null if it finds no free key. Its argument is the
   * index of the new row, beyond the true table.
   */
  extraRows(random: Random): (place: number) => Values | null;
}

/**
 * The erroneous rows of each bank, by bank index and then by row index in the true table. Null is a missing
 * row, and an index beyond the true table is an extra row.
 */
export type BankErrors = Map<number, Map<number, Values | null>>;

/** The true table and the banks among which errors are distributed. */
export interface ErrorSource {
  readonly model: ErrorModel;
  /** The true rows. */
  readonly rows: readonly Values[];
  /** The banks that may have errors. */
  readonly honest: readonly number[];
}

/** Returns the mutable errors of one bank. */
function errorsOf(errors: BankErrors, bank: number): Map<number, Values | null> {
  return getOrInsert(errors, bank, () => new Map<number, Values | null>());
}

/**
 * Draws `wrong` errors, each at one random honest bank. Of every four errors, two change one field, one drops
 * a row and one adds a row. Where the model can make no such row, one is dropped instead.
 * @returns the errors, and the indices of the true rows that were drawn
 */
export function drawErrors(
  { model, rows, honest }: ErrorSource,
  wrong: number,
  random: Random,
): { readonly errors: BankErrors; readonly places: ReadonlySet<number> } {
  const errors: BankErrors = new Map();
  const extraRow = model.extraRows(random);
  const places = random.shuffle([...rows.keys()]).slice(0, wrong);
  for (const [i, place] of places.entries()) {
    const own = errorsOf(errors, random.pick(honest));
    const extra = i % 4 === 3 ? extraRow(rows.length + i) : null;
    if (extra) own.set(rows.length + i, extra);
    else own.set(place, i % 2 === 0 ? model.misstate(rows[place]!, random) : null);
  }
  return { errors, places: new Set(places) };
}

/**
 * Returns the fewest banks that must have different errors in a record to make its key disputed. The banks
 * with the true version, including Byzantine ones, are then one too few to settle it.
 */
export const dissentersNeeded = (banks: number, faults: number): number =>
  banks - settledBound(banks, faults) + 1;

/** The number of times that a dissenter's error is drawn again. A field may have only one other value. */
const MAX_REDRAWS = 16;

/**
 * Gives `dissenters` honest banks an error in each row at `places`. Each bank errs in a different field, as
 * long as there are enough fields. Most banks then have the right value in every single field, although few
 * have the same record.
 */
export function addDisputes(
  errors: BankErrors,
  { model, rows, honest }: ErrorSource,
  places: readonly number[],
  dissenters: number,
  random: Random,
): void {
  for (const place of places) {
    const order = random.shuffle([...model.fields]);
    const banks = random.shuffle(honest).slice(0, dissenters);
    const draw = (i: number): Values => model.restate(rows[place]!, order[i % order.length]!, random);
    const versions = banks.map((_, i) => draw(i));
    // With a single field, all dissenters may draw one value, and two of three banks would settle on it.
    for (let redraws = 0; redraws < MAX_REDRAWS && areOneVersion(versions); redraws++) versions[0] = draw(0);
    for (const [i, bank] of banks.entries()) errorsOf(errors, bank).set(place, versions[i]!);
  }
}

const areOneVersion = ([first, ...others]: readonly Values[]): boolean =>
  others.length > 0 && others.every((row) => row.every((value, field) => value === first![field]));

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
