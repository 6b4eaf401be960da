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
import { type Clock, nodeClock, type Transport } from '../host/transport.js';

/** What a {@link ReplicaHost} runs on. */
export interface ReplicaHostOptions extends Omit<ReplicaOptions, 'log' | 'executor' | 'random'> {
  /** Signs in this bank's name, and checks what others signed. */
  readonly authenticator: Authenticator;
  /** State and logs of this replica, such as a `SqliteStore`. */
  readonly store: ReplicaStore;
  /** 32 bytes that name the consortium. */
  readonly consortium: Uint8Array;
  /** Operations between checkpoints, the same at all replicas. */
  readonly interval?: number;
  /** Authenticated links to the other replicas. */
  readonly transport: Transport;
  /** Signatures that the engine has made and checked, kept up to date by its maker: the metrics add them to those of batches. */
  readonly engineWork?: { readonly signatures: number; readonly verifications: number };
  /** What sets timers; that of Node by default. */
  readonly clock?: Clock;
  /** Hears of everything that happened, once it is durable. */
  readonly onOutput?: (output: readonly ReplicaOutput[]) => void;
  /** Hears, once, that the replica has stopped by itself, and why: its store failed, or has to be replaced. */
  readonly onFailure?: (failure: unknown) => void;
}

/** Where a replica stands, and what its host knows of the store. */
export interface ReplicaHostStatus extends ReplicaStatus {
  /** False once state or audit log were found altered, which stops the replica; `inspected` says how much was looked at. */
  readonly intact: boolean;
}

/** Why operations were not done. */
export type ReplicaHostError =
  /** No replica takes them, for this reason. */
  | { readonly code: 'SUBMISSION_REFUSED'; readonly reason: string }
  /** Whether they were done is not known: the number of their batch was used for something else. */
  | { readonly code: 'SUBMISSION_UNKNOWN' }
  /** The replica was closed or has stopped. What was submitted goes on when it runs again, and is done once. */
  | { readonly code: 'REPLICA_STOPPED' };

interface Waiter {
  readonly resolve: (outcomes: readonly OperationOutcome[]) => void;
  readonly reject: (error: unknown) => void;
}

/** The client of this replica, by the name under which it is one. */
const LOCAL_CLIENT = '';
/** Entries after which the log of a client that is never idle is compacted all the same. */
const MAX_CLIENT_LOG = 256;

/**
 * One replica as a process: its core, its store, its links, its timers, and a client for the bank's own operations.
 *
 * Inputs that come while others are carried out are stepped together, and become durable in one transaction.
 */
export class ReplicaHost {
  readonly #executor: Executor;
  readonly #replica: Replica;
  readonly #client: Client;
  readonly #logs: { readonly replica: DurableEntries; readonly client: DurableEntries };
  readonly #clock: Clock;
  readonly #timers = new Map<string, () => void>();
  readonly #waiters = new Map<number, Waiter>();
  readonly #metrics = new ReplicationMetrics();
  readonly #counted: ReturnType<typeof countedAuthenticator>;
  #intact = true;
  /** Entries of the client's log since it was compacted. */
  #logged = 0;
  #inbox: ReplicaInput[] = [];
  #scheduled = false;
  #stopped = false;
  /** The last one that was given: those of an earlier run may still come back. */
  #ticket: number;

  private constructor(private readonly options: ReplicaHostOptions) {
    const { store, index, replicas, machine, roles, consortium, interval } = options;
    const authenticator = countedAuthenticator(options.authenticator);
    this.#counted = authenticator;
    this.#clock = options.clock ?? nodeClock;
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
   * Restores a replica from its store, and begins to listen.
   * @throws `EngineError`, `StoreError`, or what the transport throws
   */
  static async open(options: ReplicaHostOptions): Promise<ReplicaHost> {
    const host = new ReplicaHost(options);
    host.#enqueue({ type: 'start' });
    await options.transport.start((from, bytes) => host.#enqueue({ type: 'message', from, bytes }));
    host.#stepClient({ type: 'start' });
    return host;
  }

  /** Where the replica stands. */
  get status(): ReplicaHostStatus {
    return { ...this.#replica.status, intact: this.#intact };
  }

  /** How well it is, and what is least so. */
  get health(): Health {
    return healthOf(this.status, this.#metrics, this.#stopped);
  }

  /** All that was counted since it was opened, in the text format of Prometheus. Rates are the scraper's to take. */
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
   * The audit log from entry `from` up to the last stable checkpoint, signed: what `concordat verify` checks.
   * @throws `AuditExportError`, `AuditError`
   */
  exportAudit(from = 0): AuditDocument {
    const { store, engine, index } = this.options;
    return exportAudit({ store, engine: engine.name, bank: index, authenticator: this.#counted, from });
  }

  /** The state after the last entry that was executed here, and the audit log. */
  get state(): Pick<Executor, 'get' | 'audit' | 'auditHead' | 'dropAudit'> {
    return this.#executor;
  }

  /**
   * Has operations done at all replicas, and waits until this one has executed them.
   * @param atomic whether they are done all or not at all, as by default; if not, each stands alone
   * @returns what became of each
   * @throws `ClientError` for more than a batch has room for, or {@link ReplicaHostError}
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
   * Takes the request of a `Client` that runs elsewhere, and believes `maxByzantine + 1` replicas. Answers come to `onOutput`, as `reply` with
   * this name. A bank has one client: whose runs elsewhere does not {@link ReplicaHost.submit}.
   * @param client any name but the empty one
   */
  request(client: string, bytes: Uint8Array): void {
    this.#enqueue({ type: 'request', client, bytes });
  }

  /** How many replicas may lie on its engine. */
  get maxByzantine(): number {
    return this.#replica.maxByzantine;
  }

  /** Gives leadership to another replica, before maintenance: if this one leads, and its engine lets it choose. */
  transfer(to: number): void {
    this.#enqueue({ type: 'transfer', to });
  }

  /** Stops listening. What is durable goes on when the replica is opened again; the store stays open. */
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

  /** Steps all that has come, makes it durable at one go, and then does what the steps ask for. */
  #stepReplica(): void {
    const inputs = this.#inbox;
    this.#inbox = [];
    const steps = inputs.map((input) => this.#replica.step(input));
    this.#logs.replica.append(steps.flatMap(({ persist }) => persist));
    const output = steps.flatMap((step) => step.output);
    this.#metrics.observe(performance.now(), output);
    for (const { to, bytes } of steps.flatMap(({ send }) => send)) this.options.transport.send(to, bytes);
    for (const { id, after } of steps.flatMap(({ timers }) => timers))
      this.#setTimer(id, after, () => this.#enqueue({ type: 'timer', id }));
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
   * A step of the client: its requests go to the replica beside it.
   * @throws `ClientError`, and then nothing has happened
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
        this.#setTimer(id, after, () => this.#stepClient({ type: 'timer', id }));
      for (const event of output) this.#settle(event);
    });
  }

  /** What has waited too long goes to the others too: one replica alone cannot replace a leader that passes it over. */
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

  #setTimer(id: string, after: number | null, ring: () => void): void {
    this.#timers.get(id)?.();
    this.#timers.delete(id);
    if (after === null) return;
    const cancel = this.#clock.after(after, () => {
      this.#timers.delete(id);
      ring();
    });
    this.#timers.set(id, cancel);
  }

  /** What fails here leaves it open what is durable: nothing more is sent. */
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
    for (const cancel of this.#timers.values()) cancel();
    this.#timers.clear();
    for (const { reject } of this.#waiters.values()) reject(reason);
    this.#waiters.clear();
  }
}

const hostError = (detail: ReplicaHostError): ConcordatError<ReplicaHostError> =>
  new ConcordatError(detail, messageOf(detail));
