import type { ConcordatError } from '../../../crypto/encoding/error.js';
import { type CrashPoint, HostedProcess, type SimulatedStep } from '../../../virtual/process.js';
import type { NodeEffects } from '../../../virtual/world.js';
import type { Submission } from '../../core/client/submission.js';
import {
  type HostEffects,
  HostedReplica,
  type HostedReplicaOptions,
  type HostInput,
  type HostOutput,
} from '../../core/host/hosted-replica.js';
import type { ReplicaOutput } from '../../core/log/replica.js';
import type { Executor } from '../../core/operations/executor.js';
import type { OperationOutcome } from '../../core/operations/outcome.js';
import type { TaskAnswer } from '../../core/operations/task.js';
import { type DurableEntries, MemoryStore } from '../../core/state/store.js';
import type { ReplicationChecker } from './checker.js';
import type { EngineChecker } from './engine-checker.js';
import { PAYMENT_MACHINE } from './payments.js';
import { WriteCache } from './write-cache.js';

/** The options of a {@link ReplicaNode}. */
export interface ReplicaNodeOptions
  extends Omit<HostedReplicaOptions, 'store' | 'consortium' | 'machine' | 'roles' | 'log'> {
  /** Whether the replica starts without being told that it is new, and so asks its peers. */
  readonly asksPeers?: boolean | undefined;
  /** The state machine. Default: that of payments. */
  readonly machine?: HostedReplicaOptions['machine'];
  /** The invariant checker of the operations log. Null for the core of a Byzantine replica. */
  readonly checker: ReplicationChecker | null;
  /**
   * The milliseconds that the executor's tasks take. Inputs that arrive meanwhile are handled together
   * afterwards, as in a node.
   */
  readonly taskMs: number;
  /** The points at which the host crashes. A crash with a `lost` disk loses the state but keeps the log. */
  readonly crashes: readonly CrashPoint[];
  /** Returns whether crashes are still allowed. */
  readonly mayCrash: () => boolean;
  /** The checker that sees the replica's messages and outputs. */
  readonly engineChecker?: EngineChecker;
}

/** The end of a submission, as its caller sees it. */
export type SubmissionResult =
  | { readonly type: 'answered'; readonly outcomes: readonly OperationOutcome[] }
  | { readonly type: 'rejected'; readonly error: ConcordatError }
  /** The process died, so the caller heard nothing. */
  | { readonly type: 'crashed' };

/** A consistent copy of a replica's store. */
export interface StoreBackup {
  readonly values: ReadonlyMap<string, Uint8Array | null>;
  readonly log: readonly Uint8Array[];
}

type ReplicaStep = HostEffects & SimulatedStep & { readonly crash: CrashPoint | undefined };

const CONSORTIUM = new Uint8Array(32);

/** A store whose write-ahead log is a simulated one. */
class SimulatedStore extends MemoryStore {
  /** The latest value of every name that was ever written, for backups. */
  readonly written = new Map<string, Uint8Array | null>();

  constructor(private readonly entries: DurableEntries) {
    super();
  }

  override transact(changes: ReadonlyMap<string, Uint8Array | null>): void {
    super.transact(changes);
    for (const name of changes.keys()) this.written.set(name, this.get(name));
  }

  override log(): DurableEntries {
    return this.entries;
  }
}

/**
 * The simulated process of a bank's replica. It runs the same {@link HostedReplica} as a node does, and can
 * crash, even in the middle of a write, and restart.
 */
export class ReplicaNode extends HostedProcess<HostInput, ReplicaStep> {
  /** The number of completed state transfers. */
  restored = 0;
  /** Handles a failure that has stopped the replica. Returns false to have it reported as a violation. */
  onFailure: (failure: unknown) => boolean = () => false;
  #disk!: SimulatedStore;
  #store = this.#emptyStore();
  /** The option `log` for a start on an empty or replaced store. */
  #statedLog: HostedReplicaOptions['log'];
  #hosted!: HostedReplica;
  /** Whether the executor's tasks are taking their time, during which inputs wait. */
  #isBusy = false;
  /** The crash that interrupts the current step, if any. */
  #crash: CrashPoint | undefined;
  /** The callers that wait for a result, by ticket. */
  readonly #callers = new Map<number, (result: SubmissionResult) => void>();
  #nextTicket = 0;

  constructor(protected options: ReplicaNodeOptions) {
    super({
      peers: options.replicas,
      batchInputs: Infinity,
      crashes: options.crashes,
      mayCrash: options.mayCrash,
    });
    this.#statedLog = options.asksPeers ? undefined : 'new';
  }

  get executor(): Executor {
    return this.#hosted.executor;
  }

  get replica(): HostedReplica {
    return this.#hosted;
  }

  get store(): WriteCache {
    return this.#store;
  }

  start(): NodeEffects {
    const rules = { machine: this.options.machine ?? PAYMENT_MACHINE, roles: null, consortium: CONSORTIUM };
    const log = this.#statedLog === 'lost' || this.log.entries.length === 0 ? this.#statedLog : 'existing';
    this.#crash = undefined;
    this.#hosted = new HostedReplica({ ...this.options, ...rules, store: this.#store, log });
    if (log === 'lost') this.#statedLog = undefined;
    this.#isBusy = false;
    return this.enqueue({ type: 'start' });
  }

  protected onRestart(): NodeEffects {
    return this.start();
  }

  /** Queues a message behind all earlier inputs, so that the simulated network alone decides their order. */
  override message(from: number, bytes: Uint8Array): NodeEffects {
    return this.enqueue({ type: 'message', from, bytes });
  }

  /**
   * Submits operations for this bank while the node is up. Pass the effects to `World.inject`.
   * @param onResult is called once, and must not call this node
   */
  submit(submission: Submission, onResult: (result: SubmissionResult) => void): NodeEffects {
    const ticket = this.#nextTicket++;
    this.#callers.set(ticket, onResult);
    return this.enqueue({ ...submission, type: 'submit', ticket });
  }

  /** Closes the replica as an operator would, and starts it again a moment later. */
  shutDown(): NodeEffects {
    this.goDown(1);
    this.#die({ share: 1 });
    return this.run();
  }

  backUp(): StoreBackup {
    return { values: new Map(this.#disk.written), log: [...this.log.entries] };
  }

  /**
   * Replaces the store of a stopped process by a backup, or by an empty one.
   * @param log the option for the next start
   */
  replaceStore(backup: StoreBackup | null, log: 'lost' | undefined): void {
    this.#dropCallers();
    this.#statedLog = log;
    this.#store = this.#emptyStore();
    this.#disk.transact(backup?.values ?? new Map());
    this.log.replace(backup?.log ?? []);
  }

  #dropCallers(): void {
    for (const onResult of this.#callers.values()) onResult({ type: 'crashed' });
    this.#callers.clear();
  }

  #emptyStore(): WriteCache {
    const { log } = this;
    this.#disk = new SimulatedStore({
      get entries() {
        return log.entries;
      },
      append: (entries) => {
        if (this.#crash?.during !== 'persist') log.append(entries);
        else if (log.tear(entries, this.#crash.share)) this.tornWrites++;
      },
      replace: (entries) => {
        if (this.#crash?.during !== 'persist' || this.#crash.share >= 0.5) log.replace(entries);
      },
    });
    return new WriteCache(this.#disk, () => this.#crash?.during !== 'persist');
  }

  /** Turns a step's effects into those of the world, in which a replica's index is its address by default. */
  protected route(effects: HostEffects): HostEffects {
    return effects;
  }

  /** Handles the inputs at once, or when the executor's tasks are done. */
  protected override runTurns(): void {
    const { taskMs } = this.options;
    while (!this.#isBusy && this.environment.runTurn()) {
      if (taskMs === 0 || this.host.isIdle) continue;
      this.#isBusy = true;
      const finish = (): void => {
        this.#isBusy = false;
      };
      this.later(taskMs, finish, 'host/task');
    }
  }

  protected step(inputs: readonly HostInput[]): ReplicaStep {
    this.#crash = this.countStep();
    const { send, timers, output } = this.route(this.#hosted.step(inputs));
    // The step has written the log already.
    return { send, timers, output, persist: [], crash: this.#crash };
  }

  protected report({ send, output }: ReplicaStep): void {
    this.options.engineChecker?.onSent(this.options.index, send);
    for (const event of output) this.#onOutput(event);
    if (this.#hosted.hasWork) this.host.add({ type: 'work' });
  }

  protected onCrash({ send, output }: ReplicaStep, crash: CrashPoint): void {
    this.options.engineChecker?.onSent(this.options.index, send);
    this.#reportReplayed(output);
    this.#die(crash);
  }

  /**
   * Shows the checker the entries that an interrupted start has replayed. A checkpoint may already hold them, and a
   * replica without peers would then be the only witness.
   */
  #reportReplayed(output: readonly HostOutput[]): void {
    const { checker, index } = this.options;
    for (const each of output) {
      const task = each.type === 'replica' && each.event.type === 'task' ? each.event.task : null;
      if (task?.type === 'execute' && task.index <= this.executor.applied)
        checker?.committed(index, task.index, task.payload);
    }
  }

  #die({ disk, share }: Pick<CrashPoint, 'disk' | 'share'>): void {
    // Half of the crashes leave the process time to reject its callers, as a shutdown or a failed write does.
    if (share >= 0.5)
      for (const event of this.#hosted.step([{ type: 'close' }]).output) this.#onOutput(event);
    this.#dropCallers();
    // Two crashes in three are power failures, which lose some or all of the writes since the last sync.
    this.#crash = undefined;
    const { random } = this.options;
    this.#store.losePower([0, 1, random()][Math.floor(3 * random())]!);
    if (disk === 'lost') this.#store = this.#emptyStore();
  }

  #onOutput(output: HostOutput): void {
    if (output.type === 'replica') this.#onReplicaOutput(output.event);
    else if (output.type === 'performed') this.#onPerformed(output.answer);
    else if (output.type === 'failed') {
      if (!this.onFailure(output.failure)) this.options.checker?.stopped(this.options.index, output.failure);
    } else if ('ticket' in output) {
      this.#callers.get(output.ticket)?.(output);
      this.#callers.delete(output.ticket);
    }
  }

  #onPerformed(answer: TaskAnswer): void {
    const { checker, index } = this.options;
    if (answer.type === 'executed') checker?.executed(index, answer.index, answer.results, answer.root);
    if (answer.type === 'restored') {
      this.restored++;
      checker?.checkpoint(index, answer.checkpoint.index, answer.checkpoint.root);
    }
  }

  #onReplicaOutput(output: ReplicaOutput): void {
    const { checker, engineChecker, index } = this.options;
    engineChecker?.onOutput(index, output);
    if (output.type === 'stable') checker?.checkpoint(index, output.checkpoint.index, output.checkpoint.root);
    if (output.type === 'task' && output.task.type === 'execute')
      checker?.committed(index, output.task.index, output.task.payload);
  }
}
