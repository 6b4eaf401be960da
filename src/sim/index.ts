/**
 * The simulator: the real protocol on a deterministic network, under adversaries that are data, watched by an oracle.
 *
 * @packageDocumentation
 */

export { type BankKeys, type Consortium, createConsortium } from '../protocol/local/consortium.js';
export type { EpochRecord, ExcessDifference, Suspicion } from '../protocol/local/epoch-record.js';
export { memoisedSuite, type SignatureCounts } from '../protocol/local/memoised-suite.js';
export type { OptionError } from '../protocol/local/option-error.js';
export type { ProfileOptions } from '../protocol/local/options.js';
export type { DryRunProofs, DryRunProver } from '../protocol/local/proof-host.js';
export { Random, type RandomError } from '../protocol/local/random.js';
export type { Reconcile, ResultRules } from '../protocol/local/result-rules.js';
export type { Traffic, Volume } from '../protocol/local/traffic.js';
export { type ReconcileOptions, type ReconcileOutcome, reconcile } from '../reconcile.js';
export type { OprfRecord, OprfReport } from '../report/model/oprf-report.js';
export type {
  Distance,
  NamedBreak,
  NamedExplanation,
  NamedSide,
  OutcomeDetails,
} from '../report/model/outcome-details.js';
export type { ProofCost, ProofReport } from '../report/model/proofs-report.js';
export type {
  BankReport,
  BankState,
  DifferenceReport,
  EpochReport,
  KeyCounts,
  Report,
  StatisticsReport,
  SuspicionReport,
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
} from './adversaries/strategy/adversary.js';
export { combineAdversaries } from './adversaries/strategy/combined.js';
export { type Trigger, withTrigger } from './adversaries/strategy/triggers.js';
export { type CompareOptions, compare } from './comparison/compare.js';
export type { Comparison, ComparisonRow, Expectation, OperationsRow } from './comparison/rows.js';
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
export type { CrashPoint, Outage } from './hosts/crash-point.js';
export { Simulation, type SimulationOptions } from './hosts/simulation.js';
export type { OprfCrashPoint, SimulatedOprfOptions } from './hosts/tag-options.js';
export { type CheckerFacts, InvariantChecker, type PrivacyFacts } from './invariants/oracle.js';
export type { Flow, Timeline } from './metrics/timeline.js';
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
export type { ProofOptions } from './run/proof-options.js';
export { type SimulateOptions, simulate } from './run/simulate.js';
