// Small tables as maps, and the bases and claims that describe them.
import { compareBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Base } from '../../../src/data/base/base.js';
import type { Claims } from '../../../src/data/base/claims.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { decodeRecord } from '../../../src/data/schema/record.js';

export const definition = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['k'],
  fields: { k: { type: 'integer' }, v: { type: 'string' } },
} as const;
export const schema = defineSchema(definition);

export type Table = Readonly<Record<number, string>>;

export const datasetOf = (table: Table): Dataset =>
  Dataset.fromRecords(
    schema,
    Object.entries(table).map(([k, v]) => [BigInt(k), v]),
  );

/** Returns the base that follows `base` and has exactly these records. */
export function sealed(base: Base, dataset: Dataset): Base {
  const kept = new Set(dataset.entries.map(({ keyDigest }) => base.find(keyDigest)?.number));
  const records = dataset.entries
    .map(({ keyDigest, bytes }) => ({ keyDigest, bytes }))
    .sort((a, b) => compareBytes(a.keyDigest, b.keyDigest));
  const removed = [...base.rows()].map(({ number }) => number).filter((number) => !kept.has(number));
  return base.apply({ salt: new Uint8Array(32), records, removed, suspended: [] });
}

/** Returns the canonical bytes, in hex and sorted, of the records that claims describe. */
export function recordsOf({ base, records, removed }: Claims): string[] {
  const gone = new Set([...removed, ...records.entries.map(({ keyDigest }) => base.find(keyDigest)?.number)]);
  const inherited = [...base.rows()].filter(({ number }) => !gone.has(number));
  return [...inherited, ...records.entries].map(({ bytes }) => toHex(bytes)).sort();
}

export const tableOf = (claims: Claims): Table =>
  Object.fromEntries(recordsOf(claims).map((hex) => decodeRecord(schema, Buffer.from(hex, 'hex'))));
