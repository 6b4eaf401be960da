/** Selects the claims that a bank offers in an epoch of a table with owners. */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { type Claims, replacedRows } from '../../../data/base/claims.js';
import { differenceLimit, maxTableRows } from './draft.js';

/** The terms from which the allowance follows. */
type AllowanceTerms = Pick<Manifest, 'size' | 'faults' | 'parameters' | 'disclosureRateLimit'>;

/**
 * Returns the most claims on its own keys that an owner offers in one epoch. So many fit into its payload. Any two
 * owners together stay within half of the limit on differences, and all within half of a conflict table, which
 * leaves the other halves to the keys that are decided by vote.
 */
export function ownersAllowance(terms: AllowanceTerms): number {
  const share = Math.min(differenceLimit(terms) / 4, maxTableRows(terms) / (2 * terms.size));
  return Math.min(terms.disclosureRateLimit, Math.max(1, Math.floor(share)));
}

/**
 * Moves to `withheld` the claims that a bank does not offer, so that they reach no sketch, commitment, OPRF or
 * limit. These are its claims on other members' keys, and those on its own beyond its {@link ownersAllowance}.
 * Removals go first, then changes, and then new rows.
 *
 * In epoch 0, a bank that has a copy of another member's row offers everything, because the rows that all banks hold
 * cost nothing. A later empty base is no such exception: by then, an owner may have filled some banks' copies.
 */
export function withholdClaims(manifest: Manifest, bank: number, epoch: number, claims: Claims): Claims {
  const { owners } = manifest;
  const { base, records, removed } = claims;
  if (!owners || claims.withheld) return claims;
  const ownerAt = (row: number) => owners.ofRecord(records.store.bytes(row));
  const hasRows = base.summary.rows > 0;
  if (epoch === 0 && !hasRows && records.rows.some((row) => (ownerAt(row) ?? bank) !== bank)) return claims;

  let allowance = ownersAllowance(manifest);
  const takes = (owner: number | undefined): boolean =>
    owner === undefined || (owner === bank && allowance-- > 0);
  const offersRemoval = Array.from(removed, (number) => takes(owners.ofRecord(base.row(number)!.bytes)));
  const offersRecord = new Array<boolean>(records.size);
  const replaced = hasRows ? replacedRows(claims) : null;
  for (const isChange of [true, false]) {
    for (const [i, row] of records.rows.entries()) {
      if (Boolean(replaced?.[i]) === isChange) offersRecord[i] = takes(ownerAt(row));
    }
  }

  const part = (isOffered: boolean): Claims => ({
    base,
    records: records.subset(records.rows.filter((_, i) => offersRecord[i] === isOffered)),
    removed: removed.filter((_, i) => offersRemoval[i] === isOffered),
  });
  return { ...part(true), withheld: part(false) };
}
