/**
 * The fields of the ready schemas that describe a whole file of bank statements. A node sees only its own
 * file, so a fact that belongs to no entry must be part of some record to be compared. Rows of their own would
 * be missing from a ledger, which could not abstain on them. A value in every record would put all records of
 * unlike sources in dispute, and so disclose them. Only the record with the lowest key therefore has these
 * values.
 */

import type { Field } from '../../data/schema/field.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';

/** The accounts without entries, with their balances. */
export const QUIET_BALANCES = 'quiet_balances';
/** The entries without a value date, in a camt or MT940 file that has some value dates. */
export const UNDATED_ENTRIES = 'undated_entries';
/**
 * The same in any camt file, so that a loss of all value dates shows between two nodes. A dry run finds that
 * loss by comparing the files, and leaves the field empty.
 */
export const UNDATED_CAMT_ENTRIES = 'undated_camt_entries';
/**
 * The most banks whose nodes fill that field. Among more, a value that only one bank has or lacks is a break,
 * so equal statements in different formats would never be clean.
 */
export const MAX_BANKS_FOR_UNDATED_CAMT = 3;

const NAMES = [QUIET_BALANCES, UNDATED_ENTRIES, UNDATED_CAMT_ENTRIES];

/** The definition of each of these fields, as JSON. */
export const SUMMARY_FIELD = { type: 'string', optional: true, empty: 'abstain' };

/** Returns the indexes of a schema's summary fields. They need numbered rows, which are held until the end. */
export function summaryFieldsOf({ fields }: Schema): number[] {
  if (!fields.some(({ occurrence }) => occurrence)) return [];
  return fields.flatMap(({ name, type, empty }, i) =>
    NAMES.includes(name) && type === 'string' && empty === 'abstain' ? i : [],
  );
}

/**
 * Returns the record that a node offers instead of an empty table, so that there is one to carry the balances.
 * Returns null if the schema does not compare them.
 * @param quietBalances null if the source states no balances. It offers the record all the same, because its
 * absence would be a vote against it.
 */
export function recordWithoutEntries(schema: Schema, quietBalances: string | null): Value[] | null {
  const carrier = summaryFieldsOf(schema).find((i) => schema.fields[i]!.name === QUIET_BALANCES);
  if (carrier === undefined || schema.absence !== 'vote') return null;
  return schema.fields.map((field, i) => (i === carrier ? quietBalances : blankValue(field)));
}

/** Returns a valid value that states nothing. */
function blankValue(field: Field): Value {
  if (field.optional) return null;
  switch (field.type) {
    case 'string':
      return '-';
    case 'enum':
      return field.values[0]!;
    case 'boolean':
      return false;
    case 'integer':
    case 'decimal':
      if (field.occurrence) return 1n;
      return field.min ?? field.max ?? 0n;
    default:
      return 0n;
  }
}
