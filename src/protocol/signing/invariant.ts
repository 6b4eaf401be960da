/**
 * States what holds here whatever peers send, at the price of a comparison. Where it does not hold the program is wrong, and no
 * peer is: the error is none that `Bank.step` reports as a refused message. It reaches the host, in a simulation as in
 * production, and nothing of the step is logged or sent.
 */
export function invariant(holds: boolean, what: string): asserts holds {
  if (!holds) throw new Error(`invariant broken: ${what}`);
}
