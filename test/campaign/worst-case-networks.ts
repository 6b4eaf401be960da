import type { NetworkModel } from '../../src/virtual/network.js';
import type { Random } from '../../src/virtual/random.js';

/**
 * Returns a network that stretches Δ to its limit: each link has its own fixed delay of at most Δ − 1 ms.
 * About a third of the links take the maximum and a third take almost no time, which tests timeouts that add
 * up several message delays.
 */
export function farNetwork(calm: NetworkModel, banks: number, random: Random): NetworkModel {
  const longest = calm.deltaMs - 1;
  const delay = (): number => random.pick([longest, random.int(2), random.int(longest + 1)]);
  const regionsMs = Array.from({ length: banks }, () => Array.from({ length: banks }, delay));
  return { ...calm, latencyMs: { min: 0, max: 0 }, jitterMs: 0, regionsMs };
}

/** Returns the network with a delay of Δ − 1 ms on every link. */
export function slowestNetwork(network: NetworkModel, banks: number): NetworkModel {
  const regionsMs = Array.from({ length: banks }, () => Array<number>(banks).fill(network.deltaMs - 1));
  return { ...network, latencyMs: { min: 0, max: 0 }, jitterMs: 0, reorder: 0, reorderMs: 0, regionsMs };
}
