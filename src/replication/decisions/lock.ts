import type { DecisionChoice } from './poll.js';

/** All that a bank must remember of a decision for it to be safe. The functions below are the only ways from one stance to another. */
export interface Stance {
  /** The last attempt that it voted in; 0 before the first. */
  readonly attempt: number;
  /** The last round that it signed there. */
  readonly round: number;
  readonly choice: DecisionChoice;
  /** The latest quorum of a last round but one that it knows of. */
  readonly lock: Held | null;
}

/** What a quorum has signed in an attempt. */
export interface Held {
  readonly attempt: number;
  readonly choice: DecisionChoice;
}

export const UNVOTED: Stance = { attempt: 0, round: 0, choice: 'abstain', lock: null };

/** Round 1 of an attempt, for the lock if there is one; null unless the attempt is later than all before. */
export function entered(stance: Stance, attempt: number, opinion: DecisionChoice): Stance | null {
  if (attempt <= stance.attempt) return null;
  return { attempt, round: 1, choice: stance.lock?.choice ?? opinion, lock: stance.lock };
}

/** Having seen a quorum of the last round but one; null unless that is later than the lock. */
export function locked(stance: Stance, { attempt, choice }: Held): Stance | null {
  if (stance.lock && attempt <= stance.lock.attempt) return null;
  return { ...stance, lock: { attempt, choice } };
}

/** The next round, having seen a quorum for the stance's own attempt, round and choice; null after the last. Who signs that is locked. */
export function confirmed(stance: Stance, rounds: number): Stance | null {
  if (stance.round >= rounds) return null;
  const next = { ...stance, round: stance.round + 1 };
  return next.round === rounds ? (locked(next, stance) ?? next) : next;
}
