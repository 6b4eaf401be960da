import type { LinearContext } from '../../../src/replication/linear/context.js';
import { ViewSynchronizer } from '../../../src/replication/linear/view-synchronizer.js';

/** What one honest replica has heard, from itself first, then from the two after it, then from the Byzantine replica; and where that took it. */
interface Local {
  readonly heard: readonly number[];
  readonly view: number;
}

/**
 * Every run of the real `ViewSynchronizer` of three honest replicas and a Byzantine one, up to view `last`. Any replica's timer may run out at any time, any
 * wish up to the latest may arrive at any time, and the Byzantine replica tells anybody anything.
 * @param rules f and the quorum, as the replicas take them
 * @returns the states seen, and what is broken: `unprovoked`, a wish for a view that no honest timer called for; `apart`, replicas that stay
 * in different views once they have heard each other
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
  const locals: Local[] = [{ heard: [0, 0, 0, 0], view: 0 }];
  const moves = new Map<number, number>();
  const hear = (id: number, from: number, wish: number): number => {
    const move = (id * 4 + from) * (last + 1) + wish;
    if (moves.has(move)) return moves.get(move)!;
    const [{ heard, view }, views] = [locals[id]!, new ViewSynchronizer(context)];
    views.restore({ type: 'view', view, wish: heard[0]! });
    for (const [each, earlier] of heard.entries()) views.onWish(each, earlier);
    views.onWish(from, wish);
    const next = {
      heard: heard.with(from, Math.max(wish, heard[from]!)).with(0, views.wish),
      view: views.view,
    };
    const known = locals.findIndex((each) => each.view === next.view && `${each.heard}` === `${next.heard}`);
    moves.set(move, known < 0 ? locals.push(next) - 1 : known);
    return moves.get(move)!;
  };
  const wishOf = (state: readonly number[], i: number): number => locals[state[i % 3]!]!.heard[0]!;
  const settled = (state: readonly number[]): readonly number[] => {
    const next = state.map((id, i) => hear(hear(id, 1, wishOf(state, i + 1)), 2, wishOf(state, i + 2)));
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
      if (locals[id]!.view < last) visit(state.with(i, hear(id, 0, locals[id]!.view + 1)));
      for (const from of [1, 2, 3])
        for (
          let wish = from === 3 ? last : wishOf(state, i + from);
          wish > locals[id]!.heard[from]!;
          wish--
        ) {
          const next = state.with(i, hear(id, from, wish));
          if (wishOf(next, i) > highest) return { states: seen.size, broken: 'unprovoked' };
          visit(next);
        }
    }
  }
  return { states: seen.size, broken: null };
}
