/** The number of states visited, and the first violation, or null if there is none. */
export interface Search<Violation> {
  readonly states: number;
  readonly found: Violation | null;
}

/**
 * Visits every state that `successors` reaches, until it yields a violation instead of a state.
 * @param keyOf returns a different value for each state
 */
export function breadthFirst<State extends object, Violation extends string>(
  initial: State,
  successors: (state: State) => Iterable<State | Violation>,
  keyOf: (state: State) => string | number = JSON.stringify,
): Search<Violation> {
  const seen = new Set([keyOf(initial)]);
  const queue = [initial];
  for (const state of queue)
    for (const next of successors(state)) {
      if (typeof next === 'string') return { states: seen.size, found: next };
      const name = keyOf(next);
      if (seen.has(name)) continue;
      seen.add(name);
      queue.push(next);
    }
  return { states: seen.size, found: null };
}
