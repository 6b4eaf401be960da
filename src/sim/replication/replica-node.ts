import type { StepEffects } from '../../protocol/wire/effects.js';
import {
  Replica,
  type ReplicaInput,
  type ReplicaOptions,
  type ReplicaOutput,
} from '../../replication/log/replica.js';
import { Executor } from '../../replication/operations/executor.js';
import type { ExecutorTask } from '../../replication/operations/task.js';
import { MemoryStore } from '../../replication/state/store.js';
import { type CrashPoint, crashDuring } from '../hosts/crash-point.js';
import { DurableLog } from '../hosts/durable-log.js';
import type { NodeEffects, SimNode } from '../network/world.js';
import type { ReplicationChecker } from './checker.js';
import type { EngineChecker } from './engine-checker.js';
import { PAYMENT_MACHINE } from './payments.js';

/** What a simulated replica is made of. */
export interface ReplicaNodeOptions
  extends Pick<
    ReplicaOptions,
    'engine' | 'index' | 'replicas' | 'random' | 'authenticator' | 'delay' | 'slowLeaderMs'
  > {
  /** Null inside a faulty replica. */
  readonly checker: ReplicationChecker | null;
  /** Operations between checkpoints. */
  readonly interval: number;
  /** Milliseconds that a task takes; 0 for none, within the step that asks for it. */
  readonly taskMs: number;
  /** Moments at which its host crashes. One whose disk is `lost` keeps its log, and loses its state. */
  readonly crashes: readonly CrashPoint[];
  /** Whether it still may crash. */
  readonly mayCrash: () => boolean;
  /** Is told what it sends and says. */
  readonly engineChecker?: EngineChecker;
}

const TASK = 'host/task';
const CONSORTIUM = new Uint8Array(32);

/** A replica with its host: a log that may be torn, a store that commits whole transactions, crashes and restarts. */
export class ReplicaNode implements SimNode {
  readonly #log = new DurableLog();
  readonly #crashes: Map<number, CrashPoint>;
  #store = new MemoryStore();
  #executor!: Executor;
  #replica!: Replica;
  #tasks: ExecutorTask[] = [];
  #steps = 0;
  /** Whether the timer for the next task runs. */
  #isWorking = false;
  crashed = 0;
  torn = 0;
  /** Times that it took over a state from others. */
  restored = 0;

  constructor(private readonly options: ReplicaNodeOptions) {
    this.#crashes = new Map(options.crashes.map((crash) => [crash.step, crash]));
  }

  /** The state after the last entry that it has executed. */
  get executor(): Executor {
    return this.#executor;
  }

  /** Its core. */
  get replica(): Replica {
    return this.#replica;
  }

  start(): NodeEffects {
    const {
      checker: _,
      crashes: __,
      mayCrash: ___,
      taskMs: ____,
      engineChecker: _____,
      interval,
      ...rest
    } = this.options;
    const rules = { machine: PAYMENT_MACHINE, roles: null };
    this.#executor = new Executor({ store: this.#store, consortium: CONSORTIUM, interval, ...rules });
    this.#tasks = [];
    this.#isWorking = false;
    this.#replica = new Replica({ ...rest, ...rules, executor: this.#executor, log: this.#log.entries });
    return this.#step({ type: 'start' });
  }

  restart(): NodeEffects {
    this.#log.recover();
    return this.start();
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    if (from < this.options.replicas) return this.#step({ type: 'message', from, bytes });
    return this.#step({ type: 'request', client: String(from), bytes });
  }

  timer(id: string): NodeEffects {
    if (id !== TASK) return this.#step({ type: 'timer', id });
    this.#isWorking = false;
    return this.#step(this.#perform());
  }

  /** Performs the first task; the answer is an input. */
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
    const send: NodeEffects['send'][number][] = [];
    const timers: NodeEffects['timers'][number][] = [];
    for (let next: ReplicaInput | null = input; next; ) {
      const effects = this.#replica.step(next);
      const crash = this.#crashes.get(++this.#steps);
      if (crash && this.options.mayCrash())
        return { send: [...send, ...this.#crash(crash, effects)], timers: [], downMs: crash.downMs };
      this.#log.append(effects.persist);
      send.push(...effects.send);
      this.options.engineChecker?.onSent(this.options.index, effects.send);
      timers.push(...effects.timers);
      for (const output of effects.output) this.#onOutput(output, send);
      next = this.options.taskMs === 0 && this.#tasks.length > 0 ? this.#perform() : null;
    }
    if (this.#tasks.length > 0 && !this.#isWorking) {
      this.#isWorking = true;
      timers.push({ id: TASK, after: this.options.taskMs });
    }
    return { send, timers };
  }

  #crash(crash: CrashPoint, effects: StepEffects<ReplicaOutput>): NodeEffects['send'] {
    const { sent, torn } = crashDuring(crash, effects, this.#log);
    this.crashed++;
    this.options.engineChecker?.onSent(this.options.index, sent);
    if (torn) this.torn++;
    if (crash.disk === 'lost') this.#store = new MemoryStore();
    return sent;
  }

  #onOutput(output: ReplicaOutput, send: NodeEffects['send'][number][]): void {
    this.options.engineChecker?.onOutput(this.options.index, output);
    if (output.type === 'reply') send.push({ to: Number(output.client), bytes: output.bytes });
    if (output.type === 'stable') {
      this.options.checker?.checkpoint(this.options.index, output.checkpoint.index, output.checkpoint.root);
      this.#log.replace(this.#replica.compact());
    }
    if (output.type !== 'task') return;
    const { task } = output;
    if (task.type === 'execute')
      this.options.checker?.committed(this.options.index, task.index, task.payload);
    this.#tasks.push(task);
  }
}
