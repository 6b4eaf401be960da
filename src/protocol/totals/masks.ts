import { x25519 } from '@noble/curves/ed25519.js';
import { concatBytes, equalBytes, eraseBytes, uint64 } from '../../crypto/encoding/bytes.js';
import { ORDER, scalarFromBytes } from '../../crypto/groups/babyjubjub.js';
import { hash, keyedHash } from '../../crypto/hashes/hash.js';
import { statisticsTag } from '../consortium/masking.js';
import type { EpochContext } from '../context/context.js';
import { type Draft, draftDigest } from '../drafts/draft.js';

/** What a bank's masks are made of. */
export type MaskContext = Pick<EpochContext, 'manifest' | 'self' | 'secrets' | 'own'>;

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
 * partners the lower adds their mask and the higher subtracts it. Empty unless this bank is an input of the draft with
 * the very figures that it holds: others under the same masks, after a restart with other records, would give their difference away.
 *
 * No forward secrecy: whoever gets a bank's X25519 key later, and has kept this, reads it. Not constant-time.
 *
 * @param draft the agreed one, and no other: sums over two sets of banks give the figures of those in one of them away
 */
export function maskedStatistics(context: MaskContext, draft: Draft): readonly bigint[] {
  const { manifest, self, own } = context;
  const banks = draft.header.inputs;
  const committed = draft.commitments[banks.indexOf(self)]?.statistics;
  if (!committed || !equalBytes(committed, statisticsTag(self, own.statisticsCommitment('aggregate'))))
    return [];
  const digest = draftDigest(draft.header);
  const { values, blinding } = own.statistics('aggregate');
  const masked = [...values, blinding];
  for (const partner of partnersOf(banks, self, manifest.faults))
    for (const [i, mask] of masksWith(context, digest, partner, masked.length).entries())
      masked[i] = (masked[i]! + (self < partner ? mask : ORDER - mask)) % ORDER;
  return masked;
}

/** So many scalars that only this bank and its partner know. A manifest has no X25519 key of small order. */
function masksWith(
  { manifest, self, secrets }: MaskContext,
  draft: Uint8Array,
  partner: number,
  count: number,
): bigint[] {
  const shared = secrets.use('x25519', (key) => x25519.getSharedSecret(key, manifest.banks[partner]!.x25519));
  const pair = [Math.min(self, partner), Math.max(self, partner)].map(uint64);
  const key = hash('totals-mask', manifest.consortiumId, draft, ...pair, shared);
  const half = (i: number, part: number) => keyedHash('totals-mask', key, uint64(i), Uint8Array.of(part));
  const masks = Array.from({ length: count }, (_, i) => scalarFromBytes(concatBytes(half(i, 0), half(i, 1))));
  eraseBytes(shared, key);
  return masks;
}
