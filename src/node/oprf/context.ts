import type { OprfParty } from '../../protocol/oprf/oprf.js';
import type { FileSystem } from '../storage/file-system.js';
import type { OprfJobPool } from './job-pool.js';
import type { OprfEvent, OprfOptions } from './types.js';

/** As much of a `Bank` as tags go by. */
export interface BankProgress {
  readonly next: { readonly epoch: number };
  readonly hasAmnesia: boolean;
}

/** What the serving and the buying side of a bank share. */
export interface OprfHostContext {
  readonly party: Omit<OprfParty, 'now'>;
  /** The bank's. */
  readonly name: string;
  readonly options: OprfOptions;
  readonly fs: FileSystem;
  readonly pool: OprfJobPool;
  readonly tracker: TaskTracker;
  /** The wall clock, in milliseconds since 1970. */
  now(): number;
  after(milliseconds: number, callback: () => void): () => void;
  send(to: number, bytes: Uint8Array): void;
  emit(event: OprfEvent): void;
}

/** What is under way. After the first failure no step begins. */
export class TaskTracker {
  failure: unknown = null;
  readonly tasks = new Set<Promise<unknown>>();

  constructor(private readonly onFailure: (failure: unknown) => void) {}

  /** The same task, whose failure is heard also where nobody waits for it. */
  track<T>(task: Promise<T>): Promise<T> {
    const over = task
      .catch((error) => {
        if (this.failure) return;
        this.failure = error;
        this.onFailure(error);
      })
      .finally(() => this.tasks.delete(over));
    this.tasks.add(over);
    return task;
  }

  /** What takes steps one after the other, each with its writes. */
  serializer(): <T>(step: () => T | Promise<T>) => Promise<T> {
    let last: Promise<unknown> = Promise.resolve();
    return (step) => {
      const next = last.then(() => (this.failure ? Promise.reject(this.failure) : step()));
      last = next;
      return this.track(next);
    };
  }

  async settled(): Promise<void> {
    while (this.tasks.size > 0) await Promise.all(this.tasks);
  }
}
