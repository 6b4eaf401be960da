// The files and servers that some examples in docstrings take for granted.

/** The surroundings of a running example. */
export interface Surroundings {
  /** Further environment variables of the example's process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Stops what the fixture has started. */
  stop?(): Promise<void>;
}

/** Prepares the surroundings of the examples in one source file. */
export interface Fixture {
  /** The optional software that this machine lacks, if any. The example is then reported as skipped. */
  readonly lacks?: string | undefined;
  /** Fills the example's empty working directory, and starts its servers. */
  start(directory: string): Promise<Surroundings>;
}

/** The fixtures, by the source file of the example. */
export const FIXTURES: Readonly<Record<string, Fixture>> = {};
