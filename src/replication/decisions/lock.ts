import type { DecisionChoice } from './votes.js';

/** All that a bank must remember of a decision for it to be safe. The functions below are the only ways from one stance to another. */
export interface VoterState {
  /** The last attempt that it voted in; 0 before the first. */
  readonly attempt: number;
  /** The last round that it signed there. */
  readonly round: number;
  readonly choice: DecisionChoice;
  /** The latest quorum of a last round but one that it knows of. */
  readonly lock: DecisionLock | null;
}

/** What a quorum has signed in an attempt. */
export interface DecisionLock {
  readonly attempt: number;
  readonly choice: DecisionChoice;
}

export const INITIAL_STATE: VoterState = { attempt: 0, round: 0, choice: 'abstain', lock: null };

/** Round 1 of an attempt, for the lock if there is one; null unless the attempt is later than all before. */
export function enterAttempt(state: VoterState, attempt: number, opinion: DecisionChoice): VoterState | null {
  if (attempt <= state.attempt) return null;
  return { attempt, round: 1, choice: state.lock?.choice ?? opinion, lock: state.lock };
}

/** Having seen a quorum of the last round but one; null unless that is later than the lock. */
export function updateLock(state: VoterState, { attempt, choice }: DecisionLock): VoterState | null {
  if (state.lock && attempt <= state.lock.attempt) return null;
  return { ...state, lock: { attempt, choice } };
}

/** The next round, having seen a quorum for the stance's own attempt, round and choice; null after the last. Who signs that is locked. */
export function nextRound(state: VoterState, rounds: number): VoterState | null {
  if (state.round >= rounds) return null;
  const next = { ...state, round: state.round + 1 };
  return next.round === rounds ? (updateLock(next, state) ?? next) : next;
}
