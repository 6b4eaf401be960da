/**
 * A linearizability checker: the search of Wing and Gong (1993) with the memoization of Lowe (2017), as in
 * Porcupine. Its verdict depends only on what callers saw.
 */

/** One call in a history. Times are positions in one real-time order. */
export interface Call<I, O> {
  readonly input: I;
  /** The output that the caller saw, or undefined if the call took effect but nobody saw its output. */
  readonly output: O | undefined;
  readonly invokedAt: number;
  /** The time by which the call had taken effect. */
  readonly returnedAt: number;
}

/** A sequential specification. States and outputs are text, so that they can be compared and remembered. */
export interface SequentialModel<I> {
  readonly initial: string;
  step(state: string, input: I): { readonly state: string; readonly output: string };
  /** Returns whether a call with this output leaves every state unchanged. */
  isReadOnly(input: I, output: string): boolean;
}

/** The most configurations that a search visits. The problem is NP-complete, so it needs a limit. */
const MAX_CONFIGURATIONS = 100_000;

/**
 * Returns whether the calls can be put into one order that respects real time and in which the model gives
 * every output that was seen.
 * @param history the calls, in the order in which to try them. That affects only the length of the search.
 * @throws if the search exceeds its limit
 */
export function isLinearizable<I>(model: SequentialModel<I>, history: readonly Call<I, string>[]): boolean {
  const calls = history.map((call, i) => ({ ...call, bit: 1n << BigInt(i) }));
  const visited = new Set<string>();

  function search(placed: bigint, state: string): boolean {
    const configuration = `${placed.toString(32)}/${state}`;
    if (visited.has(configuration)) return false;
    if (visited.add(configuration).size > MAX_CONFIGURATIONS)
      throw new Error('the history is too hard to check');
    const remaining = calls.filter(({ bit }) => (placed & bit) === 0n);
    if (remaining.length === 0) return true;
    const firstReturn = Math.min(...remaining.map(({ returnedAt }) => returnedAt));
    const moves = [];
    for (const { input, output, invokedAt, bit } of remaining) {
      // A call cannot precede one that returned before it was invoked.
      if (invokedAt > firstReturn) continue;
      const next = model.step(state, input);
      if (output !== undefined && output !== next.output) continue;
      // Placing a read as early as possible rules out no order of the other calls.
      if (output !== undefined && model.isReadOnly(input, output)) return search(placed | bit, state);
      moves.push({ bit, state: next.state });
    }
    return moves.some((move) => search(placed | move.bit, move.state));
  }

  return search(0n, model.initial);
}
