// Compares a table that grew by daily inserts with one that a single epoch wrote. Each epoch appends its rows, so
// consecutive keys of the old table lie in different blocks of the store.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { DecidedRecord } from '../../../src/data/base/base.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import type { StoredBases } from '../../../src/host/storage/base-store.js';
import { type Built, loadBuild } from '../epochs/build.js';
import { type Contestant, compare, type Timing } from '../measure.js';
import { type Payment, Payments, SCHEMA, WRONG_ROWS } from './payments.js';

/** The percentage of the old table's rows that its first epoch wrote. */
export const FIRST_PERCENT = 5;
/** The number of epochs that added the other rows. */
export const ADDING_EPOCHS = 250;
/** The number of timed epochs of each table. */
export const ROUNDS = 5;

type StoreModule = typeof import('../../../src/host/storage/base-store.js');

/** Writes records into a store's latest base, and deletes the earlier ones. */
function writeEpoch(store: StoredBases, records: readonly DecidedRecord[]): void {
  const base = store.latest.apply({ salt: new Uint8Array(32), records, removed: [], suspended: [] });
  store.pruneBefore(base.summary.root);
}

/** Returns the processor time in which a build's store changes all rows of a new table, and of an old one. */
export async function changeAllRows(
  build: Built,
  size: number,
  folder: string,
): Promise<{ fresh: Timing; old: Timing }> {
  const { Dataset, defineSchema } = (await loadBuild(build.folder)).data;
  const storeModule = pathToFileURL(join(build.folder, 'dist/host/storage/base-store.js'));
  const { openBaseStore }: StoreModule = await import(storeModule.href);
  const schema: Schema = defineSchema(SCHEMA);
  const recordsOf = (rows: Payment[]): DecidedRecord[] =>
    Dataset.fromObjects(schema, rows).entries.map(({ keyDigest, bytes }) => ({ keyDigest, bytes }));

  const payments = new Payments(size, WRONG_ROWS);
  const rows = [...payments.rows(null)];
  payments.update(size);
  const versions = [recordsOf(rows), recordsOf([...payments.rows(null)])];

  const freshStore = openBaseStore(join(folder, 'new-table'), { schema, oprf: null });
  writeEpoch(freshStore, versions[0]!);
  const oldStore = openBaseStore(join(folder, 'old-table'), { schema, oprf: null });
  const firstRows = (size * FIRST_PERCENT) / 100;
  for (let epoch = 0, from = 0; epoch <= ADDING_EPOCHS; epoch++) {
    const to = Math.round(firstRows + ((size - firstRows) * epoch) / ADDING_EPOCHS);
    writeEpoch(oldStore, recordsOf(rows.slice(from, to)));
    from = to;
  }

  /** Returns a contestant that alternates between the two versions, so that each run changes every row. */
  function contestant(by: string, store: StoredBases): Contestant {
    if (store.latest.summary.rows !== size) throw new Error(`the ${by} table does not have ${size} rows`);
    let epochs = 0;
    return { by, run: () => writeEpoch(store, versions[++epochs % 2]!) };
  }
  const contestants = [contestant('new', freshStore), contestant('old', oldStore)];
  const [fresh, old] = await compare(contestants, { rounds: ROUNDS, seconds: 0 });
  for (const store of [freshStore, oldStore]) store.close();
  return { fresh: fresh!, old: old! };
}
