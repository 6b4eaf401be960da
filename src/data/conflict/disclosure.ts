import type { ConflictRow, ConflictTable } from './conflict-row.js';
import { isOpened } from './key-class.js';

/** Which raw records leave their banks, as the conflict table alone decides: every bank computes the same. */
export interface DisclosurePlan {
  /**
   * For each disputed row that is opened, the dealers of each version (at `version − 1`), as places among the inputs,
   * ascending: its supporters that have quota left, of which no more than the first f + 1 are needed for one of them to be
   * honest. None of a version whose supporters have none left: it stays closed, and counts as withheld.
   */
  readonly dealers: ReadonlyMap<ConflictRow, readonly (readonly number[])[]>;
  /**
   * For each settled row whose winner is charged, the places of the inputs that hand it out, ascending. Of any other settled
   * row all holders of the winner do.
   */
  readonly servers: ReadonlyMap<ConflictRow, readonly number[]>;
  /**
   * Only after {@link leanPlan}: for each disputed row that is opened, the places of the inputs that hand each version out (at
   * `version − 1`): f + 1, and then it has no dealers, or none.
   */
  readonly handed?: ReadonlyMap<ConflictRow, readonly (readonly number[])[]>;
  /** Rows for which too few have quota left: they stay closed, and unresolved, for everyone. */
  readonly beyondQuota: ReadonlySet<ConflictRow>;
}

/** What bounds the records that a table may force banks to disclose, beside f. */
export interface DisclosureTerms {
  /** Records that one bank may be made to disclose in an epoch, at most; null for {@link quotaOfBook}. */
  readonly quota: number | null;
  /** Records that all inputs hold alike, and that are in no row; 0 when left out. Only the quota of a book needs it. */
  readonly common?: number;
  /**
   * For each input, by how much its quota is lowered: it claimed versions in earlier epochs that never opened. Nothing when
   * left out.
   */
  readonly owed?: readonly number[];
  /**
   * Places of inputs that said what they hold when they could have seen a table of this view already. What they claim is
   * heard, but is no reason to open a row. None when left out.
   */
  readonly late?: readonly number[];
}

/** Bounds of what a table may force banks to disclose. */
export interface DisclosureRule extends DisclosureTerms {
  /** f. */
  readonly faults: number;
}

/** Records that any bank may be made to disclose where the quota follows the book: this many, however small it is. */
const LEAST_QUOTA = 16;

/**
 * The quota of a bank whose book has this many records, where none is fixed: a hundredth of them, rounded up, and 16 at
 * least. A fixed number exceeds most books: liars who learn a bank's ids could then have all of it opened.
 */
export const quotaOfBook = (records: number): number => Math.max(LEAST_QUOTA, Math.ceil(records / 100));

/** What one input has to deal of one row. */
export interface DealtVersion {
  /** The row of the agreed table that the version stands in. */
  readonly row: ConflictRow;
  /** The number of its version, from 1. */
  readonly version: number;
}

/**
 * Decides what is disclosed, in order of key id.
 *
 * A disputed row charges the dealers of its versions, one record each. A settled row whose winner has fewer than 2f + 1
 * supporters charges those who hand it out: with f liars among so few supporters, lies may have settled the key, while
 * 2f + 1 include f + 1 honest banks and nobody was tricked. Nothing else is charged: an unvouched record never leaves its
 * bank, nor does one whose key is not agreed to exist, and absence discloses nothing.
 *
 * Who has used up its quota is left out. A row is opened, or handed out, only if more than f of those who vouch for it are
 * left, an honest bank among them: so liars who have none left open nothing by their claims, nor close what others dispute.
 * Of a disputed row those whose versions stay closed are f at most, as many as may withhold theirs anyway.
 *
 * The quota is what stops liars who can name keys of a bank, or a leader who copies its ids into their columns, from
 * making it open its book. Not guaranteed: that honest disputes are served first. Liars can use a quota up with disputes
 * of their own making, and key ids, hence the order, change with every view. What a bank's book has is reckoned from the
 * table, which the bank itself has checked: nobody else can raise its quota.
 */
export function planDisclosures(table: ConflictTable, rule: DisclosureRule): DisclosurePlan {
  const { faults, quota, common = 0, owed = [], late = [] } = rule;
  const dealers = new Map<ConflictRow, readonly (readonly number[])[]>();
  const servers = new Map<ConflictRow, readonly number[]>();
  const beyondQuota = new Set<ConflictRow>();
  const left = Array.from({ length: table.inputs }, (_, input) => {
    const allowed = quota ?? quotaOfBook(recordsOf(table, input) + common);
    return Math.max(0, allowed - (owed[input] ?? 0));
  });
  const isLate = left.map((_, input) => late.includes(input));
  /** Holders of each version that have quota left, by version − 1. */
  const ableOf = ({ column, digests }: ConflictRow): number[][] => {
    const able: number[][] = digests.map(() => []);
    for (const [input, version] of column.entries())
      if (version > 0 && left[input]! > 0) able[version - 1]!.push(input);
    return able;
  };
  const isVouched = (able: readonly number[]): boolean =>
    able.filter((input) => !isLate[input]).length > faults;
  const charge = (inputs: readonly number[]): void => {
    for (const input of inputs) left[input]!--;
  };
  for (const row of table.rows) {
    const { standing, column } = row;
    if (isOpened(standing)) {
      const able = ableOf(row);
      const closed = column.filter((version) => version > 0 && able[version - 1]!.length === 0).length;
      if (closed > faults || !isVouched(able.flat())) {
        beyondQuota.add(row);
        continue;
      }
      const dealing = able.map((supporters) => supporters.slice(0, faults + 1));
      dealers.set(row, dealing);
      charge(dealing.flat());
    } else if (isCharged(row, faults)) {
      const serving = ableOf(row)[standing.winner! - 1]!;
      if (!isVouched(serving)) {
        beyondQuota.add(row);
        continue;
      }
      servers.set(row, serving);
      charge(serving);
    }
  }
  return { dealers, servers, beyondQuota };
}

/**
 * The same plan, but that a disputed version with f + 1 dealers is handed out by them after the decision, and not dealt before it.
 * Dispersal is there so that a version reaches all banks or none; with an honest bank among those who hand it out, it reaches all.
 * What is disclosed, and who is charged for it, stays as it is.
 */
export function leanPlan(plan: DisclosurePlan, faults: number): DisclosurePlan {
  const isHanded = (places: readonly number[]): boolean => places.length > faults;
  const those = (handed: boolean) =>
    new Map(
      [...plan.dealers].map(([row, versions]) => [
        row,
        versions.map((places) => (isHanded(places) === handed ? places : [])),
      ]),
    );
  return { ...plan, dealers: those(false), handed: those(true) };
}

/** Whether a row is settled by a version that so few hold that lies may have settled it. */
const isCharged = ({ standing }: ConflictRow, faults: number): boolean =>
  standing.class === 'settled' && standing.winner! > 0 && standing.support < 2 * faults + 1;

/** How many rows of a table an input holds a record under. */
const recordsOf = ({ rows }: ConflictTable, input: number): number =>
  rows.reduce((count, { column }) => count + (column[input] === 0 ? 0 : 1), 0);

/** What input `input` deals under a plan of this table, in the order of the rows. */
export function dealtBy(table: ConflictTable, plan: DisclosurePlan, input: number): DealtVersion[] {
  return table.rows.flatMap((row) => {
    const version = row.column[input] ?? 0;
    const deals = version > 0 && plan.dealers.get(row)?.[version - 1]?.includes(input);
    return deals ? [{ row, version }] : [];
  });
}
