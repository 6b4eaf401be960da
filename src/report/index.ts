/**
 * Files for people of what a bank's node sealed: the agreed table, breaks, explanations, the seal, and a page; and the ledger of breaks. On Node only.
 *
 * @packageDocumentation
 */

export type {
  BreaksLedger,
  LedgerAct,
  LedgerAudit,
  LedgerBreak,
  LedgerOptions,
  LedgerPerson,
  LedgerPromise,
  LedgerSide,
  OverrideEvent,
  Pen,
} from '../node/ledger/contract.js';
export { openLedger } from '../node/ledger/open-ledger.js';
export {
  type BankResult,
  type OutcomeError,
  outcomeFiles,
  type ResultStyle,
  writeOutcome,
} from './outcome-files.js';
