/** Applies a table's owners to what a bank has read: which rows it answers for, and which it only mirrors. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { type Claims, tableSize } from '../../data/base/claims.js';
import { type Census, censusOfBase, censusOfTable } from '../../data/owners/census.js';
import { mapInSteps, type Steps } from '../../data/steps.js';
import type { RowCount } from './row-watch.js';

/** The settings of a node that concern its own rows. */
interface OwnRowSettings {
  readonly bank: string;
  readonly ownRowsOnly?: boolean | undefined;
}

/**
 * Returns the table that a read stands for. Under `ownRowsOnly`, a bank holds as sealed every row that it neither
 * owns nor exports.
 */
export function* withMirroredRows(
  manifest: Manifest,
  { bank, ownRowsOnly }: OwnRowSettings,
  claims: Claims,
): Steps<Claims> {
  const { owners } = manifest;
  const { base, removed } = claims;
  if (!owners || !ownRowsOnly) return claims;
  const self = manifest.indexOf(bank);
  const isOwn = yield* mapInSteps(removed, (number) => owners.ofRecord(base.row(number)!.bytes) === self);
  return { ...claims, removed: removed.filter((_, i) => isOwn[i]) };
}

/**
 * Counts the rows of a read. Other members' rows do not count, so that nothing they seal can make this bank refuse
 * its export.
 * @param claims the read, against the sealed table
 * @param others the rows of other partitions
 */
export function* countRead(
  manifest: Manifest,
  bank: string,
  claims: Claims,
  others: number,
): Steps<RowCount> {
  const { owners } = manifest;
  const { base } = claims;
  if (!owners) return { own: tableSize(claims), others, sealed: base.summary };

  const self = manifest.indexOf(bank);
  const read = yield* censusOfTable(owners, claims);
  const sealed = yield* censusOfBase(owners, base);
  const ownedIn = ({ owned }: Census): number => owned[self] ?? 0;
  return {
    own: ownedIn(read) + read.unowned,
    others,
    sealed: { ...base.summary, rows: ownedIn(sealed) + sealed.unowned },
    owned: { rows: ownedIn(read), sealed: base.summary.rows > 0 ? ownedIn(sealed) : null },
  };
}
