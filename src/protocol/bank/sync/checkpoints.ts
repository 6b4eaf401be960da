import { type ChainState, chainCodec } from '../../../consortium/manifest/chain.js';
import { toHex } from '../../../crypto/encoding/bytes.js';
import { encode } from '../../../crypto/encoding/encoding.js';
import type { CheckpointOffer } from '../../wire/messages.js';

/**
 * The minimum number of sealed epochs that a host keeps. A bank that is fewer epochs behind than this never
 * skips to a checkpoint.
 */
const MIN_KEPT_EPOCHS = 2;

/**
 * Returns the checkpoints (chain states that lagging banks can skip to) that a host keeps when its bank moves
 * on to `chain`, oldest first.
 *
 * The checkpoint of an epoch is kept for 4p epochs, where p is the largest power of two that divides the
 * epoch's number. That keeps the last four, and two more for each doubling of age, at most 106 in all. Hosts
 * that prune differently, or are asked at different times, therefore have some checkpoints in common.
 */
export function checkpointsAt(chain: ChainState, before: readonly ChainState[]): ChainState[] {
  const stays = ({ epoch }: ChainState): boolean =>
    epoch < chain.epoch && chain.epoch - epoch < 4 * Number(BigInt(epoch) & -BigInt(epoch));
  return [...before.filter(stays), chain];
}

/**
 * Chooses the chain state to which a bank at epoch `next` may skip. It must be offered by more than `faults`
 * banks that have all pruned the seal of `next`. Prefers the earliest such state from which an honest bank
 * still has the seals, and otherwise takes the latest.
 * @param offers at most one from each bank
 * @returns null if no state qualifies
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
