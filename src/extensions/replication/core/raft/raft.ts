/**
 * Raft: Ongaro, "Consensus: Bridging Theory and Practice" (PhD thesis, 2014), with the behavior of etcd's
 * implementation: pre-vote, quorum checks, probing, an in-flight window and snapshots.
 * This engine departs from them as follows:
 *
 * - A snapshot message names only a checkpoint. The operations log fetches its state from any replica.
 * - A follower that needs a snapshot is probed again after each election timeout, because no transport
 *   reports a lost one.
 * - A follower logs a snapshot before it requests the state, because the store and the log are not written
 *   atomically.
 * - A replica that kept its log but lost its state asks the leader for a checkpoint, or all replicas if there
 *   is no leader. It neither leads nor executes until it has the state.
 * - A replica that lost its log rejoins under the same index: it follows like a learner until a nonce of its
 *   own is committed without it. See "Why rejoining is safe" in docs/explanation/replication-security.md.
 * - Read leases, learners and membership changes are left out.
 */

import { decode, encode } from '../../../../crypto/encoding/encoding.js';
import { refusalOf } from '../../../../errors/error.js';
import {
  type Engine,
  type EngineEffects,
  type EngineFactory,
  type EngineInput,
  type EngineOptions,
  type EngineOutput,
  type EngineStatus,
  expectOption,
  expectPayload,
  LoggingOutbox,
  peersOf,
  throwCorruptLog,
  throwMisused,
} from '../engine/engine.js';
import { EntryDelivery } from './delivery.js';
import { RaftLeader } from './leader.js';
import type { RaftLog, RaftPosition } from './log.js';
import { messageCodec, type RaftMessage } from './messages.js';
import type { FollowerProgress } from './progress.js';
import { RaftWal } from './wal.js';

/** The default settings. The timeouts suit a wide-area network. */
const DEFAULTS = {
  /** The election timeout in milliseconds. Each actual wait is drawn between this and twice this. */
  election: 5000,
  /** The milliseconds between heartbeats, well below `election`. */
  heartbeat: 2000,
  /**
   * Whether a replica runs a pre-vote before it raises its term, so that a rejoining replica does not disrupt
   * the others.
   */
  preVote: true,
  /**
   * Whether a leader steps down without a responsive majority, and followers that have recently heard from
   * their leader refuse to vote for another.
   */
  checkQuorum: true,
  /** The most unacknowledged append messages to one follower. */
  inflight: 256,
  /** The approximate bytes of payload in one message. A single entry may be longer. */
  message: 1 << 20,
  /** The most uncommitted entries that a leader may have. */
  uncommitted: 256,
  /** The bytes of entries before the last checkpoint that are kept for slightly lagging followers. */
  kept: 1 << 20,
};

/**
 * Creates a Raft engine, which tolerates f crashed replicas out of 2f + 1, but no Byzantine ones.
 * @throws `EngineError` `ENGINE_OPTION` unless the heartbeat is shorter than the election timeout
 */
export function raft(settings: Partial<RaftSettings> = {}): EngineFactory {
  const all = { ...DEFAULTS, ...settings };
  expectOption('heartbeat', all.heartbeat < all.election);
  return { name: 'raft', create: (options) => new RaftEngine(options, all) };
}

/** The settings of Raft. They must be the same at all replicas. */
export type RaftSettings = Readonly<typeof DEFAULTS>;

const ELECTION_TIMER = 'election';
const HEARTBEAT_TIMER = 'heartbeat';
const ROLES = {
  leader: 'leader',
  follower: 'follower',
  candidate: 'electing',
  'pre-candidate': 'electing',
} as const;

/**
 * One Raft replica. It is safe under any message loss, delay, duplication or crash, as long as logs survive.
 * It makes progress while a majority is up and can communicate within an election timeout.
 */
export class RaftEngine implements Engine {
  readonly maxByzantine = 0;
  readonly #outbox = new LoggingOutbox<EngineOutput>();
  readonly #wal: RaftWal;
  readonly #delivery: EntryDelivery;
  #role: keyof typeof ROLES = 'follower';
  #leader: number | null = null;
  #leadership: RaftLeader | null = null;
  /** The answers to this replica's current election or pre-vote. */
  readonly #votes = new Map<number, boolean>();
  /** Whether the leader was heard from within the last election timeout. */
  #inLease = false;
  /** The term and leader that were last reported to the operations log. */
  #announced = '';
  /** The highest commit index that a leader has reported. */
  #reported = 0;

  constructor(
    private readonly options: EngineOptions,
    private readonly settings: RaftSettings,
  ) {
    this.#wal = new RaftWal(
      options.log,
      (record, mustSync) => this.#outbox.persist(record, mustSync),
      options.base,
    );
    this.#delivery = new EntryDelivery(options.applied, this.#wal, this.#outbox);
    // If the store is ahead of the log, entries that others rely on were lost, and perhaps a vote.
    if (options.applied > this.#wal.log.last.index) {
      throwCorruptLog(options.log.length, 'the log ends before the last executed entry');
    }
  }

  get timeout(): number {
    return this.settings.election;
  }

  get status(): EngineStatus {
    const { log, term, checkpoint, abstains } = this.#wal;
    const { committed } = this.#delivery;
    const room = log.last.index - committed < this.settings.uncommitted;
    return {
      role: ROLES[this.#role],
      view: term,
      leader: this.#leader,
      committed,
      reported: this.#reported,
      stable: checkpoint?.last.index ?? this.#wal.base,
      last: log.last.index,
      accepts: room && this.#leadership !== null,
      abstains,
    };
  }

  /** Returns a follower's replication progress, or null if this replica does not lead. */
  progress(
    replica: number,
  ): Pick<FollowerProgress, 'state' | 'match' | 'next' | 'isPaused' | 'isFull'> | null {
    return this.#leadership?.progress(replica) ?? null;
  }

  compact(): readonly Uint8Array[] {
    return this.#wal.compact();
  }

  step(input: EngineInput): EngineEffects {
    this.#dispatch(input);
    this.#delivery.deliver();
    const view = this.#wal.term;
    const leader = this.#leader;
    if (this.#announced !== `${view}/${leader}`) this.#outbox.output({ type: 'leader', view, leader });
    this.#announced = `${view}/${leader}`;
    return this.#outbox.take();
  }

  #dispatch(input: EngineInput): void {
    const { term, abstains } = this.#wal;
    switch (input.type) {
      case 'start':
        if (input.lost) this.#wal.setAbstains(true);
        this.#becomeFollower(term, null);
        return;
      case 'message':
        this.#onMessage(input.from, input.bytes);
        return;
      case 'timer':
        if (input.id === ELECTION_TIMER) this.#electionTimeout();
        else if (this.#leadership) this.#heartbeat(this.#leadership);
        return;
      case 'propose':
        this.#propose(input.payload);
        return;
      case 'checkpoint':
        this.#delivery.save(input.index, input.root, this.settings.kept);
        return;
      case 'restored':
        if (!this.#delivery.restored(input.checkpoint)) throwMisused(input, 'that state was not requested');
        if (this.#leader !== null) {
          this.#send(this.#leader, { type: 'appended', term, abstains, index: input.checkpoint.index });
        }
        return;
      case 'unavailable':
        this.#delivery.abortFetch();
        return;
      case 'nonce-ordered':
        this.#wal.setAbstains(false);
        return;
      case 'waiting': // Raft assumes an honest leader, so it does not watch for censorship.
    }
  }

  #propose(payload: Uint8Array): void {
    expectPayload(payload);
    if (!this.status.accepts) return;
    this.#append(payload);
    this.#outbox.output({ type: 'phase', index: this.#wal.log.last.index, phase: 'proposed' });
    this.#leadership!.broadcast();
  }

  /**
   * Appends an entry as leader. A lone replica commits it at once, which is safe because `persist` is durable
   * before any output is handled.
   */
  #append(payload: Uint8Array): void {
    const { log, term } = this.#wal;
    this.#wal.append(log.last.index, [{ term, payload }]);
    this.#leadership!.commit();
  }

  #heartbeat(leadership: RaftLeader): void {
    leadership.heartbeat();
    this.#outbox.timer(HEARTBEAT_TIMER, this.settings.heartbeat);
  }

  /**
   * Handles the election timer. A leader checks that a majority still responds. Any other replica first stops
   * regarding its leader as alive, and campaigns after a further random wait.
   */
  #electionTimeout(): void {
    const { election, checkQuorum } = this.settings;
    if (this.#leadership) {
      const hasQuorum = this.#leadership.hasQuorum();
      this.#outbox.timer(ELECTION_TIMER, election);
      if (checkQuorum && !hasQuorum) this.#becomeFollower(this.#wal.term, null);
    } else if (this.#inLease) {
      this.#inLease = false;
      this.#outbox.timer(ELECTION_TIMER, Math.floor(this.options.random() * election));
    } else this.#campaign(this.settings.preVote ? 'pre-candidate' : 'candidate');
  }

  #resetElectionTimer(): void {
    this.#inLease = true;
    this.#outbox.timer(ELECTION_TIMER, this.settings.election);
  }

  /** Becomes a follower in `term`. `leader` is null if not yet known. */
  #becomeFollower(term: number, leader: number | null): void {
    if (term > this.#wal.term) this.#wal.setHardState(term, null);
    if (this.#leadership) this.#outbox.timer(HEARTBEAT_TIMER, null);
    this.#role = 'follower';
    this.#leader = leader;
    this.#leadership = null;
    this.#resetElectionTimer();
  }

  /** Starts a pre-vote for the next term, or a real election. */
  #campaign(role: 'pre-candidate' | 'candidate'): void {
    this.#resetElectionTimer();
    const { isBehind, hasLostState } = this.#delivery;
    // This replica may have the only log that can win an election, so it must not wait for a leader.
    if (hasLostState && !isBehind) this.#sendAll({ type: 'state-wanted', term: this.#wal.term });
    if (this.#leadership || isBehind || hasLostState || this.#wal.abstains) return;
    const { index } = this.options;
    if (role === 'candidate') this.#wal.setHardState(this.#wal.term + 1, index);
    this.#role = role;
    this.#leader = null;
    this.#votes.clear();
    const { term, log } = this.#wal;
    if (role === 'candidate') this.#sendAll({ type: 'vote', term, last: log.last });
    else this.#sendAll({ type: 'pre-vote', term: term + 1, last: log.last });
    this.#countVote(index, true);
  }

  #countVote(from: number, granted: boolean): void {
    if (!this.#votes.has(from)) this.#votes.set(from, granted);
    const half = this.options.replicas / 2;
    const votes = [...this.#votes.values()].filter((vote) => vote).length;
    if (votes > half && this.#role === 'pre-candidate') this.#campaign('candidate');
    else if (votes > half) this.#becomeLeader();
    else if (this.#votes.size - votes >= half) this.#becomeFollower(this.#wal.term, null);
  }

  /**
   * Becomes leader and appends an empty entry. Entries of earlier terms must not be committed by counting
   * their replicas, but committing this entry commits them too.
   */
  #becomeLeader(): void {
    const options = { ...this.options, ...this.settings };
    this.#leadership = new RaftLeader(options, this.#wal, this.#delivery, (to, sent) => this.#send(to, sent));
    this.#role = 'leader';
    this.#leader = options.index;
    this.#append(new Uint8Array(0));
    this.#leadership.broadcast();
    this.#outbox.timer(HEARTBEAT_TIMER, this.settings.heartbeat);
    this.#resetElectionTimer();
  }

  #onMessage(from: number, bytes: Uint8Array): void {
    const { index, replicas } = this.options;
    if (from === index || !Number.isSafeInteger(from) || from < 0 || from >= replicas) return;
    const refusal = refusalOf(() => this.#receive(from, decode(messageCodec, bytes)));
    if (refusal) this.#outbox.output({ type: 'refused', from, code: refusal.code });
  }

  #receive(from: number, message: RaftMessage): void {
    const { term } = this.#wal;
    if (message.term < term) {
      this.#onStaleTerm(from, message);
      return;
    }
    if (message.term > term && !this.#onHigherTerm(from, message)) return;
    switch (message.type) {
      case 'pre-vote':
      case 'vote':
        this.#onVoteRequest(from, message);
        return;
      case 'pre-vote-answer':
      case 'vote-answer':
        if (this.#role === (message.type === 'vote-answer' ? 'candidate' : 'pre-candidate')) {
          this.#countVote(from, message.granted);
        }
        return;
      case 'append':
      case 'heartbeat':
      case 'snapshot':
        this.#onLeaderMessage(from, message);
        return;
      case 'appended':
        this.#leadership?.onAppended(from, message.index, message.abstains);
        return;
      case 'rejected':
        this.#leadership?.onRejected(from, message.index, message.hint, message.abstains);
        return;
      case 'heartbeat-answer':
        this.#leadership?.onHeartbeatAnswer(from, message.abstains);
        return;
      case 'state-wanted':
        this.#onStateWanted(from);
        return;
      case 'state-offered':
        // The log holds every entry after such a checkpoint, so resuming from it drops nothing.
        if (this.#delivery.hasLostState && this.#wal.log.has(message.last)) {
          this.#delivery.fetch(message, [from]);
        }
    }
  }

  #onStateWanted(from: number): void {
    const { checkpoint, term } = this.#wal;
    if (this.#leadership) this.#leadership.sendCheckpoint(from);
    else if (checkpoint && !this.#delivery.hasLostState) {
      this.#send(from, { type: 'state-offered', term, ...checkpoint });
    }
  }

  /**
   * Answers a message from an older term. A stale leader or pre-candidate must learn the current term, or it
   * would never rejoin.
   */
  #onStaleTerm(from: number, { type }: RaftMessage): void {
    const { term, abstains } = this.#wal;
    const { preVote, checkQuorum } = this.settings;
    if ((type === 'append' || type === 'heartbeat') && (preVote || checkQuorum)) {
      this.#send(from, { type: 'heartbeat-answer', term, abstains });
    } else if (type === 'pre-vote') this.#send(from, { type: 'pre-vote-answer', term, granted: false });
    else if (type === 'state-wanted' && !this.#leadership) this.#onStateWanted(from);
  }

  /**
   * Adopts a message's higher term, unless it is a pre-vote or a disruptive vote request. Returns whether to
   * handle the message.
   */
  #onHigherTerm(from: number, message: RaftMessage): boolean {
    const { type, term } = message;
    const asksForVote = type === 'pre-vote' || type === 'vote';
    // A partitioned replica campaigns repeatedly, so a replica with a live leader ignores vote requests.
    if (asksForVote && this.settings.checkQuorum && this.#leader !== null && this.#inLease) return false;
    if (type === 'pre-vote' || (type === 'pre-vote-answer' && message.granted)) return true;
    const fromLeader = type === 'append' || type === 'heartbeat' || type === 'snapshot';
    this.#becomeFollower(term, fromLeader ? from : null);
    return true;
  }

  #onVoteRequest(
    from: number,
    { type, term, last }: Extract<RaftMessage, { readonly type: 'pre-vote' | 'vote' }>,
  ): void {
    const { log, vote } = this.#wal;
    const free = vote === from || (vote === null && this.#leader === null) || term > this.#wal.term;
    const own = log.last;
    // The election restriction: a candidate that lacks an entry held by a majority cannot win.
    const upToDate = last.term > own.term || (last.term === own.term && last.index >= own.index);
    const granted = free && upToDate && !this.#wal.abstains;
    if (type === 'pre-vote') {
      this.#send(from, { type: 'pre-vote-answer', term: granted ? term : this.#wal.term, granted });
      return;
    }
    if (granted) {
      this.#wal.setHardState(term, from);
      this.#resetElectionTimer();
    }
    this.#send(from, { type: 'vote-answer', term, granted });
  }

  #onLeaderMessage(from: number, message: LeaderMessage): void {
    // A term has one leader, and it is this replica. The sender is Byzantine, or some replica has lost its
    // vote.
    if (this.#leadership) {
      this.#outbox.output({ type: 'suspected', replica: from, reason: 'second-leader' });
      return;
    }
    this.#becomeFollower(this.#wal.term, from);
    const reported = message.type === 'snapshot' ? message.last.index : message.commit;
    this.#reported = Math.max(this.#reported, reported);
    if (message.type === 'heartbeat' && !this.#wal.abstains && !holds(this.#wal.log, message.match)) {
      const evidence = `the leader has this replica's acknowledgement of entry ${message.match.index}, which its log does not hold`;
      this.#outbox.output({ type: 'rolled-back', evidence });
      return;
    }
    const answer = handleLeaderMessage(from, message, this.#wal, this.#delivery);
    if (answer) this.#send(from, answer);
    if (message.type === 'heartbeat' && this.#delivery.hasLostState && !this.#delivery.isBehind) {
      this.#send(from, { type: 'state-wanted', term: this.#wal.term });
    }
  }

  #sendAll(message: RaftMessage): void {
    for (const to of peersOf(this.options)) this.#send(to, message);
  }

  #send(to: number, message: RaftMessage): void {
    this.#outbox.send(to, encode(messageCodec, message));
  }
}

/** A message from the leader of a term to its followers. */
type LeaderMessage = Extract<RaftMessage, { readonly type: 'append' | 'heartbeat' | 'snapshot' }>;

/**
 * Returns whether the log still holds an entry that it acknowledged, or a checkpoint after it. Term 0 is
 * unknown.
 */
function holds(log: RaftLog, { index, term }: RaftPosition): boolean {
  return index <= log.start.index || (term === 0 ? index <= log.last.index : log.term(index) === term);
}

/**
 * Handles a message from the current term's leader, as a follower.
 * @param from the leader
 * @returns the response, or null if there is none yet
 */
function handleLeaderMessage(
  from: number,
  message: LeaderMessage,
  wal: RaftWal,
  delivery: EntryDelivery,
): RaftMessage | null {
  const { term, log, abstains } = wal;
  const appended = (index: number): RaftMessage => ({ type: 'appended', term, abstains, index });
  const rejected = (entry: RaftPosition): RaftMessage => {
    const hint = log.lastOfTerm(entry.index, entry.term);
    return { type: 'rejected', term, abstains, index: entry.index, hint };
  };
  switch (message.type) {
    case 'heartbeat':
      if (!holds(log, message.match)) return rejected(message.match);
      delivery.commit(message.commit);
      return { type: 'heartbeat-answer', term, abstains };
    case 'snapshot':
      // Resuming from before its own log would drop entries that this replica has acknowledged, so it waits
      // for a later checkpoint.
      if (delivery.hasLostState && message.last.index < log.start.index) return null;
      if (delivery.hasLostState || (message.last.index > delivery.committed && !log.has(message.last))) {
        delivery.fetch(message, [from]);
        return null;
      }
      delivery.commit(message.last.index);
      return appended(delivery.committed);
    case 'append': {
      const { previous, entries, commit } = message;
      if (previous.index < delivery.committed) return appended(delivery.committed);
      if (!log.has(previous)) return rejected(previous);
      // Matching entries stay, so that a delayed message cannot truncate what a later one appended.
      const conflict = entries.findIndex((entry, i) => log.term(previous.index + 1 + i) !== entry.term);
      if (conflict >= 0) wal.append(previous.index + conflict, entries.slice(conflict));
      const last = previous.index + entries.length;
      delivery.commit(Math.min(commit, last));
      return appended(last);
    }
  }
}
