/**
 * PBFT: Castro and Liskov, "Practical Byzantine Fault Tolerance" (OSDI 1999), in the form with signatures of
 * its §4. Section numbers in this folder refer to that paper. This engine departs from it as follows:
 *
 * - Replicas sign summaries in a view change, and the new-view message carries only the highest certificate
 *   for each index.
 * - A backup that times out complains first, and keeps voting until f + 1 replicas complain.
 * - The pre-prepare is the primary's prepare, so a certificate is a quorum of signatures on one statement.
 * - A quorum of commits from any view decides an index, even at a replica that has not prepared it.
 * - Of checkpoints at consecutive indexes, only every eighth is signed at once.
 * - Timeouts double every f + 1 failed views, not with each.
 * - The optimizations of §5 are left out: MACs, tentative execution and read-only requests.
 *
 * Read statements.ts, ordering.ts, new-view.ts and view-change.ts first. The argument is in
 * docs/explanation/replication-security.md.
 */

import { equalOrAbsent } from '../../../../crypto/encoding/bytes.js';
import { decode } from '../../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../../errors/error.js';
import type { Authenticator } from '../engine/authenticator.js';
import {
  type Engine,
  type EngineEffects,
  type EngineFactory,
  type EngineInput,
  type EngineStatus,
  expectOption,
  expectPayload,
  MAX_MESSAGE,
  throwMisused,
} from '../engine/engine.js';
import { PeerProgress } from '../engine/peer-progress.js';
import { PbftCheckpoints } from './checkpoints.js';
import { PBFT_DEFAULTS, PbftContext, type PbftSettings } from './context.js';
import { maxNewViewBytes, messageCodec, type PbftMessage } from './messages.js';
import { type DigestedPayload, NormalCaseOrderer } from './ordering.js';
import { Retransmission } from './retransmission.js';
import { digestOf, PbftCommittee, type PbftVote } from './statements.js';
import { PhaseTimers } from './timers.js';
import { ViewChanger } from './view-change.js';

/** The options of {@link pbft}. */
export interface PbftOptions extends Partial<PbftSettings> {
  /**
   * Signs for this replica and verifies the signatures of all replicas. Its `purpose` must be unique to this
   * log, because votes in two logs with one purpose look like equivocation.
   */
  readonly authenticator: Authenticator;
}

/**
 * Creates a PBFT engine (Castro and Liskov, 1999) with signatures, which tolerates f Byzantine replicas out
 * of 3f + 1. An entry takes three message delays and 2n(n − 1) messages. Safety holds under any network;
 * liveness needs partial synchrony.
 * @throws `EngineError` `ENGINE_OPTION` from `create`, if `window` is
 * shorter than the checkpoint interval, or so long that a new-view message might exceed the message limit.
 */
export function pbft({ authenticator, ...given }: PbftOptions): EngineFactory {
  const settings = { ...PBFT_DEFAULTS, ...given };
  return {
    name: 'pbft',
    create({ index, replicas, log, applied, base, interval = 1, accept, random }) {
      const committee = new PbftCommittee(index, replicas, authenticator, base);
      expectOption('window', settings.window >= interval);
      expectOption('window', maxNewViewBytes(committee.quorum, settings.window) <= MAX_MESSAGE);
      return new PbftEngine(new PbftContext({ accept, random }, settings, committee, log), applied);
    },
  };
}

const TICK_TIMER = 'pbft/tick';
const REQUEST_TIMER = 'pbft/request';
const PHASE_TIMER = 'pbft/phase';

/**
 * One PBFT replica. It dispatches each input to the responsible part, and then checks whether the primary is
 * still making progress.
 */
class PbftEngine implements Engine {
  readonly maxByzantine: number;
  readonly timeout: number;
  readonly #ordering: NormalCaseOrderer;
  readonly #checkpoints: PbftCheckpoints;
  readonly #views: ViewChanger;
  readonly #timers: PhaseTimers;
  readonly #peers: PeerProgress;
  readonly #retransmission: Retransmission;
  /** The token of the last `waiting` input, or null if nothing is pending. */
  #oldestOperation: Uint8Array | null = null;
  #oldestChanges = 0;
  #committedAtTick: number;
  /** The view in which the primary was last assessed. */
  #monitoredView = -1;
  /** The peers whose latest status says that they abstain. */
  readonly #abstaining = new Set<number>();
  /** The highest index that a forgotten vote can have, once a nonce has been ordered. */
  #lastForgotten: number | null = null;

  constructor(
    private readonly context: PbftContext,
    applied: number,
  ) {
    this.maxByzantine = context.committee.faults;
    this.timeout = context.settings.request;
    this.#peers = new PeerProgress(this.maxByzantine);
    this.#committedAtTick = applied;
    this.#ordering = new NormalCaseOrderer(context, applied);
    this.#checkpoints = new PbftCheckpoints(context, this.#ordering);
    this.#views = new ViewChanger(context, this.#ordering, this.#checkpoints);
    this.#timers = new PhaseTimers(context);
    this.#retransmission = new Retransmission(context, this.#ordering, this.#checkpoints, this.#views);
  }

  get status(): EngineStatus {
    const { wal, primary, isPrimary } = this.context;
    const { view, stable, abstains } = wal;
    const active = wal.active && (wal.mayVote || !isPrimary);
    const { committed, last, accepts } = this.#ordering;
    const role = !active ? 'electing' : isPrimary ? 'leader' : 'follower';
    const reported = Math.max(this.#peers.reported, this.#checkpoints.highest?.index ?? 0);
    const leader = active ? primary : null;
    return { role, view, leader, committed, reported, stable, last, accepts, abstains };
  }

  compact(): readonly Uint8Array[] {
    return this.context.wal.compact();
  }

  step(input: EngineInput): EngineEffects {
    this.#dispatch(input);
    this.#rejoin();
    this.#monitorPrimary();
    return this.context.outbox.take();
  }

  #dispatch(input: EngineInput): void {
    switch (input.type) {
      case 'start':
        if (input.lost) this.context.wal.write({ type: 'abstains', before: null });
        this.#views.announce();
        this.#ordering.resume();
        if (this.#ordering.last > 0 || this.context.wal.view > 0) this.#retransmission.broadcastStatus(true);
        this.context.outbox.timer(TICK_TIMER, this.context.settings.retransmit);
        return;
      case 'message':
        this.#receive(input.from, input.bytes);
        return;
      case 'timer':
        if (input.id === TICK_TIMER) this.#tick();
        else this.#timers.onExpired(input.id);
        return;
      case 'propose':
        expectPayload(input.payload);
        this.#ordering.propose(input.payload);
        return;
      case 'waiting':
        if (!equalOrAbsent(this.#oldestOperation, input.operation)) this.#oldestChanges++;
        this.#oldestOperation = input.operation;
        return;
      case 'checkpoint':
        if (input.index > this.#ordering.committed) throwMisused(input, 'that index is not committed');
        this.#checkpoints.onLocalCheckpoint(input.index, input.root);
        return;
      case 'restored':
        if (
          input.checkpoint.index <= this.#ordering.committed ||
          input.checkpoint.index > this.context.wal.stable
        ) {
          throwMisused(input, 'that state was not requested');
        }
        this.#checkpoints.onFetched(input.checkpoint);
        this.#retransmission.broadcastStatus(true);
        return;
      case 'unavailable':
        this.#checkpoints.onFetched(null);
        return;
      case 'nonce-ordered':
        // Every checkpoint that was stable before the loss precedes the nonce, and votes reach one window
        // further.
        this.#lastForgotten ??= input.index - 1 + this.context.settings.window;
        return;
    }
  }

  #receive(from: number, received: Uint8Array): void {
    const { context } = this;
    const { self, replicas } = context.committee;
    const isPeer = Number.isInteger(from) && from >= 0 && from < replicas && from !== self;
    if (!context.expect(isPeer, from, 'unknown-replica')) return;
    if (!context.expect(!context.allowances.isExhausted(from, 'forgeries'), from, 'too-many-forgeries')) {
      return;
    }
    const message =
      received.length > MAX_MESSAGE ? null : unlessRefused(() => decode(messageCodec, received));
    if (context.expect(message !== null, from, 'malformed')) this.#handle(from, message!);
  }

  #handle(from: number, message: PbftMessage): void {
    switch (message.type) {
      case 'pre-prepare':
        this.#vote(from, message.vote, withDigest(message.payload));
        return;
      case 'vote':
        this.#vote(from, message.vote);
        return;
      case 'view-change':
        this.#views.onViewChange(from, message);
        return;
      case 'new-view':
        this.#views.onNewView(from, message);
        return;
      case 'status':
        this.#peers.onReport(from, message.committed);
        if (message.abstains) this.#abstaining.add(from);
        else this.#abstaining.delete(from);
        this.#retransmission.onStatus(from, message);
        this.#views.onWish(from, message.view + (message.complains ? 1 : 0));
        return;
      case 'certificate':
        if (message.certificate.kind === 'checkpoint') {
          this.#checkpoints.onCertificate(from, message.certificate);
        } else this.#ordering.onCommitCertificate(from, message.certificate);
        return;
      case 'want':
        this.#retransmission.onPayloadRequest(from, message.index, message.digest);
        return;
      case 'payload': {
        const offer = withDigest(message.payload);
        this.#ordering.advance(message.index, offer);
        this.#views.onPayload(offer);
        return;
      }
      case 'proof':
        if (this.context.spendAllowance(from, 'proofs')) this.context.convict(from, message.proof);
    }
  }

  #vote(from: number, vote: PbftVote, offer?: DigestedPayload): void {
    if (vote.kind === 'prepare' || vote.kind === 'commit') this.#ordering.onVote(from, vote, offer);
    else if (this.context.expect(vote.kind === 'checkpoint' && vote.view === 0, from, 'malformed')) {
      this.#checkpoints.onVote(from, vote);
    }
  }

  #tick(): void {
    const stalled = this.#ordering.committed === this.#committedAtTick;
    this.#committedAtTick = this.#ordering.committed;
    this.context.allowances.renew();
    this.context.backoff.tick();
    this.#ordering.tick();
    this.#checkpoints.tick(stalled);
    this.#views.tick();
    this.#timers.tick();
    this.#retransmission.tick(stalled, this.#oldestOperation !== null);
    this.context.outbox.timer(TICK_TIMER, this.context.settings.retransmit);
  }

  /**
   * Ends the abstention once the stable checkpoint covers every forgotten vote, and a later index is decided.
   * That decision shows in which view a quorum voted after the loss. A forgotten view change can be for the
   * next view at most, so this replica votes from that view on. See "Why rejoining is safe" in
   * docs/explanation/replication-security.md.
   */
  #rejoin(): void {
    const { wal } = this.context;
    if (!wal.abstains || this.#lastForgotten === null || wal.stable < this.#lastForgotten) return;
    const decided = wal.slots.get(wal.stable + 1)?.decided;
    if (!decided) return;
    wal.write({ type: 'abstains', before: decided.statement.view + 1 });
    if (!wal.active) this.#views.announce();
    this.#ordering.resume();
    this.#retransmission.broadcastStatus(false);
  }

  /**
   * Complains about a primary that is late, abstains or is proven faulty, and withdraws the complaint if it
   * makes progress after all.
   */
  #monitorPrimary(): void {
    const { wal, committee, convicted, primary } = this.context;
    const { view } = wal;
    this.#setTimers();
    // With more than f replicas proven faulty, skipping all of them might never end.
    const isUnfit =
      this.#abstaining.has(primary) || (convicted.has(primary) && convicted.size <= this.maxByzantine);
    // Nobody asks for the next view before a quorum has reached this one. Rejoining relies on that bound.
    const complains =
      !wal.abstains && (this.#timers.isOverdue || (isUnfit && (wal.active || this.#views.isDue)));
    if (complains === this.#retransmission.complains && view === this.#monitoredView) return;
    const shouldBroadcast = complains || view === this.#monitoredView;
    this.#retransmission.complains = complains;
    this.#monitoredView = view;
    this.#views.onWish(committee.self, complains ? view + 1 : view);
    if (wal.view !== view) this.#monitorPrimary();
    else if (shouldBroadcast) this.#retransmission.broadcastStatus(complains);
  }

  #setTimers(): void {
    const { wal, isPrimary } = this.context;
    const { awaited, committed } = this.#ordering;
    const isBackup = wal.active && !isPrimary;
    // The request timer also runs while this replica is behind. Otherwise a primary could keep a backup
    // slightly behind forever.
    const requestPhase = isBackup && this.#oldestOperation ? 'request' : null;
    const orderingPhase = isBackup && awaited !== 'payload' && !this.#checkpoints.isBehind ? awaited : null;
    this.#timers.set(REQUEST_TIMER, requestPhase, this.#oldestChanges);
    if (!wal.active) this.#timers.set(PHASE_TIMER, this.#views.isDue ? 'viewChange' : null, 0);
    else this.#timers.set(PHASE_TIMER, orderingPhase, committed);
  }
}

const withDigest = (payload: Uint8Array): DigestedPayload => ({ digest: digestOf(payload), payload });
