/**
 * Simulated hosts: the part of a node that connects a sans-IO state machine to a disk, timers and the network.
 *
 * {@link Host} has what all of them share. `BankNode` and `OprfNode` in this folder host the reconciliation protocol, and
 * `SimulatedConsortium` runs a consortium of them through its epochs. The hosts of replicas and voters are in `sim/replication` and
 * `sim/decisions`.
 */

import type { NodeEffects, SimNode } from '../network/world.js';
import { DurableLog } from './durable-log.js';

/** A crash of a host while it carries out the effects of one step. */
export interface Crash {
  /** The phase that the crash interrupts. During `persist` nothing is sent; during `send` the log is already complete. */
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
   * Erases the host's storage. With `lost`, the host notices and reports the loss. With `replaced`, it mistakes the empty disk
   * for that of a bank that has never signed anything, which violates the fault model. By default the storage survives.
   */
  readonly disk?: 'lost' | 'replaced';
}

/** The effects of one step of a state machine that every host carries out in the same way. */
interface StepEffects extends Pick<NodeEffects, 'send' | 'timers'> {
  readonly persist: readonly Uint8Array[];
}

/** Returns the leading items that a host completes if it crashes after `share` of the work. */
export const completedBeforeCrash = <T>(items: readonly T[], share: number): T[] =>
  items.slice(0, Math.floor(share * (items.length + 1)));

/**
 * The base class of all simulated hosts. It owns the write-ahead log, the planned crashes and the host's own timers.
 *
 * A subclass handles an event by stepping its state machine one or more times. It passes the effects of each step to
 * {@link carryOut}, and finally returns {@link flush} to the world.
 */
export abstract class Host<Point extends { readonly step: number } = CrashPoint> implements SimNode {
  /** The number of times that the host has crashed. */
  crashes = 0;
  /** The number of crashes that left a partly written entry in the log. */
  tornWrites = 0;
  protected readonly log = new DurableLog();
  readonly #crashPoints: ReadonlyMap<number, Point>;
  /** The action of each pending timer that the host has set for itself. */
  readonly #actions = new Map<string, () => NodeEffects>();
  readonly #send: NodeEffects['send'][number][] = [];
  readonly #timers: NodeEffects['timers'][number][] = [];
  #downMs: number | undefined;
  #steps = 0;
  #anonymousTimers = 0;

  /**
   * @param crashPoints the planned crashes. Of several at the same step, the last one applies.
   * @param mayCrash returns whether crashes are enabled. A crash point that is reached while they are not is skipped.
   */
  constructor(
    crashPoints: readonly Point[] = [],
    private readonly mayCrash: () => boolean = () => true,
  ) {
    this.#crashPoints = new Map(crashPoints.map((point) => [point.step, point]));
  }

  abstract start(): NodeEffects;

  abstract message(from: number, bytes: Uint8Array): NodeEffects;

  /** Handles a timer that was not set with {@link later}. */
  protected abstract onTimer(id: string): NodeEffects;

  /** Rebuilds the state machine after a crash, from the log entries that survived it. */
  protected abstract onRestart(log: readonly Uint8Array[]): NodeEffects;

  timer(id: string): NodeEffects {
    const action = this.#actions.get(id);
    this.#actions.delete(id);
    return action ? action() : this.onTimer(id);
  }

  restart(): NodeEffects {
    this.#actions.clear();
    return this.onRestart(this.log.recover());
  }

  /** Counts one step of the state machine, and returns the crash that is planned for it, if any. */
  protected countStep(): Point | undefined {
    const point = this.#crashPoints.get(++this.#steps);
    return point && this.mayCrash() ? point : undefined;
  }

  /**
   * Carries out the effects of one step: writes the log, and only then queues the messages and the timers.
   * @param crash interrupts the work, and takes the host down at the next {@link flush}
   * @param persist replaces the plain append to the log
   * @returns the messages that are sent
   */
  protected carryOut(
    effects: StepEffects,
    crash?: Crash,
    persist = () => this.log.append(effects.persist),
  ): NodeEffects['send'] {
    if (crash) this.goDown(crash.downMs);
    if (crash?.during === 'persist') {
      if (this.log.tear(effects.persist, crash.share)) this.tornWrites++;
      return [];
    }
    persist();
    const sent = crash ? completedBeforeCrash(effects.send, crash.share) : effects.send;
    this.#send.push(...sent);
    this.#timers.push(...effects.timers);
    return sent;
  }

  /** Crashes the host at the next {@link flush}. The queued messages are still sent. */
  protected goDown(downMs: number): void {
    this.crashes++;
    this.#downMs = downMs;
  }

  /** Queues a message. */
  protected send(to: number, bytes: Uint8Array): void {
    this.#send.push({ to, bytes });
  }

  /** Runs an action in `after` milliseconds, unless the host crashes first. It replaces a pending action with the same id. */
  protected later(after: number, action: () => NodeEffects, id = `later/${this.#anonymousTimers++}`): void {
    this.#actions.set(id, action);
    this.#timers.push({ id, after });
  }

  /** Returns and clears everything that was queued since the last call. */
  protected flush(): NodeEffects {
    const send = this.#send.splice(0);
    const timers = this.#timers.splice(0);
    const downMs = this.#downMs;
    this.#downMs = undefined;
    return downMs === undefined ? { send, timers } : { send, timers: [], downMs };
  }
}
