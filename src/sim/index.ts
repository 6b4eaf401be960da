/**
 * The simulator: the real protocol on a deterministic network, under adversaries that are data, watched by an oracle.
 *
 * @packageDocumentation
 */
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
export { type BankKeys, type Consortium, createConsortium } from './books/consortium.js';
export { falsifyRecord, misstateField } from './books/falsify.js';
export {
  type Generated,
  type GenerateEpochsOptions,
  type GenerateError,
  type GenerateOptions,
  generate,
  generateEpochs,
} from './books/generate.js';
export { type CompareOptions, compare } from './comparison/compare.js';
export type { Comparison, ComparisonRow, Expectation, OperationsRow } from './comparison/rows.js';
export { DECISION_ADVERSARIES, type DecisionAdversary } from './decisions/liars.js';
export {
  type SimulateDecisionOptions,
  type SimulatedDecision,
  type SimulatedVoter,
  simulateDecision,
} from './decisions/simulate-decision.js';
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
export type { CrashPoint, Outage } from './nodes/crash-point.js';
export type { OptionError } from './nodes/option-error.js';
export type { SimulatedProofs, SimulatedProver } from './nodes/proof-host.js';
export type { Reconcile, ResultRules } from './nodes/result-rules.js';
export { Simulation, type SimulationOptions } from './nodes/simulation.js';
export { Oracle, type OracleFacts, type PrivacyFacts } from './oracle/oracle.js';
export type { EpochRecord, Suspicion, TooDifferent } from './report/epoch-record.js';
export type { ProofCost, ProofReport } from './report/proofs-report.js';
export type {
  BankReport,
  BankState,
  DifferenceReport,
  EpochReport,
  KeyCounts,
  Report,
  StatisticsReport,
  SuspicionReport,
} from './report/report.js';
export { memoisedSuite, type Work } from './report/suite.js';
export type { TagRecord, TagsReport } from './report/tags-report.js';
export type { Flow, Timeline } from './report/timeline.js';
export type { ProfileOptions } from './run/guessing-options.js';
export type {
  Distance,
  NamedBreak,
  NamedExplanation,
  NamedSide,
  OutcomeDetails,
} from './run/outcome-details.js';
export type { ProofOptions } from './run/proof-options.js';
export { type ReconcileOptions, type ReconcileOutcome, reconcile } from './run/reconcile.js';
export { type SimulateOptions, simulate } from './run/simulate.js';
export type { SimulatedGuessing, TagCrash } from './tags/tag-options.js';
