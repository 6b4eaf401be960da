import { x25519 } from '@noble/curves/ed25519.js';
import { concatBytes, eraseBytes, uint64 } from '../../crypto/encoding/bytes.js';
import { ORDER, scalarFromBytes } from '../../crypto/groups/babyjubjub.js';
import { hash, keyedHash } from '../../crypto/hashes/hash.js';
import { maskersOf } from '../consortium/masking.js';
import type { EpochContext } from '../context/context.js';

/** What a bank's masks are made of. */
export type MaskContext = Pick<EpochContext, 'manifest' | 'chain' | 'self' | 'secrets' | 'own'>;

/**
 * The banks that one has a mask in common with: its ⌈(f + 2)/2⌉ neighbours on either side in the ring of these banks. Harary 1962:
 * that graph stays connected without any f + 1 of them, so that f liars and a curious bank learn the sum over all others and no
 * part of it; with a third of the key agreements that all pairs would take.
 */
export function partnersOf(banks: readonly number[], bank: number, faults: number): number[] {
  const reach = Math.ceil((faults + 2) / 2);
  const place = banks.indexOf(bank);
  return banks.filter((_, other) => {
    const apart = Math.abs(other - place);
    return apart > 0 && Math.min(apart, banks.length - apart) <= reach;
  });
}

/**
 * This bank's statistics and their blinding under pairwise masks (Bonawitz et al., CCS 2017, without its recovery): of two
 * partners the lower adds their mask and the higher subtracts it. Empty where the epoch is none of masks, or has none for this bank.
 *
 * The same in every view. It must leave only beside the bank's signed Commitment, of which there is one an epoch: other figures
 * under the same masks would give their difference away. No forward secrecy: whoever gets a bank's X25519 key later, and has kept
 * this, reads it. Not constant-time.
 */
export function maskedStatistics(context: MaskContext): readonly bigint[] {
  const { manifest, chain, self, own } = context;
  const banks = maskersOf(manifest, chain);
  if (!banks.includes(self)) return [];
  const { values, blinding } = own.statistics('aggregate');
  const masked = [...values, blinding];
  for (const partner of partnersOf(banks, self, manifest.faults))
    for (const [i, mask] of masksWith(context, partner, masked.length).entries())
      masked[i] = (masked[i]! + (self < partner ? mask : ORDER - mask)) % ORDER;
  return masked;
}

/** So many scalars that only this bank and its partner know. A manifest has no X25519 key of small order. */
function masksWith(
  { manifest, chain, self, secrets }: MaskContext,
  partner: number,
  count: number,
): bigint[] {
  const shared = secrets.use('x25519', (key) => x25519.getSharedSecret(key, manifest.banks[partner]!.x25519));
  const pair = [Math.min(self, partner), Math.max(self, partner)].map(uint64);
  const key = hash('totals-mask', manifest.consortiumId, uint64(chain.epoch), chain.parent, ...pair, shared);
  const half = (i: number, part: number) => keyedHash('totals-mask', key, uint64(i), Uint8Array.of(part));
  const masks = Array.from({ length: count }, (_, i) => scalarFromBytes(concatBytes(half(i, 0), half(i, 1))));
  eraseBytes(shared, key);
  return masks;
}
