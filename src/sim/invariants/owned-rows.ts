/** The rules on the decisions of owned keys, restated from the specification. */

import { toHex } from '../../crypto/encoding/bytes.js';
import { countOccurrences } from '../../data/maps.js';
import type { Entry } from '../../data/records/dataset.js';
import { keyDigest } from '../../data/schema/record.js';
import type { Value } from '../../data/schema/value.js';
import type { ConflictRow } from '../../protocol/model/conflict/conflict.js';
import type { ReconcileRequest } from '../../protocol/model/outcome/request.js';
import type { CheckerFacts } from './facts.js';
import { allowanceOf, entryOfRow, ownerBanks, ownerInId, ownerOf } from './owners.js';

/** A row of the conflict table that its owner decides. */
export interface OwnedRow {
  readonly row: ConflictRow;
  /** The owner's index among the banks. */
  readonly owner: number;
  /** The owner's position among the inputs, or −1 if it is none. */
  readonly place: number;
  /** The row's record in the base, if it has one. */
  readonly before: Entry | undefined;
  /** Whether the owner claims a record or a removal. */
  readonly isClaimed: boolean;
  /** The record or placeholder that the owner claims, if it was opened. */
  readonly opened: Entry | undefined;
}

/** The requirements of the rules on owners in one epoch. All maps and sets are by row id (hex). */
export class OwnedRows {
  readonly rows = new Map<string, OwnedRow>();
  /** The new keys that must be closed although the disclosure rules allow them. */
  readonly refused = new Set<string>();
  /** The positions of the inputs that claim no row of another member. */
  readonly followers: readonly number[];
  /** The positions of the followers that have used their allowance. */
  readonly #backlogged: readonly number[];
  readonly #hasRows: boolean;

  /** @param request the request of any honest bank, of which only the agreed data is read */
  constructor(
    private readonly facts: CheckerFacts,
    epoch: number,
    private readonly inputs: readonly number[],
    private readonly request: ReconcileRequest,
  ) {
    this.#hasRows = request.common.base.summary.rows > 0;
    for (const row of request.table.rows) this.#addIfOwned(row);

    this.followers = [...inputs.keys()].filter((place) => epoch > 0 || this.#holdsOnlyOwnRows(place));
    this.#backlogged = this.followers.filter((place) => this.#ownClaims(place) >= allowanceOf(facts));

    if (facts.profile === 'private') this.#refuseSecondRows();
    this.#refuseBeyondLimit();
    for (const [id, { row, place }] of this.#hasRows ? [] : this.rows) {
      if (row.column[place] === 0 && this.#backlogged.includes(place)) this.refused.add(id);
    }
  }

  /** Returns whether an owned key must stay undecided. */
  isUndecided(id: string): boolean {
    const { row, place, isClaimed, opened } = this.rows.get(id)!;
    const lacksRecord = isClaimed && row.column[place]! > 0 && (!opened || opened.isPlaceholder === true);
    return lacksRecord || this.refused.has(id);
  }

  /**
   * Returns the owners that the seal must list as pending.
   * @param earlier those of the previous seal, or null in a manifest's first epoch
   */
  pending(earlier: readonly number[] | null): number[] {
    const incomplete = new Set(this.#backlogged);
    for (const [id, { place, opened }] of this.#newKeys()) {
      if (!opened || opened.isPlaceholder || this.refused.has(id)) incomplete.add(place);
    }
    return ownerBanks(this.facts).filter((bank) =>
      this.inputs.includes(bank)
        ? incomplete.has(this.inputs.indexOf(bank))
        : !this.#hasRows || !earlier || earlier.includes(bank),
    );
  }

  #addIfOwned(row: ConflictRow): void {
    const { facts, request } = this;
    const baseRow = request.baseRows.get(row);
    const before = baseRow && entryOfRow(facts, baseRow);
    const owner = before ? ownerOf(facts, before.values) : ownerInId(row.id);
    if (owner === undefined) return;
    const place = ownerBanks(facts).includes(owner) ? this.inputs.indexOf(owner) : -1;
    if (place < 0 && !this.#hasRows) return;

    const version = row.column[place];
    const isClaimed = version !== undefined && version !== (before ? row.baseVersion : 0);
    const lists = isClaimed ? [request.versions.get(row), request.placeholders?.get(row)] : [];
    const opened = lists.map((list) => list?.[version! - 1]).find(Boolean) ?? undefined;
    this.rows.set(toHex(row.id), { row, owner, place, before, isClaimed, opened });
  }

  /** Returns the keys that the base lacks and that their owners hold, in order of key id. */
  #newKeys(): [string, OwnedRow][] {
    const added = [...this.rows].filter(([, { isClaimed, before }]) => isClaimed && !before);
    return added.sort(([a], [b]) => (a < b ? -1 : 1));
  }

  #holdsOnlyOwnRows(place: number): boolean {
    const { table, common } = this.request;
    const owners = new Set([
      ...common.records.entries.map(({ values }) => ownerOf(this.facts, values)),
      ...table.rows.filter(({ column }) => column[place]! > 0).map(({ id }) => ownerInId(id)),
    ]);
    owners.delete(undefined);
    return owners.size === 1 && owners.has(this.inputs[place]);
  }

  #ownClaims(place: number): number {
    const { base, records, removed } = this.request.common;
    const removals = Array.from(removed, (number) => entryOfRow(this.facts, base.row(number)!));
    const isOwn = ({ values }: Entry): boolean => ownerOf(this.facts, values) === this.inputs[place];
    const inTable = [...this.rows.values()].filter((each) => each.place === place && each.isClaimed);
    return [...records.entries, ...removals].filter(isOwn).length + inTable.length;
  }

  #plainKey(values: readonly Value[]): string {
    return toHex(keyDigest(this.facts.schema, values));
  }

  #refuseSecondRows(): void {
    const added = this.#newKeys().filter(([, { opened }]) => opened && !opened.isPlaceholder);
    const winners = [...this.request.common.records.entries, ...added.map(([, { opened }]) => opened!)];
    const rowsByKey = countOccurrences(winners.map(({ values }) => this.#plainKey(values)));
    for (const [id, { row, place, opened }] of added) {
      const holders = row.column.filter((version) => version === row.column[place]).length;
      if (holders <= this.facts.faults && rowsByKey.get(this.#plainKey(opened!.values))! > 1) {
        this.refused.add(id);
      }
    }
  }

  #refuseBeyondLimit(): void {
    const { facts } = this;
    const { base, records, removed } = this.request.common;
    const added = this.#newKeys().filter(
      ([id, { opened }]) => opened && !opened.isPlaceholder && !this.refused.has(id),
    );
    if (added.length === 0) return;

    const kept = [...base.rows()].filter(
      (row) => !removed.includes(row.number) && !records.get(row.keyDigest),
    );
    const table = [...kept.map((row) => entryOfRow(facts, row)), ...records.entries];
    const rowsByOwner = countOccurrences(table.map(({ values }) => ownerOf(facts, values)));
    const add = (owner: number, rows: number): number => {
      rowsByOwner.set(owner, (rowsByOwner.get(owner) ?? 0) + rows);
      return rowsByOwner.get(owner)!;
    };
    for (const { row, owner, place, before } of this.rows.values()) {
      if (before && row.column[place] === 0) add(owner, -1);
    }
    for (const [id, { owner }] of added) {
      if (add(owner, 1) > facts.owners!.maxRows) this.refused.add(id);
    }
  }
}
