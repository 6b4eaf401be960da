/** The simulated host of one party: a `MatchingBank` beside its replica of the log, which crash together. */

import type { Random } from '../../protocol/local/random.js';
import type { OperationInput } from '../../replication/core/operations/operation.js';
import { completeOperation } from '../../replication/core/operations/operation.js';
import type { StateReader } from '../../replication/core/operations/state-machine.js';
import { replicaSetup } from '../../replication/core/setup.js';
import { ReplicaNode } from '../../replication/sim/log/replica-node.js';
import {
  type Crash,
  type CrashPoint,
  HostedProcess,
  type InputBatch,
  type SimulatedStep,
} from '../../sim/hosts/process.js';
import type { NodeEffects } from '../../sim/network/world.js';
import { MatchingBank } from '../core/bank.js';
import { needsLog, periodMachine } from '../core/period/machine.js';
import type {
  MatchingBankOptions,
  MatchingEffects,
  MatchingInput,
  MatchingOutput,
  MatchingStatus,
  PeriodEnd,
} from '../core/period/types.js';
import type { PairInput } from '../core/types.js';
import { CHANNELS, frame } from './wire.js';

/** The part of a party's host that keeps its rows. Whatever it keeps survives a crash. */
export interface Bookkeeper {
  /** Returns the input for each counterparty, or null to sit the period out. */
  offer(period: number): ReadonlyMap<string, PairInput> | null;
  /** Stores the end of a period. After a crash it may get the same one again. */
  store(end: PeriodEnd): void;
}

/** Sees each step of a party's `MatchingBank`. An adversary may also change its effects. */
export interface StepFilter {
  /** Returns the effects that the host carries out. */
  step(input: MatchingInput, effects: MatchingEffects): MatchingEffects;
  /** Returns whether the replica gets a message of the log. By default it gets all. */
  admits?(message: Uint8Array): boolean;
}

/** The options of a {@link MatchingNode}. */
export interface MatchingNodeOptions {
  readonly bank: Omit<MatchingBankOptions, 'log' | 'records'>;
  /** The multiplier for the timeouts of the log's engine. */
  readonly logPace: number;
  readonly bookkeeper: Bookkeeper;
  readonly filter: StepFilter;
  readonly random: Random;
  /** The planned crashes. Only steps that persist, submit or report something are counted. */
  readonly crashes: readonly CrashPoint[];
  readonly mayCrash: () => boolean;
}

type MatchingStep = MatchingEffects & SimulatedStep;

const LOG_TIMER = 'log:';

/** One party's process. */
export class MatchingNode extends HostedProcess<MatchingInput, MatchingStep> {
  /** The party's replica, or null if there are two parties. */
  readonly replica: ReplicaNode | null;
  /** The executed state of the replica. */
  readonly state: StateReader | null;
  #bank!: MatchingBank;
  /** The last entry of the log of which the bank has been told. */
  #applied = 0;
  /** The last period for which the party's rows are ready. */
  #due = 0;
  #isUp = false;

  constructor(private readonly options: MatchingNodeOptions) {
    super({ peers: options.bank.manifest.size, crashes: options.crashes, mayCrash: options.mayCrash });
    const replica = needsLog(options.bank.manifest) ? createReplica(options) : null;
    this.replica = replica;
    this.state = replica && {
      get: (key) => replica.executor.get(key),
      scan: (prefix, range) => replica.executor.scan(prefix, range),
    };
  }

  get status(): MatchingStatus {
    return this.#bank.status;
  }

  start(): NodeEffects {
    return this.#open([], this.replica?.start());
  }

  protected onRestart(records: readonly Uint8Array[]): NodeEffects {
    return this.#open(records, this.replica?.restart());
  }

  override message(from: number, framed: Uint8Array): NodeEffects {
    const bytes = framed.subarray(1);
    if (framed[0] === CHANNELS.matching) return super.message(from, bytes);
    if (this.options.filter.admits?.(bytes) ?? true) this.#afterReplica(this.replica?.message(from, bytes));
    return this.run();
  }

  /** Lets the party begin all periods up to this one, also if it is down. Pass the effects to `World.inject`. */
  allow(period: number): NodeEffects {
    this.#due = Math.max(this.#due, period);
    if (this.#isUp && this.status.phase === 'idle') this.#begin(this.status.period);
    return this.run();
  }

  /** Submits operations to the log, if the party is up. Pass the effects to `World.inject`. */
  submit(operations: readonly OperationInput[]): NodeEffects {
    if (this.#isUp) this.#submit(operations);
    return this.run();
  }

  #open(records: readonly Uint8Array[], ofReplica: NodeEffects | undefined): NodeEffects {
    this.#isUp = true;
    this.#bank = new MatchingBank({ ...this.options.bank, log: this.state, records });
    this.host.add({ type: 'start' });
    this.#afterReplica(ofReplica);
    return this.run();
  }

  #afterReplica(effects: NodeEffects | undefined): void {
    if (!effects) return;
    for (const { to, bytes } of effects.send) this.environment.send(to, frame('log', bytes));
    for (const { id, after } of effects.timers)
      this.environment.timers.set(LOG_TIMER + id, after, () => this.#afterReplica(this.replica!.timer(id)));
    const { applied } = this.replica!.executor;
    if (applied !== this.#applied) this.host.add({ type: 'log' });
    this.#applied = applied;
  }

  #submit(operations: readonly OperationInput[]): void {
    for (const operation of operations)
      this.#afterReplica(this.replica?.submit({ operations: [completeOperation(operation)] }, () => {}));
  }

  protected step([input]: InputBatch<MatchingInput>): MatchingStep {
    const effects = this.options.filter.step(input, this.#bank.step(input));
    const { persist, submit, output } = effects;
    const crash = persist.length + submit.length + output.length > 0 ? this.countStep() : undefined;
    const send = effects.send.map(({ to, bytes }) => ({ to, bytes: frame('matching', bytes) }));
    return { ...effects, send, crash };
  }

  protected override write({ persist, supersedes }: MatchingStep): void {
    if (supersedes) this.log.replace(persist);
    else this.log.append(persist);
  }

  protected report({ submit, output }: MatchingStep): void {
    this.#submit(submit);
    for (const each of output) this.#onOutput(each);
  }

  protected onCrash(step: MatchingStep, crash: Crash): void {
    // A crash late in the step leaves time for the submissions and the outputs, but not for the inputs that follow.
    if (crash.during === 'send' && crash.share >= 0.5) this.report(step);
    this.#isUp = false;
    this.replica?.shutDown();
  }

  #onOutput(output: MatchingOutput): void {
    if (output.type === 'idle') this.#begin(output.period);
    if (output.type !== 'ended') return;
    this.options.bookkeeper.store(output);
    this.host.add({ type: 'stored', period: output.period });
  }

  #begin(period: number): void {
    if (period <= this.#due)
      this.host.add({ type: 'begin', period, pairs: this.options.bookkeeper.offer(period) });
  }
}

function createReplica({ bank, logPace, random }: MatchingNodeOptions): ReplicaNode {
  const replica = new ReplicaNode({
    ...replicaSetup('linear', { ...bank, pace: logPace }),
    machine: periodMachine(bank.manifest, bank.suite),
    random: () => random.next(),
    checker: null,
    taskMs: 0,
    crashes: [],
    mayCrash: () => false,
  });
  replica.onFailure = (failure) => {
    throw failure;
  };
  return replica;
}
