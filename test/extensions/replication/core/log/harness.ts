import type { Authenticator } from '../../../../../src/extensions/replication/core/engine/authenticator.js';
import type {
  EngineInput,
  EngineOutput,
} from '../../../../../src/extensions/replication/core/engine/engine.js';
import {
  decodePeerFrame,
  frameLogMessage,
  type LogMessage,
} from '../../../../../src/extensions/replication/core/log/messages.js';
import {
  Replica,
  type ReplicaInput,
  type ReplicaOutput,
} from '../../../../../src/extensions/replication/core/log/replica.js';
import { encodeEntry } from '../../../../../src/extensions/replication/core/operations/entry.js';
import type { Executor } from '../../../../../src/extensions/replication/core/operations/executor.js';
import type { SignedBatch } from '../../../../../src/extensions/replication/core/operations/operation.js';
import type { ExecutorTask } from '../../../../../src/extensions/replication/core/operations/task.js';
import { PAYMENT_MACHINE, tally } from '../../../../../src/extensions/replication/sim/log/payments.js';
import { AUTHENTICATORS, executorOn, signed } from '../operations-fixture.js';
import { ScriptedEngine } from '../scripted-engine.js';

/** Replica 0 of four on a scripted engine, whose tasks are performed at once. */
export class Harness {
  readonly engine = new ScriptedEngine();
  readonly sent: { readonly to: number; readonly message: LogMessage | Uint8Array }[] = [];
  readonly output: ReplicaOutput[] = [];
  readonly timers = new Map<string, number | null>();
  readonly replica: Replica;
  /** All tasks that the replica has asked for. */
  readonly tasks: ExecutorTask[] = [];
  /** The number of batch signatures that the replica has verified. */
  verifications = 0;
  /** The tasks that wait while the store is paused, or null while it is not. */
  #held: ExecutorTask[] | null = null;

  constructor(
    readonly executor: Executor = executorOn(),
    machine = PAYMENT_MACHINE,
    maxByzantine = 1,
  ) {
    this.engine.maxByzantine = maxByzantine;
    const verify: Authenticator['verify'] = (...args) => {
      this.verifications++;
      return AUTHENTICATORS[0]!.verify(...args);
    };
    const rules = { machine, roles: null, authenticator: { verify } };
    const fixed = { index: 0, replicas: 4, log: [], random: () => 0, executor, engine: this.engine };
    this.replica = new Replica({ ...fixed, ...rules });
    this.step({ type: 'start' });
  }

  step(input: ReplicaInput): this {
    const inputs = [input];
    for (let next = inputs.shift(); next; next = inputs.shift()) {
      const { send, timers, output } = this.replica.step(next);
      for (const { to, bytes } of send) this.sent.push({ to, message: decodePeerFrame(bytes) });
      for (const { id, after } of timers) this.timers.set(id, after);
      for (const event of output)
        if (event.type === 'task') {
          this.tasks.push(event.task);
          if (this.#held) this.#held.push(event.task);
          else inputs.push({ type: 'answer', answer: this.executor.perform(event.task) });
        } else this.output.push(event);
    }
    return this;
  }

  /** Runs an action during which the store performs no task, and then performs those that have piled up. */
  whileStorePaused(action: () => void): this {
    const held: ExecutorTask[] = [];
    this.#held = held;
    action();
    for (const task of held) this.step({ type: 'answer', answer: this.executor.perform(task) });
    this.#held = null;
    return this;
  }

  /** Makes this replica a follower. */
  follow(leader: number | null = 2): this {
    this.engine.follows(leader);
    return this.timer('engine');
  }

  /** Makes the engine commit these batches as one entry. */
  order(...batches: readonly SignedBatch[]): this {
    this.engine.commit(encodeEntry(batches));
    return this.timer('engine');
  }

  /** Makes the engine report these events. */
  report(...events: readonly EngineOutput[]): this {
    this.engine.says(...events);
    return this.timer('engine');
  }

  relay(...batches: readonly SignedBatch[]): this {
    for (const batch of batches) this.hear(3, { type: 'relay', batch });
    return this;
  }

  /** Lets ticks pass, in each of which a peer is heard from. */
  tick(times = 1): this {
    for (let i = 0; i < times; i++) this.hear(1, { type: 'ping', asks: false }).timer('log/tick');
    return this;
  }

  /** Returns the log messages of one type that were sent, with their receivers. */
  sentOf<T extends LogMessage['type']>(type: T): (Extract<LogMessage, { type: T }> & { to: number })[] {
    return this.sent.flatMap(({ to, message }) =>
      'type' in message && message.type === type
        ? [{ ...(message as Extract<LogMessage, { type: T }>), to }]
        : [],
    );
  }

  /** The number of batches that wait for execution. */
  get pending(): number {
    return this.replica.status.pending.batches;
  }

  submit(...batches: readonly SignedBatch[]): this {
    for (const batch of batches) this.step({ type: 'submit', batch });
    return this;
  }

  timer(id: string): this {
    return this.step({ type: 'timer', id });
  }

  hear(from: number, message: LogMessage): this {
    return this.step({ type: 'message', from, bytes: frameLogMessage(message) });
  }

  /** The token of progress that was last reported to the engine. */
  get waiting(): Uint8Array | null | undefined {
    const isWaiting = (input: EngineInput) => input.type === 'waiting';
    return (this.engine.heard.findLast(isWaiting) as { operation: Uint8Array | null } | undefined)?.operation;
  }

  /** The status of each ordered batch, and the code of each refused submission, in order. */
  get answers(): readonly string[] {
    return this.output.flatMap((event) => {
      if (event.type === 'executed') return event.results.map(({ status }) => status);
      return event.type === 'refused-submission' ? [event.code] : [];
    });
  }

  get suspicions(): readonly string[] {
    const isSuspicion = (event: ReplicaOutput): event is Extract<EngineOutput, { type: 'suspected' }> =>
      event.type === 'suspected';
    return this.output.filter(isSuspicion).map(({ replica, reason }) => `${replica} ${reason}`);
  }
}

/** Returns a batch with one operation. */
export const one = (number: number, bank = 0): SignedBatch =>
  signed([tally(`${bank}/${number}`)], { number, bank });
/** Returns a batch of bank 0 with `count` operations. */
export const many = (number: number, count: number): SignedBatch =>
  signed(
    Array.from({ length: count }, () => tally('x')),
    { number },
  );
