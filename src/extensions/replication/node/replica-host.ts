import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { expectKnownOptions } from '../../../data/option-error.js';
import type { Clock } from '../../../host/clock.js';
import { Host, type Waiter } from '../../../host/host.js';
import { realEnvironment } from '../../../host/real-environment.js';
import type { Transport } from '../../../host/transport/transport.js';
import { randomBytes } from '../../../system/random.js';
import { monotonicTime } from '../../../system/time.js';
import type { SubmissionStatus, SubmitOptions } from '../core/client/submission.js';
import { type Authenticator, countingAuthenticator } from '../core/engine/authenticator.js';
import {
  type HostEffects,
  HostedReplica,
  type HostedReplicaOptions,
  type HostInput,
  type HostOutput,
  type ReplicaHostStatus,
} from '../core/hosted/hosted-replica.js';
import type { ReplicaOutput } from '../core/log/replica.js';
import { type Health, healthOf, ReplicationMetrics } from '../core/monitor/metrics.js';
import type { AuditDocument } from '../core/operations/audit-export.js';
import type { Executor } from '../core/operations/executor.js';
import { completeOperation, type OperationInput } from '../core/operations/operation.js';
import type { OperationOutcome } from '../core/operations/outcome.js';
import type { ReplicaSetup } from '../core/setup.js';
import type { ReplicaMeasurements } from './replica-metrics.js';

/** The options of a {@link ReplicaHost}. */
export interface ReplicaHostOptions extends Omit<HostedReplicaOptions, 'random'> {
  /** Authenticated links to the other replicas. */
  readonly transport: Transport;
  /**
   * Live counters of the signatures that the engine has made and verified. The metrics add them to the host's
   * own counts for batches of operations.
   */
  readonly engineWork?: ReplicaSetup['engineWork'];
  /** The source of timers; `nodeClock` by default. */
  readonly clock?: Clock;
  /** Receives the outputs of inputs that were handled together, once their effects are durable. */
  readonly onOutput?: (output: readonly ReplicaOutput[]) => void;
  /** Called once, with the cause, if the replica stops because its store failed or has to be replaced. */
  readonly onFailure?: (failure: unknown) => void;
}

/** A bank's setup and links under a successor manifest. */
export interface SuccessorOptions extends ReplicaSetup, Pick<ReplicaHostOptions, 'transport'> {
  /**
   * Called when the successor has come into force, between the outputs under the old manifest and the new.
   */
  readonly onSwitch?: () => void;
}

/** The options for one manifest: the first or a successor. */
type ManifestOptions = ReplicaHostOptions | SuccessorOptions;
type Outcomes = readonly OperationOutcome[];

/**
 * The most messages of one peer in a batch. The engines have many entries in flight, whose votes should share
 * a sync, so it is higher than for other machines.
 */
const BATCH_MESSAGES_PER_PEER = 64;

/**
 * One replica in a process. It connects the replica's state machine to links and timers, and offers promises
 * for the bank's own operations.
 *
 * Inputs that arrive together are handled together, and become durable in one write.
 */
export class ReplicaHost {
  readonly #hosted: HostedReplica;
  readonly #host: Host<HostInput, HostEffects>;
  readonly #metrics = new ReplicationMetrics();
  /** The signature operations of this host, under all its manifests. */
  readonly #ownWork = { signatures: 0, verifications: 0 };
  /** The sources of signature counts, for all manifests since the host was opened. */
  readonly #work = [this.#ownWork];
  /** The links under the manifest in force. */
  #transport: Transport;
  /** Each successor to which the replica may still move, by its id. */
  readonly #successors = new Map<Uint8Array, SuccessorOptions>();
  /** Settles when the links under earlier manifests have stopped. */
  #retired: Promise<unknown> = Promise.resolve();
  /** The callers that wait for a result, by ticket. */
  readonly #waiters = new Map<number, Waiter<Outcomes>>();
  #nextTicket = 0;

  private constructor(private readonly options: ReplicaHostOptions) {
    this.#transport = options.transport;
    this.#host = new Host<HostInput, HostEffects>(
      {
        limits: { batchMessagesPerPeer: BATCH_MESSAGES_PER_PEER },
        step: (inputs) => [this.#step(inputs)],
        report: ({ output }) => this.#onOutput(output),
        onFailure: (failure, unhandled) => this.#step([{ type: 'abort', failure }, ...unhandled]),
      },
      realEnvironment((to, bytes) => this.#transport.send(to, bytes), options.clock),
    );
    const random = (): number => randomBytes(4).readUInt32BE() / 2 ** 32;
    this.#hosted = new HostedReplica({ ...options, authenticator: this.#counted(options), random });
  }

  /**
   * Restores a replica from its store, and starts listening.
   * @throws `EngineError`, `StoreError`, or whatever the transport throws
   */
  static async open(options: ReplicaHostOptions): Promise<ReplicaHost> {
    const host = new ReplicaHost(options);
    host.#enqueue({ type: 'start' });
    await host.#listen(options);
    // The first step replays the log, so that the caller reads the state as it was before the restart.
    host.#host.flush();
    return host;
  }

  /** The replica's current status. */
  get status(): ReplicaHostStatus {
    return this.#hosted.status;
  }

  /** The replica's health score, and its weakest component. */
  get health(): Health {
    return healthOf(this.status, this.#metrics, this.#hosted.isStopped);
  }

  /** The measurements since the host was opened, from which a node derives its metrics. */
  get measurements(): ReplicaMeasurements {
    return {
      counts: this.#metrics,
      status: this.status,
      health: this.health.score,
      storageBytes: this.#hosted.isStopped ? undefined : this.options.store.bytes,
      signatures: this.#work.reduce((sum, { signatures }) => sum + signatures, 0),
      verifications: this.#work.reduce((sum, { verifications }) => sum + verifications, 0),
    };
  }

  /**
   * Exports the signed audit log from entry `from` up to the last stable checkpoint, for `concordat verify`.
   * Call {@link ReplicaHost.checkpoint} first to include the latest operations.
   * @throws `AuditExportError`, `AuditError`
   */
  exportAudit(from = 0): AuditDocument {
    // The proof of the checkpoint that `status` reports as stable may still wait to be stored.
    this.#host.flush();
    return this.#hosted.exportAudit(from);
  }

  /**
   * Waits until a stable checkpoint covers every entry that this replica has executed, and has one made if
   * necessary. A quiet log may otherwise take long to reach its next checkpoint.
   * @throws `SubmissionError` if the replica stops first
   */
  async checkpoint(): Promise<void> {
    await this.#request((ticket) => ({ type: 'checkpoint', ticket }));
  }

  /** Read access to the state after the last executed entry, and to the audit log. */
  get state(): Pick<Executor, 'get' | 'scan' | 'auditHead'> {
    return this.#hosted.executor;
  }

  /**
   * Submits operations for this bank, and waits until this replica has executed them. With an idempotency key
   * the call can be repeated safely after any error or restart.
   * @returns the outcome of each operation
   * @throws `SubmissionError`. Only after `SUBMISSION_UNKNOWN` may the operations have been executed, or be
   * executed later.
   */
  submit(operations: readonly OperationInput[], options: SubmitOptions = {}): Promise<Outcomes> {
    return this.#request((ticket) => {
      expectKnownOptions(options, { idempotencyKey: true, atomic: true });
      return { ...options, operations: operations.map(completeOperation), type: 'submit', ticket };
    });
  }

  /**
   * Looks up a submission of this bank.
   * @param key its idempotency key, or the `key` of its `SUBMISSION_UNKNOWN` error
   * @throws `IDEMPOTENCY_KEY_INVALID`, or `REPLICA_STOPPED`
   */
  outcomeOf(key: string): SubmissionStatus {
    const known = this.#hosted.outcomeOf(key);
    const isQueued = this.#host.queued.some(
      (input) => input.type === 'submit' && input.idempotencyKey === key,
    );
    return known.status === 'unknown' && isQueued ? { status: 'pending' } : known;
  }

  /**
   * Consents to a successor manifest. Once a quorum has consented, the log closes and continues under the
   * successor with the same state. Submissions that are in flight are executed once, and get their answers.
   * After a restart, call it again, or open the store under the successor if the change has happened.
   * @param next `replicaSetup` for the successor, with the log's manifests so far as `predecessors`, and
   * links under it that are not started yet. The host stops the links that it no longer needs. A bank that
   * leaves omits it, and should keep the host open until the others have moved on.
   * @returns a promise that resolves when this replica runs under the successor or, without `next`, when the
   * final checkpoint is stable
   * @throws `LogReconfigurationError`, `REPLICA_STOPPED`, or whatever the transport throws
   */
  async reconfigure(successor: Manifest, next?: SuccessorOptions): Promise<void> {
    // Each call has its own copy of the id, by which the replica's outputs name the links of that call.
    const id = successor.consortiumId.slice();
    const banks = successor.banks.map((bank) => bank.id);
    const setup = next && { ...next, authenticator: this.#counted(next) };
    try {
      if (next) await this.#listen(next);
      if (next) this.#successors.set(id, next);
      await this.#request((ticket) => ({ type: 'reconfigure', ticket, successor: { id, banks, setup } }));
    } catch (error) {
      await next?.transport.stop();
      throw error;
    } finally {
      this.#successors.delete(id);
    }
  }

  /**
   * The checkpoint at which the log is closed under the manifest in force, once it is stable.
   * @internal
   */
  get finalCheckpoint(): HostedReplica['finalCheckpoint'] {
    return this.#hosted.finalCheckpoint;
  }

  /**
   * The id of the successor to which each bank consents in the log, by bank.
   * @internal
   */
  get consents(): ReadonlyMap<number, Uint8Array> {
    return this.#hosted.executor.consents;
  }

  /** Stops listening, and leaves the store open. Durable work resumes when the replica is opened again. */
  async close(): Promise<void> {
    this.#step([...this.#host.stop(), { type: 'close' }]);
    const transports = [this.#transport, ...[...this.#successors.values()].map((next) => next.transport)];
    await Promise.all([this.#retired, ...transports.map((transport) => transport.stop())]);
  }

  /** Returns a manifest's authenticator, and includes its work and the engine's in the metrics. */
  #counted({ authenticator, engineWork }: ManifestOptions): Authenticator {
    if (engineWork) this.#work.push(engineWork);
    return countingAuthenticator(authenticator, this.#ownWork);
  }

  async #listen({ transport, configuration, replicas }: ManifestOptions): Promise<void> {
    const manifest = configuration?.id;
    const receive = this.#host.connect(replicas, (from, bytes) => ({
      type: 'message',
      from,
      bytes,
      manifest,
    }));
    await transport.start((from, bytes) => {
      // Outputs name banks by their index in the manifest in force.
      if (receive(from, bytes) === 'full' && transport === this.#transport) this.#reportOverflow(from);
    });
  }

  /** Reports that a peer's messages are being dropped. The engines repeat what is lost. */
  #reportOverflow(from: number): void {
    try {
      this.#report([{ type: 'replica', event: { type: 'refused', from, code: 'NODE_INBOX_FULL' } }]);
    } catch (failure) {
      this.#host.fail(failure);
    }
  }

  /** Switches to the links under the successor, and stops the old ones. */
  #switchLinks(manifest: Uint8Array): void {
    this.#retired = Promise.allSettled([this.#retired, this.#transport.stop()]);
    this.#transport = this.#successors.get(manifest)!.transport;
  }

  /** Queues an input. A replica that has stopped rejects its ticket at once. */
  #enqueue(input: HostInput): void {
    if (this.#host.isStopped) this.#step([input]);
    else this.#host.add(input);
  }

  /**
   * Steps the replica, which syncs its own store, and handles the outputs that cannot wait for the sends:
   * callers get their answers even if the replica has stopped, and the messages may belong on new links.
   */
  #step(inputs: readonly HostInput[]): HostEffects {
    const effects = this.#hosted.step(inputs);
    for (const event of effects.output) {
      if (event.type === 'answered') this.#takeWaiter(event.ticket).resolve(event.outcomes);
      else if (event.type === 'rejected') this.#takeWaiter(event.ticket).reject(event.error);
      else if (event.type === 'reconfigured') this.#switchLinks(event.manifest);
      else if (event.type === 'failed') this.options.onFailure?.(event.failure);
    }
    if (this.#hosted.isStopped) for (const input of this.#host.stop()) this.#enqueue(input);
    return effects;
  }

  #onOutput(output: readonly HostOutput[]): void {
    for (const event of output) {
      if (event.type === 'to-successor') {
        this.#successors.get(event.manifest)?.transport.send(event.to, event.bytes);
      }
    }
    if (this.#hosted.hasWork) this.#enqueue({ type: 'work' });
    this.#report(output);
  }

  /** Reports the replica's outputs in groups, each of which belongs to one manifest. */
  #report(output: readonly HostOutput[]): void {
    const events: ReplicaOutput[] = [];
    const flush = (): void => {
      const group = events.splice(0);
      this.#metrics.observe(monotonicTime(), group);
      this.options.onOutput?.(group);
    };
    for (const event of output) {
      if (event.type === 'replica') events.push(event.event);
      if (event.type !== 'reconfigured') continue;
      flush();
      this.#successors.get(event.manifest)?.onSwitch?.();
    }
    flush();
  }

  /** Queues the input for a new ticket, and waits for its answer. It rejects if `inputOf` throws. */
  #request(inputOf: (ticket: number) => HostInput): Promise<Outcomes> {
    return new Promise((resolve, reject) => {
      const input = inputOf(this.#nextTicket);
      this.#waiters.set(this.#nextTicket++, { resolve, reject });
      this.#enqueue(input);
    });
  }

  #takeWaiter(ticket: number): Waiter<Outcomes> {
    const waiter = this.#waiters.get(ticket)!;
    this.#waiters.delete(ticket);
    return waiter;
  }
}
