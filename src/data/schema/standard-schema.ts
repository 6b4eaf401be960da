/** Implements Standard Schema v1 (https://standardschema.dev), so that other libraries can validate rows. */

import type { StandardSchemaV1 } from '@standard-schema/spec';
import { refusalOf, typeName } from '../../errors/error.js';
import { writeRecord } from './record.js';
import { isRowObject, type Row, readField, toRow, unknownPropertyReason } from './row.js';
import type { Schema } from './schema-types.js';
import type { Value } from './value.js';

/**
 * Accepts the same rows as `Dataset.fromObjects`, but reports every problem of a row instead of the first.
 */
export function validateRow(schema: Schema, row: unknown): StandardSchemaV1.Result<Row> {
  if (!isRowObject(row)) return { issues: [{ message: `a row is an object, not of type ${typeName(row)}` }] };
  const issues: StandardSchemaV1.Issue[] = [];
  for (const name of Object.keys(row)) {
    if (!schema.fields.some((field) => field.name === name)) {
      issues.push({ message: `"${name}" ${unknownPropertyReason(schema, name)}`, path: [name] });
    }
  }
  const values: Value[] = [];
  for (const field of schema.fields) {
    const refusal = refusalOf(() => values.push(readField(field, row)));
    if (refusal) issues.push({ message: refusal.message, path: [field.name] });
  }
  if (issues.length > 0) return { issues };
  // The record as a whole can still be too long, or belong to another partition.
  const refusal = refusalOf(() => writeRecord(schema, values));
  return refusal ? { issues: [{ message: refusal.message }] } : { value: toRow(schema, values) };
}
