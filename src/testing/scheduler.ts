/**
 * Virtual time for asynchronous code. The scheduler runs one event, lets every promise that it resolved run
 * on, and only then moves to the next event. Code that waits for nothing else therefore runs in one order,
 * however fast or busy the real computer is.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { setImmediate } from 'node:timers';
import { EventQueue } from '../consortium/machine/event-queue.js';
import { findSubstitutesWith, type Substitutes } from '../system/platform.js';

/** The place where a chain of calls and promises runs. */
interface Scope {
  /** The facilities of its simulated process. The test's own code has none. */
  readonly substitutes?: Substitutes;
  /** Lets time move again, if it stands still for this code. */
  readonly release?: () => void;
}

interface Event {
  readonly at: number;
  /** Null once the event is cancelled. */
  action: (() => void) | null;
}

const scopes = new AsyncLocalStorage<Scope>();
let openSchedulers = 0;

/** Runs `work`, and everything that it starts, with these facilities. */
export const withSubstitutes = <T>(substitutes: Substitutes, work: () => T): T =>
  scopes.run({ substitutes }, work);

/** Runs a test's own code, which sees the real files and clocks even if a simulated bank calls it. */
export const outside = <T>(work: () => T): T => scopes.run({}, work);

/** The events of one simulation. Time moves only while somebody waits through {@link Scheduler.until}. */
export class Scheduler {
  /** The milliseconds since the simulation began. */
  now = 0;
  readonly #events = new EventQueue<Event>();
  /** The functions that reject the pending calls of `until`. */
  readonly #waiters = new Set<(error: unknown) => void>();
  #holds = 0;
  #ignoresHolds = false;
  #isStepPending = false;
  #end: { readonly error: unknown } | null = null;

  constructor() {
    findSubstitutesWith(() => scopes.getStore()?.substitutes);
    openSchedulers++;
  }

  /**
   * Schedules an action, and returns a function that cancels it. Actions of one time run in the order of
   * their calls.
   */
  after(milliseconds: number, action: () => void): () => void {
    const event: Event = { at: this.now + milliseconds, action };
    this.#events.add(event.at, event);
    this.#wake();
    return () => {
      event.action = null;
    };
  }

  /** Lets time move until `work` has settled. It also rejects with the exception of any event. */
  until<T>(work: Promise<T>): Promise<T> {
    scopes.getStore()?.release?.();
    const waiting = new Promise<T>((resolve, reject) => {
      this.#waiters.add(reject);
      work.then(resolve, reject).then(() => this.#waiters.delete(reject));
      if (this.#end) reject(this.#end.error);
    });
    this.#wake();
    return waiting;
  }

  /** Lets this much time pass. */
  advance(milliseconds: number): Promise<void> {
    return this.until(new Promise((resolve) => this.after(milliseconds, resolve)));
  }

  /**
   * Stops time while `work` waits for the real computer. Time moves again as soon as `work` waits for the
   * simulation.
   */
  hold<T>(work: () => Promise<T>): Promise<T> {
    let isHeld = true;
    const release = (): void => {
      if (isHeld) this.#holds--;
      isHeld = false;
      this.#wake();
    };
    this.#holds++;
    return scopes.run({ release }, work).finally(release);
  }

  /** Lets time move from now on, even if work that holds it never ends. */
  ignoreHolds(): void {
    this.#ignoresHolds = true;
    this.#wake();
  }

  /**
   * Ends the simulation, and rejects all waits with `error`. No simulated process may be waiting for the real
   * computer.
   */
  async close(error: unknown): Promise<void> {
    if (this.#end) return;
    this.#end = { error };
    this.#rejectWaiters(error);
    await new Promise(setImmediate);
    // Following scopes slows every promise of the process.
    if (--openSchedulers === 0) scopes.disable();
  }

  get #mayStep(): boolean {
    return this.#waiters.size > 0 && (this.#holds === 0 || this.#ignoresHolds) && !this.#end;
  }

  #wake(): void {
    if (this.#isStepPending || !this.#mayStep) return;
    this.#isStepPending = true;
    setImmediate(this.#step);
  }

  readonly #step = (): void => {
    this.#isStepPending = false;
    if (!this.#mayStep) return;
    let next = this.#events.take();
    while (next && !next.action) next = this.#events.take();
    if (!next) return;
    this.now = next.at;
    try {
      outside(next.action!);
    } catch (error) {
      this.#rejectWaiters(error);
    }
    this.#wake();
  };

  #rejectWaiters(error: unknown): void {
    for (const reject of this.#waiters) reject(error);
    this.#waiters.clear();
  }
}
