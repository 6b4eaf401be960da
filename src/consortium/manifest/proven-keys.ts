/**
 * Verifies each proof of possession once in a process. The check takes a pairing in JavaScript, a node reads
 * all its manifests again for every start and change, and each manifest repeats most keys of the one before
 * it.
 */

import type { Bls, ProvenKey } from '../../crypto/bls/bls.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import type { BankPublicKeys } from '../../crypto/keys/keys.js';
import { ConcordatError } from '../../errors/error.js';

/** The most keys that are remembered: those of four consortia of the largest size. */
export const MAX_REMEMBERED_KEYS = 1024;

/**
 * The keys that have passed, by all the bytes that the check reads. Refusals are never stored, and a
 * `ProvenKey` is immutable, so an entry cannot change a verdict.
 */
const remembered = new Map<string, ProvenKey>();

type Claim = Pick<BankPublicKeys, 'bls' | 'possession'>;

const nameOf = ({ bls, possession }: Claim): string => `${toHex(bls)} ${toHex(possession)}`;

/**
 * Returns the banks' BLS keys, after verifying the proofs of possession that it has not verified before.
 * @throws the errors of `Bls.proveKeys`, whose `index` is a position in `banks`
 */
export function proveKeysOnce(banks: readonly Claim[], bls: Pick<Bls, 'proveKeys'>): ProvenKey[] {
  const keys = banks.map((bank) => remembered.get(nameOf(bank)));
  const unknown = [...keys.keys()].filter((index) => !keys[index]);
  if (unknown.length === 0) return keys as ProvenKey[];
  try {
    const batch = unknown.map((i) => ({ publicKey: banks[i]!.bls, possession: banks[i]!.possession }));
    for (const [i, key] of bls.proveKeys(batch).entries()) keys[unknown[i]!] = key;
  } catch (error) {
    if (!(error instanceof ConcordatError) || error.detail.index === undefined) throw error;
    throw new ConcordatError({ ...error.detail, index: unknown[error.detail.index] }, error.message);
  }
  for (const index of unknown) {
    if (remembered.size >= MAX_REMEMBERED_KEYS) remembered.delete(remembered.keys().next().value!);
    remembered.set(nameOf(banks[index]!), keys[index]!);
  }
  return keys as ProvenKey[];
}
