import type { Manifest } from '../../consortium/manifest/manifest.js';
import { ConcordatError } from '../../errors/error.js';
import type { FileSystem } from '../../host/storage/file-system.js';
import type { OprfEvent } from '../../protocol/bank/oprf/participant.js';

/** The OPRF settings that a node needs under the `private` profile. */
export interface OprfOptions {
  /**
   * The bank's 32-byte share of the OPRF key under this manifest; it is copied. Pass null if it is lost, and
   * the bank answers no requests.
   */
  readonly share: Uint8Array | null;
  /**
   * The folder for the files `counts` (the evaluations granted to each bank) and `witnesses` (the OPRF
   * elements obtained). It must be **the same under every manifest** of this bank, and not a store's
   * directory.
   */
  readonly directory: string;
  /**
   * The maximum number of threads for OPRF arithmetic; the number of cores by default. With 0, the arithmetic
   * blocks the main thread.
   */
  readonly threads?: number | undefined;
  /** The milliseconds that another bank may take for each evaluation; 5n by default. */
  readonly evaluationMs?: number | undefined;
  /** Receives OPRF events. If it throws, the node stops. */
  readonly onEvent?: (event: NodeOprfEvent) => void;
}

/** An event of a node's OPRF client or server, or of their files. */
export type NodeOprfEvent =
  | OprfEvent
  /** This server's counts are damaged, so it has started with full buckets. */
  | { readonly type: 'counts-lost' }
  /** Only `kept` of the stored elements are usable. The others are requested again. */
  | { readonly type: 'cache-dropped'; readonly reason: 'damaged' | 'other-key'; readonly kept: number };

/** The place of a bank's OPRF files. */
export interface OprfLocation {
  readonly fs: FileSystem;
  readonly directory: string;
  /** The bank's name. */
  readonly name: string;
  readonly manifest: Manifest;
}

/** An error of a node's OPRF host. Its files throw `LogError`, and its state machines `OprfProtocolError`. */
export interface OprfHostError {
  /**
   * The kind of failure.
   * - `OPRF_MISCONFIGURED`: the options or records do not fit the manifest.
   * - `OPRF_UNAVAILABLE`: the budget is used up, no quorum has answered in time, or other requests are
   *   running.
   * - `OPRF_THREAD_FAILED`: a worker thread died, which stops the node.
   */
  readonly code: 'OPRF_MISCONFIGURED' | 'OPRF_UNAVAILABLE' | 'OPRF_THREAD_FAILED';
  /** A human-readable explanation. */
  readonly reason: string;
}

/** Creates an {@link OprfHostError}. */
export const oprfHostError = (code: OprfHostError['code'], reason: string): ConcordatError<OprfHostError> =>
  new ConcordatError<OprfHostError>({ code, reason }, `OPRF: ${reason}`);
