/**
 * Writes the files of a result that a bank's node sealed: the agreed table, the breaks, the explanations, the seal and an HTML
 * page. This entry point needs Node.js.
 *
 * @packageDocumentation
 */

export {
  type BankResult,
  type OutcomeError,
  outcomeFiles,
  type ResultStyle,
  writeOutcome,
} from './files/outcome-files.js';
