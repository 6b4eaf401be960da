import { MAX_PAYLOAD } from '../engine/engine.js';
import { BATCH_SIZE, BATCH_WINDOW, batchId, type SignedBatch } from '../operations/operation.js';

/** A batch that waits for execution. */
export interface PendingBatch {
  readonly signed: SignedBatch;
  /** The batch's `batchId`. */
  readonly id: string;
  /**
   * The batch's stage: `asked` while the store checks whether it was already executed, `ready` to be
   * proposed, `proposed` by this replica in the current view, or `gone` once it is executed or refused.
   */
  state: 'asked' | 'ready' | 'proposed' | 'gone';
  /** The tick at which the batch arrived, or at which the current leader took over if that was later. */
  since: number;
  /** The tick from which the batch is forwarded to the leader again. */
  resendAt: number;
}

/**
 * The most batches of one bank that may wait at a replica. It is the width of the bank's window, so a leader
 * has room for every batch that any replica has admitted. The limit takes effect only while the store has not
 * yet said where the window is.
 */
const MAX_WAITING = 2 * BATCH_WINDOW;
/** An upper bound on the bytes that an entry needs in addition to its batches. */
const ENTRY_OVERHEAD = 64 + 8 * BATCH_SIZE;

/**
 * The pool of pending batches, with a separate quota and queue for each bank. Entries are filled round-robin,
 * so no bank can crowd out or starve another.
 */
export class BatchPool {
  /** All pending batches by id, in order of arrival. */
  readonly #all = new Map<string, PendingBatch>();
  readonly #countByBank = new Map<number, number>();
  /**
   * The ready batches of each bank, in order of arrival. Only a leader drains these queues, so `delete` must
   * clean them too.
   */
  readonly #queues = new Map<number, Set<PendingBatch>>();
  #ready = 0;
  /** The bank whose batch was taken last. */
  #lastBank = -1;

  get size(): number {
    return this.#all.size;
  }

  /** The number of operations that are ready to be proposed. */
  get ready(): number {
    return this.#ready;
  }

  /** The batch that has been pending longest. */
  get oldest(): PendingBatch | undefined {
    return this.#all.values().next().value;
  }

  get(id: string): PendingBatch | undefined {
    return this.#all.get(id);
  }

  /** Iterates over the pending batches in order of arrival. */
  values(): IterableIterator<PendingBatch> {
    return this.#all.values();
  }

  /** Adds a batch that is not in the pool, at tick `now`. Returns undefined if its bank's quota is full. */
  add(signed: SignedBatch, now = 0): PendingBatch | undefined {
    const { bank } = signed.batch;
    const held = this.#countByBank.get(bank) ?? 0;
    if (held >= MAX_WAITING) return undefined;
    this.#countByBank.set(bank, held + 1);
    const pending: PendingBatch = {
      signed,
      id: batchId(signed.batch),
      state: 'asked',
      since: now,
      resendAt: now,
    };
    this.#all.set(pending.id, pending);
    return pending;
  }

  /** Queues a batch for proposal, once the store has confirmed that it was not executed. */
  makeReady(pending: PendingBatch): void {
    pending.state = 'ready';
    this.#ready += weightOf(pending.signed);
    const { bank } = pending.signed.batch;
    this.#queues.set(bank, (this.#queues.get(bank) ?? new Set<PendingBatch>()).add(pending));
  }

  /** Queues all proposed batches again, in order of arrival, because the proposals may have been lost. */
  makeAllReady(): void {
    this.#queues.clear();
    this.#ready = 0;
    for (const pending of this.#all.values()) if (pending.state !== 'asked') this.makeReady(pending);
  }

  delete(id: string): void {
    const pending = this.#all.get(id);
    if (!pending) return;
    const { batch } = pending.signed;
    this.#countByBank.set(batch.bank, this.#countByBank.get(batch.bank)! - 1);
    if (pending.state === 'ready') this.#ready -= weightOf(pending.signed);
    this.#queues.get(batch.bank)?.delete(pending);
    pending.state = 'gone';
    this.#all.delete(id);
  }

  /** Takes as many ready batches as fit in one entry, round-robin among the banks. */
  take(): SignedBatch[] {
    const taken: SignedBatch[] = [];
    let operations = 0;
    let bytes = ENTRY_OVERHEAD;
    for (;;) {
      const next = this.#next();
      if (!next) return taken;
      const { signed } = next;
      operations += weightOf(signed);
      bytes += signed.body.length + signed.signature.length;
      if (operations > BATCH_SIZE || bytes > MAX_PAYLOAD) return taken;
      const { bank } = signed.batch;
      this.#queues.get(bank)!.delete(next);
      this.#ready -= weightOf(signed);
      next.state = 'proposed';
      this.#lastBank = bank;
      taken.push(signed);
    }
  }

  /** Returns the oldest ready batch of the bank whose turn it is. */
  #next(): PendingBatch | undefined {
    let next: PendingBatch | undefined;
    for (const [bank, queue] of this.#queues) {
      if (queue.size === 0) this.#queues.delete(bank);
      else if (!next || turn(bank, this.#lastBank) < turn(next.signed.batch.bank, this.#lastBank)) {
        [next] = queue;
      }
    }
    return next;
  }
}

/** Returns a sort key that orders banks cyclically, starting after `last`. */
const turn = (bank: number, last: number): number => (bank > last ? bank : bank + 2 ** 16);

/**
 * Returns the number of operations in a batch, but at least 1. Otherwise an empty batch would never be
 * proposed alone, and an entry could exceed its limit of batches.
 */
const weightOf = ({ batch }: SignedBatch): number => Math.max(1, batch.operations.length);
