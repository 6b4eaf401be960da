/** Counts a bank's rows and deletes for each owner, because exports that were cut short must not empty its books. */

import { getOrInsert } from '../data/maps.js';
import { censusOfBase } from '../data/owners/census.js';
import type { Owners } from '../data/owners/owners.js';
import type { Steps } from '../data/steps.js';
import type { Break } from '../protocol/model/outcome/breaks.js';
import { isVotedOut } from '../protocol/model/outcome/removals.js';
import { countRows, type Result } from '../protocol/model/outcome/result.js';

/** Deletes are too many if they exceed both this number and this share of the rows. */
const MAX_DELETES = 100;
const MAX_DELETED_SHARE = 0.1;

interface Counts {
  /** The number of rows that the bank offered. */
  rows: number;
  deletes: number;
  /** The number of keys on which the result has a break. */
  keys: number;
}

/** Returns whether the key of a break is among the counted rows. An owner's undecided row stays in the base. */
function hasAgreedRow(each: Break): boolean {
  if (each.owner) return each.holders.includes(each.owner);
  return !isVotedOut(each) && (each.state === 'divergent' || each.field !== null);
}

/** The counts of a table or a partition. The rows that a vote decides count as those of the owner `undefined`. */
export class DeleteTally {
  readonly #byOwner = new Map<string | undefined, Counts>();

  /** Returns the tally of all partitions together. */
  static sum(tallies: readonly DeleteTally[]): DeleteTally {
    const whole = new DeleteTally();
    for (const [owner, { rows, deletes }] of tallies.flatMap((tally) => [...tally.#byOwner])) {
      whole.#countsOf(owner).rows += rows;
      whole.#countsOf(owner).deletes += deletes;
    }
    return whole;
  }

  /** Counts the agreed rows. With owners it reads the whole table, unless this process has counted that before. */
  *addSealed(result: Result, owners: Owners | undefined): Steps {
    const owned = owners ? (yield* censusOfBase(owners, result.base)).owned : [];
    for (const [bank, rows] of owned.entries()) this.#countsOf(owners!.banks[bank]).rows += rows;
    this.#countsOf(undefined).rows += owned.reduce((rest, rows) => rest - rows, countRows(result));
  }

  /** Counts a key by its first break. */
  addKey(first: Break, bank: string, isDelete: boolean): void {
    const counts = this.#countsOf(first.owner);
    counts.keys++;
    counts.deletes += Number(isDelete);
    counts.rows += Number(first.holders.includes(bank)) - Number(hasAgreedRow(first));
  }

  /** Returns the number of an owner's keys that have a break. */
  keysOf(owner: string): number {
    return this.#countsOf(owner).keys;
  }

  /** Returns whether the bank would delete more of an owner's rows than it keeps. */
  deletesMost(owner: string | undefined): boolean {
    const { deletes, rows } = this.#countsOf(owner);
    return 2 * deletes > rows;
  }

  /** Returns whether the deletes of an owner's rows exceed both fixed limits. */
  deletesMany(owner: string | undefined): boolean {
    const { deletes, rows } = this.#countsOf(owner);
    return deletes > MAX_DELETES && deletes > MAX_DELETED_SHARE * rows;
  }

  #countsOf(owner: string | undefined): Counts {
    return getOrInsert(this.#byOwner, owner, () => ({ rows: 0, deletes: 0, keys: 0 }));
  }
}
