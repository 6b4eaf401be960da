import type { OprfParty } from '../../protocol/oprf/oprf.js';
import { SerialQueue } from '../../system/serial-queue.js';
import type { FileSystem } from '../storage/file-system.js';
import type { OprfJobPool } from './job-pool.js';
import type { OprfEvent, OprfOptions } from './types.js';

/** The part of a `Bank` that the OPRF host reads. */
export interface BankProgress {
  readonly next: { readonly epoch: number };
  readonly hasAmnesia: boolean;
}

/** The dependencies that the OPRF client and server of a bank share. */
export interface OprfHostContext {
  readonly party: Omit<OprfParty, 'now'>;
  /** The bank's name. */
  readonly name: string;
  readonly options: OprfOptions;
  readonly fs: FileSystem;
  readonly pool: OprfJobPool;
  readonly tracker: TaskTracker;
  /** Returns the wall-clock time in Unix milliseconds. */
  now(): number;
  after(milliseconds: number, callback: () => void): () => void;
  send(to: number, bytes: Uint8Array): void;
  emit(event: OprfEvent): void;
}

/** Tracks asynchronous tasks and records the first failure. After it, no step of a `serializer` starts. */
export class TaskTracker {
  failure: unknown = null;
  readonly tasks = new Set<Promise<unknown>>();

  constructor(private readonly onFailure: (failure: unknown) => void) {}

  /** Tracks a task, so that its failure is reported even if nobody awaits it. Returns the same task. */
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

  /** Returns a function that runs asynchronous steps one after another. */
  serializer(): <T>(step: () => T | Promise<T>) => Promise<T> {
    const queue = new SerialQueue();
    return (step) => this.track(queue.run(() => (this.failure ? Promise.reject(this.failure) : step())));
  }

  async settled(): Promise<void> {
    while (this.tasks.size > 0) await Promise.all(this.tasks);
  }
}
