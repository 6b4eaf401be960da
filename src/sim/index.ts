/**
 * The simulator runs the real protocol on a deterministic network under Byzantine adversaries, checks the
 * guarantees, and compares the traffic with naive broadcast. Start with `simulate`.
 *
 * @module concordat/sim
 * @categoryDescription Simulating
 * Run a consortium on generated data or on your own, at once or epoch by epoch.
 * @categoryDescription Adversaries
 * Choose a strategy for a Byzantine bank, or write your own.
 * @categoryDescription Reports
 * Read the measurements of a run: bytes, messages, delays and the state of each bank.
 * @categoryDescription Networks
 * Choose the latency, bandwidth, loss and partitions of the links between the banks.
 * @categoryDescription Test data
 * Generate datasets, keys and a manifest for tests and examples.
 */

export type { ManifestDocument } from '../consortium/manifest/documents.js';
export type { Manifest } from '../consortium/manifest/manifest.js';
export type { StatisticsMode } from '../consortium/manifest/parameters.js';
export type { SealDocument } from '../protocol/model/seal/documents.js';
export type { OprfReport } from '../report/model/oprf-report.js';
export type { ProofReport } from '../report/model/proofs-report.js';
export type {
  BankReport,
  EpochReport,
  KeyCounts,
  NaiveReport,
  Report,
  SimulationReport,
  StatisticsReport,
} from '../report/model/report.js';
export type { BreakEven, SweepPoint, SweepResult, SweepRow } from '../report/model/sweep.js';
export type { ProofCost } from '../virtual/epoch-record.js';
export type { NetworkModel, Partition } from '../virtual/network.js';
export type { Random } from '../virtual/random.js';
export {
  type AdversaryName,
  adversaries,
  type ExperimentalAdversaryName,
} from './adversaries/adversaries.js';
export {
  type AdversarialSend,
  type Adversary,
  type AttackContext,
  defineAdversary,
  type RecordsContext,
} from './adversaries/adversary.js';
export type { ProtocolMessage, ProtocolMessageType } from './adversaries/protocol-message.js';
export type { PaymentsSchema } from './datasets/generate.js';
export { type NetworkPreset, networkPreset } from './network/presets.js';
export {
  type DataOptions,
  type GenerateDatasetsOptions,
  generateDatasets,
} from './simulate/generate-datasets.js';
export type { GeneratedOptions } from './simulate/generated-plan.js';
export type { NetworkOptions } from './simulate/measured-consortium.js';
export {
  type ConsortiumSettings,
  type SimulateDatasetsOptions,
  type SimulateOptions,
  simulate,
} from './simulate/simulate.js';
export { Simulation, type SimulationOptions } from './simulate/simulation.js';
export type { SimulationResult } from './simulate/simulation-result.js';
export {
  createTestManifest,
  type TestManifest,
  type TestManifestOptions,
} from './simulate/test-manifest.js';
export type { SweepOptions } from './sweep/grid.js';
export { sweep } from './sweep/sweep.js';
