// The shapes of the data from which `npm run docs:generate` writes docs/generated/checks.md.
// checks.test.ts fails if the data names a file, declaration, test or mutation that does not exist.

/** Names by the file that contains them. Paths are relative to the project's directory. */
export type NamesByFile = Readonly<Record<string, readonly string[]>>;

/** A rule of the protocol, with the code that enforces it and the tests that fail without it. */
interface TestedRule {
  readonly rule: string;
  /** Declarations, written as `name` or `Class.member`. */
  readonly code: NamesByFile;
  /** Parts of test titles. An empty list stands for the whole file. */
  readonly tests: NamesByFile;
}

/** A check on which a guarantee rests. */
export interface Check extends TestedRule {
  /** The attack that would succeed without the check. */
  readonly attack: string;
  /** The names of the mutation tests that remove the check. */
  readonly mutations: readonly string[];
}

/** A check that only repeats the effect of another. */
export interface RedundantCheck extends TestedRule {
  /** The reason why the guarantee holds without the check. */
  readonly coveredBy: string;
}

/** A limit on a resource that peers can consume. */
export interface Bound {
  readonly resource: string;
  readonly bound: string;
  readonly code: NamesByFile;
}

/** A value that is derived from a key and a context. */
export interface Derivation {
  readonly value: string;
  readonly key: string;
  readonly context: string;
}

/** A cryptographic construction that does not come from a library. */
export interface Construction {
  readonly name: string;
  /** Source files or folders. */
  readonly files: readonly string[];
  readonly testedAgainst: string;
  /** Test files or folders. */
  readonly tests: readonly string[];
}
