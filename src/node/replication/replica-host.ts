import { ConcordatError, isConcordatError, messageOf } from '../../crypto/encoding/error.js';
import { Client, type ClientInput, type ClientOutput } from '../../replication/client/client.js';
import { type Authenticator, countedAuthenticator } from '../../replication/engine/authenticator.js';
import { relayOf } from '../../replication/log/messages.js';
import {
  Replica,
  type ReplicaInput,
  type ReplicaOptions,
  type ReplicaOutput,
  type ReplicaStatus,
} from '../../replication/log/replica.js';
import { type Health, healthOf, ReplicationMetrics } from '../../replication/monitor/metrics.js';
import { type AuditDocument, exportAudit } from '../../replication/operations/audit-export.js';
import { Executor } from '../../replication/operations/executor.js';
import type { Operation } from '../../replication/operations/operation.js';
import type { OperationOutcome } from '../../replication/operations/outcome.js';
import type { DurableEntries, ReplicaStore } from '../../replication/state/store.js';
import { type Clock, nodeClock, Timers } from '../host/clock.js';
import type { Transport } from '../host/transport.js';

/** The options of a {@link ReplicaHost}. */
export interface ReplicaHostOptions extends Omit<ReplicaOptions, 'log' | 'executor' | 'random'> {
  /** Signs for this bank, and verifies the signatures of the others. */
  readonly authenticator: Authenticator;
  /** The store for this replica's state and logs, such as a `SqliteStore`. */
  readonly store: ReplicaStore;
  /** The consortium's 32-byte id. */
  readonly consortium: Uint8Array;
  /** The number of operations between checkpoints. It must be the same at all replicas. */
  readonly interval?: number;
  /** Authenticated links to the other replicas. */
  readonly transport: Transport;
  /**
   * Live counters of the signatures that the engine has made and verified. The metrics add them to the host's
   * own counts for batches of operations.
   */
  readonly engineWork?: { readonly signatures: number; readonly verifications: number };
  /** The source of timers; `nodeClock` by default. */
  readonly clock?: Clock;
  /** Receives the outputs of inputs that were handled together, once their effects are durable. */
  readonly onOutput?: (output: readonly ReplicaOutput[]) => void;
  /** Called once, with the cause, if the replica stops because its store failed or has to be replaced. */
  readonly onFailure?: (failure: unknown) => void;
}

/** A replica's status, together with the integrity of its store. */
export interface ReplicaHostStatus extends ReplicaStatus {
  /**
   * False once the state or the audit log was found altered, which stops the replica. `inspected` says how
   * much was checked.
   */
  readonly intact: boolean;
}

/** The errors of {@link ReplicaHost.submit}. */
export type ReplicaHostError =
  /** The replicas refuse the operations, for this reason. */
  | { readonly code: 'SUBMISSION_REFUSED'; readonly reason: string }
  /**
   * The operations may or may not have been executed, because their batch number was used for something
   * else.
   */
  | { readonly code: 'SUBMISSION_UNKNOWN' }
  /**
   * The replica was closed or has stopped. Submitted operations resume when it runs again, and are executed
   * once.
   */
  | { readonly code: 'REPLICA_STOPPED' };

interface Waiter {
  readonly resolve: (outcomes: readonly OperationOutcome[]) => void;
  readonly reject: (error: unknown) => void;
}

/** The name of the replica's built-in client. */
const LOCAL_CLIENT = '';
/** The number of entries after which a client's log is compacted even if the client is never idle. */
const MAX_CLIENT_LOG = 256;

/**
 * One replica in a process: its state machine, store, links and timers, and a client for the bank's own
 * operations.
 *
 * Inputs that arrive together are handled together, and become durable in one transaction.
 */
export class ReplicaHost {
  readonly #executor: Executor;
  readonly #replica: Replica;
  readonly #client: Client;
  readonly #logs: { readonly replica: DurableEntries; readonly client: DurableEntries };

  readonly #timers: Timers;
  readonly #waiters = new Map<number, Waiter>();
  readonly #metrics = new ReplicationMetrics();
  readonly #counted: ReturnType<typeof countedAuthenticator>;
  #intact = true;
  /** The number of entries in the client's log since it was compacted. */
  #logged = 0;
  #inbox: ReplicaInput[] = [];
  #scheduled = false;
  #stopped = false;
  /**
   * The last ticket issued; a ticket matches a submission with its result. Tickets start above those of an
   * earlier run, whose results may still arrive.
   */
  #ticket: number;

  private constructor(private readonly options: ReplicaHostOptions) {
    const { store, index, replicas, machine, roles, consortium, interval } = options;
    const authenticator = countedAuthenticator(options.authenticator);
    this.#counted = authenticator;
    this.#timers = new Timers(options.clock ?? nodeClock);
    this.#logs = { replica: store.log('replica'), client: store.log('client') };
    const rules = { machine, roles, ...(interval !== undefined && { interval }) };
    this.#executor = new Executor({ store, consortium, ...rules });
    const random = (): number => globalThis.crypto.getRandomValues(new Uint32Array(1))[0]! / 2 ** 32;
    this.#replica = new Replica({
      ...options,
      authenticator,
      random,
      executor: this.#executor,
      log: this.#logs.replica.entries,
    });
    this.#client = new Client({
      bank: index,
      replicas,
      maxByzantine: this.#replica.maxByzantine,
      home: index,
      authenticator,
      log: this.#logs.client.entries,
      after: this.#executor.lastNumber(index),
    });
    this.#ticket = Math.max(0, ...this.#client.tickets);
  }

  /**
   * Restores a replica from its store, and starts listening.
   * @throws `EngineError`, `StoreError`, or whatever the transport throws
   */
  static async open(options: ReplicaHostOptions): Promise<ReplicaHost> {
    const host = new ReplicaHost(options);
    host.#enqueue({ type: 'start' });
    await options.transport.start((from, bytes) => host.#enqueue({ type: 'message', from, bytes }));
    host.#stepClient({ type: 'start' });
    return host;
  }

  /** The replica's current status. */
  get status(): ReplicaHostStatus {
    return { ...this.#replica.status, intact: this.#intact };
  }

  /** The replica's health score, and its weakest component. */
  get health(): Health {
    return healthOf(this.status, this.#metrics, this.#stopped);
  }

  /**
   * Returns the metrics since the host was opened, in the Prometheus text format. Rates are left to the
   * scraper.
   */
  metrics(): string {
    const { store, engineWork } = this.options;
    const storageBytes = this.#stopped ? undefined : store.bytes;
    return this.#metrics.text(this.status, {
      ...(storageBytes !== undefined && { storageBytes }),
      signatures: this.#counted.signatures + (engineWork?.signatures ?? 0),
      verifications: this.#counted.verifications + (engineWork?.verifications ?? 0),
      intact: this.#intact,
      health: this.health.score,
    });
  }

  /**
   * Exports the signed audit log from entry `from` up to the last stable checkpoint, for `concordat verify`.
   * @throws `AuditExportError`, `AuditError`
   */
  exportAudit(from = 0): AuditDocument {
    const { store, engine, index } = this.options;
    return exportAudit({ store, engine: engine.name, bank: index, authenticator: this.#counted, from });
  }

  /** Read access to the state after the last executed entry, and to the audit log. */
  get state(): Pick<Executor, 'get' | 'audit' | 'auditHead' | 'dropAudit'> {
    return this.#executor;
  }

  /**
   * Submits operations to all replicas, and waits until this one has executed them.
   * @param atomic whether they succeed or fail together, as by default, or each on its own
   * @returns the outcome of each operation
   * @throws `ClientError` if they do not fit into one batch, or {@link ReplicaHostError}
   */
  submit(operations: readonly Operation[], atomic = true): Promise<readonly OperationOutcome[]> {
    if (this.#stopped) return Promise.reject(hostError({ code: 'REPLICA_STOPPED' }));
    return new Promise((resolve, reject) => {
      const ticket = ++this.#ticket;
      this.#waiters.set(ticket, { resolve, reject });
      try {
        this.#stepClient({ type: 'submit', ticket, operations, atomic });
      } catch (error) {
        this.#waiters.delete(ticket);
        reject(error);
      }
    });
  }

  /**
   * Accepts a request from a remote `Client`, which trusts a result once `maxByzantine + 1` replicas report
   * it. Replies go to `onOutput` as `reply` with this client's name. A bank has only one client, so a bank
   * with a remote client must not call {@link ReplicaHost.submit}.
   * @param client any non-empty name
   */
  request(client: string, bytes: Uint8Array): void {
    this.#enqueue({ type: 'request', client, bytes });
  }

  /** The number of Byzantine replicas that the engine tolerates. */
  get maxByzantine(): number {
    return this.#replica.maxByzantine;
  }

  /**
   * Transfers leadership to another replica, for example before maintenance. It has an effect only if this
   * replica leads and its engine supports transfers.
   */
  transfer(to: number): void {
    this.#enqueue({ type: 'transfer', to });
  }

  /** Stops listening, and leaves the store open. Durable work resumes when the replica is opened again. */
  async close(): Promise<void> {
    this.#stop(hostError({ code: 'REPLICA_STOPPED' }));
    await this.options.transport.stop();
  }

  #enqueue(input: ReplicaInput): void {
    if (this.#stopped) return;
    this.#inbox.push(input);
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#guard(() => this.#stepReplica());
    });
  }

  /** Steps all queued inputs, makes them durable in one write, and then performs their effects. */
  #stepReplica(): void {
    const inputs = this.#inbox;
    this.#inbox = [];
    const steps = inputs.map((input) => this.#replica.step(input));
    this.#logs.replica.append(steps.flatMap(({ persist }) => persist));
    const output = steps.flatMap((step) => step.output);
    this.#metrics.observe(performance.now(), output);
    for (const { to, bytes } of steps.flatMap(({ send }) => send)) this.options.transport.send(to, bytes);
    for (const { id, after } of steps.flatMap(({ timers }) => timers))
      this.#timers.set(id, after, () => this.#enqueue({ type: 'timer', id }));
    if (output.some(({ type }) => type === 'stable')) this.#logs.replica.replace(this.#replica.compact());
    for (const event of output) {
      if (event.type === 'task')
        this.#enqueue({ type: 'answer', answer: this.#executor.perform(event.task) });
      if (event.type === 'reply' && event.client === LOCAL_CLIENT)
        this.#stepClient({ type: 'reply', from: this.options.index, bytes: event.bytes });
    }
    this.options.onOutput?.(output);
  }

  /**
   * Steps the built-in client, whose requests go to the local replica.
   * @throws `ClientError`, in which case nothing has changed
   */
  #stepClient(input: ClientInput): void {
    const { persist, send, timers, output } = this.#client.step(input);
    this.#guard(() => {
      this.#logs.client.append(persist);
      this.#logged += persist.length;
      if (this.#logged > (this.#client.waiting === 0 ? 0 : MAX_CLIENT_LOG)) {
        this.#logs.client.replace(this.#client.compact());
        this.#logged = 0;
      }
      for (const { to, bytes } of send) this.#request(to, bytes);
      for (const { id, after } of timers)
        this.#timers.set(id, after, () => this.#stepClient({ type: 'timer', id }));
      for (const event of output) this.#settle(event);
    });
  }

  /**
   * Routes a client request. Overdue requests are also relayed to the other replicas, because one replica
   * alone cannot replace a leader that censors it.
   */
  #request(to: number, bytes: Uint8Array): void {
    if (to === this.options.index) this.#enqueue({ type: 'request', client: LOCAL_CLIENT, bytes });
    else {
      const relay = relayOf(bytes);
      if (relay) this.options.transport.send(to, relay);
    }
  }

  #settle(event: ClientOutput): void {
    const waiter = this.#waiters.get(event.ticket);
    this.#waiters.delete(event.ticket);
    if (event.type === 'executed') waiter?.resolve(event.outcomes);
    else if (event.type === 'refused')
      waiter?.reject(hostError({ code: 'SUBMISSION_REFUSED', reason: event.code }));
    else waiter?.reject(hostError({ code: 'SUBMISSION_UNKNOWN' }));
  }

  /** Runs an action, and stops the replica if it fails, because it is then unknown what is durable. */
  #guard(action: () => void): void {
    if (this.#stopped) return;
    try {
      action();
    } catch (failure) {
      if (isConcordatError(failure, 'STORE_CORRUPT')) this.#intact = false;
      this.#stop(failure);
      this.options.onFailure?.(failure);
    }
  }

  #stop(reason: unknown): void {
    this.#stopped = true;
    this.#inbox = [];

    this.#timers.clear();
    for (const { reject } of this.#waiters.values()) reject(reason);
    this.#waiters.clear();
  }
}

const hostError = (detail: ReplicaHostError): ConcordatError<ReplicaHostError> =>
  new ConcordatError(detail, messageOf(detail));
