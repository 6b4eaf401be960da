/**
 * The data model: schemas, records and datasets, sketches, the conflict table, the rules that resolve
 * conflicts, and the outcome of an epoch. Readers for files and databases are in `concordat/sources`.
 *
 * @packageDocumentation
 */

export { type BreakPattern, breakPatterns } from './advice/patterns.js';
export { TRANSFORMATIONS, type Transformation } from './advice/transformations.js';
export { type Advice, type AdvisedCell, discoverTruth } from './advice/truth-discovery.js';
export * from './conflict/conflict.js';
export * from './conflict/disclosure.js';
export * from './conflict/key-class.js';
export { type MissingElements, OprfElementCache, type OprfElementError } from './oprf/element-cache.js';
export type { BreakSide, RowDecision } from './outcome/breaks.js';
export type { FieldDecision, KeyDecision } from './outcome/decide.js';
export type { DecideKey, DisputedKey, KeyAnswer, ReconcileRules } from './outcome/host-rules.js';
export * from './outcome/outcome.js';
export type { Override } from './outcome/override.js';
export type { ReconcileRequest } from './outcome/request.js';
export type { TreeOpening, UndecidedKey } from './outcome/result-tree.js';
export {
  Dataset,
  type DatasetChanges,
  type DatasetError,
  type Entry,
  entryOf,
  type OprfOrigin,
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
export type { SchemaPartition } from './schema/key-range.js';
export { partition, partitionOf } from './schema/partition.js';
export type { BreakPolicy } from './schema/schema.js';
export {
  type AbsencePolicy,
  type Schema,
  type SchemaBody,
  type SchemaError,
  schemaCodec,
} from './schema/schema.js';
export { defineSchema, parseSchema } from './schema/schema-json.js';
export * from './schema/value.js';
export { Sketch } from './sketch/sketch.js';
export { SketchDecoder } from './sketch/sketch-decoder.js';
export { estimateDifferences, FIRST_SYMBOLS, symbolsFor } from './sketch/sketch-estimate.js';
export { type DigestPair, SketchItems } from './sketch/sketch-items.js';
export { SKETCH_ITEM_LENGTH, SKETCH_KEY_LENGTH, type SketchError, SketchKey } from './sketch/sketch-key.js';
export { MAX_SKETCH_SYMBOLS } from './sketch/sketch-symbols.js';
