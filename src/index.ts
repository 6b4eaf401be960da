/**
 * Concordat: Byzantine fault-tolerant data reconciliation for consortia of banks.
 *
 * This entry point has the three calls most programs need; the layers below have entry points of their own:
 * `concordat/crypto`, `concordat/data`, `concordat/protocol`, `concordat/sim`.
 *
 * @packageDocumentation
 */
export { ConcordatError, isConcordatError } from './crypto/encoding/error.js';
export type { DecideKey } from './data/outcome/host-rules.js';
export { Dataset, type DatasetError } from './data/records/dataset.js';
export type { Resolver } from './data/resolve/resolve.js';
export { partition } from './data/schema/partition.js';
export type { Schema, SchemaError } from './data/schema/schema.js';
export { defineSchema } from './data/schema/schema-json.js';
export type { Reconcile, ResultRules } from './protocol/local/result-rules.js';
export type { VerifiedSeal } from './protocol/seal/seal.js';
export { sealOverSeals, verifyPartitions, verifySeal } from './protocol/seal/verify-seal.js';
export { type ReconcileOptions, type ReconcileOutcome, reconcile } from './reconcile.js';
export type {
  Distance,
  NamedBreak,
  NamedExplanation,
  NamedRecord,
  NamedSide,
  OutcomeDetails,
} from './report/model/outcome-details.js';
export type {
  BankReport,
  BankState,
  DifferenceReport,
  EpochReport,
  KeyCounts,
  Report,
  StatisticsReport,
  SuspicionReport,
} from './report/model/report.js';
export type { Flow, Timeline } from './sim/metrics/timeline.js';
export { type SimulateOptions, simulate } from './sim/run/simulate.js';
