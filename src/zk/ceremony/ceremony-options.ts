/** What every part of a ceremony takes. */
export interface CeremonyOptions {
  /** The folder that goes from bank to bank. Nothing in it is secret, and nothing in it is trusted. */
  readonly folder: string;
  /** Told, in words, what is being done. */
  readonly progress?: (doing: string) => void;
  /** Stops the work, which rejects with `ZK_ABORTED`; the folder stays as it was. */
  readonly signal?: AbortSignal;
}
