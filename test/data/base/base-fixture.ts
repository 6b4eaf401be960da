import { expect } from 'vitest';
import { compareBytes, toHex, uint64 } from '../../../src/crypto/encoding/bytes.js';
import { sha256 } from '../../../src/crypto/hashes/sha256.js';
import type { Base, BaseRow, BaseStore, ChangeSet, DecidedRecord } from '../../../src/data/base/base.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { keyDigestOrOprfOutput, type WireRecordFormat } from '../../../src/data/oprf/wire-record.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { columnStatistics } from '../../../src/data/records/statistics.js';
import { decodeRecord, encodeRecord, keyDigest } from '../../../src/data/schema/record.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, note: { type: 'string' }, amount: { type: 'integer' } },
});
export const SHARED: WireRecordFormat = { schema, oprf: null };
export const PRIVATE: WireRecordFormat = { schema, oprf: {} };

export const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, i) => from + i);
export const plainDigest = (id: number): Uint8Array => keyDigest(schema, [BigInt(id), '', 0n]);

/** Returns a record whose length varies with its amount. */
export function recordOf({ oprf }: WireRecordFormat, id: number, amount: number): DecidedRecord {
  const oprfElement = oprf ? sha256(uint64(id)) : undefined;
  return {
    keyDigest: keyDigestOrOprfOutput(plainDigest(id), oprfElement),
    bytes: encodeRecord(schema, [BigInt(id), 'x'.repeat((Math.abs(amount) % 50) + 1), BigInt(amount)]),
    ...(oprfElement && { oprfElement }),
  };
}

/** The changes of an epoch, by the ids of their keys. Ids to remove or suspend that the table lacks are ignored. */
export interface Edit {
  readonly put?: readonly number[];
  readonly amount?: number;
  readonly remove?: readonly number[];
  readonly suspend?: readonly number[];
}

/** A base beside a plain map of the rows that it should have. */
export class Table {
  constructor(
    readonly base: Base,
    readonly rows: ReadonlyMap<number, BaseRow> = new Map(),
    readonly leaves = 1,
  ) {}

  apply({ put = [], amount = 0, remove = [], suspend = [] }: Edit): Table {
    const numbersOf = (ids: readonly number[]) =>
      [...new Set(ids)].flatMap((id) => rows.get(id)?.number ?? []).sort((a, b) => a - b);
    const rows = new Map(this.rows);
    const removed = numbersOf(remove);
    for (const id of remove) rows.delete(id);
    const suspended = numbersOf(suspend);
    const records = [...new Set(put)]
      .map((id) => ({ id, record: recordOf(this.base.format, id, amount) }))
      .sort((a, b) => compareBytes(a.record.keyDigest, b.record.keyDigest));
    let { leaves } = this;
    for (const { id, record } of records)
      rows.set(id, { ...record, number: rows.get(id)?.number ?? leaves++, isSuspended: false });
    for (const [id, row] of rows) rows.set(id, { ...row, isSuspended: suspended.includes(row.number) });
    const changes: ChangeSet = {
      salt: new Uint8Array(32),
      records: records.map(({ record }) => record),
      removed,
      suspended,
    };
    return new Table(this.base.apply(changes), rows, leaves);
  }

  /** Returns the same expectations for a copy of the base. */
  with(base: Base | null): Table {
    expect(base?.summary).toEqual(this.base.summary);
    return new Table(base!, this.rows, this.leaves);
  }

  /** Compares everything that the base tells with the map. */
  check(): void {
    const { base } = this;
    const rows = [...this.rows.values()].sort((a, b) => a.number - b.number);
    expect(base.summary).toMatchObject({ leaves: this.leaves, rows: rows.length });
    expect([...base.rows()].map(show)).toEqual(rows.map(show));
    expect([...this.rows.keys()].map((id) => show(base.find(plainDigest(id))))).toEqual(
      [...this.rows.values()].map(show),
    );
    expect(rows.map((row) => show(base.findByDigest(row.keyDigest)))).toEqual(rows.map(show));
    expect(base.suspended).toEqual(rows.filter((row) => row.isSuspended).map((row) => row.number));
    expect(base.leafBytes).toBe(Buffer.concat(base.encodedLeaves(0, base.summary.leaves)).length);
    expect(base.longestRecord).toBe(Math.max(0, ...rows.map((row) => row.bytes.length)));
    const values = rows.map((row) => decodeRecord(schema, row.bytes));
    expect(base.statistics).toEqual(columnStatistics(Dataset.fromRecords(schema, values)));
  }
}

/** Formats a row as text, which is much faster to compare than its arrays. */
export const show = (row: BaseRow | null | undefined): string =>
  row
    ? [row.number, row.isSuspended, toHex(row.keyDigest), toHex(row.bytes), row.oprfElement?.join()].join()
    : 'none';

/** Sends a store the leaves in which `target` differs from `start`, one run at a time and the last run first. */
export function transfer(target: Base, store: BaseStore, start: Base): Base | null {
  const receiver = store.receive(target.summary, start);
  for (const run of range(0, Math.ceil(target.summary.leaves / 8)).reverse())
    if (toHex(target.subtreeHashes(3, run, 1)) !== toHex(start.subtreeHashes(3, run, 1)))
      receiver.add(8 * run, target.encodedLeaves(8 * run, 8));
  return receiver.finish();
}
