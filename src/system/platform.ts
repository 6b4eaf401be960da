/**
 * The boundary between a node and the computer that it runs on. Everything that a node cannot compute for
 * itself is a facility: files, SQLite, clocks, timers and randomness. Its code reaches them only through
 * {@link facility}, so `concordat/testing` can run the same code on simulated computers, in an order that a
 * seed decides. FoundationDB and madsim test in this way.
 *
 * A process that never creates a test consortium always gets the real facilities. In one that does, only the
 * code that a simulated computer has started gets the substitutes.
 */

/** Returns the implementation of a facility on the computer that the calling code runs on. */
export type Facility<T> = () => T;

/** The implementations that one simulated computer has in place of the real ones. */
export type Substitutes = ReadonlyMap<Facility<unknown>, unknown>;

let currentSubstitutes = (): Substitutes | undefined => undefined;

/** Declares a facility, with its real implementation. */
export function facility<T>(real: T): Facility<T> {
  const current = (): T => (currentSubstitutes()?.get(current) as T | undefined) ?? real;
  return current;
}

/** Installs the function that tells which simulated computer, if any, the calling code runs on. */
export function findSubstitutesWith(find: typeof currentSubstitutes): void {
  currentSubstitutes = find;
}
