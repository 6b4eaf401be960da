/**
 * Bilateral matching on a simulated network. Each party runs the real `MatchingBank` and replicated log in a
 * `MatchingNode`. A Byzantine party runs them too, behind a strategy from `adversaries.ts`, and `checker.ts` watches
 * the honest ones.
 */

import type { Suite } from '../../consortium/signing/suite.js';
import type { Consortium } from '../../protocol/local/consortium.js';
import type { Random } from '../../protocol/local/random.js';
import { paceOf } from '../../replication/core/setup.js';
import type { CrashPoint } from '../../sim/hosts/process.js';
import type { NetworkModel } from '../../sim/network/network.js';
import type { TraceEvent } from '../../sim/network/trace.js';
import { SILENT_NODE, World } from '../../sim/network/world.js';
import type { PeriodEnd } from '../core/period/types.js';
import { createStrategy, type Strategy } from './adversaries.js';
import { MatchingChecker } from './checker.js';
import { type Bookkeeper, MatchingNode, type StepFilter } from './matching-node.js';
import type { MatchingAdversary } from './types.js';
import { Wire } from './wire.js';

/** The options of a {@link MatchingSimulation}. Banks are named by their index in the manifest. */
export interface MatchingSimulationOptions {
  readonly consortium: Consortium;
  readonly suite: Suite;
  readonly network: NetworkModel;
  readonly random: Random;
  readonly bookkeepers: readonly Bookkeeper[];
  readonly byzantine: ReadonlyMap<number, MatchingAdversary>;
  /** Returns whether a Byzantine bank attacks in a period. By default it attacks in all. */
  readonly attacks?: (bank: number, period: number) => boolean;
  /** The factor on the log's timeouts and heartbeats. Default: 1. */
  readonly logSlowdown?: number;
  readonly crashes?: readonly CrashPoint[];
  readonly mayCrash?: () => boolean;
  /** Returns an observer of an honest bank's steps. */
  readonly observe?: (bank: number) => StepFilter;
  readonly onTrace?: (event: TraceEvent) => void;
}

/** The time in which a period must end on a timely network, in Δ. The protocol's deadline is 650Δ. */
const PATIENCE = 3000;

/** A consortium that matches period after period. */
export class MatchingSimulation {
  readonly world: World;
  readonly checker: MatchingChecker;
  readonly wire: Wire;
  /** The hosts of all banks but the silent ones. */
  readonly nodes = new Map<number, MatchingNode>();
  readonly strategies = new Map<number, Strategy>();
  readonly honest: readonly number[];
  /** The periods that each bank has ended, by their number. */
  readonly ends: readonly Map<number, PeriodEnd>[];

  constructor(readonly options: MatchingSimulationOptions) {
    const { consortium, byzantine, network, random, onTrace } = options;
    const names = consortium.manifest.banks.map(({ id }) => id);
    this.checker = new MatchingChecker(names);
    this.wire = new Wire(names.length);
    this.honest = [...names.keys()].filter((bank) => !byzantine.has(bank));
    this.ends = names.map(() => new Map());
    for (const bank of names.keys())
      if (byzantine.get(bank) !== 'silent') this.nodes.set(bank, this.#createNode(bank));
    this.world = new World({
      nodes: names.map((_, bank) => this.nodes.get(bank) ?? SILENT_NODE),
      network,
      random: random.fork('network'),
      label: (framed) => this.wire.label(framed),
      ...(onTrace && { onTrace }),
    });
  }

  #createNode(index: number): MatchingNode {
    const {
      consortium,
      suite,
      logSlowdown = 1,
      bookkeepers,
      byzantine,
      crashes = [],
      attacks,
    } = this.options;
    const random = this.options.random.fork(`bank/${index}`);
    const { manifest, secrets } = consortium;
    const adversary = byzantine.get(index);
    if (adversary && adversary !== 'silent') {
      const strategy = createStrategy(adversary, {
        signer: { manifest, suite, index, secrets: secrets[index]! },
        wire: this.wire,
        random: random.fork('strategy'),
        attacks: (period) => attacks?.(index, period) ?? true,
      });
      this.strategies.set(index, strategy);
    }
    const checker = adversary ? null : this.checker;
    const bookkeeper: Bookkeeper = {
      offer: (period) => {
        const pairs = bookkeepers[index]!.offer(period);
        checker?.onOffer(index, period, pairs);
        return pairs;
      },
      store: (end) => {
        checker?.onEnd(index, end);
        this.ends[index]!.set(end.period, end);
        bookkeepers[index]!.store(end);
      },
    };
    return new MatchingNode({
      bank: { manifest, suite, index, secrets: secrets[index]! },
      logPace: logSlowdown * paceOf(manifest),
      bookkeeper,
      filter: this.strategies.get(index) ??
        this.options.observe?.(index) ?? { step: (_, effects) => effects },
      random,
      crashes: crashes.filter(({ bank }) => bank === index),
      mayCrash: this.options.mayCrash ?? (() => true),
    });
  }

  /** Lets a bank begin all periods up to this one. */
  allow(bank: number, period: number): void {
    const node = this.nodes.get(bank);
    if (node) this.world.inject(bank, node.allow(period));
  }

  /** Returns whether all these banks have ended a period. */
  hasEnded(period: number, banks = this.honest): boolean {
    return banks.every((bank) => this.ends[bank]!.has(period));
  }

  /** Runs until a condition holds, for at most this many Δ. Returns whether it holds. */
  runUntil(until: () => boolean, deltas = PATIENCE): boolean {
    const { world, options } = this;
    const ms = deltas * options.network.deltaMs;
    // A world's clock stops at its last event, so an empty one moves it to the end.
    world.after(ms, () => {});
    return world.run({ until, maxTimeMs: world.now + ms, maxEvents: Number.MAX_SAFE_INTEGER }) === 'done';
  }
}
