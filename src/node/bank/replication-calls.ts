/**
 * A program's calls to the replicated log and the decisions. They run in the bank's own process, or in its remote
 * signer. Both change with each manifest, so every call looks them up.
 */

import type { Manifest } from '../../protocol/config/manifest.js';
import { decisionDocument } from '../../replication/decisions/document.js';
import { RemoteSignerNode } from '../host/remote-signer-node.js';
import {
  castVote,
  decidedEarlier,
  type ReplicationAccess,
  runningReplica,
} from '../operator/replication-api.js';
import type { BankHandle } from './types.js';

/** The running bank, as these calls need it. */
export interface ReplicationLookup {
  /** Returns the place where the log and the decisions run now, or throws if there is none. */
  current(): ReplicationAccess | RemoteSignerNode;
  /** Returns the manifest in force. */
  manifest(): Manifest;
  /** Waits until the bank's state may have changed. */
  change(): Promise<void>;
}

/** Returns the `log` of a bank. */
export function logCalls({ current }: ReplicationLookup): BankHandle['log'] {
  const replica = () => {
    const place = current();
    return place instanceof RemoteSignerNode ? place : runningReplica(place);
  };
  const state = () => {
    const place = replica();
    return place instanceof RemoteSignerNode ? place : place.state;
  };
  return {
    submit: async (operations, options) => replica().submit(operations, options),
    outcomeOf: async (key) => replica().outcomeOf(key),
    get: async (key) => state().get(key),
    scan: async (prefix, options) => state().scan(prefix, options),
    checkpoint: async () => replica().checkpoint(),
    exportAudit: async (from) => replica().exportAudit(from),
  };
}

/** Returns the `decisions` of a bank. */
export function decisionCalls({ current, manifest, change }: ReplicationLookup): BankHandle['decisions'] {
  return {
    async vote(ballot) {
      const place = current();
      if (!(place instanceof RemoteSignerNode)) return castVote(place, ballot);
      // The signer's `permit` judges the whole vote, so the default attempt is filled in here.
      const { id, subject, choice, reason = '' } = ballot;
      const known = await place.decision(id);
      const attempt = ballot.attempt ?? (known ? Math.max(known.invited, known.attempt) : 1);
      return place.vote({ id, subject, choice, reason, attempt });
    },
    async get(id) {
      const place = current();
      if (place instanceof RemoteSignerNode) return place.decision(id);
      return decidedEarlier(place, id)?.result ?? place.decisions.get(id);
    },
    async list() {
      const place = current();
      if (place instanceof RemoteSignerNode) return place.decisions();
      return [...place.earlierDecisions.map(({ result }) => result), ...(await place.decisions.list())];
    },
    async decided(id) {
      for (;;) {
        const place = current();
        if (!(place instanceof RemoteSignerNode)) {
          const earlier = decidedEarlier(place, id);
          return earlier ? decisionDocument(earlier.manifest, earlier.result) : place.decisions.decided(id);
        }
        const inForce = manifest();
        const result = await place.decision(id);
        if (result?.certificate) return decisionDocument(inForce, result);
        await change();
      }
    },
  };
}
