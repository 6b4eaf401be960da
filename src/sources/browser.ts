/**
 * The part of `concordat/sources` that needs no Node.js API. Bundlers resolve the entry to this file through
 * the `browser` export condition.
 */

export { defineDialect } from './dialects/define-dialect.js';
export { bankStatementSchema } from './readers/bank-statements/schemas.js';
export { readCsv } from './readers/csv/read-csv.js';
