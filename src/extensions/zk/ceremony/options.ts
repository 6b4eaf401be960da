// This file is separate so that the public declarations need no types of Node.js.

/** The options of every ceremony operation. */
export interface CeremonyOptions {
  /** The folder that is passed from bank to bank. Its contents are public and untrusted. */
  readonly folder: string;
  /** Called with a short description of the current activity. */
  readonly progress?: (doing: string) => void;
  /** Aborts the operation, which rejects with `ZK_ABORTED` and leaves the folder unchanged. */
  readonly signal?: AbortSignal;
}
