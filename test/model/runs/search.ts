// A model of runs within one epoch: three honest banks, and one Byzantine bank that leads every view, signs
// everything and hides certificates. A view is one step here; the consensus model covers the order of the
// messages within it. See docs/explanation/testing.md.

/** The rules that the model checks. Each can be changed to show that it is needed. */
export interface RunRules {
  /** A bank attests only drafts of the run that it is in. */
  readonly attestsOwnRunOnly: boolean;
  /** An attester checks that every input, also a non-attesting one, is of the draft's run. */
  readonly checksRunsOfInputs: boolean;
  /** A bank signs a commitment for each run, not only one in the epoch. */
  readonly commitsInEachRun: boolean;
  /** A bank never returns to a run before one that it has committed to. */
  readonly runsOnlyRise: boolean;
  /** A bank keeps its lock when it moves to a later run. */
  readonly keepsLock: boolean;
  /** A bank votes for the reproposal of a value of any run. */
  readonly finishesEarlierRuns: boolean;
  /** The earlier runs whose records a bank keeps: all that it committed to, those it voted in, or the last. */
  readonly keeps: 'committed' | 'voted' | 'last';
}

const RUN_RULES: RunRules = {
  attestsOwnRunOnly: true,
  checksRunsOfInputs: true,
  commitsInEachRun: true,
  runsOnlyRise: true,
  keepsLock: true,
  finishesEarlierRuns: true,
  keeps: 'committed',
};

const STALE = 'a draft is prepared although most honest banks had left its run';
const MIXED = 'a prepared draft has inputs of two runs';
const FORK = 'two values are decided';
const LOST = 'an honest input lacks the records of a value that can be decided';
const STUCK = 'the honest banks cannot decide once all are in the last run';

/** Each changed rule, with the violation that the search must find. */
export const RUN_WEAKENINGS: readonly (readonly [string, Partial<RunRules>, string])[] = [
  ['banks attest drafts of runs that they have left', { attestsOwnRunOnly: false }, STALE],
  ['the runs of the other inputs are not checked', { checksRunsOfInputs: false }, MIXED],
  ['a bank signs one commitment in an epoch', { commitsInEachRun: false }, STUCK],
  ['a bank may return to an earlier run', { runsOnlyRise: false }, STALE],
  ['a move releases the lock', { keepsLock: false }, FORK],
  ['reproposals of earlier runs are refused', { finishesEarlierRuns: false }, STUCK],
  ['only the runs that a bank voted in are kept', { keeps: 'voted' }, LOST],
  ['only the last earlier run is kept', { keeps: 'last' }, LOST],
];

/** The size of the model. */
export interface RunBounds {
  readonly runs: number;
  readonly views: number;
}

/** An honest bank. Sets of runs and of views are bit masks. */
interface Bank {
  readonly run: number;
  readonly committed: number;
  /** The runs whose records it has. */
  readonly stored: number;
  /** The runs of the drafts that it voted for; tracked only where the rules depend on it. */
  readonly voted: number;
  /** The views whose fresh, prepared draft has it as an input. */
  readonly inputIn: number;
  /** The view of its highest prepare certificate, or −1. */
  readonly lock: number;
}

/** A value is named by the view in which it was drafted. */
interface Value {
  readonly view: number;
  readonly run: number;
}

interface State {
  readonly banks: readonly Bank[];
  /** The value that was prepared in each past view, if any. */
  readonly prepared: readonly (Value | null)[];
  readonly decided: Value | null;
}

/** How far a bank gets in a view. Each step includes those before it. */
const ABSENT = 0;
const COMMITS = 1;
const VOTES = 2;
const LOCKS = 3;
/** With the Byzantine bank, two honest banks are a quorum. */
const HONEST_QUORUM = 2;

const has = (mask: number, bit: number): boolean => ((mask >> bit) & 1) === 1;
const highest = (mask: number): number => 31 - Math.clz32(mask);
const range = (count: number): number[] => [...Array(count).keys()];
const triples = (count: number): number[][] =>
  range(count ** 3).map((i) => [i % count, Math.floor(i / count) % count, Math.floor(i / count ** 2)]);
const PROGRESS = triples(LOCKS + 1);

/** Visits every reachable state, treating the honest banks as interchangeable, until a violation is found. */
export function searchRuns(
  bounds: RunBounds,
  changed: Partial<RunRules> = {},
): { states: number; found: string | null } {
  const rules = { ...RUN_RULES, ...changed };
  const bank = { run: 0, committed: 0, stored: 1, voted: 0, inputIn: 0, lock: -1 };
  let frontier: State[] = [{ banks: [bank, bank, bank], prepared: [], decided: null }];
  let states = 0;
  for (let step = 0; step <= 2 * bounds.views; step++) {
    const next = new Map<string, State>();
    for (const state of frontier)
      for (const after of step % 2 === 0 ? moves(state, bounds, rules) : outcomes(state, bounds, rules)) {
        if (typeof after === 'string') return { states, found: after };
        const key = keyOf(after);
        if (next.has(key)) continue;
        next.set(key, after);
        states++;
        const found = violationIn(after, bounds, rules);
        if (found) return { states, found };
      }
    frontier = [...next.values()];
  }
  return { states, found: null };
}

function keyOf({ banks, prepared, decided }: State): string {
  const values = [decided, ...prepared].map((value) => (value ? `${value.view}.${value.run}` : ''));
  return `${banks.map((bank) => Object.values(bank).join()).sort()}/${values}`;
}

/** Yields the states after each bank's host has moved it to any run, or left it where it is. */
function* moves(state: State, { runs }: RunBounds, rules: RunRules): Iterable<State> {
  for (const targets of triples(runs)) {
    const isBack = state.banks.some((bank, i) => targets[i]! < highest(bank.committed));
    if (isBack && rules.runsOnlyRise) continue;
    yield { ...state, banks: state.banks.map((bank, i) => moved(bank, targets[i]!, rules)) };
  }
}

function moved(bank: Bank, run: number, rules: RunRules): Bank {
  if (run === bank.run) return bank;
  const kept = {
    committed: bank.committed,
    voted: bank.voted,
    last: bank.committed && 1 << highest(bank.committed),
  }[rules.keeps];
  return { ...bank, run, stored: (bank.stored & kept) | (1 << run), lock: rules.keepsLock ? bank.lock : -1 };
}

/** Returns the values that some timeout certificate obliges the leader to repropose; null allows a fresh draft. */
function justified({ banks, prepared }: State): (Value | null)[] {
  const lowest = banks.map(({ lock }) => lock).sort((a, b) => a - b)[HONEST_QUORUM - 1]!;
  const values = prepared.filter((value, view) => value && view >= lowest);
  return lowest < 0 ? [null, ...values] : values;
}

const canCommit = ({ committed, run }: Bank, rules: RunRules): boolean =>
  rules.commitsInEachRun || committed === 0 || has(committed, run);

/** Yields every way in which the next view can end, or a violation. */
function* outcomes(state: State, { runs }: RunBounds, rules: RunRules): Iterable<State | string> {
  const view = state.prepared.length;
  for (const required of justified(state))
    for (const value of required ? [required] : range(runs).map((run) => ({ view, run })))
      for (const progress of PROGRESS) {
        const after = outcome(state, value, progress, rules);
        if (after) yield after;
      }
}

/** Returns the result of a view in which each bank gets this far, or null if the rules do not allow that. */
function outcome(state: State, value: Value, progress: number[], rules: RunRules): State | string | null {
  const view = state.prepared.length;
  const isFresh = value.view === view;
  const mayVote = (bank: Bank): boolean => {
    if (!isFresh) return rules.finishesEarlierRuns || bank.run <= value.run;
    return bank.run === value.run || (!rules.attestsOwnRunOnly && has(bank.committed, value.run));
  };
  const reaching = (step: number): Bank[] => state.banks.filter((_, i) => progress[i]! >= step);
  if (!reaching(VOTES).every(mayVote)) return null;
  if (isFresh && !reaching(COMMITS).every((bank) => canCommit(bank, rules))) return null;
  const isPrepared = reaching(VOTES).length >= HONEST_QUORUM;
  if (!isPrepared && reaching(LOCKS).length > 0) return null;
  // The leader lists every bank that sent a commitment as an input, as far as the attesters let it.
  const isInput = (bank: Bank, step: number): boolean =>
    step >= VOTES || (step === COMMITS && (bank.run === value.run || !rules.checksRunsOfInputs));
  if (isFresh && isPrepared) {
    const left = state.banks.filter((bank) => Math.max(bank.run, highest(bank.committed)) > value.run);
    if (left.length >= HONEST_QUORUM) return STALE;
    if (
      state.banks.some(
        (bank, i) => progress[i] === COMMITS && isInput(bank, COMMITS) && bank.run !== value.run,
      )
    )
      return MIXED;
  }
  const isDecided = reaching(LOCKS).length >= HONEST_QUORUM;
  if (isDecided && state.decided && state.decided.view !== value.view) return FORK;
  const banks = state.banks.map((bank, i) => {
    const step = progress[i]!;
    if (step === ABSENT) return bank;
    return {
      ...bank,
      committed: bank.committed | (canCommit(bank, rules) ? 1 << bank.run : 0),
      voted: bank.voted | (rules.keeps === 'voted' && step >= VOTES ? 1 << value.run : 0),
      inputIn: bank.inputIn | (isFresh && isPrepared && isInput(bank, step) ? 1 << view : 0),
      lock: step === LOCKS ? view : bank.lock,
    };
  });
  const prepared = [...state.prepared, isPrepared ? value : null];
  return { banks, prepared, decided: isDecided ? value : state.decided };
}

/**
 * Checks that the epoch can still end: the honest banks move to the last run, and one of them leads a view
 * in which the Byzantine bank contributes only a timeout of its choice.
 */
function violationIn(state: State, { runs }: RunBounds, rules: RunRules): string | null {
  const banks = state.banks.map((bank) => moved(bank, runs - 1, rules));
  for (const value of justified({ ...state, banks })) {
    if (!value && !banks.every((bank) => canCommit(bank, rules))) return STUCK;
    if (!value) continue;
    if (!rules.finishesEarlierRuns && value.run < runs - 1) return STUCK;
    if (banks.some((bank) => has(bank.inputIn, value.view) && !has(bank.stored, value.run))) return LOST;
  }
  return null;
}
