import type { Random } from '../../protocol/local/random.js';
import type { NetworkModel } from './network.js';

/**
 * A calm network in which Δ is all but broken: each link has a delay of its own, of Δ − 1 ms at most. Rules that wait for the
 * sum of some delays are tried by links that take all of it beside others that take next to nothing, so a third of them each do.
 */
export function farNetwork(calm: NetworkModel, banks: number, random: Random): NetworkModel {
  const longest = calm.deltaMs - 1;
  const delay = (): number => random.pick([longest, random.int(2), random.int(longest + 1)]);
  const regionsMs = Array.from({ length: banks }, () => Array.from({ length: banks }, delay));
  return { ...calm, latencyMs: { min: 0, max: 0 }, jitterMs: 0, regionsMs };
}

/** The network with the longest delays that Δ allows, on each link. */
export function slowestNetwork(network: NetworkModel, banks: number): NetworkModel {
  const regionsMs = Array.from({ length: banks }, () => Array<number>(banks).fill(network.deltaMs - 1));
  return { ...network, latencyMs: { min: 0, max: 0 }, jitterMs: 0, reorder: 0, reorderMs: 0, regionsMs };
}
