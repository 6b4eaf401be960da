/**
 * Files for people of what a bank's node sealed: the agreed table, breaks, explanations, the seal, and a page. On Node only.
 *
 * @packageDocumentation
 */

export {
  type BankResult,
  type OutcomeError,
  outcomeFiles,
  type ResultStyle,
  writeOutcome,
} from './outcome-files.js';
