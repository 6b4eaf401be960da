/**
 * Everything that a bank runs for the operations log, as one synchronous state machine: the `Replica`, the
 * `Executor` that performs its tasks, and the `Client` that submits the bank's own operations. It uses the
 * store, but has no clock, network or randomness of its own. A node (`ReplicaHost`) and the simulator
 * (`ReplicaNode`) both drive it, so campaigns test the code that a bank runs.
 */

import { Outbox, type OutgoingMessage, type StepEffects } from '../../../../consortium/machine/effects.js';
import { quorum } from '../../../../consortium/manifest/quorum.js';
import { equalBytes, equalOrAbsent, toHex } from '../../../../crypto/encoding/bytes.js';
import { type ConcordatError, isConcordatError } from '../../../../errors/error.js';
import { Client, type ClientEffects, RETRY_TIMER } from '../client/client.js';
import {
  type Submission,
  type SubmissionError,
  type SubmissionStatus,
  submissionError,
} from '../client/submission.js';
import type { Authenticator } from '../engine/authenticator.js';
import { type Checkpoint, peersOf } from '../engine/engine.js';
import { frameLogMessage } from '../log/messages.js';
import {
  Replica,
  type ReplicaInput,
  type ReplicaOptions,
  type ReplicaOutput,
  type ReplicaStatus,
} from '../log/replica.js';
import { refusalOfOperations } from '../operations/admission.js';
import { type AuditDocument, exportAudit } from '../operations/audit-export.js';
import { CONSENT_KIND } from '../operations/configuration.js';
import { Executor, type ExecutorOptions } from '../operations/executor.js';
import type { OperationOutcome } from '../operations/outcome.js';
import type { ExecutorTask, TaskAnswer } from '../operations/task.js';
import { type AuditAnchor, checkpointOf } from '../state/layout.js';
import type { ReplicaStore } from '../state/store.js';
import { expectLog, FIRST_START_TIMER, FirstStart, rolledBack } from './first-start.js';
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
export interface HostedReplicaOptions
  extends Omit<ReplicaOptions, 'log' | 'executor' | 'base'>,
    Pick<ExecutorOptions, 'keyRetention'> {
  /** Signs for this bank, and verifies the signatures of the others. */
  readonly authenticator: Authenticator;
  /** The store for this replica's state and write-ahead log, such as a `SqliteStore`. */
  readonly store: ReplicaStore;
  /** The 32-byte id of the log's first manifest. */
  readonly consortium: Uint8Array;
  /** The number of operations between checkpoints. It must be the same at all replicas. */
  readonly interval?: number;
  /**
   * The state in which the caller expects to find the store.
   *
   * - `new`: it is empty, because this replica has never run.
   * - `existing`: it holds everything that this replica has written.
   * - `lost`: it was restored from a backup, or replaced by an empty one. The replica catches up, and
   *   abstains until it has rejoined. Pass this for one start only.
   *
   * By default a store with a log counts as `existing`. With an empty one the replica asks its peers whether
   * it has run before, and waits for a quorum. No default can recognize a backup, so always declare that.
   */
  readonly log?: 'new' | 'existing' | 'lost' | undefined;
}

/** An event for a {@link HostedReplica}. */
export type HostInput =
  | { readonly type: 'timer'; readonly id: string }
  /** Starts the replica, once and before any other input. */
  | { readonly type: 'start' }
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
  | ({ readonly type: 'submit'; readonly ticket: number } & Submission)
  /** Asks for a stable checkpoint of all entries executed so far. The ticket is answered without outcomes. */
  | { readonly type: 'checkpoint'; readonly ticket: number }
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
  | ({ readonly type: 'to-successor'; readonly manifest: Uint8Array } & OutgoingMessage)
  /** The successor is now in force. All messages of this step and of later ones are sent under it. */
  | { readonly type: 'reconfigured'; readonly manifest: Uint8Array }
  /** The executor has performed a task. */
  | { readonly type: 'performed'; readonly answer: TaskAnswer }
  /** A submission was executed with these outcomes, one for each operation. */
  | { readonly type: 'answered'; readonly ticket: number; readonly outcomes: readonly OperationOutcome[] }
  /** A submission ended without outcomes. */
  | { readonly type: 'rejected'; readonly ticket: number; readonly error: ConcordatError }
  /** The replica has stopped because of this failure, and ignores further inputs. */
  | { readonly type: 'failed'; readonly failure: unknown };

/** The effects of one step. Everything that they depend on is durable already. */
export type HostEffects = Omit<StepEffects<HostOutput>, 'persist'>;

/**
 * A replica's position in the log, and the integrity of its store. Banks are given by their index in the
 * manifest.
 * @category Running a replica
 * @experimental
 */
export interface ReplicaHostStatus extends ReplicaStatus {
  /**
   * False once the state or the audit log was found altered, which stops the replica.
   */
  readonly intact: boolean;
  /** Whether the replica waits for a peer to send the final checkpoint of the previous manifest. */
  readonly joining: boolean;
}

/** The ticket under which the bank's consents are submitted. */
const CONSENT_TICKET = -1;

/** One bank's replica, executor and client on one store. */
export class HostedReplica {
  #executor: Executor;
  #replica: Replica;
  readonly #reconfigurer: Reconfigurer;
  readonly #client: Client;
  #firstStart: FirstStart;
  /** The messages that arrived while the replica was asking whether it has run before. */
  readonly #held: HostInput[] = [];
  readonly #log: SharedLog;
  readonly #outbox = new Outbox<HostOutput>();
  /** The tasks of this step. They must wait until its log entries are written. */
  readonly #newTasks: ExecutorTask[] = [];
  /** The tasks of earlier steps. */
  readonly #dueTasks: ExecutorTask[] = [];
  /** The tickets of the submissions that wait for a result. */
  readonly #tickets = new Set<number>();
  /** The tickets of `checkpoint` inputs, each with the entry that a stable checkpoint must cover. */
  readonly #checkpointTickets = new Map<number, number>();
  /** The replica's timers, which a reconfiguration cancels. */
  readonly #replicaTimers = new Set<string>();
  /** The ticket of the `reconfigure` input that waits for its result. */
  #successorTicket = CONSENT_TICKET;
  #isStarted = false;
  /** Whether a batch of this bank was executed since the last commit. Each one is a nonce. */
  #hasNonce = false;
  #shouldCompact = false;
  #intact = true;
  #stopped = false;
  /** The failure that stopped the replica, if any. */
  #failure: unknown;

  /**
   * Restores a replica from its store.
   * @throws `EngineError`, `StoreError` or `ReplicaLogError`
   */
  constructor(private options: HostedReplicaOptions) {
    const { store, index, authenticator, random } = options;
    this.#executor = new Executor(options);
    this.#log = new SharedLog(store);
    const entries = this.#log.read();
    this.#reconfigurer = new Reconfigurer(entries.finals, options, {
      send: (to, bytes) => this.#outbox.send(to, bytes),
      sendToSuccessor: (manifest, to, bytes) =>
        this.#outbox.output({ type: 'to-successor', manifest, to, bytes }),
      timer: (id, after) => this.#outbox.timer(id, after),
      confirmed: () => this.#replica.confirmed,
      submit: (consent) => this.#client.submit(CONSENT_TICKET, { operations: [consent] }),
    });
    this.#replica = this.#createReplica(entries.replica);
    const isEmpty = Object.values(entries).every(({ length }) => length === 0);
    expectLog(options.log, isEmpty, this.#quorum < options.replicas);
    this.#firstStart = this.#createFirstStart(isEmpty && options.log === undefined);
    // The first write leaves entries in the log even if the replica signs nothing, which marks the store as
    // used.
    this.#shouldCompact = isEmpty;
    if (isEmpty || options.log === 'lost') this.#log.requireSync();
    this.#client = new Client(
      {
        bank: index,
        // `random` may have as few as 32 bits.
        incarnation: Math.floor(random() * 2 ** 21) * 2 ** 32 + Math.floor(random() * 2 ** 32),
        authenticator,
        records: this.#executor.records,
        refusalOf: (operations) => refusalOfOperations(this.options.index, operations, this.options),
        tickMs: () => this.#replica.tickMs,
        log: entries.client,
        isLogLost: options.log === 'lost',
      },
      this.#clientEffects(),
    );
    // The caller passes `lost` only once, so it must be durable when the constructor returns.
    if (options.log === 'lost') {
      this.#log.commit();
      this.#log.sync();
    }
  }

  /** The size of the engine's quorums. A replica that has no engine yet takes the manifest's. */
  get #quorum(): number {
    const { configuration, replicas } = this.options;
    return this.#reconfigurer.isJoining ? configuration!.quorum : quorum(replicas, this.maxByzantine);
  }

  #createFirstStart(mustAsk: boolean): FirstStart {
    const { index, replicas } = this.options;
    return new FirstStart({ index, replicas, quorum: this.#quorum }, mustAsk, {
      send: (to, bytes) => this.#outbox.send(to, bytes),
      timer: (id, after) => this.#outbox.timer(id, after),
      hasCommitted: () => {
        const { earlier, isJoining } = this.#reconfigurer;
        return !isJoining && this.#replica.status.committed > (earlier.at(-1)?.header.index ?? 0);
      },
      start: (log) => {
        if (log === 'lost') this.#client.onLogLost();
        for (const input of [{ type: 'start' } as const, ...this.#held.splice(0)]) this.#handle(input);
      },
    });
  }

  #clientEffects(): ClientEffects {
    return {
      persist: (entry) => this.#log.add('client', [entry]),
      send: (batch, isOverdue) => {
        this.#stepReplica({ type: 'submit', batch });
        if (!isOverdue) return;
        // One replica alone cannot replace a leader that censors it, so the others must wait for the batch
        // too.
        const relay = frameLogMessage({ type: 'relay', batch });
        for (const to of peersOf(this.options)) this.#send(to, relay);
      },
      timer: (id, after) => this.#outbox.timer(id, after),
      resolve: (ticket, outcomes) => {
        if (!this.#checkpointTickets.has(ticket)) this.#answer(ticket, outcomes);
      },
      reject: (ticket, error) => {
        if (ticket === CONSENT_TICKET) this.#reconfigurer.onConsentRefused();
        this.#reject(ticket, error);
        const detail = error.detail as SubmissionError;
        if (detail.code === 'SUBMISSION_REFUSED') {
          this.#outbox.output({
            type: 'replica',
            event: { type: 'refused-submission', code: detail.reason },
          });
        }
      },
      throwRolledBack: (evidence) => {
        throw rolledBack(evidence);
      },
      executed: () => {
        this.#hasNonce = true;
      },
    };
  }

  /** The state after the last executed entry. Only this class may make it perform tasks. */
  get executor(): Executor {
    return this.#executor;
  }

  get status(): ReplicaHostStatus {
    const { status } = this.#replica;
    const abstains = status.abstains || this.#firstStart.isAsking || this.#client.isRecovering;
    return { ...status, abstains, intact: this.#intact, joining: this.#reconfigurer.isJoining };
  }

  /** The checkpoint at which the log is closed under the manifest in force, once it is stable. */
  get finalCheckpoint(): AuditAnchor | null {
    return this.#reconfigurer.final;
  }

  /**
   * Exports the signed audit log from entry `from` up to the last stable checkpoint.
   * @throws `AuditExportError`, `AuditError`
   */
  exportAudit(from: number): AuditDocument {
    const { store, engine, index, authenticator, configuration } = this.options;
    const finals = this.#reconfigurer.earlier;
    const document = exportAudit({ store, engine: engine.name, bank: index, authenticator, from, finals });
    return configuration ? { ...document, manifest: toHex(configuration.id) } : document;
  }

  /** The number of Byzantine replicas that the engine tolerates. */
  get maxByzantine(): number {
    return this.#replica.maxByzantine;
  }

  /**
   * Looks up a submission of this bank by its idempotency key or generated reference.
   * @throws `IDEMPOTENCY_KEY_INVALID`, or `REPLICA_STOPPED`
   */
  outcomeOf(key: string): SubmissionStatus {
    if (this.#stopped) throw submissionError({ code: 'REPLICA_STOPPED' }, this.#failure);
    return this.#client.outcomeOf(key);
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
   * Handles inputs that arrived together, with at most one write to the log and one sync before it returns.
   * It never throws. After a failure it is unknown what is durable, so the replica stops and sends nothing.
   */
  step(inputs: readonly HostInput[]): HostEffects {
    for (const input of inputs) if ('ticket' in input) this.#tickets.add(input.ticket);
    try {
      // A restart comes first, so that all messages of one step belong to one manifest.
      const restart = this.#dueRestart;
      const successorTicket = this.#successorTicket;
      if (restart && !this.#stopped) this.#restart(restart);
      for (const input of inputs) if (!this.#stopped) this.#handle(input);
      if (!this.#stopped && this.#isStarted) this.#commit();
      // The successor is in force only once that is durable.
      if (restart?.setup && !this.#stopped) this.#answer(successorTicket, []);
    } catch (failure) {
      this.#stopped = true;
      this.#failure = failure;
      if (isConcordatError(failure, 'STORE_CORRUPT')) this.#intact = false;
      this.#outbox.output({ type: 'failed', failure });
    }
    if (this.#stopped) this.#rejectWaiting();
    else this.#settleClosedLog();
    const { send, timers, output } = this.#outbox.take();
    if (!this.#stopped) return { send, timers, output };
    // Answers depend only on entries that were committed in earlier steps, so they stay true.
    return {
      send: [],
      timers: [],
      output: output.filter((event) => 'ticket' in event || 'failure' in event),
    };
  }

  #handle(input: HostInput): void {
    switch (input.type) {
      case 'start':
        if (this.#firstStart.isAsking) {
          this.#firstStart.ask();
          break;
        }
        // A nonce that was executed under an earlier manifest shows that the loss preceded this engine.
        this.#stepReplica({ type: 'start', lost: this.#client.isRecovering });
        this.#replay();
        this.#client.start();
        this.#reconfigurer.start();
        this.#isStarted = true;
        break;
      case 'submit':
        if (input.operations.some(({ kind }) => kind === CONSENT_KIND)) {
          this.#reject(
            input.ticket,
            submissionError({ code: 'SUBMISSION_REFUSED', reason: 'reserved-kind' }),
          );
        } else this.#client.submit(input.ticket, input);
        break;
      case 'checkpoint':
        this.#checkpointTickets.set(input.ticket, Math.max(1, this.#executor.applied));
        this.#settleCheckpoints();
        if (this.#checkpointTickets.has(input.ticket)) this.#client.submitEmpty(input.ticket);
        break;
      case 'message':
        this.#onMessage(input);
        break;
      case 'reconfigure':
        this.#consent(input.ticket, input.successor);
        break;
      case 'timer':
        if (input.id.startsWith(RETRY_TIMER)) this.#client.onTimer(input.id);
        else if (input.id === FIRST_START_TIMER) this.#firstStart.ask();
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
    }
  }

  /**
   * Executes the entries that the engine has delivered again from its log. The store holds only the last
   * checkpoint, and nobody must read or submit against a state that is older than before the restart.
   */
  #replay(): void {
    for (const task of this.#newTasks.splice(0)) this.#perform(task);
  }

  /** Answers the `checkpoint` inputs whose entries a stable checkpoint covers. */
  #settleCheckpoints(): void {
    for (const [ticket, index] of this.#checkpointTickets) {
      if ((this.#executor.stable?.index ?? 0) < index) continue;
      this.#checkpointTickets.delete(ticket);
      this.#answer(ticket, []);
    }
  }

  #onMessage(input: Extract<HostInput, { readonly type: 'message' }>): void {
    const { from, bytes, manifest } = input;
    const isInForce = !manifest || equalOrAbsent(manifest, this.options.configuration?.id ?? null);
    if (isInForce ? this.#firstStart.intercept(from, bytes) : !this.#isStarted) return;
    if (!this.#isStarted) this.#held.push(input);
    else if (!this.#reconfigurer.intercept(from, bytes, manifest)) this.#stepReplica(input);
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
    if (this.#reconfigurer.successor && this.#tickets.has(this.#successorTicket)) {
      this.#reject(this.#successorTicket, otherSuccessor(successor.id));
    }
    this.#successorTicket = ticket;
    this.#reconfigurer.consent(successor);
  }

  get #dueRestart(): Restart | null {
    return this.#isStarted ? this.#reconfigurer.restart : null;
  }

  /**
   * Replaces the engine by a fresh one that starts at the last final checkpoint. One write of the log makes
   * the change durable. The client stays, so callers get their answers under the new manifest.
   */
  #restart(restart: Restart): void {
    this.options = { ...this.options, ...restart.setup };
    const { index, authenticator } = this.options;
    const { successor } = this.#reconfigurer;
    this.#reconfigurer.onRestarted(restart);
    for (const id of this.#replicaTimers) this.#outbox.timer(id, null);
    this.#replicaTimers.clear();
    this.#dueTasks.length = 0;
    this.#executor = new Executor(this.options);
    this.#replica = this.#createReplica([]);
    this.#client.reconfigure({ bank: index, authenticator, records: this.#executor.records });
    this.#shouldCompact = true;
    if (restart.setup) {
      this.#firstStart = this.#createFirstStart(false);
      this.#outbox.output({ type: 'reconfigured', manifest: successor!.id });
    }
    this.#handle({ type: 'start' });
  }

  /** Answers the callers whose requests end with the closed log, because no restart will follow. */
  #settleClosedLog(): void {
    const closedFor = this.#executor.successor;
    const { successor, isJoining } = this.#reconfigurer;
    if (!closedFor || !successor || isJoining) return;
    if (!equalBytes(closedFor, successor.id)) {
      this.#reconfigurer.forgetSuccessor();
      this.#reject(this.#successorTicket, otherSuccessor(closedFor));
      return;
    }
    // Pending tasks may still find that a batch was executed.
    if (successor.setup || !this.finalCheckpoint || this.hasWork) return;
    this.#answer(this.#successorTicket, []);
    if (!this.#isRemoved) return;
    for (const ticket of this.#tickets) {
      this.#reject(ticket, submissionError({ code: 'SUBMISSION_REFUSED', reason: 'removed' }));
    }
  }

  /** Whether the log is closed for a successor that does not have this bank. */
  get #isRemoved(): boolean {
    const { successor, isJoining } = this.#reconfigurer;
    if (!successor || isJoining || !equalOrAbsent(this.#executor.successor, successor.id)) return false;
    const { configuration, index } = this.options;
    return !successor.banks.includes(configuration!.banks[index]!);
  }

  #send(to: number, bytes: Uint8Array): void {
    this.#log.onSend();
    this.#outbox.send(to, bytes);
  }

  #answer(ticket: number, outcomes: readonly OperationOutcome[]): void {
    if (this.#tickets.delete(ticket)) this.#outbox.output({ type: 'answered', ticket, outcomes });
  }

  #reject(ticket: number, error: ConcordatError): void {
    if (this.#tickets.delete(ticket)) this.#outbox.output({ type: 'rejected', ticket, error });
  }

  /**
   * Rejects all waiting callers after a stop, and tells each whether its operations may still be executed.
   */
  #rejectWaiting(): void {
    const signed = this.#client.signedTickets();
    for (const ticket of this.#tickets) {
      const key = signed.get(ticket);
      const detail: SubmissionError =
        key === undefined ? { code: 'REPLICA_STOPPED' } : { code: 'SUBMISSION_UNKNOWN', key };
      this.#reject(ticket, submissionError(detail, this.#failure));
    }
  }

  /** Batches this step's submissions and writes its log entries, which releases its tasks. */
  #commit(): void {
    if (this.#hasNonce && this.#replica.abstains) {
      this.#stepReplica({ type: 'nonce-ordered', index: this.#executor.applied });
    }
    this.#hasNonce = false;
    this.#client.flush(this.#replica.abstains);
    this.#stepReplica({ type: 'drained' });
    // Callers are told that these batches never run, which must hold even if the bank is added again.
    if (this.#isRemoved && this.#client.withdrawAll('removed')) this.#log.requireSync();
    if (this.#shouldCompact) {
      this.#log.replace({
        replica: this.#replica.compact(),
        client: this.#client.compact(),
        finals: this.#reconfigurer.entries,
      });
    } else this.#log.commit();
    this.#log.sync();
    this.#shouldCompact = false;
    for (const task of this.#newTasks.splice(0)) this.#dueTasks.push(task);
  }

  #perform(task: ExecutorTask): void {
    const answer = this.executor.perform(task);
    this.#outbox.output({ type: 'performed', answer });
    if (answer.type === 'released') this.#settleCheckpoints();
    if (answer.type === 'restored') this.#client.onStateReplaced();
    if (answer.type === 'executed') {
      for (const result of answer.results) {
        if (result.bank === this.options.index) this.#client.onResult(result);
      }
    }
    this.#stepReplica({ type: 'answer', answer });
  }

  #stepReplica(input: ReplicaInput): void {
    const { persist, mustSync, send, timers, output } = this.#replica.step(input, input.type !== 'drained');
    this.#log.add('replica', persist);
    if (mustSync) this.#log.requireSync();
    for (const { to, bytes } of send) this.#send(to, bytes);
    for (const { id, after } of timers) {
      this.#replicaTimers.add(id);
      this.#outbox.timer(id, after);
    }
    for (const event of output) {
      this.#outbox.output({ type: 'replica', event });
      if (event.type === 'rolled-back') throw rolledBack(event.evidence);
      if (event.type === 'task') this.#newTasks.push(event.task);
      if (event.type === 'stable' || event.type === 'restored') this.#onStable(event.checkpoint);
    }
  }

  /**
   * Compacts the log. A final checkpoint goes into the same write, because the engine reports it only once.
   */
  #onStable(checkpoint: Checkpoint): void {
    this.#shouldCompact = true;
    const final = this.#executor.finalAnchor(checkpoint);
    if (final) this.#reconfigurer.onFinalStable(final);
  }
}
