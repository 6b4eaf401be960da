import { existsSync } from 'node:fs';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { inputError } from '../../system/errors.js';
import { readInput, readJson, sizeOfInput } from '../../system/input.js';
import { dialectBeside } from '../bank-tables.js';
import { defineDialect } from '../dialects/dialect.js';
import { openSource } from '../open.js';
import { MAX_TABLE_BYTES } from '../readers/csv/read-csv.js';
import type { SourceError } from '../source-error.js';
import { csvSample, type TableSample } from './sample.js';
import { Sampler } from './sampler.js';

/**
 * Reads a bank's source for schema inference, under the dialect file next to it if there is one. It keeps the
 * first `limit` rows and the outliers among the others.
 * @throws `INPUT_UNREADABLE`, or a `SourceError`
 */
export async function readSample(bank: string, file: string, limit: number): Promise<TableSample> {
  const beside = dialectBeside(file);
  const isDeclared = existsSync(beside);
  const declared = (isDeclared ? readJson(beside) : {}) as TableSample['dialect'];
  try {
    const sample =
      /\.(csv|tsv|txt)$/i.test(file) &&
      !defineDialect(declared).fixedWidth &&
      sizeOfInput(file) <= MAX_TABLE_BYTES
        ? csvSample({ bank, file }, readInput(file), declared, limit)
        : await sourceSample(bank, file, declared, limit);
    const question = `${beside} takes precedence over the dialect that is proposed here. Does it declare all of it?`;
    return isDeclared ? { ...sample, questions: [...sample.questions, question] } : sample;
  } catch (cause) {
    if (!isConcordatError(cause) || 'file' in cause.detail || 'source' in cause.detail) throw cause;
    return inputError(cause.code === 'DIALECT_INVALID' ? beside : file, cause.message, {}, { cause });
  }
}

/**
 * Samples a source other than a small CSV file. If the source refuses a column because its type has no exact
 * values (floating point, say), it is read again without that column. An error names only one column, so this
 * may repeat.
 * @param inexact the columns that were refused so far
 */
async function sourceSample(
  bank: string,
  name: string,
  dialect: TableSample['dialect'],
  limit: number,
  inexact: readonly string[] = [],
): Promise<TableSample> {
  // A float does not show the scale that it is meant to have.
  const source = await openSource(name, { dialect: { ...defineDialect(dialect), floats: 'refuse' } });
  const wanted = source.header.cells.flatMap((column, c) => (inexact.includes(column) ? [] : [c]));
  const sampler = new Sampler({ columns: source.header.cells, dialect }, limit);
  try {
    for await (const batch of source.batches(new Set(wanted))) for (const row of batch) sampler.add(row);
  } catch (error) {
    if (!isConcordatError(error, 'SOURCE_COLUMN_TYPE')) throw error;
    await source.close();
    return await sourceSample(bank, name, dialect, limit, [
      ...inexact,
      (error.detail as SourceError).column!,
    ]);
  } finally {
    await source.close();
  }
  const questions = source.notices.map((notice) => `Is this as it should be: ${notice}?`);
  return {
    bank,
    columns: source.header.cells,
    inexact,
    ...sampler.end(),
    dialect,
    questions,
  };
}
