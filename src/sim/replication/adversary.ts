/**
 * Byzantine behavior for simulated replicas: the hooks through which an adversary controls a replica, and the
 * engine-independent adversaries that `compare` uses. Campaigns have more, in test/campaign/replication.
 */

import type { Random } from '../../protocol/local/random.js';
import type { Authenticator } from '../../replication/engine/authenticator.js';
import type { EngineFactory } from '../../replication/engine/engine.js';
import { frameEngineMessage } from '../../replication/log/messages.js';
import type { ReplicationScenario } from './scenario.js';

/** An engine in a campaign: see `ENGINES`. */
export interface CampaignEngine {
  /** The engine of one replica; its authenticator signs for that replica alone. */
  create(scenario: ReplicationScenario, replica: number, authenticator: Authenticator): EngineFactory;
  /** How many of so many replicas may lie: see `Engine.liars`. */
  maxByzantine(replicas: number): number;
  /** The view in which it begins to order: a later one counts as a view change. 0 by default. */
  readonly firstView?: number;
  /** Those that speak its protocol, by name. The neutral ones are there for every engine. */
  readonly adversaries?: Readonly<Record<string, ReplicaAdversary>>;
  /** What an honest replica binds itself to by sending this message of its engine. */
  votes?(message: Uint8Array, replica: number, scenario: ReplicationScenario): readonly CastVote[];
  /** Whom the proof of a `proven` output convicts before somebody who has nothing but the keys; null for nobody. */
  convicts?(
    proof: Uint8Array,
    scenario: ReplicationScenario,
    keys: Pick<Authenticator, 'verify'>,
  ): number | null;
}

/** An honest replica has one value for a slot, however often it crashes. */
export interface CastVote {
  /** Such as `prepare/3/17`. */
  readonly slot: string;
  readonly value: string;
  /**
   * The index that a quorum of such votes settles. Two values that the faulty replicas could complete a quorum for are an alarm, whether
   * or not anybody has collected the votes.
   */
  readonly settles?: number;
}

/** A message that a replica is about to send. Node indexes from the number of replicas on are clients. */
export interface OutboundMessage {
  readonly to: number;
  readonly bytes: Uint8Array;
  /** The milliseconds for which the message is delayed. */
  readonly afterMs?: number;
}

/** The knowledge and keys that a Byzantine replica has. */
export interface ReplicaAdversaryContext {
  readonly scenario: ReplicationScenario;
  /** The replica's own index. */
  readonly index: number;
  /** The keys of all Byzantine replicas, including this one, and of no honest replica. */
  readonly keys: ReadonlyMap<number, Authenticator>;
  /** The replica's own source of randomness. */
  readonly random: Random;
  /** Returns the simulated time in milliseconds. */
  now(): number;
}

/**
 * The ways in which a Byzantine replica deviates from the honest core that runs inside it. They continue
 * after the network has healed.
 */
export interface ReplicaBehavior {
  /** Returns the messages to send instead of this one: none, others, or the same. */
  send?(outbound: OutboundMessage): readonly OutboundMessage[];
  /** Returns extra messages to send on receiving one from a replica or client. */
  onMessage?(from: number, bytes: Uint8Array): readonly OutboundMessage[];
  /** Returns whether to hide a received message from the core. */
  ignores?(from: number, bytes: Uint8Array): boolean;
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

/**
 * Builds a {@link ReplicaBehavior.send} hook that rewrites engine messages and passes all others. `change`
 * returns null to keep a message.
 */
export function rewriteEngineMessages(
  { scenario }: ReplicaAdversaryContext,
  change: (message: Uint8Array, to: number) => readonly Uint8Array[] | null,
): (outbound: OutboundMessage) => readonly OutboundMessage[] {
  return (outbound) => {
    const message = outbound.to < scenario.replicas ? engineBytes(outbound.bytes) : null;
    const changed = message && change(message, outbound.to);
    return changed ? changed.map((bytes) => ({ ...outbound, bytes: frameEngineMessage(bytes) })) : [outbound];
  };
}
