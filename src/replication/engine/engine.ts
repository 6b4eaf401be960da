import type { StepEffects } from '../../protocol/wire/effects.js';

/**
 * What every engine of replication is: a state machine that puts payloads into one order at all replicas.
 *
 * An engine knows nothing of what is in a payload. The operations log above it makes payloads, has them executed, and
 * gives the state to a replica that lacks it; the engine decides what stands at which index, who leads, and which
 * checkpoint is stable. It has no clock, network, disk or chance of its own: the same options and the same inputs give
 * the same effects, byte for byte.
 *
 * **Indexes.** The first payload of the order has index 1, the next 2, without a gap; 0 is the state before any. An engine
 * that needs entries of its own (the first of a term in Raft, null requests in PBFT) gives them an index and the empty
 * payload, which executes nothing. No payload that was proposed is empty.
 *
 * **Driving it.** Make it with what the disk has, {@link EngineOptions}, and give it `start` first, once. For every input,
 * one at a time: call {@link Engine.step}, append `persist` to the log and wait until that is durable, then hand `send` to
 * the network, then set `timers`, then look at `output`. Several inputs may be stepped before one wait; their effects are
 * then carried out in order, all `persist` first. What was not durable when the process died was never sent, so a log may
 * lose its torn end and nothing else.
 *
 * **Recovery.**
 * - *From the log*: every entry that was made durable, in order, goes into {@link EngineOptions.log}.
 * - *From a checkpoint*: after the output `stable` the host may replace the whole log by {@link Engine.compact}, atomically
 *   (written beside it, then renamed), between two steps; later entries are appended to that.
 * - *From a snapshot*: an engine that finds that the others no longer have what it lacks says `behind`. The log above gets
 *   the state of that checkpoint, checks it against its root, makes it durable, and answers `restored`.
 *
 * An empty log is that of a replica which never took part. One that lost its log must not come back with an empty one under
 * the same index: it may have voted for what it no longer knows. Such a replica counts as faulty.
 */
export interface Engine {
  /** How many replicas may say what is not so: f for a Byzantine engine, 0 where they only crash. f + 1 equal replies hold. */
  readonly maxByzantine: number;
  /** Where it stands now. */
  readonly status: EngineStatus;

  /**
   * Takes one input. Whatever stands in a message, it is handled or refused, with bounded work and memory.
   * @throws `ConcordatError` only for a mistake of the host, such as a second `start`; never for what a peer sent
   */
  step(input: EngineInput): EngineEffects;

  /**
   * The shortest log that an engine equal to this one can be restored from: the last stable checkpoint, promises and votes
   * that still bind, payloads after it. Changes nothing.
   */
  compact(): readonly Uint8Array[];
}

/** Makes the engine of one replica. `raft()`, `pbft()` and `linear()` take what is theirs alone and return one of these. */
export interface EngineFactory {
  /** Of the protocol, such as `raft`. */
  readonly name: string;
  /**
   * An engine as it was when the last entry of `options.log` became durable.
   * @throws {@link EngineError}
   */
  create(options: EngineOptions): Engine;
}

/** What any engine is made with. */
export interface EngineOptions {
  /** This replica's own index, from 0. */
  readonly index: number;
  /** n, how many replicas there are. All know each other by index; links say truly who sent a message. */
  readonly replicas: number;
  /** What this replica made durable before: see {@link Engine}. */
  readonly log: readonly Uint8Array[];
  /**
   * Index of the last payload whose execution is durable here, 0 for none. All up to it was committed, even if the log does
   * not show that yet; after `start` the engine gives `committed` from the next one on. Where the state was lost, or is kept in
   * memory, what comes next may be gone from the log: the engine then says `behind`, once it hears from who is not.
   */
  readonly applied: number;
  /** Most payloads from one checkpoint to the next, where the host knows: an engine that could not order so many refuses to be made. */
  readonly interval?: number | undefined;
  /** Uniform in [0, 1), a new one at every call: for timeouts that should differ among replicas, never for secrets. */
  readonly random: () => number;
  /**
   * Whether a payload is one that an honest leader may propose. Depends on its bytes and on what all replicas were set up
   * with, never on how far this one has come, so that all honest ones answer alike. Byzantine engines ask before they
   * support a payload of another replica; an engine whose replicas do not lie need not.
   */
  readonly accept: (payload: Uint8Array) => boolean;
}

/** Longest payload in bytes that may be proposed. */
export const MAX_PAYLOAD = 1 << 20;

/** Longest message in bytes that an engine may send: links refuse more. What is longer goes in parts. */
export const MAX_MESSAGE = 4_000_000;

/** Why an engine was not made, or a step was not taken: mistakes of the host. */
export type EngineError =
  /** An option has a value that no engine can run with. */
  | { readonly code: 'ENGINE_OPTION'; readonly option: string }
  /** Entry number `entry` of the log, from 0, is none that this engine wrote in that place. */
  | { readonly code: 'ENGINE_LOG_CORRUPT'; readonly entry: number; readonly reason: string }
  /** An input that cannot come now; `input` is its type. */
  | { readonly code: 'ENGINE_MISUSED'; readonly input: string; readonly reason: string };

/** A state that replicas agree on. */
export interface Checkpoint {
  /** Of the last payload that went into the state. */
  readonly index: number;
  /** 32 bytes that commit to the whole state. */
  readonly root: Uint8Array;
  /** Why a replica may believe it, in the engine's own encoding: signatures, or only a term where nobody lies. */
  readonly proof: Uint8Array;
}

/** What happened to a replica. */
export type EngineInput =
  /** The host runs: once, before everything else. Timers are set, and what the log holds as committed is given again. */
  | { readonly type: 'start' }
  /** The link with replica `from` delivered these bytes. Anything may be in them; they may be late, repeated, out of order. */
  | { readonly type: 'message'; readonly from: number; readonly bytes: Uint8Array }
  /** A timer that this engine set has run out. */
  | { readonly type: 'timer'; readonly id: string }
  /**
   * Put this payload into the order: 1 to {@link MAX_PAYLOAD} bytes. Ignored while `status.accepts` is false. It may be lost
   * when the leader changes, and be committed by a later leader all the same: who proposes it again lets the log above see
   * that it is a repetition.
   */
  | { readonly type: 'propose'; readonly payload: Uint8Array }
  /**
   * The operation that has waited longest here for its place in the order, by its 32-byte digest; null when none waits. Given
   * whenever that changes. An engine that must suspect its leader runs one timer for it: set when there is one and none was,
   * set anew when it is another, cancelled at null. A leader that serves all others but drops one is so found out.
   */
  | { readonly type: 'waiting'; readonly operation: Uint8Array | null }
  /**
   * Everything up to `index` is executed here, the state is durable, has this root and can be given to others. The log says
   * so at the same indexes at all replicas, about every hundred operations; after a restart again for those later than
   * `status.stable`.
   */
  | { readonly type: 'checkpoint'; readonly index: number; readonly root: Uint8Array }
  /** The answer to `behind`: the state of a checkpoint that it named is durable here, as if all up to it had been executed. */
  | { readonly type: 'restored'; readonly checkpoint: Checkpoint }
  /**
   * No replica gives the state that `behind` asked for, some having a later one: it is not asked for any more. An engine that says
   * `behind` for later checkpoints by itself has nothing to do.
   */
  | { readonly type: 'unavailable' }
  /** Give leadership to replica `to`, before maintenance. Ignored unless this replica leads and its protocol lets it choose. */
  | { readonly type: 'transfer'; readonly to: number };

/** What happened, for the log above. */
export type EngineOutput =
  /** This payload has this index for ever. Each index once in the life of an engine, in order, from `applied + 1`. */
  | { readonly type: 'committed'; readonly index: number; readonly payload: Uint8Array }
  /** Another view (a term in Raft) or another leader; null while none is known. What was proposed before may be lost. */
  | { readonly type: 'leader'; readonly view: number; readonly leader: number | null }
  /** No replica will need what is before this checkpoint to agree: states and logs before it may go. */
  | { readonly type: 'stable'; readonly checkpoint: Checkpoint }
  /**
   * This replica can go on only from this checkpoint, whose proof holds. The log owes `restored`, with the state from any
   * replica; `sources` are those that should have it, the likeliest first. Said again for a later checkpoint, it asks for either:
   * the log may be about to have the earlier one. Nothing is committed in between; the next index is that after the checkpoint.
   */
  | { readonly type: 'behind'; readonly checkpoint: Checkpoint; readonly sources: readonly number[] }
  /** A payload reached a phase that has a name in the engine's protocol, such as `prepared`: to measure how long each takes. */
  | { readonly type: 'phase'; readonly index: number; readonly phase: string }
  /** What a replica signed shows that it is faulty; the proof convinces everybody who has the replicas' keys. */
  | { readonly type: 'proven'; readonly replica: number; readonly fault: string; readonly proof: Uint8Array }
  /** A replica did what no honest one does, or was too slow: nobody can prove that to others. */
  | { readonly type: 'suspected'; readonly replica: number; readonly reason: string }
  /** A message was refused. Says nothing about who is at fault. */
  | { readonly type: 'refused'; readonly from: number; readonly code: string };

/**
 * What a step asks of the host, in the order that {@link Engine} says. Messages have at most {@link MAX_MESSAGE} bytes and go to
 * others, never to this replica itself. Ids of timers are the engine's own; the log above keeps its timers apart.
 */
export type EngineEffects = StepEffects<EngineOutput>;

/** Where an engine stands. */
export interface EngineStatus {
  /** Whether it leads, follows a leader, or is looking for one (a candidate, a view change). */
  readonly role: 'leader' | 'follower' | 'electing';
  /** The view, a term in Raft. Never falls, not after a restart either. */
  readonly view: number;
  /** Who leads the view; null while that is not known. */
  readonly leader: number | null;
  /** Index of the last committed payload. */
  readonly committed: number;
  /** Index of the last stable checkpoint, 0 for none. */
  readonly stable: number;
  /** Index of the last payload that this replica holds, committed or not. */
  readonly last: number;
  /** Whether it leads and has room for one more payload now: the log above proposes nothing while it is false. */
  readonly accepts: boolean;
}
