/**
 * The start of a period and its time. The start is the echo and ready rounds of Bracha's reliable broadcast
 * ("Asynchronous Byzantine agreement protocols", 1987), without a value: a bank votes once a quorum has begun or
 * f + 1 banks have voted, and starts its clock on 2f + 1 votes. So f banks cannot start a period, and all honest
 * clocks start within 2Δ of each other.
 */

/** The length of a tick, in multiples of Δ. A bank repeats its progress to all others in every tick. */
export const TICK = 10;
/** The ticks after which nobody waits any longer for a bank that sends nothing, or for a host that gives no rows. */
export const SILENCE = 6;
/** The tick at which a bank makes its statement, whatever pairs are unfinished. */
export const CUT_OFF = 60;
/** The tick from which a bank sends its statement to all, if the log does not show it. */
export const RELAY = CUT_OFF + 2;
/**
 * The tick at which a bank asks to close the period, whatever statements are missing. A restarted bank's clock can
 * lag by two ticks, and the third covers the delay of its relayed statement.
 */
export const DEADLINE = RELAY + 3;

/** A bank's input for a period: none yet, rows, or the decision to sit out. */
export const PARTICIPATIONS = ['undecided', 'matches', 'sits-out'] as const;

/** The progress of one bank in a period. It only grows, so its messages may be lost, repeated and reordered. */
export interface Progress {
  readonly participation: (typeof PARTICIPATIONS)[number];
  /** Whether the bank has voted to start. */
  readonly voted: boolean;
  /** The ticks on its clock, at most {@link DEADLINE}. */
  readonly ticks: number;
}

/** The progress of a bank of which nothing is known. */
export const NO_PROGRESS: Progress = { participation: 'undecided', voted: false, ticks: 0 };

/** Combines what was known of a bank with its latest message. */
export const mergeProgress = (known: Progress, next: Progress): Progress => ({
  participation: known.participation === 'undecided' ? next.participation : known.participation,
  voted: known.voted || next.voted,
  ticks: Math.max(known.ticks, next.ticks),
});

interface Thresholds {
  readonly faults: number;
  readonly quorum: number;
}

const countBegun = (all: readonly Progress[]): number =>
  all.filter(({ participation }) => participation !== 'undecided').length;
const countVotes = (all: readonly Progress[]): number => all.filter(({ voted }) => voted).length;

/** Returns whether an honest bank is among those that have begun. */
export const isInvited = (all: readonly Progress[], { faults }: Thresholds): boolean =>
  countBegun(all) > faults;

/** Returns whether a bank votes to start, given the progress of all banks, its own included. */
export const mayVote = (all: readonly Progress[], { faults, quorum }: Thresholds): boolean =>
  countBegun(all) >= quorum || countVotes(all) > faults;

/** Returns whether a bank starts its clock. */
export const mayStart = (all: readonly Progress[], { faults }: Thresholds): boolean =>
  countVotes(all) > 2 * faults;

/**
 * Returns the ticks to which a bank sets its clock forward, so that it keeps the others' cut-off after a restart.
 * One of f + 1 banks is honest. The result is one tick behind that bank, because the bank's own next tick may come
 * at once, and no clock may overtake the one that started first.
 */
export function ticksToAdopt(all: readonly Progress[], { faults }: Thresholds): number {
  const descending = all.map(({ ticks }) => ticks).sort((a, b) => b - a);
  return descending[faults]! - 1;
}
