/**
 * The linear engine: leader-based BFT replication with O(n) messages per block and aggregate BLS
 * certificates.
 *
 * Each height runs the two-phase consensus of an epoch (src/consortium/consensus) on one block, with votes
 * routed through the leader as in HotStuff (Yin et al., PODC 2019). Views are synchronized independently of
 * heights by the wish protocol of Bravo, Chockler and Gotsman ("Making Byzantine Consensus Live", DISC 2020).
 * The combination is our own, and differs from HotStuff as follows:
 *
 * - There are two voting phases, not three. A new leader justifies its proposal with a timeout certificate,
 *   and a view change takes O(n²) unsigned wishes.
 * - Heights are not pipelined. A block carries many payloads instead.
 * - The leader stays until the operations log finds that it censors a bank or is too slow.
 *
 * height.ts decides one block, view-synchronizer.ts picks the leader, block-sync.ts serves lagging replicas,
 * and checkpoints.ts decides what may be pruned. docs/explanation/replication-security.md has the argument.
 */

import { encode } from '../../../../crypto/encoding/encoding.js';
import { getOrInsert } from '../../../../data/maps.js';
import {
  decodeOrCode,
  type Engine,
  type EngineEffects,
  type EngineFactory,
  type EngineInput,
  type EngineOptions,
  type EngineStatus,
  expectOption,
  expectPayload,
  MAX_MESSAGE,
  throwCorruptLog,
  throwMisused,
} from '../engine/engine.js';
import { PeerProgress } from '../engine/peer-progress.js';
import {
  type CertifiedBlock,
  Chain,
  type DecidedBlock,
  isCertificateFor,
  lastIndexOf,
  MAX_BLOCK,
  sizeOf,
} from './block.js';
import { BlockSync } from './block-sync.js';
import { LinearCheckpoints } from './checkpoints.js';
import { LinearContext, type LinearKeys, type LinearSettings, votersOf } from './context.js';
import { LinearEvidencePool } from './evidence.js';
import { HeightConsensus } from './height.js';
import {
  type BlockProposal,
  type HeightMessage,
  heightRoundOf,
  type LinearMessage,
  type LinearRecord,
  type VerifiedCheckpoint,
} from './messages.js';
import { LEADER_TIMER, ViewSynchronizer } from './view-synchronizer.js';

/** The options of {@link linear}. */
export interface LinearOptions extends LinearKeys, Partial<LinearSettings> {
  /**
   * Returns this replica's 96-byte BLS signature over a 32-byte digest, such as
   * `(digest) => bls.sign(secretKey, digest)`.
   */
  readonly sign: (digest: Uint8Array) => Uint8Array;
}

/**
 * Creates the linear engine, which tolerates f Byzantine replicas out of 3f + 1. A block of payloads takes
 * 5(n − 1) messages, and its certificate is one aggregate BLS signature. Safety holds under any network;
 * liveness needs partial synchrony. A consortium must run only one log with this engine, because votes from
 * two would look like equivocation.
 * @throws `EngineError` `ENGINE_OPTION` unless the heartbeat is shorter than the timeout, and from `create`
 * for a wrong key
 */
export function linear(options: LinearOptions): EngineFactory {
  const {
    manifest,
    bls,
    sign,
    timeout = 5000,
    heartbeat = 1000,
    votes = 'leader',
    payloads = 32,
    kept = 1 << 20,
  } = options;
  const settings = { timeout, heartbeat, votes, payloads, kept };
  expectOption('heartbeat', heartbeat < timeout);
  const voters = votersOf(manifest);
  return {
    name: 'linear',
    create: (replica) => {
      // With the wrong key the replica would run, but none of its votes would count.
      expectOption(
        'sign',
        bls.verify(voters.keys[replica.index]!, voters.consortiumId, sign(voters.consortiumId)),
      );
      return new LinearEngine(
        new LinearContext(replica.index, voters, bls, sign, settings, replica.base),
        replica,
      );
    },
  };
}

export const HEARTBEAT_TIMER = 'linear/beat';

/**
 * One replica's linear engine. It decides one height after another, and connects consensus with views,
 * checkpoints and block sync.
 */
class LinearEngine implements Engine {
  readonly maxByzantine: number;
  readonly timeout: number;
  readonly #chain = new Chain();
  readonly #future = new FutureMessageBuffer();
  readonly #views: ViewSynchronizer;
  readonly #evidence: LinearEvidencePool;
  readonly #checkpoints: LinearCheckpoints;
  readonly #blockSync: BlockSync;
  readonly #peers: PeerProgress;
  readonly #accept: EngineOptions['accept'];
  #height: HeightConsensus;
  #committed: number;
  /** The leader's payloads for the next block. */
  #queue: Uint8Array[] = [];
  /** The index of the checkpoint whose state is being fetched, or null. */
  #fetching: number | null = null;
  /** The view and leader that were last reported to the operations log. */
  #announced: { readonly view: number; readonly leader: number | null } = { view: -1, leader: null };
  /** The desired view that was last broadcast. */
  #announcedWish = 0;
  #heartbeats = 0;
  /** Whether a round has begun since the last heartbeat. */
  #hasMoved = false;
  /** The proposal that was open at the last heartbeat. */
  #proposed: BlockProposal | undefined;

  /** @throws `EngineError` `ENGINE_LOG_CORRUPT` */
  constructor(
    private readonly context: LinearContext,
    { log, applied, accept }: EngineOptions,
  ) {
    this.maxByzantine = context.voters.faults;
    this.timeout = context.settings.timeout;
    this.#peers = new PeerProgress(this.maxByzantine);
    this.#accept = accept;
    this.#committed = applied;
    this.#views = new ViewSynchronizer(context);
    this.#evidence = new LinearEvidencePool(context);
    this.#checkpoints = new LinearCheckpoints(context, this.#chain);
    this.#blockSync = new BlockSync(context, this.#chain);
    this.#height = new HeightConsensus(context, this.#evidence, accept, undefined);
    for (const [entry, bytes] of log.entries()) {
      const record = decodeOrCode(context.codecs.record, bytes);
      const reason = typeof record === 'string' ? record : this.#restore(record);
      if (reason) throwCorruptLog(entry, reason);
    }
  }

  get status(): EngineStatus {
    const { self, settings } = this.context;
    const { leader } = this.#announced;
    const { first, proposal, abstains } = this.#height;
    const queue = this.#queue;
    return {
      role: leader === null ? 'electing' : leader === self ? 'leader' : 'follower',
      view: this.#views.view,
      leader,
      committed: this.#committed,
      reported: this.#peers.reported,
      stable: this.#checkpoints.index,
      last: Math.max(this.#committed, first - 1 + (proposal?.block.payloads.length ?? 0) + queue.length),
      accepts: leader === self && queue.length < settings.payloads && sizeOf(queue) < MAX_BLOCK,
      abstains,
    };
  }

  step(input: EngineInput): EngineEffects {
    this.#dispatch(input);
    const awaitsMore = input.type === 'propose' && input.more && this.status.accepts;
    if (!awaitsMore) while (this.#advance());
    this.#announce();
    if (input.type === 'start') this.#onHeartbeat();
    return this.context.outbox.take();
  }

  compact(): readonly Uint8Array[] {
    const { stable, index } = this.#checkpoints;
    const records: LinearRecord[] = [this.#views.record];
    if (this.context.abstainsThrough !== 0) {
      records.push({ type: 'abstains', through: this.context.abstainsThrough });
    }
    if (stable) records.push({ type: 'stable', checkpoint: stable });
    for (const [replica, proof] of this.#evidence.detector.proofs) {
      records.push({ type: 'proven', replica, proof });
    }
    for (const decided of this.#chain.after(index)) records.push({ type: 'decided', ...decided });
    records.push(...this.#height.log.records);
    return records.map((record) => encode(this.context.codecs.record, record));
  }

  /** Replays a write-ahead log record. Returns the reason why it cannot follow the earlier ones, or null. */
  #restore(record: LinearRecord): string | null {
    const height = this.#height;
    if (record.type === 'view') this.#views.restore(record);
    else if (record.type === 'abstains') this.context.abstainsThrough = record.through;
    else if (record.type === 'stable') this.#checkpoints.stable = record.checkpoint;
    else if (record.type === 'proven') this.#evidence.detector.adopt(record.replica, record.proof);
    else if (record.type === 'decided') {
      const block = record.block ?? height.log.block(record.certificate);
      if (!block || !isCertificateFor(record.certificate, block)) return 'a decision lacks its block';
      if (block.view > this.#views.view) return 'a decision is from a later view';
      this.#append({ block, certificate: record.certificate });
    } else {
      const at =
        record.type === 'proposal'
          ? record.height
          : (record.type === 'signed' ? record.statement : record.certificate).epoch;
      if (at !== height.number) return 'the record is not for the open height';
      if (record.type === 'locked' && !height.log.block(record.certificate)) return 'a lock lacks its block';
      height.restore(record);
    }
    return null;
  }

  #dispatch(input: EngineInput): void {
    const { context } = this;
    const { leader } = this.#views;
    switch (input.type) {
      case 'message': {
        const { from, bytes } = input;
        if (!context.others.includes(from)) throwMisused(input, 'the sender is not another replica');
        const message = bytes.length > MAX_MESSAGE ? 'too-long' : decodeOrCode(context.codecs.message, bytes);
        const refusal = typeof message === 'string' ? message : this.#onMessage(from, message, bytes.length);
        if (refusal) context.refuse(from, refusal);
        return;
      }
      case 'timer':
        if (input.id === HEARTBEAT_TIMER) this.#onHeartbeat();
        if (input.id !== LEADER_TIMER) return;
        if (leader !== context.self) {
          context.outbox.output({ type: 'suspected', replica: leader, reason: 'timeout' });
        }
        this.#views.wishNextView();
        return;
      case 'propose':
        expectPayload(input.payload);
        if (this.status.accepts) this.#queue.push(input.payload);
        return;
      case 'waiting':
        this.#views.onOldestChanged(input.operation !== null);
        return;
      case 'checkpoint':
        this.#checkpoints.onLocalCheckpoint(input.index, input.root, leader, input.final);
        return;
      case 'restored':
        if (input.checkpoint.index <= this.#committed) throwMisused(input, 'that state was not requested');
        this.#fetching = null;
        this.#committed = input.checkpoint.index;
        // The operations log hands back the checkpoint that `#onStable` verified.
        this.#checkpoints.stabilize(input.checkpoint as VerifiedCheckpoint);
        this.#sendStatus(this.#syncPeers, true);
        return;
      case 'unavailable':
        this.#fetching = null;
        return;
      case 'start':
        if (input.lost) this.#abstainThrough(null);
        return;
      case 'nonce-ordered':
        // Forgotten votes end at the height of the nonce's block. After a state transfer the open height may
        // still lie before that block, and then a later nonce ends the abstention.
        if (context.abstainsThrough === null && this.#height.first > input.index) {
          this.#abstainThrough(this.#height.number);
        }
        return;
    }
  }

  #abstainThrough(through: number | null): void {
    this.context.abstainsThrough = through;
    this.context.write({ type: 'abstains', through });
  }

  /** Handles a decoded message. Returns a refusal code, or null. */
  #onMessage(from: number, message: LinearMessage, size: number): string | null {
    if (this.context.allowances.isExhausted(from, 'forgeries')) return 'too-many-forgeries';
    switch (message.type) {
      case 'status':
        this.#peers.onReport(from, message.committed);
        this.#views.onWish(from, message.wish);
        if (message.abstains && from === this.#views.leader) this.#views.wishNextView();
        if (message.asks && message.view < this.#views.view) this.#sendStatus([from], false);
        this.#blockSync.serve(from, message, this.#checkpoints.stable);
        return null;
      case 'blocks':
        return this.#onBlocks(from, message.blocks);
      case 'checkpoint':
        this.#checkpoints.onVote(from, message, this.#views.leader);
        return null;
      case 'stable':
        return this.#onStable(from, message);
      case 'proof':
        if (!this.context.spendAllowance(from, 'verifications')) return null;
        return this.#evidence.onProof(message.proof) ? null : 'bad-proof';
      default:
        return this.#route({ from, message, size });
    }
  }

  #route(received: ReceivedMessage): string | null {
    const { from, message } = received;
    const open = this.#height;
    const { height, round } = heightRoundOf(message);
    const decides = message.type === 'certificate' && message.certificate.phase === 'commit';
    const ahead = height - open.number || (decides ? 0 : round - open.round);
    if (ahead < 0) return null;
    if (ahead > 0) return this.#future.add(received) ? null : 'too-early';
    const { decision } = open;
    const refusal = open.onMessage(from, message);
    if (!decision && open.decision && !open.log.block(open.decision)) this.#sendStatus(this.#syncPeers, true);
    return refusal;
  }

  #onBlocks(from: number, blocks: readonly CertifiedBlock[]): string | null {
    if (this.#fetching !== null) return null;
    const before = this.#committed;
    for (const { block, certificate } of blocks) {
      if (block.first > this.#committed + 1) break;
      if (lastIndexOf(block) <= this.#committed && certificate.epoch < this.#height.number) continue;
      if (certificate.phase !== 'commit' || !isCertificateFor(certificate, block)) return 'bad-block';
      if (!this.context.verify(certificate)) return 'bad-certificate';
      this.#decide({ block, certificate });
    }
    if (this.#committed > before) this.#sendStatus([from], true);
    return null;
  }

  #onStable(from: number, { checkpoint, gone }: LinearMessage<'stable'>): string | null {
    const isNeeded = gone && checkpoint.index > (this.#fetching ?? this.#committed);
    if (!isNeeded && !this.#checkpoints.hasUseFor(checkpoint)) return null;
    if (isNeeded && !this.context.spendAllowance(from, 'verifications')) return null;
    if (!this.#checkpoints.verify(checkpoint)) return 'bad-checkpoint';
    const sources =
      isNeeded &&
      this.#blockSync.onPruned(from, this.#committed, () => this.#sendStatus(this.context.others, true));
    if (sources) {
      this.#fetching = checkpoint.index;
      this.context.outbox.output({ type: 'behind', checkpoint, sources });
    } else this.#checkpoints.onCertified(checkpoint);
    return null;
  }

  /** Makes all possible progress at the open height. Returns whether the height was decided. */
  #advance(): boolean {
    const height = this.#height;
    const views = this.#views;
    if (this.#evidence.detector.isProven(views.leader)) views.wishNextView();
    if (views.view !== this.#announced.view) this.#queue = [];
    if (height.base + height.round < views.view) {
      this.#hasMoved = true;
      height.enter(views.view);
      for (const received of this.#future.take()) {
        const refusal = this.#route(received);
        if (refusal) this.context.refuse(received.from, refusal);
      }
    }
    if (this.#fetching !== null) return false;
    this.#deliver();
    if (!this.#checkpoints.isFull) height.advance(this.#queue);
    const certificate = height.decision;
    const block = certificate && height.log.block(certificate);
    if (!block) return false;
    this.#decide({ block, certificate });
    return true;
  }

  #decide(decided: DecidedBlock): void {
    const { block, certificate } = decided;
    if (this.#height.hasForgotten(certificate)) {
      this.context.outbox.output({
        type: 'rolled-back',
        evidence: `the certificate of block ${certificate.epoch} holds a vote of this replica that its log does not show`,
      });
    }
    this.#views.catchUpTo(block.view);
    this.context.write({
      type: 'decided',
      certificate,
      block: this.#height.log.block(certificate) ? null : block,
    });
    this.#append(decided);
    this.#deliver();
  }

  #append(decided: DecidedBlock): void {
    if (!this.#chain.at(decided.block.first)) this.#chain.add(decided);
    if (decided.certificate.epoch >= this.#height.number) {
      this.#height = new HeightConsensus(this.context, this.#evidence, this.#accept, decided);
    }
  }

  #deliver(): void {
    for (;;) {
      const block = this.#chain.at(this.#committed + 1)?.block;
      if (!block) return;
      for (const payload of block.payloads.slice(this.#committed + 1 - block.first)) {
        this.context.outbox.output({ type: 'committed', index: ++this.#committed, payload });
      }
    }
  }

  /**
   * Broadcasts this replica's desired view if it has risen, and reports a new leader to the operations log.
   * The leader is reported only once it is known to be in its view, because until then it would drop
   * forwarded batches.
   */
  #announce(): void {
    const { self, others, outbox } = this.context;
    const { view, wish, leader } = this.#views;
    const { base, proposal, abstains } = this.#height;
    if (wish > this.#announcedWish) this.#sendStatus(others, false);
    this.#announcedWish = wish;
    // The old leader may have sent its last decision to only some replicas, and timeouts can be aggregated
    // only within one height.
    if (view > this.#announced.view && base < view) {
      this.#sendStatus(leader === self ? others : [leader], true);
    }
    this.#views.updateTimer(base, this.#fetching !== null);
    const isKnown = leader === self ? !abstains : base === view || proposal !== undefined;
    if (view === this.#announced.view && (this.#announced.leader !== null || !isKnown)) return;
    this.#announced = { view, leader: isKnown ? leader : null };
    outbox.output({ type: 'leader', ...this.#announced });
  }

  #onHeartbeat(): void {
    const { others, outbox, settings } = this.context;
    const { view, wish } = this.#views;
    const { proposal, round, abstains } = this.#height;
    outbox.timer(HEARTBEAT_TIMER, settings.heartbeat);
    this.#heartbeats++;
    this.context.allowances.renew();
    this.context.backoff.tick();
    const syncPeers = this.#syncPeers;
    this.#sendStatus(syncPeers, !this.#hasMoved || this.#heartbeats === 1);
    if (wish > view || round > 0 || abstains) {
      this.#sendStatus(
        others.filter((each) => !syncPeers.includes(each)),
        false,
      );
    }
    if (!this.#hasMoved && proposal === this.#proposed) this.#height.resend();
    this.#hasMoved = false;
    this.#proposed = proposal;
    this.#checkpoints.onHeartbeat();
    this.#blockSync.onHeartbeat(this.#committed);
  }

  /**
   * The peers that get this heartbeat's status: the leader and one other in rotation, so that a leader cannot
   * isolate a replica.
   */
  get #syncPeers(): number[] {
    const { self, others } = this.context;
    return [...new Set([this.#views.leader, others[(self + this.#heartbeats) % others.length] ?? self])];
  }

  #sendStatus(to: readonly number[], asks: boolean): void {
    const { view, wish } = this.#views;
    const { number: height, abstains } = this.#height;
    const committed = this.#fetching ?? this.#committed;
    const stable = this.#checkpoints.index;
    this.context.send(to, { type: 'status', view, wish, height, committed, stable, asks, abstains });
  }
}

/** The most future messages that are buffered per peer. */
export const MAX_BUFFERED = 16;

/** A decoded message with its sender and its encoded length in bytes. */
interface ReceivedMessage {
  readonly from: number;
  readonly message: HeightMessage;
  readonly size: number;
}

/**
 * Buffers messages for a later height or round. It keeps each sender's most recent messages; the sender
 * retransmits any that are dropped.
 */
class FutureMessageBuffer {
  readonly #held = new Map<number, ReceivedMessage[]>();

  /** Adds a message. Returns false if an older one had to be dropped. */
  add(received: ReceivedMessage): boolean {
    const held = getOrInsert(this.#held, received.from, () => []);
    const count = held.push(received);
    while (held.length > MAX_BUFFERED || held.reduce((sum, { size }) => sum + size, 0) > MAX_MESSAGE) {
      held.shift();
    }
    return held.length === count;
  }

  /** Removes and returns all buffered messages. */
  take(): ReceivedMessage[] {
    const all = [...this.#held.values()].flat();
    this.#held.clear();
    return all;
  }
}
