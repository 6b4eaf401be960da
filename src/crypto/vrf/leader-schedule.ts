// Leader election from a chain of VRF outputs. Each epoch has a seed, which shuffles the parties, and the VRF
// output of the leader that completes the epoch is the source of the next seed. Algorand (Gilad et al., SOSP
// 2017, §5.2) chains its seeds in the same way, but its leaders are secret, whereas this order is public.
import { compareBytes, uint64 } from '../encoding/bytes.js';
import { hash } from '../hashes/hash.js';

/**
 * Returns the indices of the tickets in ascending order of the tickets. Sorting by independent hashes makes
 * every order equally likely, without the bias of reducing a number modulo n.
 */
function ordered(tickets: readonly Uint8Array[]): number[] {
  return [...tickets.keys()].sort((a, b) => compareBytes(tickets[a]!, tickets[b]!) || a - b);
}

/** Returns the first order of leaders. The VRF keys must have been fixed before the seed was known. */
export function firstSchedule(seed: Uint8Array, vrfKeys: readonly Uint8Array[]): number[] {
  return ordered(vrfKeys.map((key) => hash('ticket', seed, key)));
}

/**
 * Returns the seed and the order of leaders of `epoch`. Leaders whose views failed in the previous epoch come
 * last.
 * @param previous the previous epoch's order
 * @param view the view that completed the previous epoch
 * @param leaderOutput the verified VRF output of that view's leader
 */
export function nextSchedule(
  previous: readonly number[],
  view: number,
  epoch: number,
  leaderOutput: Uint8Array,
): { seed: Uint8Array; schedule: number[] } {
  const seed = hash('epoch-seed', uint64(epoch), leaderOutput);
  const drawn = ordered(previous.map((_, party) => hash('ticket', seed, uint64(party))));
  const failed = new Set(previous.slice(0, view));
  const first = drawn.filter((party) => !failed.has(party));
  const last = drawn.filter((party) => failed.has(party));
  return { seed, schedule: [...first, ...last] };
}
