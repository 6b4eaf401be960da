/**
 * The dialect in which a node reads its export. It is kept in `node.json` as `data.dialect`, so that it does not depend on the
 * export's name and is part of every backup. Without that setting, a dialect file beside the export applies.
 */

import { basename, dirname, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { Schema } from '../../data/schema/schema.js';
import { dialectFileOf, parseDialect } from '../../sources/bank-tables.js';
import { stemOf } from '../../sources/locate.js';
import type { SchemaFile } from '../../sources/schema-file.js';
import { inputError, usageError } from '../../system/errors.js';
import { pathsIn, readJson } from '../../system/input.js';
import type { NodeConfig } from './config.js';

type DataSettings = Pick<NonNullable<NodeConfig['data']>, 'source' | 'dialect'>;

/** The JSON of a dialect, which has not been validated. */
export interface DeclaredDialect {
  readonly json: Record<string, unknown>;
  /** The file that declares it, or null if none does and the plain dialect applies. */
  readonly file: string | null;
}

const declaredIn = (file: string | undefined): DeclaredDialect =>
  file ? { file, json: readJson(file) as DeclaredDialect['json'] } : { file: null, json: {} };

/** Returns the dialect files beside an epoch's export and beside its pattern. */
const filesBeside = (source: string, epoch: number): string[] =>
  [source.replaceAll('{epoch}', String(epoch)), source].flatMap((name) => dialectFileOf(name) ?? []);

/** Returns the numbers that existing files have in the place of `{epoch}`, highest first. */
function epochsOnDisk(source: string): number[] {
  if (!source.includes('{epoch}')) return [];
  const first = resolve(`${source.split('{epoch}')[0]}0`);
  const paths = unlessRefused(() => pathsIn(dirname(first), /\d/)) ?? [];
  const numbers = paths.map((path) => Number.parseInt(path.slice(first.length - 1), 10));
  return numbers.filter((each) => each >= 0).sort((a, b) => b - a);
}

/** Returns the dialect file of an epoch or, if it has none, that of the latest export that has one. */
export function latestDialectFile(source: string, epoch = Number.MAX_SAFE_INTEGER): DeclaredDialect {
  const found = [epoch, ...epochsOnDisk(source)].find((each) => filesBeside(source, each).length > 0);
  return declaredIn(filesBeside(source, found ?? epoch)[0]);
}

/**
 * Returns the dialect of an epoch's export. Call it for every read, because a dialect file can arrive with any export.
 * @throws `INPUT_UNREADABLE` if the dialect does not fit the schema, or if the declarations leave it in doubt
 */
export function dialectInForce({ source, dialect: setting }: DataSettings, schema: Schema, epoch: number) {
  const files = filesBeside(source, epoch);
  const { file, json } = setting ? { file: 'node.json', json: setting } : latestDialectFile(source, epoch);
  if (!setting && file && files.length === 0)
    inputError(file, `epoch ${epoch} has no such file: write its dialect into node.json, as "data.dialect"`);
  const dialect = parseDialect(schema, file ?? source, setting ? 'data.dialect: ' : '', json);
  for (const other of files)
    if (!isDeepStrictEqual(parseDialect(schema, other, '', readJson(other)), dialect))
      inputError(
        other,
        `it differs from the dialect in ${file}: write the right one into node.json as "data.dialect", remove this file, and restart the node`,
      );
  return { dialect, declaredIn: file };
}

/** Returns the entry of a schema file's `dialects` for a bank. Inference names the entries after the files. */
function entryOfBank({ dialects }: SchemaFile, bank: string, source: string) {
  const names = [bank, basename(stemOf(source)).normalize('NFC'), '*'];
  const name = names.find((each) => Object.hasOwn(dialects, each));
  return name === undefined ? undefined : (dialects[name] as DeclaredDialect['json']);
}

/**
 * Chooses the dialect of a new node: that of `--dialect`, or else the one with which `concordat reconcile` reads `--data`.
 * @throws `USAGE_INVALID` if the choice is in doubt; `INPUT_UNREADABLE`
 */
export function chooseDialect(
  { bank, data, dialect }: { readonly bank: string; readonly data: string; readonly dialect?: string },
  schemaFile: SchemaFile | null,
): DeclaredDialect {
  const first = data.replaceAll('{partition}', '0');
  const beside = latestDialectFile(first).file ?? dialectFileOf(data);
  const chosen = declaredIn(dialect ?? beside);
  if (beside && !isDeepStrictEqual(chosen.json, readJson(beside)))
    usageError(`--dialect differs from ${beside}: remove the one that is wrong`);
  if (chosen.file || !schemaFile || Object.keys(schemaFile.dialects).length === 0) return chosen;
  const json = entryOfBank(schemaFile, bank, first.replaceAll('{epoch}', '0'));
  if (json !== undefined) return { file: schemaFile.file, json };
  return usageError(
    `${schemaFile.file}: "dialects" has no entry for ${bank}: give --dialect a file with yours, which is {} for plain CSV`,
  );
}

/**
 * Checks that a node's dialect fits a new schema, and is the one that the schema's file gives the bank.
 * @throws `INPUT_UNREADABLE`
 */
export function expectDialectKept({ bank, data }: NodeConfig, schemaFile: SchemaFile): void {
  if (!data) return;
  const { schema, file } = schemaFile;
  const json = data.dialect ?? latestDialectFile(data.source).json;
  const own = parseDialect(schema, 'node.json', `first adapt "data.dialect" to ${file}: `, json);
  const entry = entryOfBank(schemaFile, bank, data.source);
  if (entry && !isDeepStrictEqual(parseDialect(schema, file, 'dialects: ', entry), own))
    inputError(
      file,
      'its dialect is not this node’s: copy it into node.json as "data.dialect", or remove "dialects"',
    );
}
