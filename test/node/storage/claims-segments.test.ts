import { expect, it } from 'vitest';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { type Claims, changesAgainstBase } from '../../../src/data/base/claims.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { decodeClaims, encodeClaims } from '../../../src/node/storage/claims-segments.js';

const fields = { k: { type: 'integer' }, v: { type: 'integer' } } as const;
const schema = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['k'], fields });
const format = { schema, oprf: null };
const datasetOf = (rows: Record<number, number>) =>
  Dataset.fromObjects(
    schema,
    Object.entries(rows).map(([k, v]) => ({ k, v })),
  );
const bases = memoryBases(format);
const records = datasetOf({ 1: 0, 2: 0, 3: 0 }).entries;
const base = bases.empty.apply({ salt: new Uint8Array(32), records, removed: [], suspended: [] });
const claims = changesAgainstBase(base, datasetOf({ 1: 0, 2: 9, 4: 0 }));

it('decodes the claims that were encoded', () => {
  const decoded = decodeClaims(schema, bases, encodeClaims(claims))!;
  expect([decoded.base.summary, decoded.removed]).toEqual([base.summary, claims.removed]);
  expect(decoded.records.entries).toEqual(claims.records.entries);
});

it.each<[string, Partial<Claims>]>([
  ['a record of the base', { records: datasetOf({ 1: 0 }) }],
  ['a record whose row is also removed', { records: datasetOf({ 3: 9 }) }],
  ['a removal of no row', { removed: Uint32Array.of(4) }],
  ['a removal of the sentinel', { removed: Uint32Array.of(0) }],
  ['a repeated removal', { removed: Uint32Array.of(...claims.removed, ...claims.removed) }],
])('refuses claims with %s', (_, change) => {
  expect(decodeClaims(schema, bases, encodeClaims({ ...claims, ...change }))).toBeNull();
});

it('refuses claims against an unknown base, and claims whose records are cut off', () => {
  expect(decodeClaims(schema, memoryBases(format), encodeClaims(claims))).toBeNull();
  expect(decodeClaims(schema, bases, [...encodeClaims(claims)].slice(0, -1).values())).toBeNull();
});
