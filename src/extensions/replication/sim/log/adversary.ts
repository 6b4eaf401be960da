/**
 * Byzantine behavior for simulated replicas: the hooks through which an adversary controls a replica, and the
 * engine-independent adversaries that `compare` uses. Campaigns have more, in test/campaign/replication.
 */

import type { Random } from '../../../../virtual/random.js';
import type { Authenticator } from '../../core/engine/authenticator.js';
import { decodeEntry, encodeEntry } from '../../core/operations/entry.js';
import { signBatch } from '../../core/operations/operation.js';
import { tally } from './payments.js';

/** The nodes of a simulated run. */
export interface ReplicaCluster {
  /** The number of replicas, one for each bank. */
  readonly replicas: number;
  /** The number of the replicas' manifest, which selects their simulated keys. Default: 0. */
  readonly manifest?: number;
  /** The number of banks that submit operations. See {@link submittingBanks}. */
  readonly clients: number;
  /** The Byzantine replicas with the names of their adversaries. They stay Byzantine and never crash. */
  readonly byzantine: readonly { readonly replica: number; readonly adversaries: readonly string[] }[];
}

/** Returns the banks that submit operations: the first honest ones. */
export const submittingBanks = ({ replicas, clients, byzantine }: ReplicaCluster): number[] =>
  [...Array(replicas).keys()]
    .filter((bank) => byzantine.every(({ replica }) => replica !== bank))
    .slice(0, clients);

/** The knowledge and keys that a Byzantine replica has. */
export interface ReplicaAdversaryContext {
  readonly scenario: ReplicaCluster;
  /** The replica's own index. */
  readonly index: number;
  /** The keys of all Byzantine replicas, including this one, and of no honest replica. */
  readonly keys: ReadonlyMap<number, Authenticator>;
  /** The replica's own source of randomness. */
  readonly random: Random;
}

/**
 * The ways in which a Byzantine replica deviates from the honest core that runs inside it. They continue
 * after the network has healed.
 */
export interface ReplicaBehavior {
  /** Returns the payload to propose instead of this one, or null to propose nothing. */
  propose?(payload: Uint8Array): Uint8Array | null;
  /**
   * Makes the replica run two cores under one key, and returns which of them currently talks to this node.
   */
  twin?(node: number): 0 | 1;
  /** Returns whether both twins receive this message. */
  bothTwinsReceive?(from: number, bytes: Uint8Array): boolean;
}

/** A Byzantine strategy for a replica. */
export type ReplicaAdversary = (context: ReplicaAdversaryContext) => ReplicaBehavior;

/** Returns the engine message in a frame between replicas, or null if the frame holds a log message. */
export const engineBytes = (bytes: Uint8Array): Uint8Array | null => (bytes[0] === 0 ? bytes.slice(1) : null);

/** Leaves one bank's batches out of its proposals. */
export const censor: ReplicaAdversary = ({ scenario, random }) => {
  const victim = random.pick(submittingBanks(scenario));
  return {
    propose(payload) {
      const batches = decodeEntry(payload);
      const served = batches.filter(({ batch }) => batch.bank !== victim);
      if (served.length === batches.length) return payload;
      return served.length > 0 ? encodeEntry(served) : null;
    },
  };
};

/** Proposes an operation in the name of a bank that has not signed it. */
export const impostor: ReplicaAdversary = ({ scenario, index, keys, random }) => ({
  propose(payload) {
    if (random.chance(0.5)) return payload;
    const batch = {
      bank: (index + 1) % scenario.replicas,
      number: 63,
      atomic: false,
      operations: [tally('forged')],
    };
    return encodeEntry([signBatch(batch, keys.get(index)!)]);
  },
});
