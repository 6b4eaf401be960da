/** The effects that every state machine returns from a step, and that its host carries out. */

/**
 * A message that the host must send to one bank, over an authenticated and confidential link.
 *
 * @category Hosting a bank
 * @experimental
 */
export interface OutgoingMessage {
  /** The index of the receiver. */
  readonly to: number;
  /** The encoded message. */
  readonly bytes: Uint8Array;
}

/**
 * A request to set the timer `id` to fire `after` milliseconds from now, or to cancel it. It replaces an
 * earlier timer with that id.
 *
 * @category Hosting a bank
 * @experimental
 */
export interface TimerRequest {
  /** The id of the timer, unique within this bank. It comes back in a `timer` input. */
  readonly id: string;
  /** Milliseconds from now, 0 or more; null cancels. */
  readonly after: number | null;
}

/**
 * The effects of one step of a state machine, in the order in which a host carries them out. `O` is the type
 * of its events.
 *
 * @category Hosting a bank
 * @experimental
 */
export interface StepEffects<O> {
  /**
   * Entries to append to the write-ahead log. They must be durable before any message of this step is sent.
   */
  readonly persist: readonly Uint8Array[];
  /** Messages to other banks. */
  readonly send: readonly OutgoingMessage[];
  /** Timers to set or to cancel. */
  readonly timers: readonly TimerRequest[];
  /** Events for the host, in order. */
  readonly output: readonly O[];
}

/** Collects the effects of one step, of a bank or of another state machine. */
export class Outbox<O> {
  #persist: Uint8Array[] = [];
  #send: OutgoingMessage[] = [];
  #timers: TimerRequest[] = [];
  #output: O[] = [];

  persist(entry: Uint8Array): void {
    this.#persist.push(entry);
  }

  send(to: number, bytes: Uint8Array): void {
    this.#send.push({ to, bytes });
  }

  /** Sets timer `id` to fire after `after` milliseconds, replacing an earlier one; null cancels it. */
  timer(id: string, after: number | null): void {
    this.#timers.push({ id, after });
  }

  output(output: O): void {
    this.#output.push(output);
  }

  /** Returns the effects collected so far, and empties the outbox. */
  take(): StepEffects<O> {
    const effects = { persist: this.#persist, send: this.#send, timers: this.#timers, output: this.#output };
    this.#persist = [];
    this.#send = [];
    this.#timers = [];
    this.#output = [];
    return effects;
  }
}
