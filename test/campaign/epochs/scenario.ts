import type { VoteRoute } from '../../../src/consortium/consensus/committee.js';
import type { Profile, StatisticsMode } from '../../../src/consortium/manifest/parameters.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import type { Outage, SimulatedOprfOptions } from '../../../src/sim/hosts/consortium-options.js';
import type { Instability, Partition } from '../../../src/virtual/network.js';
import type { CrashPoint } from '../../../src/virtual/process.js';
import type { Trigger } from '../../sim/adversaries/combine.js';

/** A Byzantine bank of a scenario: what it does, and when its attacks act. */
export interface ByzantineBank {
  readonly bank: number;
  /** Names of built-in strategies, in the order in which they transform outgoing messages. */
  readonly strategies: readonly string[];
  readonly trigger: Trigger;
}

/**
 * A complete description of a run, as data that can be printed, edited and run again. Faults end at
 * `healsAtMs`. From then on the network is synchronous, nothing crashes, and the epochs must complete.
 */
export interface Scenario {
  /** Seeds the datasets, the network and the Byzantine banks' choices. */
  readonly seed: number;
  /** The protocol version; the newest by default. */
  readonly protocol?: number;
  readonly banks: number;
  readonly faults: number;
  readonly epochs: number;
  readonly records: number;
  readonly divergence: number;
  readonly disputed: number;
  readonly noise: number;
  /** Whether Byzantine banks have errors too. They then hold minority versions, which no honest bank deals for them. */
  readonly byzantineErrors?: boolean;
  /** The share of keys that are kept by only some banks, from one to all, drawn anew in each epoch; 0 when left out. */
  readonly scattered?: number;
  /** The share of keys on which honest banks differ in amount and currency, while Byzantine banks mix the two; 0 when left out. */
  readonly mixed?: number;
  /** The share of keys whose account is newer at a few honest banks; 0 when left out. Any other share gives that field the rule `latest`. */
  readonly newer?: number;
  /** The share of keys that some banks cannot read; 0 when left out. Any other share sets `maxUnreadableRows`. */
  readonly badRows?: number;
  /** The disclosure rate limit, or null for the manifest's default. */
  readonly rateLimit: number | null;
  readonly statistics: StatisticsMode;
  readonly latencyMs: number;
  /** Whether each link has a delay of its own, and each bank begins at its own time, both up to just below Δ. */
  readonly farLinks?: boolean;
  /** Whether to repeat the epochs with only honest banks and compare the costs. */
  readonly compared?: boolean;
  /** The probabilities that a transmission is lost and resent, duplicated, or overtaken. */
  readonly loss: number;
  readonly duplicate: number;
  readonly reorder: number;
  readonly partitions: readonly Partition[];
  readonly unstable: Instability | null;
  readonly byzantine: readonly ByzantineBank[];
  readonly crashes: readonly CrashPoint[];
  readonly healsAtMs: number;
  /** Sets `maxDifferences` to the number of keys in which honest datasets differ, plus this margin. */
  readonly differenceMargin?: number;
  /** An honest bank with so many records of its own that it cannot be an input. It requires `differenceMargin`. */
  readonly outlier?: number;
  /** Symbols that a bank sends or requests first when it has no estimate; `FIRST_SYMBOLS` when left out. */
  readonly initialSymbols?: number;
  /** Requires proofs of at most this many rows, made by the stand-in prover. */
  readonly provenRows?: number;
  /** Selects the guarded profile, unless the scenario has `oprf`. */
  readonly guarded?: boolean;
  /** Selects the private profile. Each epoch's datasets are then the previous ones with some changes. */
  readonly oprf?: Omit<SimulatedOprfOptions, 'group' | 'onSend'>;
  /** The route of votes; when left out, it follows from the number of banks. */
  readonly votes?: VoteRoute;
  /** True secret-shares the statistics in any profile, so that every bank deals. It is never drawn. */
  readonly sharesStatistics?: boolean;
  /** The schema's absence rule; `vote` by default. */
  readonly absence?: Schema['absence'];
  /** The names of the banks, honest or not, that the schema trusts for one field. */
  readonly authority?: readonly string[];
  /** Whether the Byzantine banks among `authority` hold a false beneficiary in a quarter of their records. */
  readonly falseAuthority?: boolean;
  /** Honest banks that stay down for whole epochs. */
  readonly outages?: readonly Outage[];
  /** The number of sealed epochs that hosts keep for history sync, at least 2; all by default. */
  readonly keepEpochs?: number | undefined;
  /** For each run of an epoch, the time at which each bank gets it, or null if its export is missing. */
  readonly runs?: readonly (readonly (number | null)[])[];
  /** The number of first views of each epoch whose commit votes are lost; it requires `runs`. */
  readonly undecidedViews?: number;
  /** Makes the epochs work on one table that changes. */
  readonly history?: History;
  /** Gives rows to owners. */
  readonly owners?: OwnersPlan;
  /** Forces this bank to lead the first view. */
  readonly firstLeader?: number;
  /** A reconfiguration that follows the epochs. */
  readonly reconfiguration?: ReconfigurationPlan;
  /** Makes the manifest name a reconcile function. Only the campaign `resolution` draws one. */
  readonly reconcileFunction?: FunctionPlan;
}

/** The owners of a scenario's table. */
export interface OwnersPlan {
  /** The bank that has each code, or null for nobody. The keys are spread evenly among the codes. */
  readonly holders: readonly (number | null)[];
  /** Whether a code is a range of its field. */
  readonly hasBranch: boolean;
  /** The share of its rows that an owner changes in each epoch. The other banks follow an epoch later. */
  readonly news: number;
  /** The banks that hold no row of another member in the first `ownOnlyEpochs` epochs. */
  readonly ownOnly: readonly number[];
  readonly ownOnlyEpochs: number;
  /** The term `maxOwnedRows`. */
  readonly maxRows?: number;
  /** An epoch in which the owners lack all rows of this many first codes. */
  readonly emptied?: { readonly codes: number; readonly epoch: number };
}

/** The reconcile function of a scenario. */
export interface FunctionPlan {
  readonly timeLimitMs: number;
  /** In epoch e, bank b has the behaviour at b + e, counted cyclically. */
  readonly behaviours: readonly FunctionBehaviour[];
  /** Whether an amount of zero makes it loop. Otherwise that key stays unresolved. */
  readonly loopsOnZero?: boolean;
}

/** One bank's call, which ends after `afterMs`. A `late` call returns the right output after the time limit. */
export interface FunctionBehaviour {
  readonly kind: 'right' | 'late' | 'never' | 'throws' | 'invalid' | 'differs';
  readonly afterMs: number;
}

/** How the table changes from epoch to epoch. */
export interface History {
  /** The share of the records that change. */
  readonly changed: number;
  /** The share of the keys that all banks drop for one epoch. */
  readonly removed: number;
  /** The share of the keys for which some banks are one epoch behind. */
  readonly lagging: number;
  /** An epoch in which most keys are dropped, so that the next one starts from the empty base. */
  readonly purgedIn?: number;
}

/** A change of the consortium between two epochs. */
export interface ReconfigurationPlan {
  /** The number of banks that join. All of them are honest. */
  readonly joining: number;
  /** Indices of the banks that leave. They may still sign the reconfiguration. */
  readonly leaving: readonly number[];
  /** Indices of the banks that stay with new keys. */
  readonly rekeyed: readonly number[];
  /** The share of unreadable keys under the successor. When left out, it stays. */
  readonly badRows?: number;
  /** Gives the first code of a table with owners to the successor's last bank. */
  readonly passesCode?: boolean;
  /** The successor's profile, if it is stronger. */
  readonly profile?: 'guarded' | 'private';
  /** Generates a new OPRF key even if the old one could be reshared. */
  readonly newKey?: boolean;
  /** Declares an empty start even if the table could be kept. */
  readonly emptyStart?: boolean;
  /**
   * Honest banks that start the next epoch under the old manifest while the others have signed the successor.
   * The scenario then ends after checking that only one of the two succeeds. If empty, one epoch runs under
   * the successor.
   */
  readonly late: readonly number[];
  /** Lets consensus choose the successor's first epoch, as nodes do. It excludes `late`. */
  readonly stop?: StopPlan;
}

/** The way in which banks come to want a stop. If a draft is decided instead, they stop before the next epoch. */
export interface StopPlan {
  /** Whether the banks also begin the epoch. Otherwise they join its consensus without records. */
  readonly begins: boolean;
  /** For each bank, the time from which it sees a quorum of consents, in Δ after the epoch is due. */
  readonly consentsAt: readonly number[];
}

/** Returns the profile of a scenario's first manifest. */
export function profileIn({ oprf, guarded }: Scenario): Profile {
  if (oprf) return 'private';
  return guarded ? 'guarded' : 'shared';
}

/** Returns the indices of the banks that are not Byzantine. */
export const honestOf = (banks: number, byzantine: readonly { readonly bank: number }[]): number[] =>
  [...Array(banks).keys()].filter((bank) => byzantine.every((each) => each.bank !== bank));
