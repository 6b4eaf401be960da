/**
 * The simulator. It runs the real protocol on a deterministic network under Byzantine adversaries, checks the guarantees, and
 * measures the cost against naive broadcast. Start with `simulate` for generated data, or `simulateDatasets` for your own.
 *
 * @packageDocumentation
 */

export type { OptionError } from '../data/option-error.js';
export {
  type BankKeys,
  type Consortium,
  type ConsortiumOptions,
  createConsortium,
} from '../protocol/local/consortium.js';
export type {
  EpochRecord,
  ExcessDifference,
  OprfRecord,
  ProofCost,
  Suspicion,
} from '../protocol/local/epoch-record.js';
export { memoisedSuite } from '../protocol/local/memoised-suite.js';
export type { DryRunOptions, ProfileOptions, ProofOptions } from '../protocol/local/options.js';
export type { DryRunProofs, DryRunProver } from '../protocol/local/proof-host.js';
export { Random, type RandomError } from '../protocol/local/random.js';
export type { Reconcile, ResultRules } from '../protocol/local/result-rules.js';
export type { Traffic, Volume } from '../protocol/local/traffic.js';
export type { SignatureCounts } from '../protocol/signing/counting-suite.js';
export type { Comparison, ComparisonRow, Expectation, OperationsRow } from '../report/model/comparison.js';
export type { ReconcileOutcome } from '../report/model/dry-run-report.js';
export type { OprfReport } from '../report/model/oprf-report.js';
export type {
  Distance,
  NamedBreak,
  NamedExplanation,
  NamedSide,
  OutcomeDetails,
} from '../report/model/outcome-details.js';
export type { ProofReport } from '../report/model/proofs-report.js';
export type {
  BankReport,
  BankState,
  DifferenceReport,
  EpochReport,
  Flow,
  KeyCounts,
  NaiveReport,
  Report,
  SimulationReport,
  StatisticsReport,
  SuspicionReport,
  Timeline,
} from '../report/model/report.js';
export { adversaries, resolveAdversary } from './adversaries/adversaries.js';
export {
  type AdversarialSend,
  type Adversary,
  type AdversaryError,
  type AttackContext,
  type ByzantineCore,
  type CoreContext,
  defineAdversary,
  type RecordsContext,
} from './adversaries/adversary.js';
export { combineAdversaries, type Trigger, withTrigger } from './adversaries/combine.js';
export { type CompareOptions, compare } from './comparison/compare.js';
export { falsifyRecord, misstateField } from './datasets/falsify.js';
export {
  type GeneratedDatasets,
  type GenerateEpochsOptions,
  type GenerateError,
  type GenerateOptions,
  generate,
  generateEpochs,
} from './datasets/generate.js';
export { DECISION_ADVERSARIES, type DecisionAdversary } from './decisions/adversaries.js';
export {
  type SimulateDecisionOptions,
  type SimulatedDecision,
  type SimulatedVoter,
  simulateDecision,
} from './decisions/simulate-decision.js';
export type {
  OprfCrashPoint,
  Outage,
  PlannedRun,
  SimulatedConsortiumOptions,
  SimulatedOprfOptions,
} from './hosts/consortium-options.js';
export type { CrashPoint } from './hosts/host.js';
export { SimulatedConsortium as Simulation } from './hosts/simulated-consortium.js';
export type { CheckerFacts, PrivacyFacts } from './invariants/facts.js';
export { InvariantChecker } from './invariants/invariant-checker.js';
export {
  type Instability,
  type NetworkError,
  type NetworkModel,
  type Partition,
  propagationBoundMs,
} from './network/network.js';
export {
  describeNetwork,
  MAX_LATENCY_MS,
  NETWORK_PRESETS,
  type NetworkPreset,
  networkPreset,
} from './network/presets.js';
export { formatTraceEvent, TraceDigest, type TraceEvent } from './network/trace.js';
export {
  type NodeEffects,
  type RunEnd,
  type RunLimits,
  type SimNode,
  World,
  type WorldError,
  type WorldOptions,
} from './network/world.js';
export type { BaselineOptions } from './run/run.js';
export { type SimulateOptions, simulate } from './run/simulate.js';
export { type SimulateDatasetsOptions, simulateDatasets } from './run/simulate-datasets.js';
export {
  createTestConsortium,
  type TestConsortium,
  type TestConsortiumOptions,
} from './run/test-consortium.js';
