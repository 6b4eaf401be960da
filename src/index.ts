/**
 * Concordat: Byzantine fault-tolerant data reconciliation for consortia of banks.
 *
 * This entry point has what most programs need: define a schema, build datasets, reconcile them, and verify a seal. The
 * simulator is in `concordat/sim`. The layers below have their own entry points: `concordat/crypto`, `concordat/data` and
 * `concordat/protocol`.
 *
 * @packageDocumentation
 */
export { ConcordatError, isConcordatError } from './crypto/encoding/error.js';
export type { DecideKey } from './data/outcome/host-rules.js';
export type { Break, ReconciledTable } from './data/outcome/reconciled-table.js';
export { Dataset, type DatasetError } from './data/records/dataset.js';
export type { Resolver } from './data/resolve/resolve.js';
export { partition } from './data/schema/partition.js';
export type { Row, RowInput } from './data/schema/row.js';
export type { Schema, SchemaError } from './data/schema/schema.js';
export { defineSchema, parseSchema } from './data/schema/schema-json.js';
export type { BankDataset, ReconcileOptions } from './protocol/local/options.js';
export type { Reconcile, ResultRules } from './protocol/local/result-rules.js';
export type { VerifiedSeal } from './protocol/seal/seal.js';
export { verifySeal } from './protocol/seal/verify-seal.js';
export { reconcile } from './reconcile.js';
export type { ReconcileOutcome } from './report/model/dry-run-report.js';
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
  Flow,
  KeyCounts,
  NaiveReport,
  Report,
  StatisticsReport,
  SuspicionReport,
  Timeline,
} from './report/model/report.js';
