// The type of a mutation. The files in `mutations/` are checked against it, so a misspelt or renamed setting is a type error.
import type { DecisionScenario } from '../campaign/decisions/run.js';
import type { Scenario } from '../campaign/epochs/scenario.js';
import type { ReplicationScenario } from '../campaign/replication/scenario.js';

/** Changes to the consensus campaign's scenario of a seed. */
export interface ConsensusSettings {
  /** Runs four banks, one of them Byzantine, on unstable links with partitions. */
  readonly harsh?: boolean;
  /** Runs four banks on good links, and cuts off the first leader at about the time at which it decides. */
  readonly isolated?: boolean;
  /** The number of crashes, with `harsh` or `isolated`. */
  readonly crashes?: number;
}

/** Changes to a fault-free epoch of four banks. */
export interface EpochSettings extends Partial<Scenario> {
  /** Makes f banks Byzantine, each with all of these strategies. */
  readonly strategies?: readonly string[];
  /** Makes the first Byzantine bank the leader of the first view. */
  readonly leads?: boolean;
  /** Cuts off one honest bank for this time at the start. */
  readonly awayMs?: number;
  /** Keeps one honest bank down until this many epochs are over. */
  readonly missedEpochs?: number;
  /** Makes one honest bank crash and lose its disk at this step. */
  readonly diskLostAtStep?: number;
}

/** Changes to the replication campaign's scenario of a seed. */
export interface ReplicationSettings extends Omit<Partial<ReplicationScenario>, 'crashes'> {
  /** The replication engine; Raft by default. */
  readonly engine?: 'raft' | 'linear' | 'pbft';
  /** The strategies of the Byzantine replicas. */
  readonly adversaries?: readonly string[];
  /** Changes the manifest one to three times. */
  readonly reconfigures?: boolean;
  /** Replaces the drawn crashes by this number of short ones. */
  readonly crashes?: number;
  /** The number of a replica's first steps within which those crashes happen. */
  readonly steps?: number;
}

/** Selects the simulator scenarios that must catch a mutation. */
export type SimulatedCampaign =
  | { readonly campaign: 'consensus'; readonly settings: ConsensusSettings }
  | { readonly campaign: 'decisions'; readonly settings: Partial<DecisionScenario> }
  | { readonly campaign: 'replication'; readonly settings: ReplicationSettings }
  | {
      readonly campaign: 'epochs';
      readonly settings: EpochSettings;
      /** A run before each scenario, from which the strategies can keep messages. Its violations are ignored. */
      readonly warmUp?: EpochSettings;
    };

/** Selects the scripted attack that must catch a mutation. */
export interface ScriptedCampaign {
  readonly campaign:
    | 'auditor'
    | 'barrier'
    | 'barrier-nodes'
    | 'base'
    | 'blind-claims'
    | 'corrections'
    | 'decision-host'
    | 'dispersal'
    | 'dkg'
    | 'engines'
    | 'feeds'
    | 'fetching'
    | 'inheritance'
    | 'log'
    | 'lost-logs'
    | 'migration'
    | 'nodes'
    | 'oprf-epoch'
    | 'oprf-protocol'
    | 'owned-tables'
    | 'placeholders'
    | 'profiles'
    | 'recovery-checks'
    | 'rejoining'
    | 'resolution'
    | 'rows'
    | 'runs'
    | 'restart'
    | 'positions'
    | 'setup'
    | 'stop'
    | 'unreadable-rows'
    | 'voting';
  /** The attack's title, or its beginning. */
  readonly attack: string;
}

/** Replaces one piece of code. */
export interface Edit {
  /** The path of the file under `src/`. */
  readonly file: string;
  /** The code to replace. It must occur exactly once; layout and comments are ignored. */
  readonly find: string;
  readonly replace: string;
}

/** A deliberate fault in the sources, and the way to catch it. */
export type Mutation = (SimulatedCampaign | ScriptedCampaign) &
  Edit & {
    readonly name: string;
    /** Describes the behaviour of the mutated code. */
    readonly fault: string;
    /** The other edits, if the fault needs more than one. */
    readonly furtherEdits?: readonly Edit[];
    /** The seed at which the search starts, if no early one catches the fault. The default is 1. */
    readonly firstSeed?: number;
    /** Matches the violation that must be reported. No unrelated failure may match it. */
    readonly alarm: RegExp;
  };
