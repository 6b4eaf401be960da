import type { BankState } from './bank-machine.js';
import type { Certificates } from './certificates.js';
import type { Move, State, World } from './world.js';

/** One step of a run: an honest bank, given by its index in the previous state, and its move. */
export interface Step {
  readonly place: number;
  readonly move: Move;
}

export interface SearchResult {
  /** The number of states found, including the initial one. */
  readonly states: number;
  /** The number of different states of a single bank. */
  readonly bankStates: number;
  /** A run that violates the property, with the reason, or null if there is none. */
  readonly found: { readonly steps: readonly Step[]; readonly reason: string } | null;
}

/** Roughly the number of entries that a Set can hold in V8. */
const MAX_STATES = 16_000_000;

/**
 * The weight of the distance to a violation against the steps taken. The run found need not be shortest: see
 * `shortenRun`.
 */
const DISTANCE_WEIGHT = 2;

/**
 * Visits every reachable state, in every order of steps, until it finds a violation. This is a weighted A*
 * search: states that look closest to a violation come first.
 *
 * @param visit is called for every state
 * @throws RangeError if the states do not fit in memory
 */
export function explore(world: World, visit?: (state: State) => void): SearchResult {
  const parents = new Map<string, { readonly from: string; readonly step: Step; readonly steps: number }>();
  const queues: { readonly key: string; readonly steps: number }[][] = [];
  const done = new Set<string>();
  let cheapest = 0;
  const add = (key: string, steps: number, state: State): void => {
    const place = steps + DISTANCE_WEIGHT * world.distance(state);
    queues[place] ??= [];
    queues[place].push({ key, steps });
    cheapest = Math.min(cheapest, place);
  };
  const root = encodeState(world.initial);
  add(root, 0, world.initial);
  while (cheapest < queues.length) {
    const next = queues[cheapest]?.pop();
    if (!next) {
      cheapest++;
      continue;
    }
    const { key, steps } = next;
    if (done.has(key)) continue;
    done.add(key);
    if (done.size > MAX_STATES) throw new RangeError('too many states');
    const state = decodeState(key);
    const signed = world.signed(state);
    const reason = world.violation(signed);
    if (reason)
      return { states: done.size, bankStates: world.machine.size, found: { steps: pathTo(key), reason } };
    visit?.(state);
    for (const [step, to] of successors(world, state, signed)) {
      const name = encodeState(to);
      if (done.has(name)) continue;
      if (world.removal && steps + 1 < (parents.get(name)?.steps ?? Number.POSITIVE_INFINITY))
        parents.set(name, { from: key, step, steps: steps + 1 });
      add(name, steps + 1, to);
    }
  }
  return { states: done.size, bankStates: world.machine.size, found: null };

  function pathTo(end: string): Step[] {
    const run: Step[] = [];
    for (let at = parents.get(end); at; at = parents.get(at.from)) run.unshift(at.step);
    return run;
  }
}

function* successors(world: World, state: State, signed: Certificates): Iterable<readonly [Step, State]> {
  const moves = world.moves(signed);
  for (const [place, id] of state.entries()) {
    if (place > 0 && state[place - 1] === id) continue;
    const bankState = world.machine.get(id);
    for (const move of moves) {
      const next = world.applyMove(bankState, move);
      if (next) yield [{ place, move }, withBankState(state, place, next)];
    }
  }
}

/** Returns the state after one bank's step. */
export function withBankState(state: State, place: number, next: BankState): State {
  const ids = state.slice();
  ids[place] = next.id;
  return ids.sort((a, b) => a - b);
}

const encodeState = (state: State): string =>
  String.fromCharCode(...state.flatMap((id) => [id >>> 15, id & 0x7fff]));

function decodeState(key: string): State {
  return Array.from(
    { length: key.length / 2 },
    (_, i) => (key.charCodeAt(2 * i) << 15) | key.charCodeAt(2 * i + 1),
  );
}
