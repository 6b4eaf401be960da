/**
 * A program's calls to the replicated log and the decisions. Both are replaced with each manifest, so every
 * call looks them up.
 */

import { isConcordatError } from '../../../errors/error.js';
import { bankError } from '../../../node/service/bank-error.js';
import type { HandleContext } from '../../../node/service/handle.js';
import { TICK_MS } from '../../../node/service/schedule.js';
import { throwUsageError } from '../../../system/errors.js';
import { sleep } from '../../../system/time.js';
import type { ReplicationJob } from './job.js';
import type { DecisionsHandle } from './open-decisions.js';
import type { LogCalls } from './open-replica.js';
import { type ReplicationAccess, runningReplica } from './replication-api.js';

/** Returns the log and the decisions that run now, or throws if there are none. */
function accessOf(bank: HandleContext): ReplicationAccess {
  bank.expectOpen();
  const access = bank.job<ReplicationJob>('replication')?.access;
  if (!access) throwUsageError('this bank has no "replication" in its configuration');
  if (access === 'unavailable') {
    throw bankError({ code: 'BANK_UNAVAILABLE' }, 'the bank is not in service: try again');
  }
  return access;
}

/** Returns the `log` of a bank. */
export function logCalls(bank: HandleContext): LogCalls {
  const replica = () => runningReplica(accessOf(bank));
  return {
    submit: async (operations, options) => replica().submit(operations, options),
    outcomeOf: async (key) => replica().outcomeOf(key),
    get: async (key) => replica().state.get(key),
    scan: async (prefix, options) => replica().state.scan(prefix, options),
    checkpoint: async () => replica().checkpoint(),
    exportAudit: async (from) => replica().exportAudit(from),
  };
}

/** Returns the `decisions` of a bank. */
export function decisionCalls(bank: HandleContext): Omit<DecisionsHandle, 'close'> {
  return {
    vote: async (options) => accessOf(bank).decisions.vote(options),
    get: async (id) => accessOf(bank).decisions.get(id),
    list: async () => accessOf(bank).decisions.list(),
    async decided(id) {
      for (;;) {
        try {
          return await accessOf(bank).decisions.decided(id);
        } catch (error) {
          // The question outlasts the session. Once the bank is closed, `accessOf` throws another error.
          if (!isConcordatError(error, 'DECISIONS_CLOSED') && !isConcordatError(error, 'BANK_UNAVAILABLE')) {
            throw error;
          }
        }
        await sleep(TICK_MS);
      }
    },
  };
}
