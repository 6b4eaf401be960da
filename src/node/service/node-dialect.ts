/**
 * The dialect in which a node reads its export. It is kept in `node.json` as `data.dialect`, so that it does
 * not depend on the export's name and is part of every backup. Without that setting, a dialect file beside
 * the export applies.
 *
 * One setting cannot serve two schemas, so a change of schema stores the next dialect under the successor's
 * id. That stored dialect applies exactly while the successor or a later manifest is in force, and nothing is
 * rewritten at the switch.
 */

import { basename, dirname, join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Schema } from '../../data/schema/schema.js';
import { unlessRefused } from '../../errors/error.js';
import { type Configuration, configurationAt } from '../../protocol/model/seal/reconfiguration-document.js';
import { dialectFileOf, findDialectFile, parseDialect } from '../../sources/bank-tables.js';
import { columnsTestedBy } from '../../sources/dialects/conversions.js';
import { type Dialect, withFixedLayout } from '../../sources/dialects/dialect.js';
import { stemOf } from '../../sources/locate.js';
import type { SchemaFile } from '../../sources/schema-file.js';
import { throwInputError, throwUsageError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { pathsIn, readJson } from '../../system/input.js';
import { readJsonAs } from '../../system/json-file.js';
import { type NodeConfig, shortId } from './config.js';

/** The section `data` of `node.json`, with the paths of the dialects that came with changes of schema. */
export type DataSettings = NonNullable<NodeConfig['data']> & {
  /** The dialect that has replaced `data.dialect`. A backup from before the change lacks the file. */
  readonly storedDialect?: string;
  /** The manifest with which that dialect came. */
  readonly storedFor?: Manifest;
  /** The stored dialect before that one. */
  readonly earlierDialect?: string | undefined;
};

/** Returns the path of the dialect that comes with a successor manifest, if the schema changes. */
export const successorDialect = (folder: string, consortiumId: Uint8Array): string =>
  join(folder, `${shortId(consortiumId)}.dialect.json`);

/** Returns the path of the list of the declarations that a stored dialect has replaced. */
export const replacedDialectsFile = (stored: string): string =>
  stored.replace(/dialect\.json$/, 'replaced.json');

/**
 * Returns a node's `data` under a configuration, with the latest dialect that came with a successor manifest.
 */
export function dataInForce(
  config: Pick<NodeConfig, 'bank' | 'data' | 'successors'>,
  { manifest, previous }: Configuration,
): DataSettings | undefined {
  if (!config.data || !previous || previous.manifest.indexOf(config.bank) < 0) return config.data;
  const storedDialect = successorDialect(config.successors, manifest.consortiumId);
  const before = dataInForce(config, previous)!;
  const hasSameSchema = equalBytes(manifest.schema.digest, previous.manifest.schema.digest);
  if (hasSameSchema && !existsSync(storedDialect)) return before;
  return { ...config.data, storedDialect, storedFor: manifest, earlierDialect: before.storedDialect };
}

/** The JSON of a dialect, which has not been validated. */
export interface DeclaredDialect {
  readonly json: Record<string, unknown>;
  /** The file that declares it, or null if none does and the plain dialect applies. */
  readonly file: string | null;
}

/** Reads a dialect file. Without one, it returns the plain dialect. */
export const declaredIn = (file: string | undefined): DeclaredDialect =>
  file ? { file, json: readJson(file) as DeclaredDialect['json'] } : { file: null, json: {} };

/** Returns the dialect files beside an epoch's export and beside its pattern. */
const filesBeside = (source: string, epoch: number, find = findDialectFile): string[] =>
  [source.replaceAll('{epoch}', String(epoch)), source].flatMap((name) => find(name) ?? []);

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
 * Reads the file of a stored dialect. The previous dialect never stands in for it, because it could read
 * cents as whole units.
 */
function storedIn(file: string): DeclaredDialect {
  if (existsSync(file)) return declaredIn(file);
  return throwInputError(
    file,
    [
      'it is missing, and the old dialect predates the schema.',
      'Write the dialect for the new schema into this file ({} for plain CSV), remove "data.dialect" from node.json, and restart the node',
    ].join(' '),
  );
}

/** Returns the dialect that a node's settings declare, without comparing it with other declarations. */
export function declaredDialect(
  { source, dialect, storedDialect }: DataSettings,
  epoch?: number,
): DeclaredDialect {
  if (storedDialect) return storedIn(storedDialect);
  return dialect ? { file: 'node.json', json: dialect } : latestDialectFile(source, epoch);
}

/**
 * Reads a stored dialect. The declarations that it has replaced may stay, but one that was edited since is
 * refused, because its author expects it to apply.
 */
function readStoredDialect(stored: string, others: readonly DeclaredDialect[], schema: Schema): Dialect {
  const { json } = storedIn(stored);
  const list = replacedDialectsFile(stored);
  // A dialect that the operator has stored by hand has no list.
  const known = [json, ...(existsSync(list) ? readJsonAs(v.array(v.unknown()), list) : [])];
  const edited = others.find((other) => !known.some((each) => isDeepStrictEqual(each, other.json)));
  if (edited) {
    throwInputError(
      stored,
      `it has replaced ${edited.file}, which differs. Write the right dialect into this file, remove the other, and restart the node`,
    );
  }
  return parseDialect(schema, stored, '', json);
}

/**
 * Returns the dialect of an epoch's export. Call it for every read, because a dialect file can arrive with
 * any export.
 * @throws `INPUT_UNREADABLE` if the dialect is missing or does not fit the schema, or if the declarations
 * leave it in doubt
 */
export function dialectInForce(data: DataSettings, schema: Schema, epoch: number) {
  const { source, dialect: setting, storedDialect, earlierDialect } = data;
  const files = filesBeside(source, epoch, dialectFileOf);
  if (storedDialect) {
    const others = files.map(declaredIn);
    if (earlierDialect && existsSync(earlierDialect)) others.push(declaredIn(earlierDialect));
    if (setting) others.push({ file: '"data.dialect"', json: setting });
    return { dialect: readStoredDialect(storedDialect, others, schema), declaredIn: storedDialect };
  }
  const { file, json } = declaredDialect(data, epoch);
  if (!setting && file && files.length === 0) {
    throwInputError(
      file,
      [
        `it is the dialect of another export, and that of epoch ${epoch} has none.`,
        'Copy this file’s content into node.json as "data.dialect", so that it applies to every epoch',
      ].join(' '),
    );
  }
  const dialect = parseDialect(schema, file ?? source, setting ? 'data.dialect: ' : '', json);
  for (const other of files) {
    const beside = parseDialect(schema, other, '', readJson(other));
    if (!isDeepStrictEqual(withFixedLayout(beside), withFixedLayout(dialect))) {
      throwInputError(
        other,
        `it differs from the dialect in ${file}. Write the right one into node.json as "data.dialect", remove this file, and restart the node`,
      );
    }
  }
  return { dialect, declaredIn: file };
}

/**
 * Returns the dialect that a node's settings give for an epoch, and the columns by which that dialect,
 * `data.where` and `data.asOf` select rows. Returns null if a program supplies the records.
 * @throws `INPUT_UNREADABLE`
 */
export function readingAt(
  config: Parameters<typeof dataInForce>[0],
  consortium: Configuration,
  epoch: number,
): { readonly dialect: Dialect; readonly filtered: readonly string[] } | null {
  const configuration = configurationAt(consortium, epoch);
  const data = dataInForce(config, configuration);
  if (!data) return null;
  const { schema } = configuration.manifest;
  const { dialect } = dialectInForce(data, schema, epoch);
  const dated = data.asOf === undefined ? [] : schema.fields.flatMap(({ asOf, name }) => (asOf ? name : []));
  const tested = columnsTestedBy([...dialect.where, ...(data.where ?? [])]);
  return { dialect, filtered: [...new Set([...tested, ...dated])] };
}

/** Returns whether a node selects the rows of an epoch by a filter. A dialect that cannot be read may have one. */
export const isFiltered = (...given: Parameters<typeof readingAt>): boolean =>
  unlessRefused(() => readingAt(...given)?.filtered.length ?? 0) !== 0;

/**
 * Returns the entry of a schema file's `dialects` for a bank. Inference names the entries after the files.
 */
export function entryOfBank({ dialects }: SchemaFile, bank: string, source: string) {
  const names = [bank, basename(stemOf(source.replaceAll('{epoch}', '0'))).normalize('NFC'), '*'];
  const name = names.find((each) => Object.hasOwn(dialects, each));
  return name === undefined ? undefined : (dialects[name] as DeclaredDialect['json']);
}

/**
 * Chooses the dialect of a new node: that of `--dialect`, or else the one with which `concordat reconcile`
 * reads `--data`.
 * @throws `USAGE_INVALID` if the choice is in doubt; `INPUT_UNREADABLE`
 */
export function chooseDialect(
  { bank, data, dialect }: { readonly bank: string; readonly data: string; readonly dialect?: string },
  schemaFile: SchemaFile | null,
): DeclaredDialect {
  const first = data.replaceAll('{partition}', '0');
  const beside = latestDialectFile(first).file ?? dialectFileOf(data);
  const chosen = declaredIn(dialect ?? beside);
  if (beside && !isDeepStrictEqual(chosen.json, readJson(beside))) {
    throwUsageError(`--dialect differs from ${beside}. Remove the one that is wrong`);
  }
  if (chosen.file || !schemaFile || Object.keys(schemaFile.dialects).length === 0) return chosen;
  const json = entryOfBank(schemaFile, bank, first);
  if (json !== undefined) return { file: schemaFile.file, json };
  return throwUsageError(
    `${schemaFile.file}: "dialects" has no entry for ${bank}. Write yours into a file, {} for plain CSV, and give it as --dialect FILE`,
  );
}
