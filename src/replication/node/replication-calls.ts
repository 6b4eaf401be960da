/**
 * A program's calls to the replicated log and the decisions. Both are replaced with each manifest, so every call
 * looks them up.
 */

import { decisionDocument } from '../core/decisions/document.js';
import type { DecisionsHandle } from './open-decisions.js';
import type { ReplicaHandle } from './open-replica.js';
import { castVote, decidedEarlier, type ReplicationAccess, runningReplica } from './replication-api.js';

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
    vote: async (vote) => castVote(current(), vote),
    async get(id) {
      const access = current();
      return decidedEarlier(access, id)?.result ?? access.decisions.get(id);
    },
    async list() {
      const { earlierDecisions, decisions } = current();
      return [...earlierDecisions.map(({ result }) => result), ...(await decisions.list())];
    },
    async decided(id) {
      const access = current();
      const earlier = decidedEarlier(access, id);
      return earlier ? decisionDocument(earlier.manifest, earlier.result) : access.decisions.decided(id);
    },
  };
}
