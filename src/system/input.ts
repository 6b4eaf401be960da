import { accessSync, constants, readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { utf8 } from '../crypto/encoding/bytes.js';
import { isConcordatError } from '../crypto/encoding/error.js';
import { MAX_NAME_BYTES } from '../data/schema/field.js';
import type { Schema, SchemaError } from '../data/schema/schema.js';
import { defineSchema } from '../data/schema/schema-json.js';
import { readRoles } from '../protocol/config/role-documents.js';
import type { Role } from '../protocol/config/roles.js';
import { stemOf } from '../sources/locate.js';
import { MAX_TABLE_BYTES } from '../sources/readers/csv/read-csv.js';
import { inputError, usageError } from './errors.js';
import { jsonFault } from './json-fault.js';
import { jsonPlace } from './json-place.js';
import { systemReason } from './system-reason.js';

/** Most bytes of a schema, manifest or seal file. */
const MAX_JSON_BYTES = 1 << 26;

/**
 * The bytes of an input file.
 * @throws {@link InputOutputError} `INPUT_UNREADABLE`: missing, a directory, a pipe or device, not permitted, or above `limit` bytes. The size is
 * checked before anything is read.
 */
export function readInput(file: string, limit: number = MAX_TABLE_BYTES): Uint8Array {
  if (sizeOfInput(file) > limit) inputError(file, `the file is larger than ${limit} bytes`);
  try {
    return readFileSync(file);
  } catch (error) {
    return inputError(file, systemReason(error), {}, { cause: error });
  }
}

/** The bytes that an input file has; throws as {@link readInput} does. */
export function sizeOfInput(file: string): number {
  try {
    const stats = statSync(file);
    if (stats.isDirectory()) readFileSync(file); // the system's own words
    // A pipe or a device may have no end, or never begin.
    if (!stats.isFile()) inputError(file, 'it is not a regular file');
    accessSync(file, constants.R_OK);
    return stats.size;
  } catch (error) {
    return inputError(file, systemReason(error), {}, { cause: error });
  }
}

/**
 * A JSON file, parsed.
 * @throws {@link InputOutputError} `INPUT_UNREADABLE` with line and column where it stops being JSON.
 */
export function readJson(file: string): unknown {
  return readJsonText(file).json;
}

/** As {@link readJson}, with the text in which a member's place is found. */
export function readJsonText(
  file: string,
  limit = MAX_JSON_BYTES,
): { readonly json: unknown; readonly text: string } {
  const bytes = readInput(file, limit);
  let text: string;
  try {
    text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch (error) {
    return inputError(file, 'the file is not UTF-8', {}, { cause: error });
  }
  try {
    return { json: JSON.parse(text), text };
  } catch (error) {
    const { reason, ...place } = jsonFault(text);
    return inputError(file, reason, place, { cause: error });
  }
}

/**
 * The bank that each file belongs to, by its name without directory and extension.
 * @throws {@link InputOutputError} `USAGE_INVALID` when two files name one bank, or a name is longer than a manifest takes.
 */
export function bankNames(files: readonly string[]): string[] {
  const fileOf = new Map<string, string>();
  for (const file of files) {
    const bank = basename(stemOf(file)).normalize('NFC');
    if (/[\p{Cc}\p{Cf}]/u.test(bank))
      usageError(
        `${file}: the bank's name has a character that cannot be seen, and would read as another bank's`,
      );
    if (utf8(bank).length > MAX_NAME_BYTES)
      usageError(`${file}: the bank's name is longer than ${MAX_NAME_BYTES} bytes`);
    const other = fileOf.get(bank);
    if (other !== undefined) usageError(`${file}: bank "${bank}" is already named by ${other}`);
    fileOf.set(bank, file);
  }
  return [...fileOf.keys()];
}

/**
 * A schema file, checked.
 * @throws {@link InputOutputError} `INPUT_UNREADABLE` when it is no JSON, or says where it is no schema.
 */
export function readSchema(file: string): Schema {
  return readSchemaFile(file).schema;
}

/**
 * A file of roles for replicated operations, checked.
 * @param banks in the order in which the roles shall count them
 * @throws {@link InputOutputError} `INPUT_UNREADABLE`
 */
export function readRolesFile(file: string, banks: readonly { readonly id: string }[]): readonly Role[] {
  try {
    return readRoles(readJson(file), banks);
  } catch (error) {
    if (!isConcordatError(error, 'ROLES_MALFORMED')) throw error;
    return inputError(file, error.message, {}, { cause: error });
  }
}

/** A schema file: the schema, and the dialects of banks that it declares beside, as they stand there. */
export interface SchemaFile {
  readonly file: string;
  readonly schema: Schema;
  readonly dialects: Readonly<Record<string, unknown>>;
}

/**
 * As {@link readSchema}, of a file that may have `dialects`: an object of what `defineDialect` takes by the bank's name. They
 * are how files are written, so no part of the schema that banks agree on.
 * @throws {@link InputOutputError} `INPUT_UNREADABLE`
 */
export function readSchemaFile(file: string): SchemaFile {
  const { json, text } = readJsonText(file);
  const { dialects, ...rest } = isObject(json) ? json : { dialects: undefined };
  if (dialects !== undefined && !isObject(dialects))
    inputError(file, '"dialects" is not an object', jsonPlace(text, 'dialects'));
  try {
    const schema = defineSchema(isObject(json) ? rest : json);
    return { file, schema, dialects: (dialects as Record<string, unknown> | undefined) ?? {} };
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    const place = isConcordatError(error, 'SCHEMA_INVALID')
      ? jsonPlace(text, (error.detail as SchemaError).path)
      : {};
    return inputError(file, error.message, place, { cause: error });
  }
}

const isObject = (json: unknown): json is Record<string, unknown> =>
  typeof json === 'object' && json !== null && !Array.isArray(json);

/**
 * Refuses what other users may change, or, of a secret, read. A secret of root's may be read by its group, which is how systemd
 * and Kubernetes hand one over. Windows has no such bits, and nothing is checked there.
 * @throws `INPUT_UNREADABLE`
 */
export function expectGuarded(path: string, kind: 'secret' | 'trusted'): void {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (!stats || process.platform === 'win32') return;
  const isHanded = stats.uid === 0 && process.geteuid!() !== 0;
  const forbidden = kind === 'trusted' ? 0o002 : isHanded ? 0o027 : 0o077;
  if ((stats.mode & forbidden) === 0) return;
  const advice =
    kind === 'secret' ? 'others have access to it: chmod go=' : 'anybody may change it: chmod o-w';
  inputError(path, `its mode is ${(stats.mode & 0o777).toString(8)}, so ${advice}`);
}
