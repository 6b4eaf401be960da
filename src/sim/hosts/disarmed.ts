import type { Adversary } from '../adversaries/adversary.js';
import { followsBarrier } from './simulated-consortium.js';

/**
 * Returns an adversary that follows the protocol, but whose bank the simulator hosts like that of the given
 * one. Runs are deterministic, so a run with it is identical to the attacked run until the attack has an
 * effect. A bank with `attack` sends drafts and seals in full, and a bank with `core` has no start barrier.
 */
export function disarmed(adversary: Adversary): Adversary {
  const { name, attack, trigger } = adversary;
  return {
    name,
    ...(attack && { attack: (outgoing) => outgoing }),
    ...(trigger && { trigger }),
    ...(!followsBarrier(adversary) && { core: ({ bank }) => bank }),
  };
}
