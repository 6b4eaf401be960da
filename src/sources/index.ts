/**
 * A bank's records from where it keeps them, streamed, and exact or refused.
 *
 * @packageDocumentation
 */

export { openSource } from './open.js';
export { openCamt053, openMt940 } from './readers/bank-statements/open.js';
export { openCsv } from './readers/csv/open.js';
export { type ReadSourceOptions, readSource, type Source, type SourceOptions } from './source.js';
export type { SourceError } from './source-error.js';
