/**
 * The simulator: the real protocol on a deterministic network, under adversaries that are data, watched by an oracle.
 *
 * @packageDocumentation
 */

export { type ReconcileOptions, type ReconcileOutcome, reconcile } from '../protocol/local/reconcile.js';
export type {
  Distance,
  NamedBreak,
  NamedExplanation,
  NamedSide,
  OutcomeDetails,
} from '../report/outcome-details.js';
export type {
  BankReport,
  BankState,
  DifferenceReport,
  EpochReport,
  KeyCounts,
  Report,
  StatisticsReport,
  SuspicionReport,
} from '../report/report.js';
export { adversaries, adversaryNamed } from './adversaries/adversaries.js';
export {
  type AdversarialSend,
  type Adversary,
  type AdversaryError,
  type AttackContext,
  type Core,
  type CoreContext,
  defineAdversary,
  type RecordsContext,
} from './adversaries/strategy/adversary.js';
export { combined } from './adversaries/strategy/combined.js';
export { type Trigger, triggered } from './adversaries/strategy/triggers.js';
export { type CompareOptions, compare } from './comparison/compare.js';
export type { Comparison, ComparisonRow, Expectation, OperationsRow } from './comparison/rows.js';
export { type BankKeys, type Consortium, createConsortium } from './datasets/consortium.js';
export { falsifyRecord, misstateField } from './datasets/falsify.js';
export {
  type Generated,
  type GenerateEpochsOptions,
  type GenerateError,
  type GenerateOptions,
  generate,
  generateEpochs,
} from './datasets/generate.js';
export { DECISION_ADVERSARIES, type DecisionAdversary } from './decisions/liars.js';
export {
  type SimulateDecisionOptions,
  type SimulatedDecision,
  type SimulatedVoter,
  simulateDecision,
} from './decisions/simulate-decision.js';
export type { CrashPoint, Outage } from './hosts/crash-point.js';
export type { OptionError } from './hosts/option-error.js';
export type { SimulatedProofs, SimulatedProver } from './hosts/proof-host.js';
export type { Reconcile, ResultRules } from './hosts/result-rules.js';
export { Simulation, type SimulationOptions } from './hosts/simulation.js';
export type { SimulatedGuessing, TagCrash } from './hosts/tag-options.js';
export { Oracle, type OracleFacts, type PrivacyFacts } from './invariants/oracle.js';
export type { EpochRecord, Suspicion, TooDifferent } from './metrics/epoch-record.js';
export type { ProofCost, ProofReport } from './metrics/proofs-report.js';
export { memoisedSuite, type Work } from './metrics/suite.js';
export type { TagRecord, TagsReport } from './metrics/tags-report.js';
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
export { Random, type RandomError } from './network/random.js';
export { formatTraceEvent, TraceDigest, type TraceEvent } from './network/trace.js';
export type { Traffic, Volume } from './network/traffic.js';
export {
  type NodeEffects,
  type RunEnd,
  type RunLimits,
  type SimNode,
  World,
  type WorldError,
  type WorldOptions,
} from './network/world.js';
export type { ProfileOptions } from './run/guessing-options.js';
export type { ProofOptions } from './run/proof-options.js';
export { type SimulateOptions, simulate } from './run/simulate.js';
