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

/** A message that a replica is about to send; `to` is a client from the number of replicas on. */
export interface OutboundMessage {
  readonly to: number;
  readonly bytes: Uint8Array;
  /** Milliseconds for which it is held back. */
  readonly afterMs?: number;
}

/** What a faulty replica knows and has. */
export interface ReplicaAdversaryContext {
  readonly scenario: ReplicationScenario;
  /** Its own index. */
  readonly index: number;
  /** The keys of all faulty replicas, its own among them, and of no other. */
  readonly keys: ReadonlyMap<number, Authenticator>;
  /** Its own chance. */
  readonly random: Random;
  /** Simulated milliseconds since the beginning. */
  now(): number;
}

/** How a faulty replica differs from the honest one that runs inside it. It goes on after the network has healed. */
export interface ReplicaBehavior {
  /** What it sends in the place of a message: perhaps nothing, or the very letter. */
  send?(outbound: OutboundMessage): readonly OutboundMessage[];
  /** What it sends, beside what its core does, on a message of a replica or client. */
  onMessage?(from: number, bytes: Uint8Array): readonly OutboundMessage[];
  /** Whether its core is kept from a message. */
  ignores?(from: number, bytes: Uint8Array): boolean;
  /** What its engine proposes in the place of a payload; null for nothing. */
  propose?(payload: Uint8Array): Uint8Array | null;
  /** When given it runs twice under one key: which of the two has to do with this node now. */
  twin?(node: number): 0 | 1;
  /** Whether the other twin hears this message too. */
  bothTwinsReceive?(from: number, bytes: Uint8Array): boolean;
}

/** A way to be faulty. */
export type ReplicaAdversary = (context: ReplicaAdversaryContext) => ReplicaBehavior;

/** What the engine says in a message between replicas; null when it is one of the log. */
export const engineBytes = (bytes: Uint8Array): Uint8Array | null => (bytes[0] === 0 ? bytes.slice(1) : null);

/** A {@link ReplicaBehavior.send} that replaces messages of the engine and leaves all others; `change` returns null to leave one, too. */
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
