import { dirname, extname, resolve } from 'node:path';
import * as v from 'valibot';
import type { SourceOptions } from './source.js';
import { sourceError } from './source-error.js';
import { SourceFile } from './source-file.js';

/** The ending of a file that says where a source is. */
const DESCRIPTION = /\.source\.json$/i;
const MAX_DESCRIPTION_BYTES = 2 ** 20;

const text = v.optional(v.string());
const number = v.optional(v.number());
const description = v.strictObject({
  from: v.string(),
  sheet: text,
  table: text,
  query: text,
  passwordFile: text,
  rowSecurity: v.optional(v.boolean()),
  timeoutSeconds: number,
  memoryMiB: number,
});

/** Whether a name is meant as a URL, well-formed or not. */
export const isUrl = (name: string): boolean => name.includes('://');

/**
 * The URL of a database. One with a password is refused, and not repeated: names of sources stand in reports, logs and lists of
 * processes. The text is searched, since a password with a `/` or `#` in it would be parsed as something else.
 * @throws `SOURCE_INVALID`
 */
export function databaseUrl(name: string): URL {
  const refuse = (reason: string) => sourceError('SOURCE_INVALID', 'the URL of a source', reason);
  const url = URL.canParse(name) ? new URL(name) : null;
  if (/:\/\/[^:]*:.*@|(pass(word)?|pwd)=/is.test(name) || url?.searchParams.has('password'))
    refuse('it must not hold a password: use "passwordFile", ~/.pgpass or PGPASSWORD');
  return url && /^postgres(ql)?:\/\//.test(name)
    ? url
    : refuse('it is not postgres://user@host:port/database');
}

/** A file or database, and what to read of it. */
export interface Location {
  readonly from: string;
  readonly options: SourceOptions;
}

/** Takes the `#sheet` or `#table` off a name. @throws `SOURCE_INVALID` */
export function splitName(name: string): Location {
  if (isUrl(name)) databaseUrl(name);
  const [, from, part] =
    (isUrl(name) ? /^(.*?)#(.+)$/ : /^(.*?\.(?:xlsx|xlsm|duckdb))#([^/\\]+)$/i).exec(name) ?? [];
  if (from === undefined) return { from: name, options: {} };
  return { from, options: /\.xls[xm]$/i.test(from) ? { sheet: part } : { table: part } };
}

/** Where a name leads, through its description if it is one; paths in that hold from its folder. @throws `SourceError` */
export function locate(name: string): Location {
  if (isUrl(name) || !DESCRIPTION.test(name)) return splitName(name);
  const { from: target, passwordFile, ...described } = readDescription(name);
  const { from, options } = splitName(isUrl(target) ? target : resolve(dirname(name), target));
  if (Object.keys(options).some((member) => member in described))
    sourceError('SOURCE_INVALID', name, 'it names a sheet or table twice');
  const secret =
    passwordFile === undefined
      ? {}
      : { password: readSmallFile(resolve(dirname(name), passwordFile)).replace(/\r?\n$/, '') };
  return { from, options: { ...options, ...described, ...secret } };
}

/** No error repeats a value of the file: it might be a password in the wrong place. */
function readDescription(name: string): v.InferOutput<typeof description> {
  const written = readSmallFile(name);
  try {
    return v.parse(description, JSON.parse(written));
  } catch (error) {
    const member = v.isValiError(error) ? v.getDotPath(error.issues[0]) : null;
    const known = Object.keys(description.entries).join(', ');
    return sourceError(
      'SOURCE_INVALID',
      name,
      member === null
        ? 'it is no JSON object'
        : `"${member}" is missing, unknown or of another type; a source has ${known}`,
    );
  }
}

function readSmallFile(path: string): string {
  const file = new SourceFile(path);
  try {
    if (file.size > MAX_DESCRIPTION_BYTES)
      sourceError('SOURCE_TOO_LARGE', path, `it is larger than ${MAX_DESCRIPTION_BYTES} bytes`);
    return new TextDecoder().decode(file.read(0, file.size));
  } finally {
    file.close();
  }
}

/** A name without its ending, sheet or table; of a URL, the database. It names a bank, and the dialect beside a file. */
export function stemOf(name: string): string {
  if (isUrl(name))
    return databaseUrl(name).pathname.slice(1) || sourceError('SOURCE_INVALID', name, 'it names no database');
  const { from } = splitName(name);
  return DESCRIPTION.test(from)
    ? from.replace(DESCRIPTION, '')
    : from.slice(0, from.length - extname(from).length);
}
