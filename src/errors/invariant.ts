/**
 * Asserts a cheap condition that no peer can make false, so a failure is a bug in this program. The error is
 * untyped on purpose: `Bank.step` does not report it as a refused message but lets it reach the host, and
 * nothing of that step is logged or sent.
 */
export function invariant(holds: boolean, what: string): asserts holds {
  if (!holds) throw new Error(`invariant broken: ${what}`);
}
