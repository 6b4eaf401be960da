/**
 * Simulated processes, which connect a `Host` in the deterministic environment to a simulated network and
 * disk, and crash where a scenario says so.
 *
 * `BankProcess` in this folder runs the reconciliation protocol, for the dry run and for the simulator.
 * The processes of the log and the decisions are in `extensions/replication/sim`.
 */

import { DeterministicEnvironment } from '../host/deterministic-environment.js';
import { Host, type HostedStep, type MessageInput, messageInput, type TimerInput } from '../host/host.js';
import type { Receiver } from '../host/inbox.js';
import { DurableLog } from './durable-log.js';
import type { NodeEffects, SimNode } from './world.js';

/** A crash of a host while it carries out the effects of one step. */
export interface Crash {
  /**
   * The phase that the crash interrupts. During `persist` nothing is sent; during `send` the log is already
   * complete.
   */
  readonly during: 'persist' | 'send';
  /** The fraction, from 0 to 1, of the log bytes that are written or of the messages that are sent. */
  readonly share: number;
  /** The time until the host restarts, in milliseconds. */
  readonly downMs: number;
}

/** A planned crash of an honest bank's host, which then restarts from its stored state. */
export interface CrashPoint extends Crash {
  /** The index of the bank. */
  readonly bank: number;
  /** The input during which the host crashes, counted from 1. A restart counts as an input. */
  readonly step: number;
  /**
   * Erases the host's storage. With `lost`, the host notices and reports the loss. With `replaced`, it
   * mistakes the empty disk for that of a bank that has never signed anything, which violates the fault
   * model. By default the storage survives.
   */
  readonly disk?: 'lost' | 'replaced';
}

/** The effects of one step in a {@link HostedProcess}. */
export interface SimulatedStep extends HostedStep {
  readonly persist: readonly Uint8Array[];
  /** The crash that interrupts the host while it carries out these effects. */
  readonly crash?: Crash | undefined;
}

/** Returns the leading items that a host completes if it crashes after `share` of the work. */
const completedBeforeCrash = <T>(items: readonly T[], share: number): T[] =>
  items.slice(0, Math.floor(share * (items.length + 1)));

/** The options of a {@link HostedProcess}. */
export interface HostedProcessOptions {
  /** The number of nodes that may send to the process. */
  readonly peers: number;
  /** The most inputs in one step; 1 by default. */
  readonly batchInputs?: number;
  /** The planned crashes. Of several at the same step, the last one applies. */
  readonly crashes?: readonly CrashPoint[] | undefined;
  /** Returns whether crashes are enabled. A crash point that is reached while they are not is skipped. */
  readonly mayCrash?: (() => boolean) | undefined;
}

/** A batch of inputs, which is never empty. */
export type InputBatch<Input> = readonly [Input, ...Input[]];

/**
 * A process that runs its state machine in the same {@link Host} as a real node, on a simulated write-ahead
 * log. An error of the machine is thrown at whoever runs the simulation.
 */
export abstract class HostedProcess<Input, Step extends SimulatedStep> implements SimNode {
  /** The number of crashes that left a partly written entry in the log. */
  tornWrites = 0;
  protected readonly log = new DurableLog();
  /** The host since the last restart. It is stopped after a crash. */
  protected host!: Host<Input | MessageInput, Step>;
  #receive!: Receiver;
  /** The number of times that the host has crashed. */
  crashes = 0;
  /** The environment since the last restart. */
  protected environment = new DeterministicEnvironment();
  #downMs: number | undefined;
  #steps = 0;
  #anonymousTimers = 0;

  constructor(private readonly hosting: HostedProcessOptions) {
    this.#createHost();
  }

  abstract start(): NodeEffects;

  /** Steps the state machine. Returns null if the inputs are ignored. */
  protected abstract step(inputs: InputBatch<Input | MessageInput | TimerInput>): Step | null;

  /** Acts on the outputs of a step that no crash has interrupted. */
  protected abstract report(step: Step): void;

  /** Called in place of {@link report} after a crash. The step has only the messages that were sent. */
  protected onCrash?(step: Step, crash: NonNullable<Step['crash']>, isTorn: boolean): void;

  /**
   * Rebuilds the state machine after a crash, from the log entries that survived it. Only a process that
   * restarts needs it.
   */
  protected onRestart?(log: readonly Uint8Array[]): NodeEffects;

  /** Makes a step durable. */
  protected write(step: Step): void {
    this.log.append(step.persist);
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    this.#receive(from, bytes);
    return this.run();
  }

  /** Gives the host a local input. Pass the effects to `World.inject`. */
  enqueue(input: Input): NodeEffects {
    this.host.add(input);
    return this.run();
  }

  timer(id: string): NodeEffects {
    this.environment.expire(id);
    return this.run();
  }

  restart(): NodeEffects {
    this.environment = new DeterministicEnvironment();
    this.#createHost();
    return this.onRestart!(this.log.recover());
  }

  /** Counts one step of the state machine, and returns the crash that is planned for it, if any. */
  protected countStep(): CrashPoint | undefined {
    this.#steps++;
    const point = this.hosting.crashes?.findLast(({ step }) => step === this.#steps);
    return point && (this.hosting.mayCrash?.() ?? true) ? point : undefined;
  }

  /** Crashes the process at the end of {@link run}. The messages that it has sent are still delivered. */
  protected goDown(downMs: number): void {
    this.crashes++;
    this.#downMs = downMs;
    this.host.stop();
  }

  /**
   * Runs an action in `after` milliseconds, unless the process crashes first. It replaces a timer with the
   * same id.
   */
  protected later(after: number, action: () => void, id = `later/${this.#anonymousTimers++}`): void {
    this.environment.timers.set(id, after, action);
  }

  /** Does the work that is due now, which by default is all of it. */
  protected runTurns(): void {
    this.environment.run();
  }

  /** Does the work that is due, and returns the effects since the last call. */
  protected run(): NodeEffects {
    this.runTurns();
    const effects = this.environment.take();
    const downMs = this.#downMs;
    this.#downMs = undefined;
    return downMs === undefined ? effects : { send: effects.send, timers: [], downMs };
  }

  #createHost(): void {
    const { peers, batchInputs = 1 } = this.hosting;
    this.host = new Host<Input | MessageInput, Step>(
      {
        limits: { batchInputs },
        step: (inputs) => this.#step(inputs as InputBatch<Input | MessageInput | TimerInput>),
        write: ([step]) => step && this.#write(step),
        report: (step) => (step.crash ? this.#crash(step, step.crash, false) : this.report(step)),
        onFailure(failure) {
          throw failure;
        },
      },
      this.environment,
    );
    this.#receive = this.host.connect(peers, messageInput);
  }

  #step(inputs: InputBatch<Input | MessageInput | TimerInput>): Step[] {
    const step = this.step(inputs);
    if (step?.crash?.during !== 'send') return step ? [step] : [];
    return [{ ...step, send: completedBeforeCrash(step.send, step.crash.share) }];
  }

  /**
   * Writes a step, or crashes in the middle of that. It is the host that must then hold back the step's
   * messages.
   */
  #write(step: Step): void {
    if (step.crash?.during !== 'persist') {
      this.write(step);
      return;
    }
    const isTorn = this.log.tear(step.persist, step.crash.share);
    if (isTorn) this.tornWrites++;
    this.#crash({ ...step, send: [] }, step.crash, isTorn);
  }

  #crash(step: Step, crash: NonNullable<Step['crash']>, isTorn: boolean): void {
    this.onCrash?.(step, crash, isTorn);
    this.goDown(crash.downMs);
  }
}
