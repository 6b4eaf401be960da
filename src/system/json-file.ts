// Formats JSON files, and reads them back with a check of their shape and, if they have one, their checksum.

import { crc32 } from 'node:zlib';
import * as v from 'valibot';
import { expectVersion } from '../crypto/encoding/versions.js';
import { asInput, throwInputError } from './errors.js';
import { parseJson, readInput, readText } from './input.js';

/**
 * The first member of the shape of a file that is written without a version. A later version will name
 * itself.
 */
export const IMPLIED_VERSION = { version: v.optional(v.literal(1)) };

/**
 * Parses and validates JSON text. An error names the invalid member, but never quotes its value.
 * @throws `INPUT_UNREADABLE` or `VERSION_UNSUPPORTED` for `source`
 */
export function parseJsonAs<S extends v.GenericSchema>(
  shape: S,
  text: string,
  source: string,
): v.InferOutput<S> {
  return validate(v.pipe(v.string(), v.parseJson(), shape), text, source);
}

function validate<S extends v.GenericSchema>(shape: S, input: unknown, source: string): v.InferOutput<S> {
  const parsed = v.safeParse(shape, input, { abortEarly: true });
  if (parsed.success) return parsed.output;
  const [issue] = parsed.issues;
  // Shapes begin with `version`, so another version is always the first issue.
  if (issue.type === 'literal' && v.getDotPath(issue) === 'version') {
    asInput(source, () => expectVersion('format', issue.input, Number(issue.expected)));
  }
  return throwInputError(source, describeIssue(issue));
}

/** Describes a failed validation. Valibot's own message is not used, because it quotes the value. */
function describeIssue(issue: v.BaseIssue<unknown>): string {
  if (issue.type === 'parse_json') return 'it is not valid JSON';
  const member = v.getDotPath(issue) ?? 'the top-level value';
  if (issue.input === undefined) return `${member} is missing`;
  if (issue.expected === 'never') return `${member} is not a known member`;
  if (issue.input === '') return `${member} is empty`;
  if (issue.type === 'max_length') return `${member} is too long: the limit is ${issue.requirement}`;
  return `${member} is not valid${issue.kind === 'schema' ? `: expected ${issue.expected}` : ''}`;
}

/** Like {@link parseJsonAs}, for a file, which {@link parseJson} parses. */
export const readJsonAs = <S extends v.GenericSchema>(shape: S, file: string): v.InferOutput<S> =>
  validate(shape, parseJson(file, readText(file)), file);

/**
 * Gives the text of a JSON object, which must not be empty, a first member with the CRC-32 of all that
 * follows.
 */
export const withChecksum = (json: string): string => `{"checksum":${crc32(json.slice(1))},${json.slice(1)}`;

/**
 * Like {@link readJsonAs}, for a file whose text {@link withChecksum} made.
 * @throws `INPUT_UNREADABLE`
 */
export function readChecksummed<S extends v.GenericSchema>(shape: S, file: string) {
  // The checksum also reveals damage that is not UTF-8.
  const text = new TextDecoder().decode(readInput(file));
  if (text === withChecksum(text.slice(text.indexOf(',')))) return parseJsonAs(shape, text, file);
  return throwInputError(file, 'it is damaged, or not of this version of concordat');
}

/** Serialises a document as indented JSON with a final newline. */
export function jsonText(document: unknown): string {
  return `${JSON.stringify(document, null, 2)}\n`;
}

/**
 * The characters that could drive a terminal or disguise a text, and that `JSON.stringify` leaves as they
 * are.
 */
const UNSAFE_IN_JSON = /[\u007f-\u009f\p{Cf}\p{Zl}\p{Zp}]/gu;

/**
 * Escapes the control, direction and other format characters in JSON text that a terminal may show. The
 * result parses to the same value.
 */
export function printableJson(json: string): string {
  const escapeUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return json.replace(UNSAFE_IN_JSON, (character) => character.split('').map(escapeUnit).join(''));
}
