import {
  Replica,
  type ReplicaInput,
  type ReplicaOptions,
  type ReplicaOutput,
} from '../../replication/log/replica.js';
import { Executor } from '../../replication/operations/executor.js';
import type { ExecutorTask } from '../../replication/operations/task.js';
import { MemoryStore } from '../../replication/state/store.js';
import { type CrashPoint, Host } from '../hosts/host.js';
import type { NodeEffects } from '../network/world.js';
import type { ReplicationChecker } from './checker.js';
import type { EngineChecker } from './engine-checker.js';
import { PAYMENT_MACHINE } from './payments.js';

/** The options of a {@link ReplicaNode}. */
export interface ReplicaNodeOptions
  extends Pick<ReplicaOptions, 'engine' | 'index' | 'replicas' | 'random' | 'authenticator' | 'delay'> {
  /** The invariant checker of the operations log. Null for the core of a Byzantine replica. */
  readonly checker: ReplicationChecker | null;
  /** The number of operations between checkpoints. */
  readonly interval: number;
  /**
   * The milliseconds that a task for the executor takes. With 0 it is performed within the step that requests
   * it.
   */
  readonly taskMs: number;
  /** The points at which the host crashes. A crash with a `lost` disk loses the state but keeps the log. */
  readonly crashes: readonly CrashPoint[];
  /** Returns whether crashes are still allowed. */
  readonly mayCrash: () => boolean;
  /** The checker that sees the replica's messages and outputs. */
  readonly engineChecker?: EngineChecker;
}

const CONSORTIUM = new Uint8Array(32);

/**
 * The simulated host of a replica. It has a write-ahead log and a transactional store, and can crash, even in
 * the middle of a write, and restart.
 */
export class ReplicaNode extends Host {
  #store = new MemoryStore();
  #executor!: Executor;
  #replica!: Replica;
  #tasks: ExecutorTask[] = [];
  /** Whether the timer for the next task runs. */
  #isWorking = false;
  /** The number of completed state transfers. */
  restored = 0;

  constructor(private readonly options: ReplicaNodeOptions) {
    super(options.crashes, options.mayCrash);
  }

  get executor(): Executor {
    return this.#executor;
  }

  get replica(): Replica {
    return this.#replica;
  }

  start(): NodeEffects {
    const { interval } = this.options;
    const rules = { machine: PAYMENT_MACHINE, roles: null };
    this.#executor = new Executor({ store: this.#store, consortium: CONSORTIUM, interval, ...rules });
    this.#tasks = [];
    this.#isWorking = false;
    this.#replica = new Replica({
      ...this.options,
      ...rules,
      executor: this.#executor,
      log: this.log.entries,
    });
    return this.#step({ type: 'start' });
  }

  protected onRestart(): NodeEffects {
    return this.start();
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    if (from < this.options.replicas) return this.#step({ type: 'message', from, bytes });
    return this.#step({ type: 'request', client: String(from), bytes });
  }

  protected onTimer(id: string): NodeEffects {
    return this.#step({ type: 'timer', id });
  }

  /** Performs the oldest task and returns its answer as an input for the replica. */
  #perform(): ReplicaInput {
    const task = this.#tasks.shift()!;
    const answer = this.#executor.perform(task);
    const { checker, index } = this.options;
    if (answer.type === 'executed') checker?.executed(index, answer.index, answer.results, answer.root);
    if (answer.type === 'restored') {
      this.restored++;
      checker?.checkpoint(index, answer.checkpoint.index, answer.checkpoint.root);
    }
    return { type: 'answer', answer };
  }

  #step(input: ReplicaInput): NodeEffects {
    const { index, taskMs, engineChecker } = this.options;
    for (let next: ReplicaInput | null = input; next; ) {
      const effects = this.#replica.step(next);
      const crash = this.countStep();
      const sent = this.carryOut(effects, crash);
      engineChecker?.onSent(index, sent);
      if (crash?.disk === 'lost') this.#store = new MemoryStore();
      if (crash) return this.flush();
      for (const output of effects.output) this.#onOutput(output);
      next = taskMs === 0 && this.#tasks.length > 0 ? this.#perform() : null;
    }
    if (this.#tasks.length > 0 && !this.#isWorking) {
      this.#isWorking = true;
      this.later(taskMs, () => this.#finishTask(), 'host/task');
    }
    return this.flush();
  }

  #finishTask(): NodeEffects {
    this.#isWorking = false;
    return this.#step(this.#perform());
  }

  #onOutput(output: ReplicaOutput): void {
    this.options.engineChecker?.onOutput(this.options.index, output);
    if (output.type === 'reply') this.send(Number(output.client), output.bytes);
    if (output.type === 'stable') {
      this.options.checker?.checkpoint(this.options.index, output.checkpoint.index, output.checkpoint.root);
      this.log.replace(this.#replica.compact());
    }
    if (output.type !== 'task') return;
    const { task } = output;
    if (task.type === 'execute')
      this.options.checker?.committed(this.options.index, task.index, task.payload);
    this.#tasks.push(task);
  }
}
