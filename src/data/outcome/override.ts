import { keyDigestOrOprfOutput } from '../oprf/wire-record.js';
import { keyDigest } from '../records/record.js';
import { expectInRange } from '../schema/key-range.js';
import type { Schema } from '../schema/schema.js';
import { parseValue, type Value, valueError } from '../schema/value.js';

/**
 * A manual decision about a key, which applies in every epoch in which the rules leave the key unresolved.
 */
export interface Override {
  /** The number that identifies the override, from 1. It does not change while the override is in force. */
  readonly number: number;
  /** Whether the key exists. False takes effect only if the existence of the key is undecided. */
  readonly exists: boolean;
  /**
   * The text of each field of the schema, formatted as in reconciled.csv, or null for a field that is not
   * overridden. All key fields are present.
   */
  readonly cells: readonly (string | null)[];
  /** The reason for the override, as one of the schema's reason codes. */
  readonly reason: string;
  /**
   * The OPRF element of the key, 32 bytes, under the `private` profile. Banks that lack the key use it to
   * find its row.
   */
  readonly oprfElement?: Uint8Array;
}

/**
 * Parses the values of an override, and computes its key digest (the OPRF output, if it has an OPRF element).
 * @throws `VALUE_INVALID` if the override does not fit the schema or its partition
 */
export function readOverride(
  schema: Schema,
  { cells, oprfElement }: Override,
): { keyDigest: Uint8Array; values: (Value | undefined)[] } {
  if (cells.length !== schema.fields.length)
    valueError(schema.name, 'has a different number of fields than the override');
  const values = cells.map((cell, f) => (cell === null ? undefined : parseValue(schema.fields[f]!, cell)));
  const record = values.map((value) => value ?? null);
  const digest = keyDigest(schema, record);
  expectInRange(schema, record);
  return { keyDigest: keyDigestOrOprfOutput(digest, oprfElement), values };
}
