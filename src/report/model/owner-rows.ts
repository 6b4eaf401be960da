/** Counts the rows of each owner, in a sealed result or in a bank's export. */

import { Census, censusOfBase } from '../../data/owners/census.js';
import type { Owners } from '../../data/owners/owners.js';
import type { Dataset } from '../../data/records/dataset.js';
import { finish } from '../../data/steps.js';
import type { Result } from '../../protocol/model/outcome/result.js';
import type { EpochReport } from './report.js';

/** The number of a table's rows for each owner, and without one. */
export type OwnerRows = NonNullable<EpochReport['owners']>;

const named = ({ banks, members }: Owners, owned: readonly number[], unowned: number): OwnerRows => ({
  owned: members.map((member) => ({ bank: banks[member]!, rows: owned[member]! })),
  unowned,
});

/** Counts the rows of a bank's export. */
export function ownerRowsOfDataset(owners: Owners, { rows, store }: Dataset): OwnerRows {
  const census = new Census(owners);
  for (const row of rows) census.count(store.bytes(row));
  return named(owners, census.owned, census.unowned);
}

/** Counts the rows of a result, including those that are only partly decided. */
export function ownerRowsOfResult(owners: Owners, { base, list }: Result): OwnerRows {
  const census = new Census(owners, finish(censusOfBase(owners, base)));
  for (const number of base.suspended) census.count(base.row(number)!.bytes, -1);

  let { unowned } = census;
  for (const { values } of list.rows) {
    const owner = owners.ofValues(values);
    if (owner === undefined) unowned++;
    else census.owned[owner]!++;
  }
  return named(owners, census.owned, unowned);
}

/** Returns whether a bank's export has no row of another member. */
export const hasNoCopy = ({ owned }: OwnerRows, bank: string): boolean =>
  owned.every((each) => each.bank === bank || each.rows === 0);
