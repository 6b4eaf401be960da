/** The timers that decide when an OPRF client or server ticks. The node and the simulator run the same ones. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { OprfClient } from './client.js';
import type { OprfEffect } from './effects.js';
import { OPRF_BATCH_SIZE } from './messages.js';
import type { OprfServer } from './server.js';

/** The first pause between ticks while the server refuses a bank, in Δ. It doubles, because a refusal can last for days. */
const FIRST_TICK = 4;
/** The longest pause between a server's ticks, in Δ. */
const LAST_TICK = 64;
/**
 * The longest pause between retries while the budget is exhausted, in units of `patienceMs`. The client
 * retries before the announced renewal, because a server's clock may be corrected or a server repaired.
 */
const MAX_PAUSE = 10;

/** Asks the host to call `expire` after so many milliseconds, in place of an earlier such request. */
type SetTimer = (after: number) => void;

/** Returns the default time after which a client considers a server silent, in milliseconds. */
export const defaultPatienceMs = ({ parameters }: Manifest): number =>
  Math.max(30_000, 10 * parameters.delta);

/** Makes a server poll for lost announcements for as long as it refuses a bank. */
export class OprfPollTimer {
  /** The running pause in Δ, or 0 if there is none. */
  #pause = 0;

  constructor(
    private readonly manifest: Manifest,
    private readonly setTimer: SetTimer,
  ) {}

  /** Starts the timer if the server has begun to refuse. */
  onStep(server: OprfServer): void {
    if (this.#pause === 0) this.#schedule(server, FIRST_TICK);
  }

  expire(server: OprfServer): OprfEffect[] {
    const effects = server.tick();
    this.#schedule(server, Math.min(2 * this.#pause, LAST_TICK));
    return effects;
  }

  #schedule({ isRefusing }: OprfServer, pause: number): void {
    this.#pause = isRefusing ? pause : 0;
    if (isRefusing) this.setTimer(pause * this.manifest.parameters.delta);
  }
}

/** The options of an {@link OprfRetryTimer}. */
interface OprfRetryOptions {
  readonly manifest: Manifest;
  readonly patienceMs: number;
  readonly now: () => number;
  readonly setTimer: SetTimer;
}

/** Makes a client repeat its requests with exponential backoff or, if the budget is exhausted, at its renewal. */
export class OprfRetryTimer {
  /** The time since a batch was last completed. */
  quietMs = 0;
  /** The part of `quietMs` during which n − f servers replied without granting the request. */
  refusedMs = 0;
  #total = 0;
  #pauseMs = 0;
  /** Whether the timer was set for an exhausted budget. */
  isPaused = false;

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

  /** Ends the long pause if a message has brought tokens, so that a request that is lost now is repeated soon. */
  onMessage(): void {
    if (this.isPaused && this.client.status.state === 'asking') this.#schedule();
  }

  /** Restarts the backoff if the outputs complete a batch. */
  onOutputs(effect: Extract<OprfEffect, { type: 'outputs' }>): void {
    if (!effect.isPartial) this.start(this.#total);
  }

  /** @param isWorking whether a job of the client is running, in which case the delay is not the servers' */
  expire(isWorking: boolean): OprfEffect[] {
    const { faults } = this.options.manifest;
    if (this.isPaused) {
      this.quietMs = 0;
      this.refusedMs = 0;
    } else if (!isWorking) {
      const hasQuorumReplied = this.quietMs > 0 && this.client.status.silent.length <= faults;
      this.refusedMs = hasQuorumReplied ? this.refusedMs + this.#pauseMs : 0;
      this.quietMs += this.#pauseMs;
    }
    this.#schedule();
    return isWorking ? [] : this.client.tick();
  }

  #schedule(): void {
    const { manifest, patienceMs, now, setTimer } = this.options;
    const roundTrip = 2 * manifest.parameters.delta;
    const { state, renewsAt } = this.client.status;
    const isExhausted = state === 'exhausted' && renewsAt !== null;
    // Full batches queue for seconds at busy servers, and a retry sends each of them to every server.
    const leastPause = this.#total < OPRF_BATCH_SIZE ? roundTrip : patienceMs / 3;
    this.isPaused = isExhausted;
    this.#pauseMs = isExhausted
      ? Math.min(Math.max(roundTrip, renewsAt - now()), MAX_PAUSE * patienceMs)
      : Math.min(Math.max(leastPause, this.quietMs), patienceMs / 3);
    setTimer(this.#pauseMs);
  }
}
