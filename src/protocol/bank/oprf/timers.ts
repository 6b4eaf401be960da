/** The timer that decides when an OPRF client ticks. The node and the simulator run the same one. */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { OprfClient } from './client.js';
import type { OprfEffect } from './effects.js';
import { OPRF_BATCH_SIZE } from './messages.js';

/** Returns the default time after which a client considers a server silent, in milliseconds. */
export const defaultPatienceMs = ({ parameters }: Manifest): number =>
  Math.max(30_000, 10 * parameters.delta);

/** The options of an {@link OprfRetryTimer}. */
interface OprfRetryOptions {
  readonly manifest: Manifest;
  readonly patienceMs: number;
  /** Asks the host to call `expire` after so many milliseconds, in place of an earlier such request. */
  readonly setTimer: (after: number) => void;
}

/** Makes a client that completes no batch tick with exponential backoff, up to a third of `patienceMs`. */
export class OprfRetryTimer {
  /** The time since a batch was last completed. */
  quietMs = 0;
  /** The part of `quietMs` during which n − f servers replied without granting the request. */
  refusedMs = 0;
  #total = 0;
  #pauseMs = 0;

  constructor(
    private readonly client: OprfClient,
    private readonly options: OprfRetryOptions,
  ) {}

  /** Starts the backoff from its beginning, for a request of `total` evaluations. */
  start(total: number): void {
    this.#total = total;
    this.quietMs = 0;
    this.refusedMs = 0;
    this.#schedule();
  }

  /** Restarts the backoff, because the client has completed a batch. */
  onProgress(): void {
    this.start(this.#total);
  }

  /** @param isWorking whether a job of the client is running, in which case the delay is not the servers' */
  expire(isWorking: boolean): OprfEffect[] {
    const { faults } = this.options.manifest;
    const waitedMs = this.#pauseMs;
    if (!isWorking) {
      const hasQuorumReplied = this.quietMs > 0 && this.client.status.silent.length <= faults;
      this.refusedMs = hasQuorumReplied ? this.refusedMs + waitedMs : 0;
      this.quietMs += waitedMs;
    }
    this.#schedule();
    return isWorking ? [] : this.client.tick(waitedMs);
  }

  #schedule(): void {
    const { manifest, patienceMs, setTimer } = this.options;
    const roundTrip = 2 * manifest.parameters.delta;
    // Full batches queue for seconds at busy servers, and a retry sends each of them to every server.
    const leastPause = this.#total < OPRF_BATCH_SIZE ? roundTrip : patienceMs / 3;
    this.#pauseMs = Math.min(Math.max(leastPause, this.quietMs), patienceMs / 3);
    setTimer(this.#pauseMs);
  }
}
