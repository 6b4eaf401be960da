import { quorum } from '../../protocol/config/quorum.js';
import { type DecisionCommittee, expectWithin } from './terms.js';

/**
 * A voting rule: the number of equal votes that decide. {@link DecisionGuarantee} says what a threshold
 * tolerates.
 */
export interface DecisionRule {
  /** The rule's name, 1 to 64 bytes. */
  readonly name: string;
  /**
   * Returns the threshold. Proposing fails unless it is an integer above half of `banks` and at most `banks`.
   */
  threshold(banks: number, faults: number): number;
}

/**
 * The Byzantine quorum of ⌈(n + f + 1)/2⌉ votes. It is safe with f Byzantine banks and can decide without
 * them.
 */
export const byzantineRule: DecisionRule = { name: 'byzantine', threshold: quorum };

/**
 * A simple majority, as in Raft, for banks that may crash but are never Byzantine. With an odd number of
 * banks, one Byzantine bank can get both outcomes certified. Only the threshold comes from Raft: there is no
 * leader or log.
 */
export const raftRule: DecisionRule = { name: 'raft', threshold: (banks) => Math.floor(banks / 2) + 1 };

/**
 * Returns a rule that requires a percentage of all banks, including absent ones. A threshold below the
 * Byzantine quorum does not tolerate f Byzantine banks, and one above n − f lets them block the decision.
 * @param percent an integer from 51 to 100
 * @throws {@link DecisionError}
 */
export function quorumRule(percent = 67): DecisionRule {
  expectWithin('the percentage', percent, 51, 100);
  return { name: 'quorum', threshold: (banks) => Math.ceil((banks * percent) / 100) };
}

/** The faults that a threshold of t votes among n banks tolerates. */
export interface DecisionGuarantee {
  /** The most Byzantine banks with which no two certificates can conflict: 2t − n − 1. */
  readonly maxByzantine: number;
  /** The most banks that may be absent or dissent while the others can still decide: n − t. */
  readonly maxAbsent: number;
  /**
   * Whether the threshold tolerates f Byzantine banks, at most f are proven faulty, and t banks remain.
   * Undetected faults are not counted.
   */
  readonly byzantineSafe: boolean;
}

/** Computes a threshold's guarantee, given the number of banks proven faulty. */
export function guaranteeOf(
  { size, faults }: DecisionCommittee,
  threshold: number,
  proven: number,
): DecisionGuarantee {
  const maxByzantine = 2 * threshold - size - 1;
  const maxAbsent = size - threshold;
  return {
    maxByzantine,
    maxAbsent,
    byzantineSafe: maxByzantine >= faults && proven <= faults && proven <= maxAbsent,
  };
}
