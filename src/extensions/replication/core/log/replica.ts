/**
 * The operations log: everything that a replicated state machine needs on top of any engine. It admits and
 * pools batches (request-admission.ts, batch-pool.ts), schedules execution and checkpoints, and
 * transfers state to replicas that have fallen behind (state-transfer.ts). It reaches the store only through
 * tasks for the `Executor`.
 */

import { isBytes, uint64 } from '../../../../crypto/encoding/bytes.js';
import {
  type Checkpoint,
  type Engine,
  type EngineFactory,
  type EngineInput,
  type EngineOptions,
  type EngineOutput,
  type EngineStatus,
  type LoggedEffects,
  LoggingOutbox,
  peersOf,
  throwMisused,
  valueOrCode,
} from '../engine/engine.js';
import { type AdmissionOptions, isAdmissible } from '../operations/admission.js';
import { encodeEntry } from '../operations/entry.js';
import type { Executor } from '../operations/executor.js';
import { BATCH_SIZE, type SignedBatch } from '../operations/operation.js';
import type { BatchResult, ExecutorTask, TaskAnswer } from '../operations/task.js';
import { BatchPool } from './batch-pool.js';
import { LeaderMonitor, TICKS_PER_TIMEOUT } from './leader-monitor.js';
import { decodePeerFrame, frameEngineMessage, frameLogMessage, type LogEffects } from './messages.js';
import { RequestAdmission } from './request-admission.js';
import { RootComparison } from './root-comparison.js';
import { SnapshotServer } from './snapshot-server.js';
import { StateTransfer, TRANSFER_TIMER } from './state-transfer.js';

/** The options of a {@link Replica}. */
export interface ReplicaOptions extends AdmissionOptions, Pick<EngineOptions, 'index' | 'log' | 'random'> {
  /** The engine that orders the entries. */
  readonly engine: EngineFactory;
  /** The executor that will perform this replica's tasks. The replica reads only its starting position. */
  readonly executor: Pick<Executor, 'applied' | 'checkpoints'> &
    Partial<Pick<Executor, 'interval' | 'successor'>>;
  /** The verified final checkpoint of the previous manifest, from which this replica's log continues. */
  readonly base?: Checkpoint | undefined;
}

/** An event that the host passes to a {@link Replica}. */
export type ReplicaInput =
  /** Starts the replica, once and before any other input, or lets it rejoin. See `EngineInput`. */
  | Extract<EngineInput, Record<'type', 'start' | 'nonce-ordered' | 'message' | 'timer'>>
  /** A batch of this replica's own bank. Its result appears in an `executed` output. */
  | { readonly type: 'submit'; readonly batch: SignedBatch }
  /** Ends a group of inputs that were passed with `more`. */
  | { readonly type: 'drained' }
  /** The result of `Executor.perform` for the oldest unanswered `task` output. */
  | { readonly type: 'answer'; readonly answer: TaskAnswer };

/**
 * An event that a {@link Replica} reports. The host must answer each `task`; the rest
 * is informational.
 */
export type ReplicaOutput =
  /**
   * A task for the executor. The host performs it once this step's `persist` is written, and passes back an
   * `answer`.
   */
  | { readonly type: 'task'; readonly task: ExecutorTask }
  /** An entry was executed. Carries the results of its batches, and whether a checkpoint followed it. */
  | {
      readonly type: 'executed';
      readonly index: number;
      readonly results: readonly BatchResult[];
      readonly checkpoint: boolean;
    }
  /** The state of a checkpoint was fetched from other replicas and installed. */
  | { readonly type: 'restored'; readonly checkpoint: Checkpoint }
  /** A submission of this replica's own bank was not admissible. */
  | { readonly type: 'refused-submission'; readonly code: string }
  /**
   * An `EngineOutput`, passed through. After `stable` the host may replace the log by
   * {@link Replica.compact}.
   */
  | Exclude<EngineOutput, Record<'type', 'committed' | 'behind'>>;

/**
 * A replica's current position, in addition to its engine's.
 *
 * @category Running a replica
 * @experimental
 */
export interface ReplicaStatus extends EngineStatus {
  /** The index of the last executed entry. */
  readonly applied: number;
  /** The work in progress, by stage. */
  readonly pending: {
    /** The number of batches that are admitted but not executed. */
    readonly batches: number;
    /** The number of operations that this replica could propose as leader. */
    readonly ready: number;
    /** The number of entries that are committed but not executed. */
    readonly entries: number;
  };
  /** The index of the checkpoint that is being fetched, or null. */
  readonly fetching: number | null;
  /** The id of the manifest for which a quorum has closed the log, or null while it is open. */
  readonly successor: Uint8Array | null;
  /**
   * The numbers of state nodes and audit records that background checks of the store have found intact since
   * the start. A corrupt one stops the replica.
   * @internal
   */
  readonly inspected: { readonly nodes: number; readonly records: number };
  /**
   * The time for which this replica has been waiting, in multiples of its engine's timeout (5 s by default).
   * @internal
   */
  readonly waits: {
    /** The wait for the leader to serve the bank with the oldest pending batch. */
    readonly progress: number;
    /** The wait for a quorum to confirm a checkpoint. */
    readonly checkpoint: number;
    /** The wait for a message from any other replica. */
    readonly peers: number;
  };
  /**
   * The leader's shortfall from the minimum throughput, from 0 for none to 1, at which it is replaced.
   * @internal
   */
  readonly leaderSlowness: number;
}

/**
 * Backpressure: a leader stops proposing while more than this many entries are committed but not executed.
 */
export const MAX_UNEXECUTED = 64;
/**
 * The minimum number of entries between two integrity checks of the store. A check follows a stable
 * checkpoint, and would take most of the running time if every entry ended in one.
 */
const INSPECTION_INTERVAL = 12;
const TICK_TIMER = 'log/tick';
/** The ticks without any message after which a replica asks its peers for a sign of life. */
const PING_TICKS = 8;
/** A replica with more committed entries than this to execute does not blame the leader for a wait. */
const MAX_CURRENT_BACKLOG = 4;

/**
 * One replica of the operations log, on top of any engine.
 *
 * Drive it like an `Engine`: carry out each step's effects in the order `persist`, `send`, `timers`,
 * `output`. The state lives in an `Executor`, to which the host passes the replica's tasks, so that a step
 * never waits for the disk.
 */
export class Replica {
  readonly #outbox = new LoggingOutbox<ReplicaOutput>();
  readonly #effects: LogEffects = {
    task: (task) => this.#outbox.output({ type: 'task', task }),
    send: (to, message) => this.#outbox.send(to, frameLogMessage(message)),
    timer: (id, after) => this.#outbox.timer(id, after),
    refused: (from, code) =>
      this.#outbox.output(
        from === null ? { type: 'refused-submission', code } : { type: 'refused', from, code },
      ),
    suspected: (replica, reason) => this.#outbox.output({ type: 'suspected', replica, reason }),
    unavailable: () => this.#stepEngine({ type: 'unavailable' }),
  };
  readonly #engine: Engine;
  readonly #pool = new BatchPool();
  readonly #admission: RequestAdmission;
  readonly #transfer: StateTransfer;
  readonly #snapshots = new SnapshotServer(this.#effects);
  readonly #monitor: LeaderMonitor;
  readonly #roots: RootComparison;
  #applied: number;
  #committed: number;
  #successor: Uint8Array | null;
  #nextInspection = 0;
  #inspected = { nodes: 0, records: 0 };
  /** The leader's turn as it was last reported to the engine. */
  #turn: number | null = null;
  /** The number of ticks since the last message from any peer. */
  #silentTicks = 0;
  #isEngineStarted = false;

  /** @throws `EngineError` */
  constructor(private readonly options: ReplicaOptions) {
    const { index, replicas, log, random, executor } = options;

    this.#transfer = new StateTransfer(index, replicas, this.#effects, random);
    this.#applied = executor.applied;
    this.#committed = executor.applied;
    this.#successor = executor.successor ?? null;
    const accept = (payload: Uint8Array): boolean =>
      isAdmissible(payload, options, (id) => this.#pool.get(id)?.signed);
    this.#engine = options.engine.create({
      index,
      replicas,
      log,
      applied: executor.applied,
      base: options.base?.index,
      interval: executor.interval,
      random,
      accept,
    });
    const { maxByzantine } = this.#engine;
    this.#monitor = new LeaderMonitor(replicas, maxByzantine);
    const status = (): EngineStatus => this.#engine.status;
    this.#admission = new RequestAdmission(options, this.#pool, this.#effects, status, this.#monitor);
    this.#roots = new RootComparison(index, replicas, maxByzantine, this.#effects);
  }

  /** The replica's current position. */
  get status(): ReplicaStatus {
    return {
      ...this.#engine.status,
      applied: this.#applied,
      pending: {
        batches: this.#pool.size,
        ready: this.#pool.ready,
        entries: this.#committed - this.#applied,
      },
      fetching: this.#transfer.checkpoint?.index ?? null,
      successor: this.#successor,
      inspected: this.#inspected,
      waits: {
        progress: this.#monitor.stalledTicks / TICKS_PER_TIMEOUT,
        checkpoint: this.#roots.unconfirmedTicks / TICKS_PER_TIMEOUT,
        peers: this.#silentTicks / TICKS_PER_TIMEOUT,
      },
      leaderSlowness: this.#monitor.slowness,
    };
  }

  /**
   * Whether the replica abstains. The host asks at every step, for which the whole status is too expensive.
   */
  get abstains(): boolean {
    return this.#engine.status.abstains;
  }

  /** The number of Byzantine replicas that the engine tolerates. */
  get maxByzantine(): number {
    return this.#engine.maxByzantine;
  }

  /** The index of the latest checkpoint whose state a quorum is known to have, or 0. */
  get confirmed(): number {
    return this.#roots.confirmed;
  }

  /** Returns the shortest write-ahead log from which the engine can be restored. See `Engine.compact`. */
  compact(): readonly Uint8Array[] {
    return this.#engine.compact();
  }

  /**
   * Handles one input and returns its effects. No message of up to f peers can make it throw.
   * @param more whether further inputs follow at once, the last of them `drained`. Proposals wait for it, so
   * that batches which arrive together are ordered together.
   * @throws `EngineError` `STATE_DIVERGED`
   */
  step(input: ReplicaInput, more = false): LoggedEffects<ReplicaOutput> {
    this.#dispatch(input);
    if (!more) this.#propose();
    this.#reportProgress();
    return this.#outbox.take();
  }

  #dispatch(input: ReplicaInput): void {
    switch (input.type) {
      case 'start':
        // A process that was killed may have left writes that this one reads, but that are not on the disk
        // yet.
        this.#outbox.requireSync();
        this.#stepEngine(input);
        this.#outbox.timer(TICK_TIMER, this.tickMs);
        // The host may have crashed before the engine learned of the checkpoints after the stable one.
        for (const checkpoint of this.options.executor.checkpoints) this.#onCheckpoint(checkpoint);
        this.#roots.onStable(this.#engine.status.stable);
        this.#fetchBase();
        this.#anchorAtBase();
        return;
      case 'message':
        this.#onMessage(input.from, input.bytes);
        return;
      case 'submit':
        this.#admission.onSubmitted(input.batch);
        return;
      case 'drained':
        return;
      case 'timer':
        this.#onTimer(input.id);
        return;
      case 'answer':
        this.#onAnswer(input.answer);
        return;
      case 'nonce-ordered':
        this.#stepEngine(input);
    }
  }

  #onMessage(from: number, bytes: Uint8Array): void {
    this.#silentTicks = 0;
    const message = valueOrCode(() => decodePeerFrame(bytes));
    if (typeof message === 'string') this.#effects.refused(from, message);
    else if (isBytes(message)) this.#stepEngine({ type: 'message', from, bytes: message });
    else if (message.type === 'forward') this.#admission.onForwarded(from, message.batches);
    else if (message.type === 'relay') this.#admission.onRelayed(from, message.batch);
    else if (message.type === 'parts') this.#transfer.onParts(from, message.requestId, message.parts);
    else if (message.type === 'ask') this.#snapshots.onRequest(from, message);
    else if (message.type === 'root') this.#roots.onRoot(from, message);
    else if (message.asks) this.#effects.send(from, { type: 'ping', asks: false });
  }

  #onTimer(id: string): void {
    if (id === TRANSFER_TIMER) this.#transfer.tryNextSource();
    else if (id === TICK_TIMER) this.#tick();
    else this.#stepEngine({ type: 'timer', id });
  }

  /** The milliseconds in one tick. */
  get tickMs(): number {
    return Math.ceil(this.#engine.timeout / TICKS_PER_TIMEOUT);
  }

  #tick(): void {
    this.#outbox.timer(TICK_TIMER, this.tickMs);
    // An idle engine may send nothing here for a while, which must not look like isolation.
    if (this.options.replicas > 1 && ++this.#silentTicks % PING_TICKS === 0) {
      for (const to of peersOf(this.options)) this.#effects.send(to, { type: 'ping', asks: true });
    }
    const backlog = this.#committed - this.#applied;
    this.#fetchBase();
    const isCutOff = this.#silentTicks >= PING_TICKS;
    const isCurrent = !isCutOff && this.#transfer.checkpoint === null && backlog <= MAX_CURRENT_BACKLOG;
    this.#admission.tick(isCurrent && !this.#successor);
    this.#snapshots.tick();
    this.#roots.tick();
  }

  /** Records a checkpoint in the store, and reports it to the engine unless a later one is stable. */
  #onCheckpoint({ index, root }: Pick<Checkpoint, 'index' | 'root'>): void {
    this.#snapshots.onCheckpoint(index);
    this.#roots.onCheckpoint({ index, root });
    const isFinal = this.#successor !== null && index === this.#applied;
    if (index > this.#engine.status.stable) {
      this.#stepEngine({ type: 'checkpoint', index, root, ...(isFinal && { final: true }) });
    }
  }

  #onAnswer(answer: TaskAnswer): void {
    switch (answer.type) {
      case 'executed': {
        const { index, results, root } = answer;
        this.#applied = index;
        if (answer.successor) this.#close(answer.successor);
        this.#outbox.output({ type: 'executed', index, results, checkpoint: root !== null });
        this.#admission.onExecuted(results);
        if (root) this.#effects.task({ type: 'flush', index, root });
        return;
      }
      case 'flushed':
        // Peers discard their logs on the strength of this replica's word that it holds the state.
        this.#outbox.requireSync();
        this.#onCheckpoint({ index: answer.index, root: answer.root });
        return;
      case 'found':
        this.#admission.onLookup(answer);
        return;
      case 'read':
        this.#snapshots.onRead(answer.to, answer.parts);
        return;
      case 'wanted':
        this.#transfer.onWanted(answer.index, answer.positions);
        return;
      case 'refuted':
        this.#transfer.onInvalidPart(answer.from, answer.positions);
        return;
      case 'restored':
        this.#onRestored(answer.checkpoint);
        if (answer.successor) this.#close(answer.successor);
        return;
      case 'inspected':
        this.#inspected = { nodes: answer.nodes, records: answer.records };
        return;
      case 'released':
      case 'discarded':
    }
  }

  #onRestored(checkpoint: Checkpoint): void {
    this.#outbox.requireSync();
    this.#transfer.end();
    this.#applied = checkpoint.index;
    this.#committed = checkpoint.index;
    this.#outbox.output({ type: 'restored', checkpoint });
    this.#admission.onRestored();
    this.#snapshots.onCheckpoint(checkpoint.index);
    this.#roots.onCheckpoint(checkpoint);
    this.#stepEngine({ type: 'restored', checkpoint });
    this.#anchorAtBase();
  }

  /**
   * Ends the log at the last executed entry. The engine goes on, to certify and serve the final checkpoint.
   */
  #close(successor: Uint8Array): void {
    this.#successor = successor;
    this.#committed = this.#applied;
  }

  /**
   * Fetches the state of the base checkpoint if this replica lacks it. If the peers have replaced it, the
   * engine names a later one.
   */
  #fetchBase(): void {
    const { base } = this.options;
    if (base && this.#applied < base.index && !this.#transfer.checkpoint) this.#transfer.begin(base, []);
  }

  /**
   * Stores the proof of the base checkpoint, so that audit exports can end there until a later one is stable.
   */
  #anchorAtBase(): void {
    const { base } = this.options;
    if (base && this.#applied >= base.index && this.#engine.status.stable === base.index) {
      this.#effects.task({ type: 'release', index: base.index, stable: base });
    }
  }

  /** Passes an input to the engine and merges its effects into the current step. */
  #stepEngine(input: EngineInput): void {
    if (this.#isEngineStarted === (input.type === 'start')) {
      throwMisused(input, 'start must be the first input, and come only once');
    }
    this.#isEngineStarted = true;
    const { persist, mustSync, send, timers, output } = this.#engine.step(input);
    for (const entry of persist) this.#outbox.persist(entry, mustSync);
    // A broadcast is framed once, not once per receiver.
    let framed: Uint8Array | undefined;
    for (const [i, { to, bytes }] of send.entries()) {
      if (!framed || bytes !== send[i - 1]!.bytes) framed = frameEngineMessage(bytes);
      this.#outbox.send(to, framed);
    }
    for (const { id, after } of timers) this.#outbox.timer(id, after);
    for (const event of output) this.#onEngineOutput(event);
  }

  #onEngineOutput(event: EngineOutput): void {
    if (event.type === 'committed') {
      const { index, payload } = event;
      if (this.#successor) return;
      this.#committed = index;
      this.#effects.task({ type: 'execute', index, payload });
      return;
    }
    if (event.type === 'behind') {
      this.#transfer.begin(event.checkpoint, event.sources);
      return;
    }
    this.#outbox.output(event);
    if (event.type === 'leader') this.#admission.onLeaderChanged();
    if (event.type === 'stable') {
      this.#roots.onStable(event.checkpoint.index);
      const index = this.#snapshots.release(event.checkpoint.index);
      this.#effects.task({ type: 'release', index, stable: event.checkpoint });
      if (event.checkpoint.index < this.#nextInspection) return;
      this.#nextInspection = event.checkpoint.index + INSPECTION_INTERVAL;
      this.#effects.task({ type: 'inspect' });
    }
  }

  /**
   * Proposes full entries at once, and a partial one only when no entry is in flight. An idle leader thus
   * never waits, and a busy one fills its entries, without any timer.
   */
  #propose(): void {
    while (
      !this.#successor &&
      this.#pool.ready > 0 &&
      this.#engine.status.accepts &&
      this.#committed - this.#applied <= MAX_UNEXECUTED
    ) {
      const { last, committed } = this.#engine.status;
      if (this.#pool.ready < BATCH_SIZE && last > committed) return;
      const payload = encodeEntry(this.#pool.take());
      this.#stepEngine({ type: 'propose', payload, more: this.#pool.ready >= BATCH_SIZE });
    }
  }

  /** Tells the engine whenever the leader has made progress, or nothing is pending any more. */
  #reportProgress(): void {
    this.#monitor.update(this.#pool.oldest);
    // A closed log orders nothing, so its leader must not be blamed for what waits.
    const turn = this.#successor ? null : this.#monitor.turn;
    if (turn === this.#turn) return;
    this.#turn = turn;
    this.#stepEngine({ type: 'waiting', operation: turn === null ? null : uint64(turn) });
  }
}
