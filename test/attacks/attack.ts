// Scripted attacks run real banks, clients or servers outside the simulator. The ordinary tests run them on the sources as they are, and the mutation tests on mutated sources.

/** Runs an attack, and returns one message for each rule that it broke. Most attacks ignore the seed. */
export type Attack = (seed?: number) => readonly string[];

/** Attacks by their titles. */
export type Attacks = Readonly<Record<string, Attack>>;

/** Returns a function that calls `create` on its first use, and then returns the same value. */
export function once<T>(create: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= create());
}

/** Throws a violation unless a condition holds. */
export function ensure(holds: unknown, violation: string): void {
  if (!holds) throw new Error(violation);
}

/**
 * Returns the attack with this title, or else the one whose title begins so.
 * @throws if there is not exactly one, because a mutation would otherwise run an attack that was added later
 */
export function attackTitled<T>(attacks: Readonly<Record<string, T>>, title: string): T {
  const matches = title in attacks ? [title] : Object.keys(attacks).filter((each) => each.startsWith(title));
  if (matches.length !== 1) throw new Error(`${matches.length} attacks start with "${title}"`);
  return attacks[matches[0]!]!;
}
