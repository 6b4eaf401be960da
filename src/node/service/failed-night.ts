/**
 * Judges the one epoch of `runOnce` and `node --once`. A night has succeeded only if the bank's records were
 * compared, and the bank has the final table on its disk. Breaks do not fail it.
 */

import { type ConcordatError, errorMessage } from '../../errors/error.js';
import { epochNotes } from '../results/index.js';
import { type BankError, bankError, causeOfFailedRead, type Halt, messageOrCode } from './bank-error.js';
import type { OwnResult } from './job.js';

/** The reason why a night has failed. */
export interface NightFailure {
  /** The error for the program. Never log it, because it may quote a record. */
  readonly error: ConcordatError<BankError>;
  /** The words for the log. */
  readonly reason: string;
}

const failure = (detail: BankError, reason: string, options?: ErrorOptions): NightFailure => ({
  error: bankError(detail, reason, options),
  reason,
});

/**
 * Returns the failure of a night whose epoch was sealed, or null if it has succeeded.
 * @param results the node's results folder
 */
export function judgeSealedNight(own: OwnResult, results: string): NightFailure | null {
  const { epoch, absence, uncertified } = own;
  if (absence) return leftOut(epoch, absence);

  // A late result does not count, because the next night's changes do not start from it.
  const command = `\`concordat export --epoch ${epoch}\``;
  const cameLate = (what: string): string =>
    [
      `${what} came from other banks only after the folder of epoch ${epoch} was written, so its changes lack them.`,
      `Do not run again: read the table with ${command}, or with \`openBank\` and \`result(${epoch})\``,
    ].join(' ');

  const rows = epochNotes.arrivalOfRows(results, epoch);
  if (rows !== 'in-time') {
    const lack = [
      `epoch ${epoch} has compared this bank’s records, but the bank lacks the sealed rows.`,
      `It fetches them when the banks next meet. To have them now, ask another bank to run ${command}`,
    ].join(' ');
    const reason = rows === 'late' ? cameLate('the sealed rows') : lack;
    return failure({ code: 'RESULT_UNAVAILABLE', epoch }, reason);
  }
  if (!uncertified) return null;

  // The certificate may have been fetched before the folder was written.
  const certificate = epochNotes.arrivalOfCertificate(results, epoch);
  if (certificate === 'in-time') return null;
  if (certificate === 'never') return unresolved(epoch, uncertified);
  return failure(
    { code: 'RESOLUTION_UNCERTIFIED', epoch },
    cameLate('the reconcile function’s certified rows'),
  );
}

function leftOut(
  epoch: number,
  { failedRead, isReading, advice }: NonNullable<OwnResult['absence']>,
): NightFailure {
  const fact = `epoch ${epoch} was sealed without this bank’s records, and its result is on disk`;
  const reason = `${fact}; ${advice}`;
  if (failedRead) {
    const cause = causeOfFailedRead(failedRead.error);
    const message = `${fact}. The records could not be read: ${messageOrCode(cause)}`;
    return { error: bankError({ code: 'RECORDS_FAILED', epoch }, message, { cause }), reason };
  }
  if (!isReading) return failure({ code: 'RECORDS_LEFT_OUT', epoch }, reason);
  const action = 'Check whether the source hangs. If it is only slow, raise "epochs.gatherMs" at all banks';
  return failure({ code: 'RECORDS_LATE', epoch }, `${fact}. Their read had not ended. ${action}`);
}

function unresolved(epoch: number, { why, failedCall }: NonNullable<OwnResult['uncertified']>): NightFailure {
  const detail = { code: 'RESOLUTION_UNCERTIFIED', epoch } as const;
  const reason = `the result of epoch ${epoch} is on disk, but its disputed keys are unresolved, because ${why}`;
  if (!failedCall) return failure(detail, reason);
  const cause = failedCall.cause ?? failedCall;
  return { error: bankError(detail, `${reason}. At this bank: ${errorMessage(cause)}`, { cause }), reason };
}

/** Returns the failure of a night whose epoch was given up. A failed read of the bank's own is its cause. */
export function haltedNight(
  { reason, ...facts }: Halt,
  failedRead?: { readonly error: unknown },
): NightFailure {
  const options = failedRead && { cause: causeOfFailedRead(failedRead.error) };
  return failure({ code: 'EPOCH_HALTED', ...facts }, reason, options);
}

/** Returns the failure of a night that has ended without an epoch, for this reason. */
export const nightWithoutEpoch = (why: string): NightFailure =>
  failure({ code: 'BANK_CLOSED' }, `this bank has run no epoch, because ${why}`);
