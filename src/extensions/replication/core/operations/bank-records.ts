/**
 * The part of the replicated state that belongs to a bank rather than to the application: the results of its
 * latest batches, and its idempotency keys. Both exist so that nothing is executed twice.
 */

import {
  bytes,
  type Codec,
  decode,
  encode,
  fixed,
  list,
  struct,
  u8,
  u53,
} from '../../../../crypto/encoding/encoding.js';
import {
  BATCH_SIZE,
  BATCH_WINDOW,
  batchDigest,
  idempotencyKeyCodec,
  type OperationBatch,
  type SignedBatch,
  submissionDigest,
} from './operation.js';
import { decodeOutcomes, encodeOutcomes, type OperationOutcome } from './outcome.js';
import type { BatchResult } from './task.js';

/**
 * The default retention of idempotency keys. A key is kept until its bank has had at least this many more
 * operations executed under keys.
 */
const KEY_RETENTION = 1_000_000;

/** The code with which an operation is denied because its idempotency key has been executed before. */
const KEY_USED = 'idempotency-key-used';

/** The state keys of all records, by the bank's id. No other module names them. */
const STATE_KEYS = {
  /** The highest executed batch number. */
  last: (bank: string) => `last/${bank}`,
  /** A ring of batch results, in which each overwrites that of the batch `BATCH_WINDOW` numbers earlier. */
  result: (bank: string, number: number) => `done/${bank}/${number % BATCH_WINDOW}`,
  /** The first execution under an idempotency key. */
  key: (bank: string, key: string) => `key/${bank}/${key}`,
  /** The bounds of the queue in which idempotency keys expire. */
  queue: (bank: string) => `keys/${bank}`,
  /** One item of that queue: the keys that one batch has used. */
  group: (bank: string, position: number) => `keys/${bank}/${position}`,
};

const outcomesCodec = bytes(1 << 15, 'outcomes');
export const resultCodec = struct({ number: u53, digest: fixed(32, 'digest'), outcomes: outcomesCodec });
export const keyCodec = struct({ digest: fixed(32, 'digest'), outcomes: outcomesCodec });
export const queueCodec = struct({ first: u53, next: u53, operations: u53 });
export const groupCodec = struct({ keys: list(idempotencyKeyCodec, BATCH_SIZE, 'keys'), operations: u8 });

/** The first execution under an idempotency key. */
export interface KeyRecord {
  /** The `submissionDigest` of the operations. */
  readonly digest: Uint8Array;
  readonly outcomes: readonly OperationOutcome[];
}

/** Read access to the banks' records. */
export type BankRecordReader = Pick<BankRecords, 'lastNumber' | 'resultOf' | 'keyRecord'>;

/** Reads and updates the banks' records in the state. */
export class BankRecords {
  constructor(
    private readonly state: {
      get(key: string): Uint8Array | null;
      set(key: string, value: Uint8Array | null): void;
    },
    /** Returns a bank's id, which unlike its index survives a change of manifest. */
    private readonly idOf: (bank: number) => string,
    private readonly keyRetention = KEY_RETENTION,
  ) {}

  /** Returns a bank's highest executed batch number, or 0. */
  lastNumber(bank: number): number {
    return this.#read(u53, STATE_KEYS.last(this.idOf(bank))) ?? 0;
  }

  /** Returns the result of a batch from an earlier execution, or null if its number is unused. */
  resultOf(bank: number, number: number): BatchResult | null {
    const slot = this.#read(resultCodec, STATE_KEYS.result(this.idOf(bank), number));
    if (slot?.number === number) {
      return { ...slot, bank, status: 'repeated', outcomes: decodeOutcomes(slot.outcomes) };
    }
    // A number below the window expires even if it was never used, so a bank has few batches that can still
    // run.
    if (number > this.lastNumber(bank) - BATCH_WINDOW) return null;
    return { bank, number, digest: null, status: 'expired', outcomes: null };
  }

  /**
   * Returns the first execution under a bank's idempotency key, or null if there is none or it has expired.
   */
  keyRecord(bank: number, key: string): KeyRecord | null {
    const record = this.#read(keyCodec, STATE_KEYS.key(this.idOf(bank), key));
    return record && { digest: record.digest, outcomes: decodeOutcomes(record.outcomes) };
  }

  /**
   * Executes a batch unless its number was used before, and without the operations whose idempotency key was.
   * These two checks provide exactly-once execution.
   * @param execute applies operations to the application's state, and returns their outcomes
   */
  executeOnce(
    signed: SignedBatch,
    execute: (batch: OperationBatch) => readonly OperationOutcome[],
  ): BatchResult {
    const { bank, number } = signed.batch;
    const known = this.resultOf(bank, number);
    if (known) return known;
    const outcomes =
      signed.batch.keys.length > 0 ? this.#executeKeyed(signed.batch, execute) : execute(signed.batch);
    const digest = batchDigest(signed);
    const slot = encode(resultCodec, { number, digest, outcomes: encodeOutcomes(outcomes) });
    this.state.set(STATE_KEYS.result(this.idOf(bank), number), slot);
    if (number > this.lastNumber(bank)) this.state.set(STATE_KEYS.last(this.idOf(bank)), encode(u53, number));
    return { bank, number, digest, status: 'executed', outcomes };
  }

  #executeKeyed(
    batch: OperationBatch,
    execute: (batch: OperationBatch) => readonly OperationOutcome[],
  ): readonly OperationOutcome[] {
    const { bank, atomic, operations } = batch;
    const fresh = batch.keys.filter(
      ({ key }) => this.state.get(STATE_KEYS.key(this.idOf(bank), key)) === null,
    );
    const skipped = operations.map(() => false);
    for (const span of batch.keys) if (!fresh.includes(span)) skipped.fill(true, span.from, span.to);
    const executed = execute({ ...batch, operations: operations.filter((_, i) => !skipped[i]) }).values();
    const outcomes = skipped.map(
      (skip): OperationOutcome => (skip ? { type: 'denied', code: KEY_USED } : executed.next().value!),
    );
    for (const { key, from, to } of fresh) {
      const record = {
        digest: submissionDigest(operations.slice(from, to), atomic),
        outcomes: encodeOutcomes(outcomes.slice(from, to)),
      };
      this.state.set(STATE_KEYS.key(this.idOf(bank), key), encode(keyCodec, record));
    }
    const count = fresh.reduce((sum, { from, to }) => sum + to - from, 0);
    if (count > 0) this.#retain(this.idOf(bank), { keys: fresh.map(({ key }) => key), operations: count });
    return outcomes;
  }

  /** Appends a batch's keys to the bank's queue, and deletes those whose retention is over. */
  #retain(bankId: string, group: { keys: string[]; operations: number }): void {
    const queue = this.#read(queueCodec, STATE_KEYS.queue(bankId)) ?? { first: 0, next: 0, operations: 0 };
    this.state.set(STATE_KEYS.group(bankId, queue.next), encode(groupCodec, group));
    let { first } = queue;
    let operations = queue.operations + group.operations;
    while (operations > this.keyRetention && first < queue.next) {
      const oldest = this.#read(groupCodec, STATE_KEYS.group(bankId, first))!;
      if (operations - oldest.operations < this.keyRetention) break;
      for (const key of oldest.keys) this.state.set(STATE_KEYS.key(bankId, key), null);
      this.state.set(STATE_KEYS.group(bankId, first++), null);
      operations -= oldest.operations;
    }
    this.state.set(STATE_KEYS.queue(bankId), encode(queueCodec, { first, next: queue.next + 1, operations }));
  }

  #read<T>(codec: Codec<T>, key: string): T | null {
    const stored = this.state.get(key);
    return stored && decode(codec, stored);
  }
}
