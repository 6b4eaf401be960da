import { quorum } from '../../protocol/config/quorum.js';
import { type DecisionCommittee, expectWithin } from './terms.js';

/** How many equal votes decide. A rule claims nothing about itself: see {@link DecisionGuarantee}. */
export interface DecisionRule {
  /** Its name, 1 to 64 bytes. */
  readonly name: string;
  /** A whole number above half of `banks` and at most all; anything else is refused when a decision is proposed. */
  threshold(banks: number, faults: number): number;
}

/** q = ⌈(n + f + 1)/2⌉ votes: safe with f liars, and able to decide without them. */
export const byzantineRule: DecisionRule = { name: 'byzantine', threshold: quorum };

/**
 * Raft's quorum, a simple majority: for banks that may crash and never lie. Among an odd number, one liar can have both outcomes
 * certified. It is the threshold only, with no leader and no replicated log.
 */
export const raftRule: DecisionRule = { name: 'raft', threshold: (banks) => Math.floor(banks / 2) + 1 };

/**
 * At least this share of all banks, absent ones included. Below q votes it does not bear f liars; above n − f, they can stop it.
 * @param percent a whole number from 51 to 100
 * @throws {@link DecisionError}
 */
export function quorumRule(percent = 67): DecisionRule {
  expectWithin('the percentage', percent, 51, 100);
  return { name: 'quorum', threshold: (banks) => Math.ceil((banks * percent) / 100) };
}

/** What a threshold of t among n banks is worth. */
export interface DecisionGuarantee {
  /** With up to so many liars, 2t − n − 1, no two certificates contradict each other. */
  readonly maxByzantine: number;
  /** With up to so many banks absent or dissenting, n − t, the others can decide. */
  readonly maxAbsent: number;
  /** The threshold bears f liars, no more than f are proven, and t banks are left. It cannot know of liars that were not caught. */
  readonly byzantineSafe: boolean;
}

/** What a threshold is worth when so many banks are proven faulty. */
export function guaranteeOf(
  { size, faults }: DecisionCommittee,
  threshold: number,
  proven: number,
): DecisionGuarantee {
  const [maxByzantine, maxAbsent] = [2 * threshold - size - 1, size - threshold];
  return {
    maxByzantine,
    maxAbsent,
    byzantineSafe: maxByzantine >= faults && proven <= faults && proven <= maxAbsent,
  };
}
