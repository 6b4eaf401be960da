/**
 * The keys of test consortia, which one process derives only once for each seed. Most tests use the default
 * seed, and the proofs of possession take half of a consortium's start. Real banks read their keys from a
 * keystore, and never from here.
 */

import type { Bls } from '../crypto/bls/bls.js';
import { BankSecrets } from '../crypto/keys/keys.js';
import { type BankKeys, drawKeys } from '../virtual/consortium.js';
import { Random } from '../virtual/random.js';

/**
 * The most banks whose keys are kept. A suite that draws a new seed for each test would otherwise fill the
 * heap.
 */
export const MAX_CACHED_KEYS = 256;

/** The keys by seed and name, from the least to the most recently used. */
const keysBySeedAndName = new Map<string, BankKeys>();

/**
 * Returns the keys that follow from a seed and a name. The secrets are a copy, which the caller may erase.
 * @param name the bank and the number of the manifest that introduced its keys, so that rotated keys have
 * another name
 */
export function cachedKeys(bls: Bls, seed: number, name: string): BankKeys {
  const id = `${seed} ${name}`;
  const keys = keysBySeedAndName.get(id) ?? drawKeys(bls, new Random(seed).fork(`keys ${name}`));

  keysBySeedAndName.delete(id);
  keysBySeedAndName.set(id, keys);
  if (keysBySeedAndName.size > MAX_CACHED_KEYS) {
    const [leastRecent] = keysBySeedAndName.keys();
    keysBySeedAndName.delete(leastRecent!);
  }

  return { secrets: new BankSecrets(keys.secrets), publicKeys: keys.publicKeys };
}
