/**
 * Everything that a bank runs for the operations log, as one synchronous state machine: the `Replica`, the
 * `Executor` that performs its tasks, and the `Client` that submits the bank's own operations. It uses the
 * store, but has no clock, network or randomness of its own. A node (`ReplicaHost`) and the simulator
 * (`ReplicaNode`) both drive it, so campaigns test the code that a bank runs.
 */

import { equalBytes } from '../../crypto/encoding/bytes.js';
import { ConcordatError, isConcordatError, messageOf } from '../../crypto/encoding/error.js';
import { Outbox, type StepEffects } from '../../protocol/wire/effects.js';
import type { Submission } from '../client/batcher.js';
import { Client, type ClientInput, type ClientOutput } from '../client/client.js';
import type { Authenticator } from '../engine/authenticator.js';
import type { Checkpoint } from '../engine/engine.js';
import { relayOf } from '../log/messages.js';
import {
  Replica,
  type ReplicaInput,
  type ReplicaOptions,
  type ReplicaOutput,
  type ReplicaStatus,
} from '../log/replica.js';
import { type AuditDocument, exportAudit } from '../operations/audit-export.js';
import { CONSENT_KIND } from '../operations/configuration.js';
import { Executor } from '../operations/executor.js';
import type { OperationOutcome } from '../operations/outcome.js';
import type { ExecutorTask, TaskAnswer } from '../operations/task.js';
import { checkpointOf } from '../state/layout.js';
import type { ReplicaStore } from '../state/store.js';
import {
  IDLE_ENGINE,
  otherSuccessor,
  RECONFIGURATION_TIMER,
  Reconfigurer,
  type Restart,
  type Successor,
  successorFault,
  unfitSuccessor,
} from './reconfiguration.js';
import { SharedLog } from './write-ahead-log.js';

/** The options of a {@link HostedReplica}. */
export interface HostedReplicaOptions extends Omit<ReplicaOptions, 'log' | 'executor' | 'base'> {
  /** Signs for this bank, and verifies the signatures of the others. */
  readonly authenticator: Authenticator;
  /** The store for this replica's state and write-ahead log, such as a `SqliteStore`. */
  readonly store: ReplicaStore;
  /** The 32-byte id of the log's first manifest. */
  readonly consortium: Uint8Array;
  /** The number of operations between checkpoints. It must be the same at all replicas. */
  readonly interval?: number;
}

/** An event for a {@link HostedReplica}. */
export type HostInput =
  | Exclude<ReplicaInput, { readonly type: 'answer' | 'message' }>
  /** Untrusted bytes from replica `from` of the manifest with this id, by default the one in force. */
  | {
      readonly type: 'message';
      readonly from: number;
      readonly bytes: Uint8Array;
      readonly manifest?: Uint8Array | undefined;
    }
  /**
   * Consents to a successor. The ticket is answered, without outcomes, once the replica runs under it or, if
   * it has no `setup`, once the final checkpoint is stable. It must be passed again after a restart.
   */
  | { readonly type: 'reconfigure'; readonly ticket: number; readonly successor: Successor }
  /** Submits operations for this bank. Exactly one `answered` or `rejected` output carries the ticket. */
  | ({ readonly type: 'submit' } & Submission)
  /** Performs the executor's tasks from earlier steps. It is due whenever {@link HostedReplica.hasWork}. */
  | { readonly type: 'work' }
  /** Stops the replica. Durable work resumes when it is created again on the same store. */
  | { readonly type: 'close' }
  /** Stops the replica because the effects of an earlier step could not be carried out. */
  | { readonly type: 'abort'; readonly failure: unknown };

/** An event that a {@link HostedReplica} reports. */
export type HostOutput =
  /** An output of the replica, for information only. */
  | { readonly type: 'replica'; readonly event: ReplicaOutput }
  /** A message to send to replica `to` of the successor with this id. */
  | {
      readonly type: 'to-successor';
      readonly manifest: Uint8Array;
      readonly to: number;
      readonly bytes: Uint8Array;
    }
  /** The successor is now in force. All messages of this step and of later ones are sent under it. */
  | { readonly type: 'reconfigured'; readonly manifest: Uint8Array }
  /** The executor has performed a task. */
  | { readonly type: 'performed'; readonly answer: TaskAnswer }
  /** A submission was executed with these outcomes, one for each operation. */
  | { readonly type: 'answered'; readonly ticket: number; readonly outcomes: readonly OperationOutcome[] }
  /** A submission ended without outcomes. */
  | { readonly type: 'rejected'; readonly ticket: number; readonly error: unknown }
  /** The replica has stopped because of this failure, and ignores further inputs. */
  | { readonly type: 'failed'; readonly failure: unknown };

/** The effects of one step. Everything that they depend on is durable already. */
export type HostEffects = Omit<StepEffects<HostOutput>, 'persist'>;

/** A replica's status, together with the integrity of its store. */
export interface ReplicaHostStatus extends ReplicaStatus {
  /**
   * False once the state or the audit log was found altered, which stops the replica. `inspected` says how
   * much was checked.
   */
  readonly intact: boolean;
  /** Whether the replica waits for a peer to send the final checkpoint of the previous manifest. */
  readonly joining: boolean;
}

/** The reason why a submission has no outcomes. */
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

const hostError = (detail: ReplicaHostError): ConcordatError<ReplicaHostError> =>
  new ConcordatError(detail, messageOf(detail));

/** The name of the bank's own client. */
const LOCAL_CLIENT = '';
/** The ticket under which the bank's consents are submitted. */
const CONSENT_TICKET = -1;

/** One bank's replica, executor and client on one store. */
export class HostedReplica {
  #executor: Executor;
  #replica: Replica;
  readonly #reconfigurer: Reconfigurer;
  readonly #client: Client;
  readonly #log: SharedLog;
  readonly #outbox = new Outbox<HostOutput>();
  /** The inputs that the replica and the client have produced for each other in this step. */
  readonly #handovers: (() => void)[] = [];
  /** The tasks of this step. They must wait until its log entries are durable. */
  readonly #newTasks: ExecutorTask[] = [];
  /** The tasks of earlier steps. */
  readonly #dueTasks: ExecutorTask[] = [];
  /** The tickets of the submissions that wait for a result. */
  readonly #tickets = new Set<number>();
  /** Added to each ticket, so that it differs from those of an earlier run, whose results may still arrive. */
  readonly #ticketOffset: number;
  /** The replica's timers, which a reconfiguration cancels. */
  readonly #replicaTimers = new Set<string>();
  /** The ticket of the `reconfigure` input that waits for its result. */
  #successorTicket = CONSENT_TICKET;
  #isStarted = false;
  #shouldCompact = false;
  #intact = true;
  #stopped = false;

  /**
   * Restores a replica from its store.
   * @throws `EngineError` or `StoreError`
   */
  constructor(private options: HostedReplicaOptions) {
    const { store, index, replicas, authenticator } = options;
    this.#executor = new Executor(options);
    this.#log = new SharedLog(store.log('replica'));
    const entries = this.#log.read();
    this.#reconfigurer = new Reconfigurer(entries.finals, options, {
      send: (to, bytes) => this.#outbox.send(to, bytes),
      sendToSuccessor: (manifest, to, bytes) =>
        this.#outbox.output({ type: 'to-successor', manifest, to, bytes }),
      timer: (id, after) => this.#outbox.timer(id, after),
      submit: (consent) => this.#submit({ ticket: CONSENT_TICKET, operations: [consent], atomic: true }),
    });
    this.#replica = this.#createReplica(entries.replica);
    this.#client = new Client({
      bank: index,
      replicas,
      maxByzantine: this.#replica.maxByzantine,
      home: index,
      authenticator,
      log: entries.client,
      after: this.executor.lastNumber(index),
    });
    this.#ticketOffset = Math.max(0, ...this.#client.tickets) + 1 - CONSENT_TICKET;
  }

  /** The state after the last executed entry. Only this class may make it perform tasks. */
  get executor(): Executor {
    return this.#executor;
  }

  get status(): ReplicaHostStatus {
    return { ...this.#replica.status, intact: this.#intact, joining: this.#reconfigurer.isJoining };
  }

  /**
   * Exports the signed audit log from entry `from` up to the last stable checkpoint.
   * @throws `AuditExportError`, `AuditError`
   */
  exportAudit(from: number): AuditDocument {
    const { store, engine, index, authenticator } = this.options;
    const finals = this.#reconfigurer.earlier;
    return exportAudit({ store, engine: engine.name, bank: index, authenticator, from, finals });
  }

  /** The number of Byzantine replicas that the engine tolerates. */
  get maxByzantine(): number {
    return this.#replica.maxByzantine;
  }

  /** Whether the replica was closed or has failed. */
  get isStopped(): boolean {
    return this.#stopped;
  }

  /** Whether tasks wait for a `work` input. They are left to a later step so that messages go out first. */
  get hasWork(): boolean {
    return !this.#stopped && (this.#dueTasks.length > 0 || this.#dueRestart !== null);
  }

  /**
   * Handles inputs that arrived together, and makes their log entries durable in one write before it returns.
   * It never throws. After a failure it is unknown what is durable, so the replica stops and sends nothing.
   */
  step(inputs: readonly HostInput[]): HostEffects {
    for (const input of inputs) if ('ticket' in input) this.#tickets.add(input.ticket);
    try {
      // A restart comes first, so that all messages of one step belong to one manifest.
      const restart = this.#dueRestart;
      if (restart && !this.#stopped) this.#restart(restart);
      for (const input of inputs) if (!this.#stopped) this.#handle(input);
      if (!this.#stopped) this.#commit();
    } catch (failure) {
      return this.#fail(failure);
    }
    const { send, timers, output } = this.#outbox.take();
    if (this.#stopped)
      return { send: [], timers: [], output: this.#rejectAll(hostError({ code: 'REPLICA_STOPPED' })) };
    for (const event of output) if ('ticket' in event) this.#tickets.delete(event.ticket);
    return { send, timers, output: [...output, ...this.#settleClosedLog()] };
  }

  #handle(input: HostInput): void {
    switch (input.type) {
      case 'start':
        this.#stepReplica(input);
        this.#stepClient(input);
        this.#reconfigurer.start();
        this.#isStarted = true;
        break;
      case 'submit':
        if (input.operations.some(({ kind }) => kind === CONSENT_KIND))
          this.#reject(input.ticket, hostError({ code: 'SUBMISSION_REFUSED', reason: 'reserved-kind' }));
        else this.#submit(input);
        break;
      case 'message':
        if (!this.#reconfigurer.intercept(input.from, input.bytes, input.manifest)) this.#stepReplica(input);
        break;
      case 'reconfigure':
        this.#consent(input.ticket, input.successor);
        break;
      case 'timer':
        if (input.id.startsWith('client/')) this.#stepClient(input);
        else if (input.id === RECONFIGURATION_TIMER) this.#reconfigurer.onTimer();
        else this.#stepReplica(input);
        break;
      case 'work':
        for (const task of this.#dueTasks.splice(0)) this.#perform(task);
        break;
      case 'close':
        this.#stopped = true;
        break;
      case 'abort':
        throw input.failure;
      default:
        this.#stepReplica(input);
    }
    while (this.#handovers.length > 0) this.#handovers.shift()!();
  }

  #createReplica(log: readonly Uint8Array[]): Replica {
    const options = { ...this.options, executor: this.#executor, log };
    if (this.#reconfigurer.isJoining) return new Replica({ ...options, engine: IDLE_ENGINE });
    const base = this.#reconfigurer.earlier.at(-1);
    return new Replica({ ...options, base: base && checkpointOf(base) });
  }

  #consent(ticket: number, successor: Successor): void {
    const { configuration } = this.options;
    const fault = configuration
      ? successorFault({ ...this.options, configuration }, successor, this.maxByzantine)
      : 'the replica was opened without a manifest';
    if (fault) {
      this.#reject(ticket, unfitSuccessor(fault));
      return;
    }
    if (this.#reconfigurer.successor && this.#tickets.has(this.#successorTicket))
      this.#reject(this.#successorTicket, otherSuccessor(successor.id));
    this.#successorTicket = ticket;
    this.#reconfigurer.consent(successor);
  }

  get #dueRestart(): Restart | null {
    return this.#isStarted ? this.#reconfigurer.restart : null;
  }

  /**
   * Replaces the engine by a fresh one that starts at the last final checkpoint. One write of the log makes the
   * change durable. The client stays, so callers get their answers under the new manifest.
   */
  #restart(restart: Restart): void {
    this.options = { ...this.options, ...restart.setup };
    const { index, replicas, authenticator } = this.options;
    const { successor } = this.#reconfigurer;
    this.#reconfigurer.onRestarted(restart);
    for (const id of this.#replicaTimers) this.#outbox.timer(id, null);
    this.#replicaTimers.clear();
    this.#dueTasks.length = 0;
    this.#executor = new Executor(this.options);
    this.#replica = this.#createReplica([]);
    const { maxByzantine } = this;
    this.#client.reconfigure({ bank: index, replicas, maxByzantine, home: index, authenticator });
    this.#shouldCompact = true;
    if (restart.setup) {
      this.#outbox.output({ type: 'reconfigured', manifest: successor!.id });
      this.#outbox.output({ type: 'answered', ticket: this.#successorTicket, outcomes: [] });
    }
    this.#handle({ type: 'start' });
  }

  /** Answers the callers whose requests end with the closed log, because no restart will follow. */
  #settleClosedLog(): HostOutput[] {
    const closedFor = this.#executor.successor;
    const { successor, isFinal, isJoining } = this.#reconfigurer;
    if (!closedFor || !successor || isJoining) return [];
    const ticket = this.#successorTicket;
    if (!equalBytes(closedFor, successor.id)) {
      this.#reconfigurer.forgetSuccessor();
      return this.#tickets.delete(ticket)
        ? [{ type: 'rejected', ticket, error: otherSuccessor(closedFor) }]
        : [];
    }
    // Pending tasks may still find that a batch was executed.
    if (successor.setup || !isFinal || this.hasWork) return [];
    const answers: HostOutput[] = this.#tickets.delete(ticket)
      ? [{ type: 'answered', ticket, outcomes: [] }]
      : [];
    const { configuration, index } = this.options;
    if (successor.banks.includes(configuration!.banks[index]!)) return answers;
    return [...answers, ...this.#rejectAll(hostError({ code: 'SUBMISSION_REFUSED', reason: 'removed' }))];
  }

  #reject(ticket: number, error: unknown): void {
    this.#outbox.output({ type: 'rejected', ticket, error });
  }

  /** Writes this step's log entries, which releases its tasks. */
  #commit(): void {
    if (this.#shouldCompact)
      this.#log.replace({
        replica: this.#replica.compact(),
        client: this.#client.compact(),
        finals: this.#reconfigurer.entries,
      });
    else this.#log.commit();
    this.#shouldCompact = false;
    for (const task of this.#newTasks.splice(0)) this.#dueTasks.push(task);
  }

  #perform(task: ExecutorTask): void {
    const answer = this.executor.perform(task);
    this.#outbox.output({ type: 'performed', answer });
    this.#stepReplica({ type: 'answer', answer });
  }

  #stepReplica(input: ReplicaInput): void {
    const { persist, send, timers, output } = this.#replica.step(input);
    this.#log.add('replica', persist);
    for (const { to, bytes } of send) this.#outbox.send(to, bytes);
    for (const { id, after } of timers) {
      this.#replicaTimers.add(id);
      this.#outbox.timer(id, after);
    }
    for (const event of output) {
      this.#outbox.output({ type: 'replica', event });
      if (event.type === 'task') this.#newTasks.push(event.task);
      if (event.type === 'stable' || event.type === 'restored') this.#onStable(event.checkpoint);
      if (event.type === 'reply' && event.client === LOCAL_CLIENT)
        this.#handovers.push(() =>
          this.#stepClient({ type: 'reply', from: this.options.index, bytes: event.bytes }),
        );
    }
  }

  /** Compacts the log. A final checkpoint goes into the same write, because the engine reports it only once. */
  #onStable(checkpoint: Checkpoint): void {
    this.#shouldCompact = true;
    const final = this.#executor.finalAnchor(checkpoint);
    if (final) this.#reconfigurer.onFinalStable(final);
  }

  #submit(submission: Submission): void {
    const { ticket } = submission;
    try {
      this.#stepClient({ ...submission, type: 'submit', ticket: ticket + this.#ticketOffset });
    } catch (error) {
      this.#outbox.output({ type: 'rejected', ticket, error });
    }
  }

  #stepClient(input: ClientInput): void {
    const { persist, send, timers, output } = this.#client.step(input);
    this.#log.add('client', persist);
    for (const { to, bytes } of send) this.#route(to, bytes);
    for (const { id, after } of timers) this.#outbox.timer(id, after);
    for (const event of output) this.#settle(event);
  }

  /**
   * Routes a client request. Overdue requests are also relayed to the other replicas, because one replica
   * alone cannot replace a leader that censors it.
   */
  #route(to: number, bytes: Uint8Array): void {
    if (to === this.options.index)
      this.#handovers.push(() => this.#stepReplica({ type: 'request', client: LOCAL_CLIENT, bytes }));
    else {
      const relay = relayOf(bytes);
      if (relay) this.#outbox.send(to, relay);
    }
  }

  #settle(event: ClientOutput): void {
    const ticket = event.ticket - this.#ticketOffset;
    if (ticket === CONSENT_TICKET && event.type !== 'executed') this.#reconfigurer.onConsentRefused();
    if (!this.#tickets.has(ticket)) return;
    if (event.type === 'executed') {
      this.#outbox.output({ type: 'answered', ticket, outcomes: event.outcomes });
      return;
    }
    const error = hostError(
      event.type === 'refused'
        ? { code: 'SUBMISSION_REFUSED', reason: event.code }
        : { code: 'SUBMISSION_UNKNOWN' },
    );
    this.#outbox.output({ type: 'rejected', ticket, error });
  }

  /** Stops the replica, and discards the effects of the step in progress. */
  #fail(failure: unknown): HostEffects {
    this.#stopped = true;
    if (isConcordatError(failure, 'STORE_CORRUPT')) this.#intact = false;
    this.#outbox.take();
    return { send: [], timers: [], output: [...this.#rejectAll(failure), { type: 'failed', failure }] };
  }

  #rejectAll(error: unknown): HostOutput[] {
    const tickets = [...this.#tickets];
    this.#tickets.clear();
    return tickets.map((ticket) => ({ type: 'rejected', ticket, error }));
  }
}
