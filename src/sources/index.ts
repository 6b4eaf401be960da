/**
 * A bank's records from where it keeps them, streamed, and exact or refused.
 *
 * @packageDocumentation
 */
export { openCsv } from './csv.js';
export { openSource } from './open.js';
export { type ReadSourceOptions, readSource, type Source, type SourceOptions } from './source.js';
export type { SourceError } from './source-error.js';
export { openCamt053, openMt940 } from './statements.js';
