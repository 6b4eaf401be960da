import type { LinearContext } from '../../../src/extensions/replication/core/linear/context.js';
import { ViewSynchronizer } from '../../../src/extensions/replication/core/linear/view-synchronizer.js';

/**
 * One honest replica: its view, and the highest wish that it has received from itself, the next two replicas
 * and the Byzantine one, in that order.
 */
interface ReplicaState {
  readonly wishes: readonly number[];
  readonly view: number;
}

/**
 * Explores every run of three honest replicas with the real `ViewSynchronizer`, and one Byzantine replica, up
 * to view `last`. Any timer may expire at any time, any wish up to the latest may arrive at any time, and the
 * Byzantine replica may send anything.
 *
 * @param rules the values of f and the quorum that the replicas use
 * @returns the number of states, and the violation: `unprovoked` for a wish that no honest timer called for,
 * or `apart` for replicas that stay in different views after receiving each other's wishes
 */
export function exploreWishes(
  last: number,
  rules = { faults: 1, quorum: 3 },
): { states: number; broken: 'unprovoked' | 'apart' | null } {
  const context = {
    self: 0,
    voters: { ...rules, keys: [0, 1, 2, 3] },
    write() {},
  } as unknown as LinearContext;
  const locals: ReplicaState[] = [{ wishes: [0, 0, 0, 0], view: 0 }];
  const moves = new Map<number, number>();
  const receive = (id: number, from: number, wish: number): number => {
    const move = (id * 4 + from) * (last + 1) + wish;
    if (moves.has(move)) return moves.get(move)!;
    const { wishes, view } = locals[id]!;
    const views = new ViewSynchronizer(context);
    views.restore({ type: 'view', view, wish: wishes[0]! });
    for (const [each, earlier] of wishes.entries()) views.onWish(each, earlier);
    views.onWish(from, wish);
    const next = {
      wishes: wishes.with(from, Math.max(wish, wishes[from]!)).with(0, views.wish),
      view: views.view,
    };
    const known = locals.findIndex(
      (each) => each.view === next.view && `${each.wishes}` === `${next.wishes}`,
    );
    moves.set(move, known < 0 ? locals.push(next) - 1 : known);
    return moves.get(move)!;
  };
  const wishOf = (state: readonly number[], i: number): number => locals[state[i % 3]!]!.wishes[0]!;
  const settled = (state: readonly number[]): readonly number[] => {
    const next = state.map((id, i) => receive(receive(id, 1, wishOf(state, i + 1)), 2, wishOf(state, i + 2)));
    return next.every((id, i) => id === state[i]) ? state : settled(next);
  };
  const seen = new Map<number, readonly number[]>([[0, [0, 0, 0]]]);
  const visit = (state: readonly number[]) =>
    seen.set(
      state.reduce((key, id) => key * 2 ** 16 + id),
      state,
    );
  for (const state of seen.values()) {
    if (new Set(settled(state).map((id) => locals[id]!.view)).size > 1)
      return { states: seen.size, broken: 'apart' };
    const highest = Math.max(...state.map((_, i) => wishOf(state, i)));
    for (const [i, id] of state.entries()) {
      if (locals[id]!.view < last) visit(state.with(i, receive(id, 0, locals[id]!.view + 1)));
      for (const from of [1, 2, 3])
        for (
          let wish = from === 3 ? last : wishOf(state, i + from);
          wish > locals[id]!.wishes[from]!;
          wish--
        ) {
          const next = state.with(i, receive(id, from, wish));
          if (wishOf(next, i) > highest) return { states: seen.size, broken: 'unprovoked' };
          visit(next);
        }
    }
  }
  return { states: seen.size, broken: null };
}
