// The wording for owners: their rows in a table, and their codes in the terms that banks sign.

import { ownerCodesCodec } from '../../consortium/manifest/owner-terms.js';
import type { TableTerms } from '../../consortium/reconfiguration/inheritance.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { sha256 } from '../../crypto/hashes/sha256.js';
import { groupBy } from '../../data/maps.js';
import type { OwnerCodes } from '../../data/owners/owners.js';
import { quotedName } from '../../data/resolve/bank-names.js';
import type { OwnerRows } from '../model/owner-rows.js';
import { counted, fewInWords, grouped } from './numbers.js';

/** The most codes that one line lists. */
const MAX_CODES = 40;

/** The advice for a table with owners that starts empty. */
export const START_ALIKE =
  'for the first epoch, all banks should export a whole copy, or all only their own rows: see docs/guides/owners.md';

/** Lists the rows of each owner: `north 120, south 80, 3 without an owner`. */
export function ownerRowsInWords({ owned, unowned }: OwnerRows): string {
  const counts = owned.map(({ bank, rows }) => `${quotedName(bank)} ${grouped(rows)}`);
  return [...counts, `${grouped(unowned)} without an owner`].join(', ');
}

/** Returns a short digest by which operators can compare maps that are too long to read out. */
const ownersDigest = (owners: OwnerCodes): string =>
  toHex(sha256(encode(ownerCodesCodec, owners))).slice(0, 16);

/** Counts the codes of each member: `north 2 codes, south 1 code; digest …`. */
export function codeCountsInWords(owners: OwnerCodes): string {
  const counts = Object.entries(owners).map(
    ([bank, codes]) => `${quotedName(bank)} ${counted(codes.length, 'code')}`,
  );
  return `${counts.join(', ') || 'no codes'}; digest ${ownersDigest(owners)}`;
}

const listedCodes = (codes: readonly string[]): string => fewInWords(codes.map(quotedName), MAX_CODES);

const bankByCode = (owners: OwnerCodes): Map<string, string> =>
  new Map(Object.entries(owners).flatMap(([bank, codes]) => codes.map((code) => [code, bank] as const)));

/** Returns a line for each pair of an old and a new owner between which codes pass. */
function movesInWords(before: OwnerCodes, after: OwnerCodes): string[] {
  const earlier = bankByCode(before);
  const later = bankByCode(after);
  const nameOf = (bank: string | undefined): string => (bank === undefined ? 'the vote' : quotedName(bank));
  const moved = [...new Set([...earlier.keys(), ...later.keys()])].filter(
    (code) => earlier.get(code) !== later.get(code),
  );
  const byRoute = groupBy(moved, (code) => `from ${nameOf(earlier.get(code))} to ${nameOf(later.get(code))}`);
  return [...byRoute].map(
    ([route, codes]) =>
      `${counted(codes.length, 'code passes', 'codes pass')} ${route}: ${listedCodes(codes)}`,
  );
}

/**
 * Returns the lines on owners that an operator reviews before the bank signs: each bank's codes, and those that
 * move. There are none unless the old or the new terms have owners.
 * @param before the terms in force, if these are a successor's
 */
export function ownerTermsInWords(
  { banks, parameters: { owners } }: Pick<TableTerms, 'banks' | 'parameters'>,
  before?: Pick<TableTerms, 'parameters'>,
): string[] {
  const moves = before ? movesInWords(before.parameters.owners ?? {}, owners ?? {}) : [];
  if (!owners) return moves;

  const codesByBank = new Map(Object.entries(owners));
  const holdings = banks.map(({ id }) => {
    const codes = codesByBank.get(id) ?? [];
    return codes.length === 0
      ? `${quotedName(id)} owns no code`
      : `${quotedName(id)} owns ${counted(codes.length, 'code')}: ${listedCodes(codes)}`;
  });
  return [
    `each owner alone will add, change and remove the rows with its codes (digest ${ownersDigest(owners)})`,
    ...holdings,
    ...(before && moves.length === 0 ? ['no code changes its owner'] : moves),
  ];
}
