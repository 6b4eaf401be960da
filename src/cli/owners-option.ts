// The option `--owners`, which names a file with the term `owners`.

import { Option } from 'commander';
import {
  isOwnerCodes,
  noCodeFault,
  OWNERS_FORM,
  ownersFault,
  unreadableCodeFault,
} from '../consortium/manifest/owner-terms.js';
import type { OwnerCodes } from '../data/owners/owners.js';
import { ownerField } from '../data/schema/field.js';
import type { Schema } from '../data/schema/schema.js';
import { throwInputError, throwUsageError } from '../system/errors.js';
import { readJson } from '../system/input.js';

/**
 * Reads the file of `--owners`.
 * @throws `INPUT_UNREADABLE`
 */
export function readOwners(file: string): OwnerCodes {
  const json = readJson(file);
  return isOwnerCodes(json) ? json : throwInputError(file, `it ${OWNERS_FORM}`);
}

/** `--owners`. Its value is the name of the file. */
export const ownersOption = (): Option =>
  new Option('--owners <owners.json>', 'the codes of each bank, if the schema has an "owner" (experimental)');

/**
 * Reads the file of `--owners`, and checks its codes against a schema.
 * @param banks the only banks that it may name; by default any
 * @throws `USAGE_INVALID` if the schema has no owner; `INPUT_UNREADABLE`
 */
export function readOwnersFor(schema: Schema, file: string, banks?: readonly string[]): OwnerCodes {
  if (ownerField(schema) < 0) {
    throwUsageError('--owners needs a --schema whose "owner" names a key field: see docs/guides/owners.md');
  }
  const owners = readOwners(file);
  const table = { schema, parameters: { owners } };
  const fault =
    ownersFault(table, banks ?? Object.keys(owners)) ?? unreadableCodeFault(table) ?? noCodeFault(owners);
  return fault ? throwInputError(file, fault) : owners;
}

/** Says that a schema with an owner needs `--owners`. Returns null for any other schema. */
export function missingOwners(schema: Schema): string | null {
  const field = schema.fields[ownerField(schema)];
  return field
    ? `the schema takes the owner of a row from "${field.name}", so add --owners owners.json. That file ${OWNERS_FORM}`
    : null;
}
