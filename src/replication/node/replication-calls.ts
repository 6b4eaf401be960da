/**
 * A program's calls to the replicated log and the decisions. Both are replaced with each manifest, so every call
 * looks them up.
 */

import { isConcordatError } from '../../crypto/encoding/error.js';
import { TICK_MS } from '../../node/service/schedule.js';
import { sleep } from '../../system/time.js';
import type { DecisionsHandle } from './open-decisions.js';
import type { ReplicaHandle } from './open-replica.js';
import { type ReplicationAccess, runningReplica } from './replication-api.js';

type ReplicaCalls = Pick<ReplicaHandle, 'submit' | 'outcomeOf' | 'checkpoint' | 'exportAudit'> &
  Pick<ReplicaHandle['state'], 'get' | 'scan'>;

/** The calls of a replica, each of which returns a promise. */
type LogCalls = {
  [Name in keyof ReplicaCalls]: (
    ...given: Parameters<ReplicaCalls[Name]>
  ) => Promise<Awaited<ReturnType<ReplicaCalls[Name]>>>;
};

/**
 * Returns the `log` of a bank.
 * @param current returns the log and the decisions that run now, or throws if there are none
 */
export function logCalls(current: () => ReplicationAccess): LogCalls {
  const replica = () => runningReplica(current());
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
export function decisionCalls(current: () => ReplicationAccess): Omit<DecisionsHandle, 'close'> {
  return {
    vote: async (options) => current().decisions.vote(options),
    get: async (id) => current().decisions.get(id),
    list: async () => current().decisions.list(),
    async decided(id) {
      for (;;) {
        try {
          return await current().decisions.decided(id);
        } catch (error) {
          // The question outlasts the session. Once the bank is closed, `current` throws another error.
          if (!isConcordatError(error, 'DECISIONS_CLOSED') && !isConcordatError(error, 'BANK_UNAVAILABLE'))
            throw error;
        }
        await sleep(TICK_MS);
      }
    },
  };
}
