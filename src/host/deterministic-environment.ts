import type { OutgoingMessage, TimerRequest } from '../consortium/machine/effects.js';
import type { Environment, HostedStep } from './host.js';

/**
 * An environment in memory, in which nothing happens until its owner says so. It collects the messages and
 * timer requests of a host. The owner, such as a simulated network, decides when each arrives or expires.
 */
export class DeterministicEnvironment implements Environment {
  readonly #onExpiry = new Map<string, () => void>();
  readonly #turns: (() => void)[] = [];
  readonly #sent: OutgoingMessage[] = [];
  readonly #timerRequests: TimerRequest[] = [];

  readonly timers: Environment['timers'] = {
    set: (id, after, onExpiry) => {
      if (after === null) this.#onExpiry.delete(id);
      else this.#onExpiry.set(id, onExpiry);
      this.#timerRequests.push({ id, after });
    },
    clear: () => {
      this.#onExpiry.clear();
      this.#timerRequests.length = 0;
    },
  };

  send(to: number, bytes: Uint8Array): void {
    this.#sent.push({ to, bytes });
  }

  defer(turn: () => void): void {
    this.#turns.push(turn);
  }

  /** Returns the same bytes, so that all receivers of a message can share the work of checking it. */
  retain(bytes: Uint8Array): Uint8Array {
    return bytes;
  }

  /** Lets the timer with this id expire, unless it was cancelled. */
  expire(id: string): void {
    const onExpiry = this.#onExpiry.get(id);
    this.#onExpiry.delete(id);
    onExpiry?.();
  }

  /** Runs the oldest deferred turn, and returns whether there was one. */
  runTurn(): boolean {
    const turn = this.#turns.shift();
    turn?.();
    return turn !== undefined;
  }

  /** Runs turns until none is deferred. */
  run(): void {
    while (this.runTurn());
  }

  /** Returns and forgets the messages and timer requests since the last call. */
  take(): HostedStep {
    return { send: this.#sent.splice(0), timers: this.#timerRequests.splice(0) };
  }
}
