/** Checksums of the details of bank statements that reach no record. They never leave the process. */
export interface StatementDetails {
  readonly format: string;
  /**
   * The sums of the details, by a checksum of their entry or statement. Files are compared only in the scopes
   * that both have. The scope `format` lists every entry and statement, and others may omit a sum of 0.
   */
  readonly sumsByScope: ReadonlyMap<string, ReadonlyMap<number, number>>;
  /** The sum of each kind of detail in the whole file, by its name. */
  readonly sumByName: ReadonlyMap<string, number>;
}

/** Returns the scope of an optional element, which a file has only if it writes that element somewhere. */
export const scopeOfElement = (format: string, name: string): string => `${format} ${name}`;

/** Returns the number of a file's entries and statements that another file has with other details. */
export function countDisputedDetails(
  own: StatementDetails | undefined,
  all: readonly (StatementDetails | undefined)[],
): number {
  const disputed = new Set<number>();
  for (const peer of all) {
    if (!own || !peer || peer === own) continue;
    const isInBoth = (entry: number): boolean =>
      [own, peer].every(({ format, sumsByScope }) => sumsByScope.get(format)!.has(entry));
    for (const [scope, sums] of own.sumsByScope) {
      const theirs = peer.sumsByScope.get(scope);
      for (const entry of theirs ? [...sums.keys(), ...theirs.keys()] : []) {
        if ((sums.get(entry) ?? 0) !== (theirs!.get(entry) ?? 0) && isInBoth(entry)) disputed.add(entry);
      }
    }
  }
  return disputed.size;
}
