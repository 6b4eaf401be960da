import { keyDigestOrOprfOutput } from '../oprf/wire-record.js';
import { keyDigest } from '../records/record.js';
import { expectInRange } from '../schema/key-range.js';
import type { Schema } from '../schema/schema.js';
import { parseValue, type Value, valueError } from '../schema/value.js';

/** What people decided of a key, for every epoch whose rules leave it unresolved. */
export interface Override {
  /** From 1; it keeps its number for as long as it stands. */
  readonly number: number;
  /** False decides that the key does not exist, where that is open. */
  readonly exists: boolean;
  /** For each field of the schema its text, as reconciled.csv has it, or null where nothing is said. The key's are all there. */
  readonly cells: readonly (string | null)[];
  /** A reason code of the schema. */
  readonly reason: string;
  /** Under the private profile, the witness of its key, 32 bytes: by it banks that lack the key find its row. */
  readonly oprfElement?: Uint8Array;
}

/** The key, by digest or tag, and the values of an override. @throws `VALUE_INVALID` where it is none of this schema, or of its partition */
export function readOverride(
  schema: Schema,
  { cells, oprfElement: witness }: Override,
): { keyDigest: Uint8Array; values: (Value | undefined)[] } {
  if (cells.length !== schema.fields.length) valueError(schema.name, 'has other fields than the override');
  const values = cells.map((cell, f) => (cell === null ? undefined : parseValue(schema.fields[f]!, cell)));
  const record = values.map((value) => value ?? null);
  const digest = keyDigest(schema, record);
  expectInRange(schema, record);
  return { keyDigest: keyDigestOrOprfOutput(digest, witness), values };
}
