// Checks the table that a sweep is given, and draws the rows of its runs.

import { expectProfileFits } from '../../consortium/manifest/profile.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { expectSchema, throwOptionError } from '../../data/option-error.js';
import { Dataset } from '../../data/records/dataset.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import { decodeRecord } from '../../data/schema/record.js';
import type { RowInput } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import { isIterable } from '../../errors/argument.js';
import type { SweepPoint } from '../../report/model/sweep.js';
import { counted, grouped } from '../../report/text/numbers.js';
import { Random } from '../../virtual/random.js';
import { changeableFields } from '../datasets/falsify.js';
import type { SourceTable } from '../datasets/generate.js';
import { authoritiesOf } from '../simulate/generated-plan.js';

/** The table of a sweep. It is plain data, which a thread can receive. */
export interface SweepTable extends SourceTable {
  /** The number of records in the whole table. `rows` has only as many as the largest run needs. */
  readonly size: number;
  /** The mean length of the records in `rows`, in bytes. */
  readonly recordBytes: number;
}

/**
 * Returns the dataset of the options `schema` and `table`, or undefined if both are left out.
 * @throws `OPTION_INVALID`, `DATASET_ROW_INVALID`, `DATASET_DUPLICATE_KEY`
 */
export function tableOption(schema: Schema | undefined, table: unknown): Dataset | undefined {
  if (schema === undefined && table === undefined) return undefined;
  if (table === undefined) throwOptionError('table', 'is needed together with a schema');
  if (schema === undefined) throwOptionError('schema', 'is needed together with a table');
  expectSchema(schema);
  if (!(table instanceof Dataset) && !isIterable(table)) {
    throwOptionError(
      'table',
      'is neither a list of rows nor a Dataset: read a file with concordat/sources, and await the result',
    );
  }
  const dataset = table instanceof Dataset ? table : Dataset.fromObjects(schema, table as Iterable<RowInput>);
  if (!equalBytes(dataset.schema.digest, schema.digest)) {
    throwOptionError('table', 'is a Dataset of another schema');
  }
  if (dataset.size === 0) throwOptionError('table', 'has no records');
  return dataset;
}

/**
 * Draws `records` rows of a table in a random order. A smaller run takes the first of them, so its sample does
 * not depend on the other sizes of the grid, nor on the order of the rows in a file.
 * @throws `OPTION_INVALID` if the table has fewer rows, because repeated rows would compress far too well
 */
export function sampleTable(dataset: Dataset, records: number, seed: number): SweepTable {
  const { schema, store, rows, size } = dataset;
  if (records > size) {
    throwOptionError(
      'records',
      `lists ${grouped(records)}, but the table has only ${counted(size, 'record')}; choose sizes up to ${size}, or give a larger table`,
    );
  }
  const drawn = new Random(seed).fork('sample').shuffle(Array.from(rows)).slice(0, records);
  let bytes = 0;
  const sample = drawn.map((row) => {
    const record = store.bytes(row);
    bytes += record.length;
    return decodeRecord(schema, record);
  });
  return { schema, rows: sample, size, recordBytes: bytes / records };
}

/**
 * Refuses a point that cannot be run under the table's schema.
 * @param churn the share of records that change, or 0 if there is only one epoch
 * @throws `OPTION_INVALID`, or a `ProfileError`
 */
export function expectPointFits(schema: Schema, point: SweepPoint, faults: number, churn: number): void {
  expectProfileFits(point.profile, faults, schema);
  const authorities = authoritiesOf(schema);
  if (authorities.length > point.banks) {
    throwOptionError(
      'banks',
      `lists ${point.banks}, but the schema trusts ${counted(authorities.length, 'bank')}: ${listedNames(authorities)}`,
    );
  }

  if (changeableFields(schema).length > 0) return;
  const reason = 'must be 0, because the schema has no field outside the key that can change';
  if (point.disputed > 0) throwOptionError('disputed', reason);
  if (churn > 0) throwOptionError('churn', reason);
}
