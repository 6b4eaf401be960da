import { toHex } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { type ChainState, chainCodec } from '../config/chain.js';
import type { CheckpointOffer } from '../wire/settling-messages.js';

/** Sealed epochs that a host keeps at least: a bank that is no further behind takes no checkpoint. */
export const MIN_KEPT_EPOCHS = 2;

/**
 * The checkpoints that a host keeps when its bank goes over to `chain`, oldest first. That of an epoch stays for four times
 * the largest power of two that divides its number: the last four all stay, and two more for each doubling of age. So hosts
 * that prune differently, or are asked at different times, have some in common, and nobody has more than 106.
 */
export function checkpointsAt(chain: ChainState, before: readonly ChainState[]): ChainState[] {
  const stays = ({ epoch }: ChainState): boolean =>
    epoch < chain.epoch && chain.epoch - epoch < 4 * Number(BigInt(epoch) & -BigInt(epoch));
  return [...before.filter(stays), chain];
}

/**
 * Where a bank at epoch `next` may go on: a state of the chain that more than `faults` banks name, none of which has the seal of
 * `next`. Of several the earliest from which an honest one has the seals, else the latest. Null when there is none.
 * @param offers one of each bank at most
 */
export function selectCheckpoint(
  offers: readonly CheckpointOffer[],
  faults: number,
  next: number,
): ChainState | null {
  const pruned = offers.filter(({ first }) => first > next).sort((a, b) => a.first - b.first);
  const counts = new Map<string, number>();
  const vouched: ChainState[] = [];
  for (const { checkpoints } of pruned) {
    const named = checkpoints.map((chain) => [toHex(encode(chainCodec, chain)), chain] as const);
    for (const [name, chain] of new Map(named)) {
      const count = (counts.get(name) ?? 0) + 1;
      counts.set(name, count);
      if (count > faults && chain.epoch >= next + MIN_KEPT_EPOCHS) vouched.push(chain);
    }
  }
  vouched.sort((a, b) => a.epoch - b.epoch);
  const served = pruned[faults]?.first ?? Infinity;
  return vouched.find(({ epoch }) => epoch >= served) ?? vouched.at(-1) ?? null;
}
