/** Counts the rows of a table by their owner. */

import { toHex } from '../../crypto/encoding/bytes.js';
import type { Base } from '../base/base.js';
import { type Claims, replacedRows } from '../base/claims.js';
import { getOrInsert } from '../maps.js';
import { forEachInSteps, type Steps } from '../steps.js';
import type { Owners } from './owners.js';

/** The numbers of a table's rows for each owner, and without one. */
export class Census {
  /** The rows of each bank, by its index. */
  readonly owned: number[];
  /** The number of rows without an owner, by the length of their records. */
  readonly #unownedByLength: Map<number, number>;

  constructor(
    private readonly owners: Owners,
    start?: Census,
  ) {
    this.owned = start ? [...start.owned] : owners.banks.map(() => 0);
    this.#unownedByLength = new Map(start ? start.#unownedByLength : []);
  }

  /** The number of rows that nobody owns. */
  get unowned(): number {
    return [...this.#unownedByLength.values()].reduce((sum, rows) => sum + rows, 0);
  }

  /** The length in bytes of the longest record that nobody owns, or 0 if there is none. */
  get longestUnowned(): number {
    return Math.max(0, ...this.#unownedByLength.keys());
  }

  /** Counts a record in, or with the sign −1 out. */
  count(bytes: Uint8Array, sign: 1 | -1 = 1): void {
    const owner = this.owners.ofRecord(bytes);
    if (owner !== undefined) {
      this.owned[owner]! += sign;
      return;
    }
    const rows = (this.#unownedByLength.get(bytes.length) ?? 0) + sign;
    if (rows === 0) this.#unownedByLength.delete(bytes.length);
    else this.#unownedByLength.set(bytes.length, rows);
  }
}

/** The number of bases whose census is kept for each manifest. */
const KEPT_BASES = 4;
const censusByRoot = new WeakMap<Owners, Map<string, Census>>();

const knownCensus = (owners: Owners, base: Base): Census | undefined =>
  censusByRoot.get(owners)?.get(toHex(base.summary.root));

function keep(owners: Owners, base: Base, census: Census): void {
  const kept = getOrInsert(censusByRoot, owners, () => new Map<string, Census>());
  kept.set(toHex(base.summary.root), census);
  if (kept.size > KEPT_BASES) kept.delete(kept.keys().next().value!);
}

/**
 * Counts the rows of a base, including the suspended ones. It reads the whole base, unless it has counted that
 * base before or {@link carryCensus} has. The caller must not modify the result.
 */
export function* censusOfBase(owners: Owners, base: Base): Steps<Census> {
  const known = knownCensus(owners, base);
  if (known) return known;
  const census = new Census(owners);
  yield* forEachInSteps(base.rows(), ({ bytes }) => census.count(bytes));
  keep(owners, base, census);
  return census;
}

/** Derives the census of a new base from that of its predecessor, if that is known, in time proportional to the changes. */
export function* carryCensus(owners: Owners, base: Base, next: Base): Steps {
  const known = knownCensus(owners, base);
  if (!known || knownCensus(owners, next)) return;
  const census = new Census(owners, known);
  yield* forEachInSteps(next.differencesFrom(base), ({ before, after }) => {
    if (before) census.count(before.bytes, -1);
    if (after) census.count(after.bytes);
  });
  keep(owners, next, census);
}

/** Counts the rows of the table that some claims describe. */
export function* censusOfTable(owners: Owners, claims: Claims): Steps<Census> {
  const { base, records, removed } = claims;
  const census = new Census(owners, yield* censusOfBase(owners, base));
  const countOut = (number: number) => number > 0 && census.count(base.row(number)!.bytes, -1);
  yield* forEachInSteps(removed, countOut);
  if (base.summary.rows > 0) yield* forEachInSteps(replacedRows(claims).toSorted(), countOut);
  yield* forEachInSteps(records.rows, (row) => census.count(records.store.bytes(row)));
  return census;
}
