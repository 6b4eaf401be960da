/**
 * Schemas, records and what they turn into: canonical bytes, digests, sketches, the conflict table, reconcile rules.
 *
 * @packageDocumentation
 */

export type { DebitMarks, Debits } from '../sources/dialects/debits.js';
export * from '../sources/dialects/dialect.js';
export { plainNumber } from '../sources/dialects/plain-number.js';
export { ENCODINGS, type Encoding } from '../sources/dialects/table-encoding.js';
export { STATEMENT_SCHEMAS, statementSchema } from '../sources/statements/schemas.js';
export type { AccountStatementError } from '../sources/statements/statement.js';
export type { CellSample, ColumnReading } from '../sources/table/column-reading.js';
export type { SourceRow, TableHead } from '../sources/table/source-row.js';
export * from '../sources/table/table-error.js';
export * from '../sources/table/table-reader.js';
export { type BreakPattern, breakPatterns } from './advice/patterns.js';
export { TRANSFORMATIONS, type Transformation } from './advice/transformations.js';
export { type Advice, type AdvisedCell, trust } from './advice/trust.js';
export * from './conflict/conflict.js';
export * from './conflict/disclosure.js';
export * from './conflict/key-class.js';
export type { Override } from './conflict/override.js';
export type { ReconcileRequest } from './conflict/reconcile-request.js';
export { type Lacking, WitnessCache, type WitnessError } from './oprf/witness-cache.js';
export type { RowDecision, Side } from './outcome/breaks.js';
export type { FieldDecision, KeyDecision } from './outcome/decide.js';
export type { DecideKey, DisputedKey, KeyAnswer, ReconcileRules } from './outcome/decide-key.js';
export type { Learnt } from './outcome/learnt.js';
export * from './outcome/outcome.js';
export type { TreeOpening, UndecidedKey } from './outcome/result-tree.js';
export {
  Dataset,
  type DatasetChanges,
  type DatasetError,
  type Entry,
  entryOf,
  type Tagging,
} from './records/dataset.js';
export { type OutlierFigure, type StatisticsOutlier, statisticsOutliers } from './records/outliers.js';
export * from './records/record.js';
export {
  columnStatistics,
  type OpenedStatistics,
  type StatisticsError,
  scalarsToStatistics,
  statisticsFields,
  statisticsToScalars,
} from './records/statistics.js';
export { canonicalClaims, compareValues } from './resolve/claims.js';
export * from './resolve/resolve.js';
export {
  type Field,
  type FieldCommon,
  type FieldKind,
  type FieldType,
  MAX_INTEGER_BYTES,
  NAMED_STEPS,
  type NormaliseStep,
  type ResolveRule,
} from './schema/field.js';
export type { Partition } from './schema/key-range.js';
export { partition, partitionOf } from './schema/partition.js';
export type { BreakTerms } from './schema/schema.js';
export {
  type Absence,
  type Schema,
  type SchemaBody,
  type SchemaError,
  schemaCodec,
} from './schema/schema.js';
export { defineSchema } from './schema/schema-json.js';
export * from './schema/value.js';
export { Sketch } from './sketch/sketch.js';
export { SketchDecoder } from './sketch/sketch-decoder.js';
export { estimateDifferences, FIRST_SYMBOLS, symbolsFor } from './sketch/sketch-estimate.js';
export { SKETCH_ITEM_LENGTH, SKETCH_KEY_LENGTH, type SketchError, SketchKey } from './sketch/sketch-item.js';
export { type DigestPair, SketchItems } from './sketch/sketch-items.js';
export { MAX_SKETCH_SYMBOLS } from './sketch/sketch-symbols.js';
