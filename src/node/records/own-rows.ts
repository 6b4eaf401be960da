/** Applies a table's owners to what a bank has read: which rows it answers for, and which it only mirrors. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { codesOf } from '../../consortium/manifest/owner-terms.js';
import type { Base } from '../../data/base/base.js';
import { type Claims, tableSize } from '../../data/base/claims.js';
import { countOccurrences } from '../../data/maps.js';
import { type Census, censusOfBase, censusOfTable } from '../../data/owners/census.js';
import type { Owners } from '../../data/owners/owners.js';
import { mapInSteps, type Steps } from '../../data/steps.js';
import type { Configuration } from '../../protocol/model/seal/reconfiguration-document.js';
import type { LastExport, Loss, RowCount } from './row-watch.js';

/** The settings of a node that concern its own rows. */
interface OwnRowSettings {
  readonly bank: string;
  readonly ownRowsOnly?: boolean | undefined;
}

/** Returns the codes that a bank has had ever since the table got owners, so that none has passed to it. */
export function originalCodes(configuration: Configuration, bank: string): readonly string[] {
  let codes = codesOf(configuration.manifest.parameters.owners, bank);
  for (let { previous } = configuration; previous?.manifest.owners; previous = previous.previous) {
    const earlier = new Set(codesOf(previous.manifest.parameters.owners, bank));
    codes = codes.filter((code) => earlier.has(code));
  }
  return codes;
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
  last: LastExport,
): Steps<RowCount> {
  const { owners } = manifest;
  const { base, removed } = claims;
  if (!owners) return { own: tableSize(claims), others, sealed: base.summary };

  const self = manifest.indexOf(bank);
  const read = yield* censusOfTable(owners, claims);
  const sealed = yield* censusOfBase(owners, base);
  const ownedIn = ({ owned }: Census): number => owned[self] ?? 0;
  const own = ownedIn(read) + read.unowned;

  const codes = new Set(codesOf(manifest.parameters.owners, bank));
  const removedCodes = yield* mapInSteps(removed, (number) => owners.codeOf(base.row(number)!.bytes)!);
  const ownRemovals = Array.from(removedCodes).filter((code) => codes.has(code));
  // The last export shows nothing about the rows that remain after a code has passed to another member.
  const unsealed = last.codes.every((code) => codes.has(code)) ? last.ownedRows : 0;
  const whole =
    base.summary.rows > 0
      ? { kept: ownedIn(sealed) - ownRemovals.length, previous: ownedIn(sealed) }
      : { kept: ownedIn(read), previous: unsealed };
  const known = new Set(last.codes);
  const gained = ownRemovals.filter((code) => !known.has(code));
  return {
    own,
    others,
    sealed: { ...base.summary, rows: ownedIn(sealed) + sealed.unowned },
    owned: {
      rows: ownedIn(read),
      copies: tableSize(claims) - own,
      codes: [...codes],
      losses: [whole, ...(yield* lossesByCode(owners, base, gained))],
    },
  };
}

/** @param removals the code of each removed row */
function* lossesByCode(owners: Owners, base: Base, removals: readonly string[]): Steps<Loss[]> {
  if (removals.length === 0) return [];
  const sealed = countOccurrences(yield* mapInSteps(base.rows(), ({ bytes }) => owners.codeOf(bytes)));
  return Array.from(countOccurrences(removals), ([code, rows]) => {
    const previous = sealed.get(code)!;
    return { code, kept: previous - rows, previous };
  });
}
