// Small tables as maps, and the bases and claims that describe them.
import { compareBytes, equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Base } from '../../../src/data/base/base.js';
import type { Claims } from '../../../src/data/base/claims.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { decodeRecord, encodeRecord, keyDigest } from '../../../src/data/schema/record.js';
import { finish } from '../../../src/data/steps.js';
import { BaseChanges } from '../../../src/protocol/model/outcome/next-base.js';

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

export const digestOf = (key: number): Uint8Array => keyDigest(schema, [BigInt(key), '']);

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

/**
 * Returns the base with the table `decided`, written as an epoch at the bank with these claims writes it. The
 * claims that agree with that table are common, unless their key is among the `contested` ones.
 */
export function sealedByEpoch(claims: Claims, decided: Table, contested: readonly number[] = []): Base {
  const { base, records, removed } = claims;
  const own = tableOf(claims);
  const keys = Object.keys({ ...own, ...decided }).map(Number);
  const others = new Set([...contested, ...keys.filter((key) => own[key] !== decided[key])]);
  const isCommon = (digest: Uint8Array) => ![...others].some((key) => equalBytes(digestOf(key), digest));
  const changes = new BaseChanges({
    base,
    records: records.subset(records.rows.filter((_, i) => isCommon(records.entries[i]!.keyDigest))),
    removed: removed.filter((number) => isCommon(base.row(number)!.keyDigest)),
  });

  for (const key of others) {
    const keyDigest = digestOf(key);
    const row = base.find(keyDigest) ?? undefined;
    const value = decided[key];
    if (value !== undefined)
      changes.keep({ keyDigest, bytes: encodeRecord(schema, [BigInt(key), value]) }, row);
    else if (row) changes.remove(row);
  }
  return finish(changes.apply(new Uint8Array(32)));
}
