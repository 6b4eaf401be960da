import { MAX_PAYLOAD } from '../engine/engine.js';
import { BATCH_SIZE, BATCH_WINDOW, batchId, type SignedBatch } from '../operations/operation.js';

/** A batch that waits to be executed. */
export interface PendingBatch {
  readonly signed: SignedBatch;
  /** See `batchId`. */
  readonly id: string;
  /**
   * `asked`: the store is being asked whether it was executed before; `ready` to be proposed; `proposed` by this replica, which in
   * another view may have to be done again; `gone`, being executed or refused.
   */
  state: 'asked' | 'ready' | 'proposed' | 'gone';
  /** How many entries were executed while it was ready: see `Replica`. */
  overtaken: number;
}

/**
 * Batches of one bank that may wait at one replica. A store takes no others than those up to {@link BATCH_WINDOW} numbers from the last
 * that was executed, so a leader has room for all that any replica took: else a bank could have it suspected of dropping some, by
 * giving each replica others.
 */
const MAX_WAITING = 2 * BATCH_WINDOW;
/** What an entry needs around its batches, at most. */
const ENTRY_OVERHEAD = 64 + 8 * BATCH_SIZE;

/**
 * Batches that wait, those of each bank apart: no bank can take the room of another, nor, since an entry is filled from all
 * of them in turn, its time.
 */
export class BatchPool {
  /** In order of arrival. */
  readonly #all = new Map<string, PendingBatch>();
  readonly #countByBank = new Map<number, number>();
  /** What is ready, by bank, in order of arrival. Only a leader takes from these, so what goes is removed at once. */
  readonly #queues = new Map<number, Set<PendingBatch>>();
  #ready = 0;
  /** The bank whose batch was taken last. */
  #lastBank = -1;

  /** How many batches wait. */
  get size(): number {
    return this.#all.size;
  }

  /** How many operations are ready to be proposed. */
  get ready(): number {
    return this.#ready;
  }

  /** The batch that has waited longest. */
  get oldest(): PendingBatch | undefined {
    return this.#all.values().next().value;
  }

  get(id: string): PendingBatch | undefined {
    return this.#all.get(id);
  }

  /** All, in order of arrival. */
  values(): IterableIterator<PendingBatch> {
    return this.#all.values();
  }

  /** Adds a batch that is not there; undefined when its bank has as many waiting as it may. */
  add(signed: SignedBatch): PendingBatch | undefined {
    const { bank } = signed.batch;
    const held = this.#countByBank.get(bank) ?? 0;
    if (held >= MAX_WAITING) return undefined;
    this.#countByBank.set(bank, held + 1);
    const pending: PendingBatch = { signed, id: batchId(signed.batch), state: 'asked', overtaken: 0 };
    this.#all.set(pending.id, pending);
    return pending;
  }

  /** A batch was not executed before. */
  makeReady(pending: PendingBatch): void {
    pending.state = 'ready';
    this.#ready += weightOf(pending.signed);
    const { bank } = pending.signed.batch;
    this.#queues.set(bank, (this.#queues.get(bank) ?? new Set<PendingBatch>()).add(pending));
  }

  /** What was proposed may have been lost: all of it is ready again, in its order. */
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

  /** Takes batches for one entry, of one bank after the other. */
  take(): SignedBatch[] {
    const taken: SignedBatch[] = [];
    let [operations, bytes] = [0, ENTRY_OVERHEAD];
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

  /** The first batch that is ready of the bank whose turn it is. */
  #next(): PendingBatch | undefined {
    let next: PendingBatch | undefined;
    for (const [bank, queue] of this.#queues) {
      if (queue.size === 0) this.#queues.delete(bank);
      else if (!next || turn(bank, this.#lastBank) < turn(next.signed.batch.bank, this.#lastBank))
        [next] = queue;
    }
    return next;
  }
}

/** Sorts banks by whose turn is next after `last`. */
const turn = (bank: number, last: number): number => (bank > last ? bank : bank + 2 ** 16);

/** An empty batch counts as one operation: else it would never be proposed alone, and an entry could get more batches than fit. */
const weightOf = ({ batch }: SignedBatch): number => Math.max(1, batch.operations.length);
