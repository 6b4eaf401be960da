/**
 * The safety rules of a decision, as pure transitions. The model checker in test/model runs these same
 * functions.
 *
 * An attempt is one try at deciding, in a fixed number of voting rounds. A quorum in its second-to-last round
 * is a lock, whose choice a bank must vote for in later attempts.
 */

import type { DecisionChoice } from './votes.js';

/**
 * The state that a bank must remember for a decision to be safe. Only the functions in this file change it.
 */
export interface VoterState {
  /** The last attempt in which the bank voted, or 0. */
  readonly attempt: number;
  /** The last round that the bank signed in that attempt. */
  readonly round: number;
  readonly choice: DecisionChoice;
  /** The latest lock that the bank has seen. */
  readonly lock: DecisionLock | null;
}

/** The attempt and choice that a quorum signed in the second-to-last round. */
export interface DecisionLock {
  readonly attempt: number;
  readonly choice: DecisionChoice;
}

export const INITIAL_STATE: VoterState = { attempt: 0, round: 0, choice: 'abstain', lock: null };

/**
 * Enters round 1 of an attempt, voting for the lock if there is one. Returns null unless the attempt is later
 * than all earlier ones.
 */
export function enterAttempt(state: VoterState, attempt: number, opinion: DecisionChoice): VoterState | null {
  if (attempt <= state.attempt) return null;
  return { attempt, round: 1, choice: state.lock?.choice ?? opinion, lock: state.lock };
}

/** Adopts a lock. Returns null unless it is from a later attempt than the current lock. */
export function updateLock(state: VoterState, { attempt, choice }: DecisionLock): VoterState | null {
  if (state.lock && attempt <= state.lock.attempt) return null;
  return { ...state, lock: { attempt, choice } };
}

/**
 * Advances one round, after a quorum has signed the bank's own attempt, round and choice. Signing the last
 * round locks the bank. Returns null after the last round.
 */
export function nextRound(state: VoterState, rounds: number): VoterState | null {
  if (state.round >= rounds) return null;
  const next = { ...state, round: state.round + 1 };
  return next.round === rounds ? (updateLock(next, state) ?? next) : next;
}
