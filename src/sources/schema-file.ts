import { parseSchema } from '../data/definition/schema-json.js';
import { isPlainObject } from '../data/schema/normalise-json.js';
import type { Schema, SchemaError } from '../data/schema/schema.js';
import { isConcordatError } from '../errors/error.js';
import { rethrowUnsupportedFormat, throwInputError } from '../system/errors.js';
import { readJsonText } from '../system/input.js';
import { findMember } from '../system/json-position.js';

/** The contents of `schema.json`. */
export interface SchemaFile {
  readonly file: string;
  readonly schema: Schema;
  /**
   * The dialect of each bank, as unvalidated JSON for `defineDialect`. Dialects describe files, and are not
   * part of the schema that banks agree on.
   */
  readonly dialects: Readonly<Record<string, unknown>>;
}

/**
 * Reads and validates a schema file, with its optional `dialects` member.
 * @throws `INPUT_UNREADABLE`, with the line and column of the invalid member
 */
export function readSchemaFile(file: string): SchemaFile {
  const { json, text } = readJsonText(file);
  const { dialects = {}, ...rest } = isPlainObject(json) ? json : {};
  if (!isPlainObject(dialects)) {
    throwInputError(file, '"dialects" is not an object', findMember(text, 'dialects'));
  }
  try {
    return { file, schema: parseSchema(isPlainObject(json) ? rest : json), dialects };
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    rethrowUnsupportedFormat(file, error);
    const position = isConcordatError(error, 'SCHEMA_INVALID')
      ? findMember(text, (error.detail as SchemaError).path)
      : {};
    return throwInputError(file, error.message, position, { cause: error });
  }
}

/** Like {@link readSchemaFile}, but returns only the schema. */
export const readSchema = (file: string): Schema => readSchemaFile(file).schema;
