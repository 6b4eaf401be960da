/**
 * Bilateral matching: two parties find which of their rows correspond, and no third party sees a row. All of it is
 * experimental.
 *
 * @module concordat/matching
 * @categoryDescription Matching rows
 * Match two parties' rows in one process, without keys or a network.
 * @categoryDescription Matching rules
 * Write the `matching` section of a schema.
 * @categoryDescription Verifying
 * Check the documents of a period offline, with the manifest alone.
 */

export type { CalendarName } from '../data/matching-rules/calendars.js';
export type {
  MatchingDefinition,
  PassDefinition,
  ToleranceDefinition,
} from '../data/matching-rules/definition.js';
export { readyRules } from '../data/matching-rules/ready-rules.js';
export type { MatchBreakKind } from './core/book/types.js';
export type { MatchVerdict } from './core/book/verdict.js';
export {
  type Match,
  type MatchOptions,
  type MatchProposal,
  type MatchResult,
  match,
  type OursAndTheirs,
} from './core/matcher/match.js';
export { type PairResultDocument, type VerifiedPairResult, verifyPairResult } from './core/pair/document.js';
export { type MatchReceiptDocument, type VerifiedMatchReceipt, verifyMatchReceipt } from './core/receipt.js';
export type { MatchKind } from './core/types.js';
