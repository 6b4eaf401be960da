/**
 * Reads a bank's records from files and databases. Sources are streamed, and a value is either read exactly
 * or refused.
 *
 * A reader turns one format into a {@link Source}: a header and batches of text cells. {@link readSource} then
 * parses the cells under a schema and a {@link Dialect}. In a browser bundle, this entry has only `readCsv`,
 * the dialects and the schemas for bank statements.
 *
 * @packageDocumentation
 */

// To add a format, create `readers/FORMAT/open.ts` and list it in `open.ts`. A binary format also gets a
// `decoder.ts`, which runs in the process that `sandbox/main.ts` defines.
export * from './browser.js';

export { openSource } from './open.js';
export { openCamt053, openMt940 } from './readers/bank-statements/open.js';
export { openCsv } from './readers/csv/open.js';
export { type ReadSourceOptions, readSource, type Source, type SourceOptions } from './source.js';
export type { SourceError } from './source-error.js';
