/**
 * The rules on what a bank claims in a table with owners, restated from the specification. They use neither the
 * banks' `Owners` nor their allowance, so that an error there is found. `owned-rows.ts` restates the decisions.
 */

import { compareBytes, equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import type { BaseRow } from '../../data/base/base.js';
import { getOrInsert } from '../../data/maps.js';
import { Dataset, type Entry, entryOf } from '../../data/records/dataset.js';
import { keyDigest } from '../../data/schema/record.js';
import type { Value } from '../../data/schema/value.js';
import type { CheckerFacts } from './facts.js';

/** The facts from which the owner of a key follows. */
type OwnedTable = Pick<CheckerFacts, 'ids' | 'schema' | 'owners'>;

/** Returns the index of the bank that owns a row, or undefined if the vote decides it. */
export function ownerOf(
  { ids, schema, owners }: OwnedTable,
  values: readonly (Value | undefined)[],
): number | undefined {
  if (!owners) return undefined;
  const f = schema.fields.findIndex(({ owner }) => owner);
  const { owner: range } = schema.fields[f]!;
  const text = String(values[f]);
  const code = typeof range === 'object' ? [...text].slice(range.from - 1, range.to).join('') : text;
  const bank = ids.findIndex((id) => owners.codes[id]?.includes(code));
  return bank < 0 ? undefined : bank;
}

/** Returns the indices of the banks that have a code. */
export const ownerBanks = ({ ids, owners }: OwnedTable): number[] =>
  [...ids.keys()].filter((bank) => owners?.codes[ids[bank]!]?.length);

/** Returns the most claims on its own keys that an owner makes in an epoch. */
export function allowanceOf({ ids, faults, rateLimit, maxDifferences = Infinity }: CheckerFacts): number {
  const tableShare = ((faults + 2) * maxDifferences) / (2 * ids.length);
  return Math.min(
    rateLimit,
    ...[maxDifferences / 4, tableShare].map((each) => Math.max(1, Math.floor(each))),
  );
}

const OWNED_BIT = 2 ** 30;
const INDEX_SHIFT = 22;

const viewOf = (id: Uint8Array): DataView => new DataView(id.buffer, id.byteOffset + 4, 4);

/** Returns the owner that the id of a new key states. */
export function ownerInId(id: Uint8Array): number | undefined {
  const last = viewOf(id).getUint32(0, true);
  return last & OWNED_BIT ? (last >>> INDEX_SHIFT) & 0xff : undefined;
}

/** Returns a copy of a new key's id that states this owner, or none. */
export function idStating(id: Uint8Array, owner: number | undefined): Uint8Array {
  const copy = Uint8Array.from(id);
  const last = viewOf(id).getUint32(0, true);
  const stated =
    owner === undefined ? last & ~OWNED_BIT : OWNED_BIT | (owner << INDEX_SHIFT) | (last % 2 ** INDEX_SHIFT);
  viewOf(copy).setUint32(0, stated, true);
  return copy;
}

const baseEntries = new WeakMap<BaseRow, Entry>();

/** Returns a row of the base as a record. Under `private` its digest is plain, because the base has no other. */
export const entryOfRow = ({ schema }: OwnedTable, row: BaseRow): Entry =>
  getOrInsert(baseEntries, row, () => {
    const { digest, bytes, values } = entryOf(schema, row.bytes);
    return { keyDigest: row.keyDigest, digest, bytes, values };
  });

/**
 * Returns the table that an honest bank's claims must describe. It has the base's version of every row of another
 * member, and of the bank's own rows beyond its allowance.
 * @param base the rows of the epoch's base, by key digest (hex)
 */
export function claimedTable(
  facts: CheckerFacts,
  bank: number,
  epoch: number,
  dataset: Dataset,
  base: ReadonlyMap<string, BaseRow>,
): Dataset {
  const isOthers = ({ values }: Entry): boolean => (ownerOf(facts, values) ?? bank) !== bank;
  if (epoch === 0 && dataset.entries.some(isOthers)) return dataset;

  const table = new Map<string, Entry>();
  const removals: BaseRow[] = [];
  for (const [key, row] of base) {
    const entry = entryOfRow(facts, row);
    const owner = ownerOf(facts, entry.values);
    if (owner !== undefined) table.set(key, entry);
    if (owner === bank && !dataset.get(row.keyDigest)) removals.push(row);
  }
  const changes: Entry[] = [];
  const additions: Entry[] = [];
  for (const entry of inOrderOfOffers(facts, dataset)) {
    const key = toHex(entry.keyDigest);
    const owner = ownerOf(facts, entry.values);
    const row = base.get(key);
    if (owner === undefined) table.set(key, entry);
    else if (owner === bank && !row) additions.push(entry);
    else if (owner === bank && !equalBytes(row!.bytes, entry.bytes)) changes.push(entry);
  }

  const allowance = allowanceOf(facts);
  const removed = removals.sort((a, b) => a.number - b.number).slice(0, allowance);
  for (const row of removed) table.delete(toHex(row.keyDigest));
  for (const entry of [...changes, ...additions].slice(0, allowance - removed.length)) {
    table.set(toHex(entry.keyDigest), entry);
  }
  return Dataset.unchecked(facts.schema, [...table.values()]);
}

/** Returns a bank's records in the order of the key digests that it has when it chooses its claims. */
function inOrderOfOffers({ schema, owners }: CheckerFacts, { entries, oprf }: Dataset): readonly Entry[] {
  if (!oprf || !owners?.choosesBeforeOprf) return entries;
  return entries
    .map((entry) => ({ entry, plain: keyDigest(schema, entry.values) }))
    .sort((a, b) => compareBytes(a.plain, b.plain))
    .map(({ entry }) => entry);
}
