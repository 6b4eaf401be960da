import * as real from '../../../src/extensions/replication/core/decisions/lock.js';

/** A voter's locking rules, which a test may replace by weaker ones. */
export type LockRules = Pick<typeof real, 'enterAttempt' | 'updateLock' | 'nextRound'>;

/** The size of the model. Votes are bits of a mask, so 2 · attempts · rounds must be at most 30. */
export interface DecisionBounds {
  readonly honest: number;
  readonly byzantine: number;
  readonly threshold: number;
  readonly attempts: number;
  readonly rounds: number;
}

/**
 * An honest bank: its state, a bit for each vote that it has signed, and its moves, each with the vote of
 * which it `needs` a quorum.
 */
interface BankState {
  readonly id: number;
  readonly voterState: real.VoterState;
  readonly signed: number;
  moves?: { readonly needs: number; readonly to: BankState }[];
}

const CHOICES = ['approve', 'reject'] as const;

/**
 * Visits every state that the honest banks can reach, treating them as interchangeable. A host may have any
 * opinion at any time, Byzantine banks have signed everything, and any quorum that exists may be shown to any
 * bank at any time, or never. Abstaining is not modelled, because it only removes moves.
 *
 * @returns the number of states visited, and the most outcomes that were certified in one state; the search
 * stops at 2
 */
export function searchDecisions(
  bounds: DecisionBounds,
  weakened: Partial<LockRules> = {},
): { states: number; certified: number } {
  const { honest, byzantine, threshold, rounds } = bounds;
  const rules = { ...real, ...weakened };
  const places = Array.from({ length: bounds.attempts }, (_, i) =>
    CHOICES.map((choice) => ({ attempt: i + 1, choice })),
  ).flat();
  const bit = ({ attempt, choice }: real.DecisionLock, round: number): number =>
    round === 0 ? 0 : 1 << (2 * ((attempt - 1) * rounds + round - 1) + Number(choice === 'reject'));
  const locals = new Map<string, BankState>();
  const localOf = (voterState: real.VoterState, before: number): BankState => {
    const signed = before | bit(voterState, voterState.round);
    const key = JSON.stringify([voterState, signed]);
    if (!locals.has(key)) locals.set(key, { id: locals.size, voterState, signed });
    return locals.get(key)!;
  };
  const movesOf = ({ voterState, signed }: BankState) =>
    [
      ...places.map(({ attempt, choice }) => ({
        needs: 0,
        next: rules.enterAttempt(voterState, attempt, choice),
      })),
      ...places.map((held) => ({ needs: bit(held, rounds - 1), next: rules.updateLock(voterState, held) })),
      {
        needs: bit(voterState, voterState.round),
        next: voterState.round > 0 && rules.nextRound(voterState, rounds),
      },
    ].flatMap(({ needs, next }) => (next ? [{ needs, to: localOf(next, signed) }] : []));

  const open = [Array.from({ length: honest }, () => localOf(real.INITIAL_STATE, 0))];
  const seen = new Set<string>();
  let states = 0;
  let certified = 0;
  for (; open.length > 0 && certified < 2; states++) {
    const banks = open.pop()!;
    const exists = (vote: number): boolean =>
      banks.reduce((sum, { signed }) => (signed & vote ? sum + 1 : sum), byzantine) >= threshold;
    const outcomes = CHOICES.filter((side) =>
      places.some((held) => held.choice === side && exists(bit(held, rounds))),
    );
    certified = Math.max(certified, outcomes.length);
    for (const [i, bank] of banks.entries()) {
      bank.moves ??= movesOf(bank);
      for (const { needs, to } of bank.moves) {
        if (needs !== 0 && !exists(needs)) continue;
        const next = banks.with(i, to).sort((a, b) => a.id - b.id);
        const key = next.map(({ id }) => id).join();
        if (!seen.has(key)) open.push(next);
        seen.add(key);
      }
    }
  }
  return { states, certified };
}
