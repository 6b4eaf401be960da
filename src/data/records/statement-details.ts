/** Checksums of the details of bank statements that reach no record. They never leave the process. */
export interface StatementDetails {
  readonly format: string;
  /**
   * The sums of the details, by a checksum of their entry or statement. Only sums of one scope, such as a
   * format, can be compared.
   */
  readonly sumsByScope: ReadonlyMap<string, ReadonlyMap<number, number>>;
  /** The sum of each kind of detail in the whole file, by its name. */
  readonly sumByName: ReadonlyMap<string, number>;
}

/** Returns the number of a file's entries and statements that another file has with other details. */
export function countDisputedDetails(
  own: StatementDetails | undefined,
  all: readonly (StatementDetails | undefined)[],
): number {
  const disputed = new Set<number>();
  for (const [scope, sums] of own?.sumsByScope ?? []) {
    const peers = all.flatMap((other) => (other !== own && other?.sumsByScope.get(scope)) || []);
    for (const [entry, sum] of sums) {
      if (peers.some((theirs) => (theirs.get(entry) ?? sum) !== sum)) disputed.add(entry);
    }
  }
  return disputed.size;
}
