import { isConcordatError } from '../../crypto/encoding/error.js';
import type { StepEffects } from '../../protocol/wire/effects.js';
import { Outbox } from '../../protocol/wire/outbox.js';
import type {
  Checkpoint,
  Engine,
  EngineFactory,
  EngineInput,
  EngineOptions,
  EngineOutput,
  EngineStatus,
} from '../engine/engine.js';
import { type AdmissionOptions, isAdmissible } from '../operations/admission.js';
import type { Executor } from '../operations/executor.js';
import { BATCH_SIZE, batchDigest } from '../operations/operation.js';
import type { BatchResult, ExecutorTask, TaskAnswer } from '../operations/task.js';
import { SnapshotPins } from './lending.js';
import { decodePeerFrame, frameEngineMessage, frameLogMessage, type LogMessage } from './messages.js';
import { RequestAdmission } from './request-admission.js';
import { StateTransfer } from './state-transfer.js';

/** What a {@link Replica} is made of. */
export interface ReplicaOptions extends AdmissionOptions, Pick<EngineOptions, 'index' | 'log' | 'random'> {
  /** What puts entries into the order. */
  readonly engine: EngineFactory;
  /** Where the store stands: that of the executor which will perform the tasks. */
  readonly executor: Pick<Executor, 'applied' | 'checkpoints'> & Partial<Pick<Executor, 'interval'>>;
  /** Milliseconds for which a leader waits for more operations before it proposes fewer than a hundred; 10 by default. */
  readonly delay?: number;
  /** Milliseconds that a batch may wait for its place until the leader is suspected to be slow; 2,000 by default. */
  readonly slowLeaderMs?: number;
}

/** What happened to a replica. */
export type ReplicaInput =
  /** The host runs: once, before everything else. */
  | { readonly type: 'start' }
  /** The link with replica `from` delivered these bytes. */
  | { readonly type: 'message'; readonly from: number; readonly bytes: Uint8Array }
  /** A client sent this request. `client` is the host's name for it, to which replies go. */
  | { readonly type: 'request'; readonly client: string; readonly bytes: Uint8Array }
  /** A timer has run out. */
  | { readonly type: 'timer'; readonly id: string }
  /** What `Executor.perform` returned for the first `task` output that had none yet. */
  | { readonly type: 'answer'; readonly answer: TaskAnswer }
  /** Give leadership to another replica, if this one leads and its engine lets it choose. */
  | { readonly type: 'transfer'; readonly to: number };

/** What happened, and what the host owes: only `task` has to be answered, only `reply` to be sent. */
export type ReplicaOutput =
  /** The host owes an `answer`, after all that this step persists is durable. */
  | { readonly type: 'task'; readonly task: ExecutorTask }
  /** For a client, by the name that the host gave it. */
  | { readonly type: 'reply'; readonly client: string; readonly bytes: Uint8Array }
  /** An entry was executed: what became of its batches, and whether a checkpoint was made after it. */
  | {
      readonly type: 'executed';
      readonly index: number;
      readonly results: readonly BatchResult[];
      readonly checkpoint: boolean;
    }
  /** The state of a checkpoint came from other replicas. */
  | { readonly type: 'restored'; readonly checkpoint: Checkpoint }
  /** A client's request was refused: it did not decode, or is none that may be put into the order. */
  | { readonly type: 'refused-request'; readonly client: string; readonly code: string }
  /** What the engine says: see `EngineOutput`. After `stable` the log may be replaced by {@link Replica.compact}. */
  | Exclude<EngineOutput, Record<'type', 'committed' | 'behind'>>;

/** Where a replica stands. */
export interface ReplicaStatus extends EngineStatus {
  /** Index of the last entry that was executed. */
  readonly applied: number;
  /** What is under way, by phase. */
  readonly pending: {
    /** Batches that were taken and are not executed. */
    readonly batches: number;
    /** Operations that this replica could propose if it led. */
    readonly ready: number;
    /** Entries that are committed and not executed. */
    readonly entries: number;
  };
  /** Index of the checkpoint that is being fetched from others, null for none. */
  readonly fetching: number | null;
  /** Parts of the state, and records of the audit log, that were found as they were written since the start; a bad one stops it. */
  readonly inspected: { readonly nodes: number; readonly records: number };
}

/** Entries that may be committed and not executed until a leader proposes no more: its clients wait then, not its memory. */
export const MAX_UNEXECUTED = 64;
/** Entries between two inspections, at least: under load every entry is a checkpoint, and to read the store again would take half the time. */
const INSPECTION_INTERVAL = 12;
const DELAY_TIMER = 'log/delay';
const SLOW_LEADER_TIMER = 'log/patience';
const PIN_TIMER = 'log/lending';
const TRANSFER_TIMER = 'log/transfer';
/** Milliseconds without a question after which a replica has stopped reading a checkpoint. */
const PIN_EXPIRY_MS = 30_000;

/**
 * One replica of the operations log: an engine that orders, and everything that a replicated log needs whatever the engine.
 *
 * Driven as `Engine` says: persist, send, timers, output. The state is with an `Executor`, which the host has perform the
 * tasks, so that nothing here waits for a disk.
 */
export class Replica {
  readonly #outbox = new Outbox<ReplicaOutput>();
  readonly #engine: Engine;
  readonly #admission: RequestAdmission;
  readonly #transfer: StateTransfer;
  readonly #pins = new SnapshotPins();
  #applied: number;
  #committed: number;
  #nextInspection = 0;
  #inspected = { nodes: 0, records: 0 };
  /** Whether the delay for an entry that is not full is over, runs, or neither. */
  #delay: 'over' | 'runs' | null = null;
  /** The batch that the engine was told of as the one which waits longest. */
  #oldestBatch: string | null = null;

  /** @throws `EngineError` */
  constructor(private readonly options: ReplicaOptions) {
    const { index, replicas, log, random, executor } = options;
    const effects = {
      task: (task: ExecutorTask) => this.#outbox.output({ type: 'task', task }),
      send: (to: number, message: LogMessage) => this.#outbox.send(to, frameLogMessage(message)),
      timer: (id: string, after: number | null) => this.#outbox.timer(id, after),
      reply: (client: string, bytes: Uint8Array) => this.#outbox.output({ type: 'reply', client, bytes }),
      refused: (from: number | string, code: string) => this.#reportRefusal(from, code),
      unavailable: () => this.#stepEngine({ type: 'unavailable' }),
      suspected: (replica: number, reason: string) =>
        this.#outbox.output({ type: 'suspected', replica, reason }),
    };
    this.#admission = new RequestAdmission(options, effects, () => this.#engine.status);
    this.#transfer = new StateTransfer(index, replicas, effects, random);
    this.#applied = executor.applied;
    this.#committed = executor.applied;
    const accept = (payload: Uint8Array): boolean =>
      isAdmissible(payload, options, (id) => this.#admission.get(id));
    this.#engine = options.engine.create({
      index,
      replicas,
      log,
      applied: executor.applied,
      interval: executor.interval,
      random,
      accept,
    });
  }

  /** Where it stands now. */
  get status(): ReplicaStatus {
    return {
      ...this.#engine.status,
      applied: this.#applied,
      pending: {
        batches: this.#admission.waiting,
        ready: this.#admission.ready,
        entries: this.#committed - this.#applied,
      },
      fetching: this.#transfer.checkpoint?.index ?? null,
      inspected: this.#inspected,
    };
  }

  /** See `Engine.liars`: a client needs one equal reply more. */
  get maxByzantine(): number {
    return this.#engine.maxByzantine;
  }

  /** See `Engine.compact`. */
  compact(): readonly Uint8Array[] {
    return this.#engine.compact();
  }

  /** Takes one input. Never throws for what a peer or a client sent. */
  step(input: ReplicaInput): StepEffects<ReplicaOutput> {
    this.#dispatch(input);
    this.#propose();
    this.#reportOldestBatch();
    return this.#outbox.take();
  }

  #dispatch(input: ReplicaInput): void {
    switch (input.type) {
      case 'start':
        this.#stepEngine(input);
        // Those after the stable one were perhaps not told of before the host died.
        for (const { index, root } of this.options.executor.checkpoints)
          if (index > this.#engine.status.stable) this.#stepEngine({ type: 'checkpoint', index, root });
        return;
      case 'message':
        this.#onMessage(input.from, input.bytes);
        return;
      case 'request':
        this.#admission.onRequest(input.client, input.bytes);
        return;
      case 'timer':
        this.#onTimer(input.id);
        return;
      case 'answer':
        this.#onAnswer(input.answer);
        return;
      case 'transfer':
        this.#stepEngine(input);
    }
  }

  #onMessage(from: number, bytes: Uint8Array): void {
    let message: Uint8Array | LogMessage;
    try {
      message = decodePeerFrame(bytes);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      this.#reportRefusal(from, error.code);
      return;
    }
    if (message instanceof Uint8Array) this.#stepEngine({ type: 'message', from, bytes: message });
    else if (message.type === 'forward') this.#admission.onForwarded(from, message.batches);
    else if (message.type === 'relay') this.#admission.onRelayed(from, message.batch);
    else if (message.type === 'parts') this.#transfer.onParts(from, message.requestId, message.parts);
    else {
      const { requestId, index, positions } = message;
      if (!this.#pins.hasReaders) this.#outbox.timer(PIN_TIMER, PIN_EXPIRY_MS);
      if (!this.#pins.admit(from, index)) this.#reportRefusal(from, 'asks-too-much');
      else
        this.#outbox.output({ type: 'task', task: { type: 'read', to: from, requestId, index, positions } });
    }
  }

  #onTimer(id: string): void {
    if (id === DELAY_TIMER) this.#delay = 'over';
    else if (id === TRANSFER_TIMER) this.#transfer.tryNextSource();
    else if (id === SLOW_LEADER_TIMER) {
      const { leader } = this.#engine.status;
      if (leader !== null && leader !== this.options.index)
        this.#outbox.output({ type: 'suspected', replica: leader, reason: 'late' });
    } else if (id === PIN_TIMER) {
      this.#pins.expire();
      if (this.#pins.hasReaders) this.#outbox.timer(PIN_TIMER, PIN_EXPIRY_MS);
    } else this.#stepEngine({ type: 'timer', id });
  }

  #onAnswer(answer: TaskAnswer): void {
    switch (answer.type) {
      case 'executed': {
        const { index, results, root } = answer;
        this.#applied = index;
        this.#outbox.output({ type: 'executed', index, results, checkpoint: root !== null });
        this.#admission.onExecuted(results);
        if (root) this.#stepEngine({ type: 'checkpoint', index, root });
        return;
      }
      case 'found':
        this.#admission.onLookup(answer);
        return;
      case 'read':
        this.#pins.onAnswered(answer.to);
        this.#outbox.send(
          answer.to,
          frameLogMessage({ type: 'parts', requestId: answer.requestId, parts: answer.parts }),
        );
        return;
      case 'wanted':
        this.#transfer.onWanted(answer.index, answer.positions);
        return;
      case 'refuted':
        this.#transfer.onInvalidPart(answer.from, answer.positions);
        return;
      case 'restored':
        this.#onRestored(answer.checkpoint);
        return;
      case 'inspected':
        this.#inspected = { nodes: answer.nodes, records: answer.records };
        return;
      case 'released':
    }
  }

  #onRestored(checkpoint: Checkpoint): void {
    this.#transfer.end();
    this.#applied = checkpoint.index;
    this.#committed = checkpoint.index;
    this.#outbox.output({ type: 'restored', checkpoint });
    this.#admission.onRestored();
    this.#stepEngine({ type: 'restored', checkpoint });
  }

  /** Gives the engine an input, and does what it asks for. */
  #stepEngine(input: EngineInput): void {
    const { persist, send, timers, output } = this.#engine.step(input);
    for (const entry of persist) this.#outbox.persist(entry);
    // What goes to all is copied once, not once for each.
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
      this.#committed = index;
      this.#outbox.output({ type: 'task', task: { type: 'execute', index, payload } });
      return;
    }
    if (event.type === 'behind') {
      this.#transfer.begin(event.checkpoint, event.sources);
      return;
    }
    this.#outbox.output(event);
    if (event.type === 'leader') this.#admission.onLeaderChanged();
    if (event.type === 'stable') {
      const index = this.#pins.oldestNeeded(event.checkpoint.index);
      this.#outbox.output({ type: 'task', task: { type: 'release', index, stable: event.checkpoint } });
      if (event.checkpoint.index < this.#nextInspection) return;
      this.#nextInspection = event.checkpoint.index + INSPECTION_INTERVAL;
      this.#outbox.output({ type: 'task', task: { type: 'inspect' } });
    }
  }

  /** Proposes full entries at once, and others when the delay is over. */
  #propose(): void {
    while (
      this.#admission.ready > 0 &&
      this.#engine.status.accepts &&
      this.#committed - this.#applied <= MAX_UNEXECUTED
    ) {
      const due = this.#delay === 'over' || this.options.delay === 0;
      if (this.#admission.ready < BATCH_SIZE && !due) {
        if (this.#delay === null) this.#outbox.timer(DELAY_TIMER, this.options.delay ?? 10);
        this.#delay = 'runs';
        return;
      }
      this.#stepEngine({ type: 'propose', payload: this.#admission.takeEntry() });
      if (this.#delay === 'over') this.#delay = null;
    }
  }

  /** Tells the engine when another batch is the one that has waited longest, and begins to wait for that one. */
  #reportOldestBatch(): void {
    const { oldest } = this.#admission;
    const id = oldest?.id ?? null;
    if (id === this.#oldestBatch) return;
    this.#oldestBatch = id;
    this.#outbox.timer(SLOW_LEADER_TIMER, id === null ? null : (this.options.slowLeaderMs ?? 2000));
    this.#stepEngine({ type: 'waiting', operation: oldest ? batchDigest(oldest.signed) : null });
  }

  #reportRefusal(from: number | string, code: string): void {
    if (typeof from === 'number') this.#outbox.output({ type: 'refused', from, code });
    else this.#outbox.output({ type: 'refused-request', client: from, code });
  }
}
