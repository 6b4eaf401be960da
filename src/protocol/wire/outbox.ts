import type { OutgoingMessage, Output, StepEffects, TimerRequest } from './effects.js';

/** Collects the effects of one step, of a bank or of another state machine. */
export class Outbox<O = Output> {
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
