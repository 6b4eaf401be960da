/**
 * The interface between a replication engine and the operations log, and the errors that all engines share.
 */

import { Outbox, type StepEffects } from '../../../../consortium/machine/effects.js';
import { type Codec, decode } from '../../../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../../../errors/error.js';

/**
 * A replication engine: a state machine that agrees with its peers on one total order of opaque payloads.
 *
 * The engine decides which payload has which index, who leads, and which checkpoint is stable. The operations
 * log above it creates and executes the payloads and transfers state. An engine has no clock, network, disk
 * or randomness of its own: the same options and inputs produce the same effects, byte for byte.
 *
 * **Indexes** start at 1 and have no gaps; 0 is the initial state. An engine's own entries (the first of a
 * Raft term, PBFT's null requests) take an index and have an empty payload, which executes nothing. Proposed
 * payloads are never empty.
 *
 * **Driving an engine.** Create it from its write-ahead log ({@link EngineOptions}) and pass `start` once.
 * For each input, call {@link Engine.step}, append `persist` to the log and, unless `mustSync` is false, wait
 * until the log is durable. Then send `send`, set `timers` and handle `output`. A host may run several steps
 * before one sync, if it then carries out their effects in order, with all `persist` first. A log may lose
 * any tail that was not synced, but nothing else.
 *
 * **Recovery from the log.** Pass every durable entry, in order, as {@link EngineOptions.log}.
 *
 * **Compaction.** After a `stable` output, between two steps, the host may atomically replace the whole log
 * by the result of {@link Engine.compact}. Later entries are appended to that.
 *
 * **State transfer.** If the peers have pruned entries that this replica lacks, the engine outputs `behind`.
 * The operations log fetches the state of that checkpoint, verifies it against its root, makes it durable,
 * and answers `restored`.
 *
 * **Rejoining.** A replica whose log is missing or older than its last votes could contradict them, so the
 * host starts it with `lost`. It then follows the order but abstains, also after restarts. While
 * `status.abstains` is true, the host has fresh nonces ordered, one after another, and reports each with
 * `nonce-ordered`. A replica that is started on such a log without `lost` counts as faulty.
 */
export interface Engine {
  /** The number of Byzantine replicas that the engine tolerates: f, or 0 if it tolerates only crashes. */
  readonly maxByzantine: number;
  /**
   * The milliseconds for which a leader may fail before it is replaced, without any backoff. The operations
   * log derives its own periods from it.
   */
  readonly timeout: number;
  /** The engine's current role, view and indexes. */
  readonly status: EngineStatus;

  /**
   * Handles one input and returns its effects. Any message is handled or refused with bounded work and
   * memory.
   * @throws `ConcordatError` only for a mistake of the host, such as a second `start`; never for a peer's
   * message
   */
  step(input: EngineInput): EngineEffects;

  /**
   * Returns the shortest log from which this engine can be restored: the last stable checkpoint, the votes
   * that this replica must still honor, and the payloads after the checkpoint. Does not change the engine.
   */
  compact(): readonly Uint8Array[];
}

/** A factory for the engine of one replica, as returned by `raft()`, `pbft()` and `linear()`. */
export interface EngineFactory {
  /** The name of the protocol, such as `raft`. */
  readonly name: string;
  /**
   * Creates the engine in the state that it had when the last entry of `options.log` became durable.
   * @throws {@link EngineError}
   */
  create(options: EngineOptions): Engine;
}

/** The options that all engines share. */
export interface EngineOptions {
  /** This replica's index, from 0. */
  readonly index: number;
  /** The number of replicas, n. Replicas know each other by index, and links authenticate the sender. */
  readonly replicas: number;
  /** The entries of this replica's write-ahead log, in order. */
  readonly log: readonly Uint8Array[];
  /**
   * The index of the last payload whose execution is durable here, or 0. Everything up to it counts as
   * committed, even if the log does not show that yet, and `committed` outputs resume with the next index. If
   * the state was lost or kept in memory, the log may no longer hold the next payload; the engine then
   * outputs `behind` once it hears from an up-to-date peer.
   */
  readonly applied: number;
  /**
   * The index after which this engine orders: that of the final checkpoint under the previous manifest. It
   * is equal at all replicas and counts as stable. While `applied` is lower, the engine delivers nothing, and
   * accepts `restored` for this index although it never asks for it. Default: 0.
   */
  readonly base?: number | undefined;
  /**
   * The most payloads between two checkpoints, if the host knows. An engine that cannot order this many
   * beyond its stable checkpoint refuses to start.
   */
  readonly interval?: number | undefined;
  /** Returns a fresh uniform number in [0, 1). It randomizes timeouts and is never used for secrets. */
  readonly random: () => number;
  /**
   * The external validity predicate: returns whether an honest leader may propose the payload. It must depend
   * only on the bytes and on configuration that all replicas share, never on this replica's progress, so that
   * all honest replicas agree. Byzantine fault-tolerant engines call it before they vote for another
   * replica's payload.
   */
  readonly accept: (payload: Uint8Array) => boolean;
}

/** The maximum length of a proposed payload in bytes. */
export const MAX_PAYLOAD = 1 << 20;

/** The maximum length of an engine's message in bytes. Links refuse longer ones. */
export const MAX_MESSAGE = 4_000_000;

/** The reason why an engine cannot be created or cannot take a step. */
export type EngineError =
  /** An option has an invalid value. */
  | { readonly code: 'ENGINE_OPTION'; readonly option: string }
  /**
   * Entry number `entry` of the write-ahead log (from 0) does not decode, or cannot follow the entries before
   * it.
   */
  | { readonly code: 'ENGINE_LOG_CORRUPT'; readonly entry: number; readonly reason: string }
  /** An input is not allowed in the current state. `input` is its type. */
  | { readonly code: 'ENGINE_MISUSED'; readonly input: string; readonly reason: string }
  /**
   * The state after entry `index` differs from that of the listed `replicas`, so no quorum can share it. The
   * state machine is not deterministic, differs among the replicas, or has a damaged store.
   */
  | { readonly code: 'STATE_DIVERGED'; readonly index: number; readonly replicas: readonly number[] };

/** A commitment to the replicated state at one index, on which the replicas agree. */
export interface Checkpoint {
  /** The index of the last payload that the state includes. */
  readonly index: number;
  /** A 32-byte commitment to the whole state. */
  readonly root: Uint8Array;
  /**
   * The evidence for the checkpoint, in the engine's own encoding: a quorum's signatures, or just the term in
   * Raft.
   */
  readonly proof: Uint8Array;
}

/** An event that the operations log passes to an engine. */
export type EngineInput =
  /**
   * Starts the engine, once and before any other input. It sets its timers and redelivers committed entries
   * that are not yet applied. `lost` says that the log may lack records which this replica once wrote.
   */
  | { readonly type: 'start'; readonly lost?: boolean }
  /**
   * Reports that a payload which nobody could know before this engine started is committed at `index` or
   * before it. An abstaining engine derives from this where its forgotten votes end.
   */
  | { readonly type: 'nonce-ordered'; readonly index: number }
  /** Untrusted bytes from replica `from`. Messages may be late, duplicated or reordered. */
  | { readonly type: 'message'; readonly from: number; readonly bytes: Uint8Array }
  /** A timer that this engine set has expired. */
  | { readonly type: 'timer'; readonly id: string }
  /**
   * Proposes a payload of 1 to {@link MAX_PAYLOAD} bytes. Ignored while `status.accepts` is false. After a
   * leader change the payload may be lost, or still be committed by a later leader, so the operations log
   * must detect duplicates. `more` promises that another payload follows at once if the engine accepts it, so
   * that an engine may order both together.
   */
  | { readonly type: 'propose'; readonly payload: Uint8Array; readonly more?: boolean }
  /**
   * Reports the leader's progress on the pending operations. `operation` is an opaque token that changes
   * whenever the leader has served them acceptably, or null if none is pending. An engine that monitors its
   * leader restarts one timer on each change and cancels it on null. This exposes a leader that is slow, or
   * that censors one bank while it serves all others.
   */
  | { readonly type: 'waiting'; readonly operation: Uint8Array | null }
  /**
   * Reports that the state after `index` is durable, has this root and can be served to peers. All replicas
   * report the same indexes, at least every {@link EngineOptions.interval} payloads. After a restart,
   * checkpoints later than `status.stable` are reported again. No checkpoint follows a `final` one, so the
   * engine must not skip it.
   */
  | {
      readonly type: 'checkpoint';
      readonly index: number;
      readonly root: Uint8Array;
      readonly final?: boolean;
    }
  /** Answers `behind`: the state of a checkpoint that the engine named is now durable here. */
  | { readonly type: 'restored'; readonly checkpoint: Checkpoint }
  /**
   * Answers `behind`: no peer serves that state any more, and the transfer was abandoned. An engine that
   * reports later checkpoints on its own need not react.
   */
  | { readonly type: 'unavailable' };

/** An event that an engine reports to the operations log. */
export type EngineOutput =
  /**
   * The payload is final at this index. An engine instance reports each index once, in order, from
   * `applied + 1`.
   */
  | { readonly type: 'committed'; readonly index: number; readonly payload: Uint8Array }
  /**
   * The view (Raft's term) or the leader changed; `leader` is null while unknown. Uncommitted proposals may
   * be lost.
   */
  | { readonly type: 'leader'; readonly view: number; readonly leader: number | null }
  /** The checkpoint is stable: earlier states and log entries may be discarded. */
  | { readonly type: 'stable'; readonly checkpoint: Checkpoint }
  /**
   * This replica is too far behind to catch up from entries, and must resume from this verified checkpoint.
   * The operations log must fetch its state and answer `restored`. `sources` lists the replicas that should
   * have the state, the likeliest first. If the engine reports a later checkpoint meanwhile, either one may
   * be restored. Nothing is committed until then, and the next index follows the restored checkpoint.
   */
  | { readonly type: 'behind'; readonly checkpoint: Checkpoint; readonly sources: readonly number[] }
  /** A payload reached a named phase of the protocol, such as `prepared`. Used for latency metrics. */
  | { readonly type: 'phase'; readonly index: number; readonly phase: string }
  /**
   * A replica's own signatures prove it faulty. Anyone with the replicas' public keys can verify the proof.
   */
  | { readonly type: 'proven'; readonly replica: number; readonly fault: string; readonly proof: Uint8Array }
  /**
   * This replica has signed or acknowledged something that its log does not show: the log was rolled back, or
   * a second copy of the replica runs. The host must stop it. `evidence` says what was found, as a clause.
   */
  | { readonly type: 'rolled-back'; readonly evidence: string }
  /** A replica misbehaved or was too slow, in a way that cannot be proven to others. */
  | { readonly type: 'suspected'; readonly replica: number; readonly reason: string }
  /** A message was refused. This does not imply that its sender is faulty. */
  | { readonly type: 'refused'; readonly from: number; readonly code: string };

/**
 * The effects of one step, to be carried out in the order that {@link Engine} describes. Messages have at
 * most {@link MAX_MESSAGE} bytes and are never addressed to this replica. The operations log keeps its own
 * timer ids apart from the engine's.
 */
export type EngineEffects = LoggedEffects<EngineOutput>;

/** The effects of a step whose log records may not need a sync. */
export interface LoggedEffects<O> extends StepEffects<O> {
  /**
   * Whether the store must be durable before the other effects are carried out. It is false if `persist`
   * holds only facts that a quorum can supply again, such as a decision. Default: true unless `persist` is
   * empty.
   */
  readonly mustSync?: boolean;
}

/** Collects {@link LoggedEffects}. */
export class LoggingOutbox<O> extends Outbox<O> {
  #mustSync = false;

  /** @param mustSync false if losing the record in a crash cannot make the replica break a promise */
  override persist(record: Uint8Array, mustSync = true): void {
    super.persist(record);
    this.#mustSync ||= mustSync;
  }

  /** Demands a sync in this step, for an earlier write to the store. */
  requireSync(): void {
    this.#mustSync = true;
  }

  override take(): LoggedEffects<O> {
    const effects = { ...super.take(), mustSync: this.#mustSync };
    this.#mustSync = false;
    return effects;
  }
}

/**
 * An engine's current role, view and indexes.
 *
 * @category Running a replica
 * @experimental
 */
export interface EngineStatus {
  /** The replica's role. It is `electing` during an election or a view change. */
  readonly role: 'leader' | 'follower' | 'electing';
  /** The view (Raft's term). It never decreases, even across restarts. */
  readonly view: number;
  /** The leader of the view, or null while unknown. */
  readonly leader: number | null;
  /** The index of the last committed entry. */
  readonly committed: number;
  /**
   * The highest index that the peers report as committed, or 0. Byzantine replicas alone cannot raise it. It
   * shows how far this replica lags, and is used only for monitoring.
   */
  readonly reported: number;
  /** The index of the last stable checkpoint, which a quorum has confirmed. */
  readonly stable: number;
  /**
   * The index of the last payload that this replica holds, committed or not.
   * @internal
   */
  readonly last: number;
  /**
   * Whether this replica leads and has room for another payload. The operations log proposes only while this
   * is true.
   * @internal
   */
  readonly accepts: boolean;
  /**
   * Whether this replica lost its log and has not rejoined yet. It follows the order, but neither votes nor
   * leads, so it counts among the replicas that are down.
   */
  readonly abstains: boolean;
}

/** Throws `ENGINE_MISUSED` for an input that the host must not give now. */
export function throwMisused({ type }: Pick<EngineInput, 'type'>, reason: string): never {
  throw new ConcordatError<EngineError>(
    { code: 'ENGINE_MISUSED', input: type, reason },
    `the engine cannot accept this "${type}" input: ${reason}`,
  );
}

/**
 * Throws `STATE_DIVERGED`. The replica must stop, because it would answer clients from a state that no quorum
 * has.
 */
export function throwStateDiverged(index: number, replicas: readonly number[]): never {
  throw new ConcordatError<EngineError>(
    { code: 'STATE_DIVERGED', index, replicas },
    `this replica's state after entry ${index} differs from that of replicas ${replicas.join(', ')}. ` +
      'The state machine is not deterministic (it may read a clock, random numbers or anything outside its state), ' +
      'its version differs among the banks, or a store is damaged. Fix the cause. If a quorum of replicas still runs, ' +
      'restart this one on an empty store, as after a lost disk',
  );
}

/** Throws `ENGINE_MISUSED` if a proposed payload is empty or too long. */
export function expectPayload({ length }: Uint8Array): void {
  if (length === 0 || length > MAX_PAYLOAD) {
    throwMisused({ type: 'propose' }, `a payload must have 1 to ${MAX_PAYLOAD} bytes, not ${length}`);
  }
}

/** Throws `ENGINE_OPTION` unless the option `isValid`. */
export function expectOption(option: string, isValid: boolean): void {
  if (!isValid) {
    throw new ConcordatError<EngineError>(
      { code: 'ENGINE_OPTION', option },
      `the engine option "${option}" is invalid`,
    );
  }
}

/** Throws `ENGINE_LOG_CORRUPT` for entry number `entry` of the write-ahead log. */
export function throwCorruptLog(entry: number, reason: string): never {
  throw new ConcordatError<EngineError>(
    { code: 'ENGINE_LOG_CORRUPT', entry, reason },
    `entry ${entry} of the write-ahead log is corrupt: ${reason}`,
  );
}

/** Returns the decoded message or record, or the error code if the bytes do not decode. */
export const decodeOrCode = <T extends object>(codec: Codec<T>, encoded: Uint8Array): T | string =>
  valueOrCode(() => decode(codec, encoded));

/** Returns what `read` returns, or the code of the typed error that it throws. */
export function valueOrCode<T extends object>(read: () => T): T | string {
  try {
    return read();
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return error.code;
  }
}

/** Returns the indexes of all other replicas, in ascending order. */
export const peersOf = ({ index, replicas }: Pick<EngineOptions, 'index' | 'replicas'>): number[] =>
  [...Array(replicas).keys()].filter((peer) => peer !== index);
