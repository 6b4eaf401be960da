import type { OprfParty } from '../../protocol/oprf/oprf.js';
import type { FileSystem } from '../storage/file-system.js';
import type { TagEvent, TagOptions } from './contract.js';
import type { Pool } from './pool.js';

/** As much of a `Bank` as tags go by. */
export interface BankStanding {
  readonly next: { readonly epoch: number };
  readonly hasAmnesia: boolean;
}

/** What the serving and the buying side of a bank share. */
export interface TagContext {
  readonly party: Omit<OprfParty, 'now'>;
  /** The bank's. */
  readonly name: string;
  readonly options: TagOptions;
  readonly fs: FileSystem;
  readonly pool: Pool;
  readonly work: Work;
  /** The wall clock, in milliseconds since 1970. */
  now(): number;
  after(milliseconds: number, ring: () => void): () => void;
  send(to: number, bytes: Uint8Array): void;
  tell(event: TagEvent): void;
}

/** What is under way. After the first failure no step begins. */
export class Work {
  failure: unknown = null;
  readonly tasks = new Set<Promise<unknown>>();

  constructor(private readonly onFailure: (failure: unknown) => void) {}

  /** The same task, whose failure is heard also where nobody waits for it. */
  watch<T>(task: Promise<T>): Promise<T> {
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
  line(): <T>(step: () => T | Promise<T>) => Promise<T> {
    let last: Promise<unknown> = Promise.resolve();
    return (step) => {
      const next = last.then(() => (this.failure ? Promise.reject(this.failure) : step()));
      last = next;
      return this.watch(next);
    };
  }

  async settled(): Promise<void> {
    while (this.tasks.size > 0) await Promise.all(this.tasks);
  }
}
