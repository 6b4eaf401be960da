import type { ConcordatError } from '../../../../errors/error.js';
import { type CrashPoint, HostedProcess, type SimulatedStep } from '../../../../virtual/process.js';
import type { NodeEffects } from '../../../../virtual/world.js';
import type { Submission } from '../../core/client/submission.js';
import {
  type HostEffects,
  HostedReplica,
  type HostedReplicaOptions,
  type HostInput,
  type HostOutput,
} from '../../core/hosted/hosted-replica.js';
import type { ReplicaOutput } from '../../core/log/replica.js';
import type { Executor } from '../../core/operations/executor.js';
import type { OperationOutcome } from '../../core/operations/outcome.js';
import type { TaskAnswer } from '../../core/operations/task.js';
import { MemoryStore, type ReplicaStore } from '../../core/state/store.js';
import type { ReplicationChecker } from './checker.js';
import type { EngineChecker } from './engine-checker.js';
import { PAYMENT_MACHINE } from './payments.js';

/** The options of a {@link ReplicaNode}. */
export interface ReplicaNodeOptions
  extends Omit<HostedReplicaOptions, 'store' | 'consortium' | 'machine' | 'roles' | 'log'> {
  /** The state machine. Default: that of payments. */
  readonly machine?: HostedReplicaOptions['machine'];
  /** The invariant checker of the operations log. Null for the core of a Byzantine replica. */
  readonly checker: ReplicationChecker | null;
  /** The checker that sees the replica's messages and outputs. */
  readonly engineChecker?: EngineChecker;
}

/** The end of a submission, as its caller sees it. */
export type SubmissionResult =
  | { readonly type: 'answered'; readonly outcomes: readonly OperationOutcome[] }
  | { readonly type: 'rejected'; readonly error: ConcordatError }
  /** The process died, so the caller heard nothing. */
  | { readonly type: 'crashed' };

/** The effects of one step of a {@link ReplicaNode}. */
export type ReplicaStep = HostEffects & SimulatedStep & { readonly crash?: CrashPoint | undefined };

const CONSORTIUM = new Uint8Array(32);

/**
 * The simulated process of a bank's replica. It runs the same {@link HostedReplica} as a node does, on a
 * store in memory.
 */
export class ReplicaNode extends HostedProcess<HostInput, ReplicaStep> {
  #hosted!: HostedReplica;
  /** The callers that wait for a result, by ticket. */
  protected readonly callers = new Map<number, (result: SubmissionResult) => void>();
  #nextTicket = 0;

  constructor(protected options: ReplicaNodeOptions) {
    super({ ...options, peers: options.replicas, batchInputs: Infinity });
  }

  get executor(): Executor {
    return this.#hosted.executor;
  }

  get replica(): HostedReplica {
    return this.#hosted;
  }

  start(): NodeEffects {
    return this.open(new MemoryStore(), 'new');
  }

  /** Opens the replica on a store, and starts it. */
  protected open(store: ReplicaStore, log: HostedReplicaOptions['log']): NodeEffects {
    const rules = { machine: this.options.machine ?? PAYMENT_MACHINE, roles: null, consortium: CONSORTIUM };
    this.#hosted = new HostedReplica({ ...this.options, ...rules, store, log });
    return this.enqueue({ type: 'start' });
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
    this.callers.set(ticket, onResult);
    return this.enqueue({ ...submission, type: 'submit', ticket });
  }

  protected step(inputs: readonly HostInput[]): ReplicaStep {
    const { send, timers, output } = this.#hosted.step(inputs);
    // The step has written the log already.
    return { send, timers, output, persist: [] };
  }

  protected report({ send, output }: ReplicaStep): void {
    this.options.engineChecker?.onSent(this.options.index, send);
    for (const event of output) this.onOutput(event);
    if (this.#hosted.hasWork) this.host.add({ type: 'work' });
  }

  protected onOutput(output: HostOutput): void {
    if (output.type === 'replica') this.#onReplicaOutput(output.event);
    else if (output.type === 'performed') this.#onPerformed(output.answer);
    else if (output.type === 'failed') this.options.checker?.stopped(this.options.index, output.failure);
    else if ('ticket' in output) {
      this.callers.get(output.ticket)?.(output);
      this.callers.delete(output.ticket);
    }
  }

  #onPerformed(answer: TaskAnswer): void {
    const { checker, index } = this.options;
    if (answer.type === 'executed') checker?.executed(index, answer.index, answer.results, answer.root);
    if (answer.type === 'restored') {
      checker?.checkpoint(index, answer.checkpoint.index, answer.checkpoint.root);
    }
  }

  #onReplicaOutput(output: ReplicaOutput): void {
    const { checker, engineChecker, index } = this.options;
    engineChecker?.onOutput(index, output);
    if (output.type === 'stable') checker?.checkpoint(index, output.checkpoint.index, output.checkpoint.root);
    if (output.type === 'task' && output.task.type === 'execute') {
      checker?.committed(index, output.task.index, output.task.payload);
    }
  }
}
