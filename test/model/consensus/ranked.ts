import type { Slot } from '../../../src/consortium/signing/slot.js';
import type { BankState } from './bank-machine.js';
import type { Call } from './call.js';
import { EMPTY_PAST, type Past } from './certificates.js';
import type { Move, State, World } from './world.js';

/**
 * The banks' states between two ranks, with a summary of the earlier votes that have been dropped from their
 * logs.
 */
export interface LayerState {
  readonly past: Past;
  readonly state: State;
}

export interface RankedResult {
  /** The number of states visited, over all ranks. */
  readonly states: number;
  /** The states after the last rank. */
  readonly last: readonly LayerState[];
  /** The violation that was found, or null. */
  readonly reason: string | null;
}

/**
 * Visits every state that is reachable with all rules in place, using a partial-order reduction. Steps are
 * sorted into ranks: the prepare votes of a slot, then its commit votes, and so on slot by slot, with a
 * view's timeouts after its last slot. In each rank, every bank makes one of its possible moves or none.
 *
 * Any run can be sorted this way. A bank signs in the order of ranks, because the rules refuse anything
 * lower. It is only shown certificates of lower ranks, and no bank's step disables another's. The rules read
 * nothing of earlier ranks except the lock, so only the lock stays in the log. consensus.slow.test.ts checks both
 * claims: against a search of every order of steps, and by calling the rules with the whole log and with the
 * lock alone.
 *
 * @param visit is called for every state between ranks, with the view
 */
export function exploreRanked(
  world: World,
  visit?: (layerState: LayerState, view: number) => void,
): RankedResult {
  let layer: readonly LayerState[] = [{ past: EMPTY_PAST, state: world.initial }];
  let states = 1;
  for (const slot of world.space.slots) {
    for (const rank of ranksOf(world, slot)) {
      const next = new Map<string, LayerState>();
      for (const layerState of layer) expand(world, layerState, rank, next);
      layer = [...next.values()];
      states += layer.length;
      for (const layerState of layer) {
        const reason = world.violation(world.signed(layerState.state, layerState.past));
        if (reason) return { states, last: layer, reason };
        visit?.(layerState, slot.view);
      }
    }
  }
  return { states, last: layer, reason: null };
}

/** One rank: the moves that banks may make in it, and the part of the state that is kept afterwards. */
interface Rank {
  moves(layerState: LayerState): readonly Move[];
  after(layerState: LayerState): LayerState;
}

function ranksOf(world: World, slot: Slot): Rank[] {
  const signed = ({ state, past }: LayerState) => world.signed(state, past);
  const same = (layerState: LayerState): LayerState => layerState;
  const alone = (calls: readonly Call[]): Move[] => calls.map((call) => [call]);
  const folded = (layerState: LayerState, justification: Past['justification']): LayerState => {
    const { prepared, decided } = signed(layerState);
    return { past: { prepared, decided, justification }, state: locksOnly(world, layerState.state) };
  };
  const ranks: Rank[] = [
    { moves: (layerState) => alone(world.prepares(signed(layerState), slot)), after: same },
    {
      moves: (layerState) => alone(world.commits(signed(layerState), slot)),
      after: (layerState) => folded(layerState, layerState.past.justification),
    },
  ];
  const { view, index } = slot;
  if (index < world.space.bounds.slots - 1) return ranks;
  return [
    ...ranks,
    {
      moves: (layerState) => timeouts(world, layerState, view),
      after: (layerState) => folded(layerState, { view, values: signed(layerState).timeoutValues(view) }),
    },
  ];
}

/** Returns the moves that time out of a view, either directly or just after learning of a certificate. */
function timeouts(world: World, { state, past }: LayerState, view: number): Move[] {
  const signed = world.signed(state, past);
  const timeout = world.timeout(view);
  const holds = world.space.slots.flatMap((slot) => world.holds(signed, slot));
  return [[timeout], ...holds.map((hold) => [hold, timeout])];
}

function locksOnly(world: World, state: State): State {
  const ids = world.banks(state).map(({ log }) => world.machine.fromLog(log.filter(isLock)).id);
  return ids.sort((a, b) => a - b);
}

const isLock = ({ type }: BankState['log'][number]): boolean => type === 'locked';

/**
 * Adds every combination of the banks' moves in a rank to `into`. Each bank moves once or not at all, and
 * banks in equal states are interchangeable.
 */
function expand(world: World, { past, state }: LayerState, rank: Rank, into: Map<string, LayerState>): void {
  const moves = rank.moves({ past, state });
  const options = new Map<number, readonly number[]>();
  for (const id of state)
    if (!options.has(id)) options.set(id, outcomes(world, world.machine.get(id), moves));
  const chosen: number[] = [];
  const choose = (place: number, from: number): void => {
    if (place === state.length) {
      const layerState = rank.after({ past, state: chosen.toSorted((a, b) => a - b) });
      into.set(keyOf(layerState), layerState);
      return;
    }
    const of = options.get(state[place]!)!;
    for (let i = from; i < of.length; i++) {
      chosen.push(of[i]!);
      choose(place + 1, state[place + 1] === state[place] ? i : 0);
      chosen.pop();
    }
  };
  choose(0, 0);
}

function keyOf({ past, state }: LayerState): string {
  const { prepared, decided, justification } = past;
  return `${state.join()}/${prepared}/${decided}/${JSON.stringify(justification)}`;
}

function outcomes(world: World, bankState: BankState, moves: readonly Move[]): number[] {
  const found = new Set([bankState.id]);
  for (const move of moves) {
    const next = world.applyMove(bankState, move);
    if (next) found.add(next.id);
  }
  return [...found];
}
