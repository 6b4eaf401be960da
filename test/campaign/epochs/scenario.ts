import type { Schema } from '../../../src/data/schema/schema.js';
import type { StatisticsMode, VoteRoute } from '../../../src/protocol/config/parameters.js';
import type { Trigger } from '../../../src/sim/adversaries/combine.js';
import type { CrashPoint } from '../../../src/sim/hosts/host.js';
import type { Outage, SimulatedOprfOptions } from '../../../src/sim/hosts/simulation-options.js';
import type { Instability, Partition } from '../../../src/sim/network/network.js';

/** A Byzantine bank of a scenario: what it does, and when its attacks act. */
export interface ByzantineBank {
  readonly bank: number;
  /** Names of built-in strategies, in the order in which they get at what is sent. */
  readonly strategies: readonly string[];
  readonly trigger: Trigger;
}

/**
 * Everything that a run is made of, as data: it can be printed, changed and run again. Faults end at `healsAtMs`; from
 * then on the network is synchronous and nothing crashes, and the epochs must end.
 */
export interface Scenario {
  /** Decides the books, the network's chances and the liars' choices. */
  readonly seed: number;
  readonly banks: number;
  readonly faults: number;
  readonly epochs: number;
  readonly records: number;
  readonly divergence: number;
  readonly disputed: number;
  readonly noise: number;
  /** The share of keys that are kept by only some banks, from one to all, drawn anew in each epoch; 0 when left out. */
  readonly scattered?: number;
  /** Null for the default of a manifest. */
  readonly rateLimit: number | null;
  readonly statistics: StatisticsMode;
  readonly latencyMs: number;
  /** Whether each link has a delay of its own, and each bank begins at its own time, both up to just below Δ. */
  readonly farLinks?: boolean;
  /** Whether the same epochs follow without liars, so that it is seen what these cost the others. */
  readonly compared?: boolean;
  /** Chances for one transmission: lost and sent again, sent twice, overtaken. */
  readonly loss: number;
  readonly duplicate: number;
  readonly reorder: number;
  readonly partitions: readonly Partition[];
  readonly unstable: Instability | null;
  readonly byzantine: readonly ByzantineBank[];
  readonly crashes: readonly CrashPoint[];
  readonly healsAtMs: number;
  /**
   * `maxDifferences` is what the honest banks' books differ in, all together, and so many keys more; the default of a
   * manifest when left out.
   */
  readonly differenceMargin?: number;
  /** Symbols that a bank sends or requests first when it has no estimate; `FIRST_SYMBOLS` when left out. */
  readonly initialSymbols?: number;
  /** Requires proofs, by the stand-in prover, of at most so many rows. */
  readonly provenRows?: number;
  /** The profile is private; the books of an epoch are then those of the one before, with changes. */
  readonly oprf?: Omit<SimulatedOprfOptions, 'group' | 'onSend'>;
  /** The route of votes; when left out, it follows from the number of banks. */
  readonly votes?: VoteRoute;
  /** What it means that a bank lacks a record; a vote when left out. */
  readonly absence?: Schema['absence'];
  /** Honest banks that are down through epochs. */
  readonly outages?: readonly Outage[];
  /** Sealed epochs that hosts keep for banks that are away, from 2; all when left out. */
  readonly keepEpochs?: number | undefined;
  /** The bank that leads the first view; whoever it comes to be, when left out. */
  readonly firstLeader?: number;
  /** What follows on the epochs above: none when left out. */
  readonly reconfiguration?: ReconfigurationPlan;
}

/** How the consortium changes, between two epochs. */
export interface ReconfigurationPlan {
  /** How many banks join; all of them are honest. */
  readonly joining: number;
  /** Banks that leave, by index; they sign nothing of the successor, and may sign the succession. */
  readonly leaving: readonly number[];
  /** Banks that stay, under other keys. */
  readonly rekeyed: readonly number[];
  /** A new key of tags, even where the old one could be shared anew. */
  readonly newKey?: boolean;
  /**
   * Honest banks that do not hear of it in time and begin the next epoch under the old manifest, while the others have
   * signed: then it is seen that not both happen, and the scenario ends. With none, an epoch follows under the successor.
   */
  readonly late: readonly number[];
}

/** Banks that run the protocol unaltered, whatever becomes of their hosts. */
export const honestOf = (banks: number, byzantine: readonly { readonly bank: number }[]): number[] =>
  [...Array(banks).keys()].filter((bank) => byzantine.every((each) => each.bank !== bank));
