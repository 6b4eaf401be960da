/** The number of states visited, and the first violation, or null if there is none. */
export interface Search<Violation> {
  readonly states: number;
  readonly found: Violation | null;
}

/** Visits every state that `successors` reaches, until it yields a violation instead of a state. */
export function breadthFirst<State extends object, Violation extends string>(
  initial: State,
  successors: (state: State) => Iterable<State | Violation>,
): Search<Violation> {
  const seen = new Set([JSON.stringify(initial)]);
  const queue = [initial];
  for (const state of queue)
    for (const next of successors(state)) {
      if (typeof next === 'string') return { states: seen.size, found: next };
      const name = JSON.stringify(next);
      if (seen.has(name)) continue;
      seen.add(name);
      queue.push(next);
    }
  return { states: seen.size, found: null };
}
