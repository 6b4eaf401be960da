import type { Dataset } from '../../data/records/dataset.js';
import type { Schema } from '../../data/schema/schema.js';
import type { ChainState } from '../../protocol/config/chain.js';
import type { ProtocolParameters, VoteRoute } from '../../protocol/config/parameters.js';
import type { BankKeys, Consortium } from '../../protocol/local/consortium.js';
import type { DryRunProofs } from '../../protocol/local/proof-host.js';
import type { ResultRules } from '../../protocol/local/result-rules.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Output } from '../../protocol/wire/effects.js';
import type { Adversary } from '../adversaries/adversary.js';
import type { NetworkModel } from '../network/network.js';
import type { TraceEvent } from '../network/trace.js';
import type { CrashPoint, Outage } from './crash-point.js';
import type { SimulatedOprfOptions } from './tag-options.js';

/** What a {@link Simulation} is made of. */
export interface SimulationOptions extends ResultRules {
  /** The schema of all records. */
  readonly schema: Schema;
  /** Every bank's name and records, before any adversary touches them. */
  readonly banks: readonly { readonly id: string; readonly dataset: Dataset }[];
  /** f, the faults to bear. */
  readonly faults: number;
  /** Which banks are Byzantine, and how. */
  readonly adversaries: ReadonlyMap<number, Adversary>;
  /** How links between the banks behave. */
  readonly network: NetworkModel;
  /** The cryptography that all banks run on; the simulation counts what it does. */
  readonly suite: Suite;
  /** Decides keys, network and every choice of an adversary: a whole number from 0, or bytes. */
  readonly seed: number | Uint8Array;
  /** Of the manifest; left out, they are `DEFAULT_PARAMETERS` with the Δ of the network, and under tags without statistics. */
  readonly parameters?: Partial<ProtocolParameters>;
  /** @internal Replaces the route of votes that follows from the number of banks, for campaigns and tests. */
  readonly voteRoute?: VoteRoute | undefined;
  /** @internal Lowers the first symbol count of every bank, for campaigns and tests: see `BankOptions.initialSymbols`. */
  readonly initialSymbols?: number | undefined;
  /** Where statistics are to be proven. */
  readonly proofs?: DryRunProofs | undefined;
  /** For the private profile. Books are given plain, and banks buy their tags ahead of each epoch. */
  readonly oprf?: SimulatedOprfOptions | undefined;
  /**
   * Whether the oracle holds the run to the promises of the `private` profile. The default is true under `private` only. Set it
   * under `shared` to see which of these promises an attack breaks there.
   */
  readonly checkPrivacy?: boolean;
  /** Of each bank; drawn by the seed when left out. */
  readonly keys?: readonly BankKeys[];
  /** The banks' manifest and secrets; drawn by the seed when left out. */
  readonly consortium?: Consortium;
  /** Where the first epoch is in the chain; the founding of the consortium when left out. */
  readonly chain?: ChainState;
  /**
   * When each bank begins every epoch, in milliseconds from its start; all at once when left out. Inclusion and termination in time are
   * promised if they do so less than Δ apart.
   */
  readonly startsMs?: readonly number[];
  /** Where honest banks crash and restart; with any, termination in time and inclusion are not asked for. */
  readonly crashes?: readonly CrashPoint[];
  /** Honest banks that are down through epochs; with any, the same. */
  readonly outages?: readonly Outage[];
  /** Sealed epochs that hosts keep for banks that are away, from 2; all when left out. */
  readonly keepEpochs?: number | undefined;
  /** Simulated milliseconds from which on nothing crashes any more; without end when left out. */
  readonly crashesUntilMs?: number;
  /** How long an epoch may take after the network has healed, in Δ; 2000 when left out. */
  readonly patience?: number;
  /** Is told of everything that happens: the message trace. */
  readonly onTrace?: (event: TraceEvent) => void;
  /** Is told of every message when it is sent; when and whether it arrives the trace tells. */
  readonly onSend?: (from: number, to: number, bytes: Uint8Array) => void;
  /** Is told of everything that a bank's core reports, when it does. */
  readonly onOutput?: (bank: number, output: Output) => void;
}
