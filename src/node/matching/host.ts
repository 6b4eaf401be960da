/** Connects a `MatchingBank` to a node's store, links, timers and replica. */

import { setImmediate } from 'node:timers/promises';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { MatchingBank } from '../../matching/bank.js';
import type {
  MatchingBankOptions,
  MatchingEffects,
  MatchingInput,
  MatchingOutput,
  MatchingStatus,
} from '../../matching/period/types.js';
import type { OperationInput } from '../../replication/operations/operation.js';
import { nodeClock, Timers } from '../host/clock.js';
import { Inbox } from '../host/inbox.js';
import type { ReplicaHost } from '../replication/replica-host.js';
import type { MatchingStore } from './store.js';

/** The options of a {@link MatchingHost}. */
export interface MatchingHostOptions extends Omit<MatchingBankOptions, 'log'> {
  readonly store: Pick<MatchingStore, 'persist'>;
  /** The bank's replica of the log, or null for two parties. */
  readonly replica: Pick<ReplicaHost, 'state' | 'submit'> | null;
  send(to: number, bytes: Uint8Array): void;
  /** Receives each output once the effects of its step are durable. */
  onOutput(output: MatchingOutput): void;
  /** Called once if the host stops, because its store has failed or the bank has thrown. */
  onFailure(failure: unknown): void;
}

/** Runs a `MatchingBank`. Inputs that wait together become durable in one write, before anything is sent. */
export class MatchingHost {
  /** The bank's position after the last batch of inputs that is durable. */
  status: MatchingStatus;
  readonly #bank: MatchingBank;
  readonly #inbox: Inbox<MatchingInput>;
  readonly #timers = new Timers(nodeClock);
  readonly #options: Omit<MatchingHostOptions, 'records'>;
  #running: Promise<void> | null = null;
  #onBatch = (): void => {};
  #isClosed = false;
  #retries = 0;

  /** @throws `PeriodError` */
  constructor({ records, ...options }: MatchingHostOptions) {
    const { manifest, replica } = options;
    this.#options = options;
    this.#bank = new MatchingBank({ ...options, records, log: replica?.state ?? null });
    this.#inbox = new Inbox(manifest.size);
    this.status = this.#bank.status;
  }

  /** Starts the bank, and waits until that step is carried out or has failed. */
  start(): Promise<void> {
    this.add({ type: 'start' });
    return new Promise((resolve) => {
      this.#onBatch = resolve;
    });
  }

  /** Queues a local input. */
  add(input: MatchingInput): void {
    this.#inbox.add({ input });
    this.#wake();
  }

  /** Queues a peer's message, unless too many of that peer wait. The protocol repeats what is lost. */
  receive(from: number, bytes: Uint8Array): void {
    this.#inbox.receive(from, bytes);
    this.#wake();
  }

  /** Stops after the write that is under way. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#running;
    this.#timers.clear();
  }

  #wake(): void {
    if (!this.#isClosed) this.#running ??= this.#run();
  }

  async #run(): Promise<void> {
    try {
      await setImmediate();
      while (!this.#isClosed && !this.#inbox.isEmpty) {
        await this.#carryOut(this.#inbox.take().map(({ input }) => this.#bank.step(input)));
        this.#onBatch();
        // Links and timers get their turn, however fast a peer sends.
        await setImmediate();
      }
    } catch (failure) {
      this.#isClosed = true;
      this.#options.onFailure(failure);
      this.#onBatch();
    }
    this.#running = null;
  }

  async #carryOut(steps: readonly MatchingEffects[]): Promise<void> {
    const { store, send, onOutput } = this.#options;
    const superseding = steps.findLastIndex(({ supersedes }) => supersedes);
    const records = steps.slice(Math.max(0, superseding)).flatMap(({ persist }) => persist);
    await store.persist(records, superseding >= 0);
    this.status = this.#bank.status;
    for (const step of steps) {
      for (const { to, bytes } of step.send) send(to, bytes);
      for (const { id, after } of step.timers)
        this.#timers.set(id, after, () => this.add({ type: 'timer', id }));
      for (const operation of step.submit) this.#submit(operation);
      for (const output of step.output) onOutput(output);
    }
  }

  /** Submits an operation. If the replica stops, the bank submits it again after the restart. */
  #submit(operation: OperationInput): void {
    const { replica, manifest } = this.#options;
    replica!.submit([operation]).catch((error) => {
      if (this.#isClosed || !isConcordatError(error, 'SUBMISSION_REFUSED')) return;
      this.#timers.set(`submit ${this.#retries++}`, manifest.parameters.delta, () => this.#submit(operation));
    });
  }
}
