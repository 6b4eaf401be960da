import { decode, encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import { Outbox } from '../../protocol/wire/outbox.js';
import type {
  Engine,
  EngineEffects,
  EngineError,
  EngineInput,
  EngineOptions,
  EngineOutput,
  EngineStatus,
} from '../engine/engine.js';
import { expectPayload } from '../engine/misuse.js';
import { EntryDelivery } from './delivery.js';
import { handleLeaderMessage, type LeaderMessage } from './follower.js';
import { RaftLeader } from './leader.js';
import { messageCodec, type RaftMessage } from './messages.js';
import type { FollowerProgress } from './progress.js';
import { RaftWal } from './wal.js';

/** Settings of Raft, the same at all replicas. */
export interface RaftSettings {
  /** Milliseconds without a leader after which a replica stands for election, and up to twice as many: drawn each time. */
  readonly election: number;
  /** Milliseconds between heartbeats: well below `election`. */
  readonly heartbeat: number;
  /** Whether a replica asks if it would be elected before it raises its term: so one that comes back disturbs nobody. */
  readonly preVote: boolean;
  /** Whether a leader that hears no quorum steps down, and who hears a leader helps nobody to replace it. */
  readonly checkQuorum: boolean;
  /** Messages with entries that may be under way to one follower. */
  readonly inflight: number;
  /** Bytes of payload in one message, about; one entry may be longer. */
  readonly message: number;
  /** Entries that a leader may have proposed and not committed. */
  readonly uncommitted: number;
  /** Bytes of entries before the last checkpoint that are kept, for followers that are a little behind. */
  readonly kept: number;
}

const ELECTION_TIMER = 'election';
const HEARTBEAT_TIMER = 'heartbeat';
const ROLES = {
  leader: 'leader',
  follower: 'follower',
  candidate: 'electing',
  'pre-candidate': 'electing',
} as const;

/**
 * One replica of Raft (Ongaro, "Consensus: Bridging Theory and Practice", 2014), for replicas that crash and do not lie.
 *
 * Safe whatever is lost, late, repeated or out of order, and whoever crashes, as long as logs are kept. Makes progress while a majority
 * runs and can talk within an election timeout. The set of replicas is fixed.
 */
export class RaftEngine implements Engine {
  readonly maxByzantine = 0;
  readonly #outbox = new Outbox<EngineOutput>();
  readonly #wal: RaftWal;
  readonly #delivery: EntryDelivery;
  #role: keyof typeof ROLES = 'follower';
  #leader: number | null = null;
  #leadership: RaftLeader | null = null;
  /** Who answered this candidate, and whether with a vote. */
  readonly #votes = new Map<number, boolean>();
  /** Whether less than an election timeout has passed since the leader was heard. */
  #inLease = false;
  /** Term and leader as they were told last. */
  #announced = '';
  #started = false;

  constructor(
    private readonly options: EngineOptions,
    private readonly settings: RaftSettings,
  ) {
    this.#wal = new RaftWal(options.log, this.#outbox);
    this.#delivery = new EntryDelivery(options.applied, this.#wal, this.#outbox);
    // The store has what the log has not: entries were lost that others count on, and perhaps a vote.
    if (options.applied > this.#wal.log.last.index)
      refuse({
        code: 'ENGINE_LOG_CORRUPT',
        entry: options.log.length,
        reason: 'it ends before what was executed',
      });
  }

  get status(): EngineStatus {
    const { log, term, checkpoint } = this.#wal;
    const { committed } = this.#delivery;
    const room = log.last.index - committed < this.settings.uncommitted;
    return {
      role: ROLES[this.#role],
      view: term,
      leader: this.#leader,
      committed,
      stable: checkpoint?.last.index ?? 0,
      last: log.last.index,
      accepts: room && this.#leadership?.transferee === null,
    };
  }

  /** What a leader knows of a follower's log; null for who does not lead. */
  progress(
    replica: number,
  ): Pick<FollowerProgress, 'state' | 'match' | 'next' | 'isPaused' | 'isFull'> | null {
    return this.#leadership?.progress(replica) ?? null;
  }

  compact(): readonly Uint8Array[] {
    return this.#wal.compact();
  }

  step(input: EngineInput): EngineEffects {
    if (this.#started === (input.type === 'start'))
      refuse({
        code: 'ENGINE_MISUSED',
        input: input.type,
        reason: this.#started ? 'started before' : 'not started',
      });
    this.#dispatch(input);
    this.#delivery.deliver();
    const [view, leader] = [this.#wal.term, this.#leader];
    if (this.#announced !== `${view}/${leader}`) this.#outbox.output({ type: 'leader', view, leader });
    this.#announced = `${view}/${leader}`;
    return this.#outbox.take();
  }

  #dispatch(input: EngineInput): void {
    switch (input.type) {
      case 'start':
        this.#started = true;
        this.#becomeFollower(this.#wal.term, null);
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
        if (!this.#delivery.restored(input.checkpoint))
          refuse({ code: 'ENGINE_MISUSED', input: 'restored', reason: 'this checkpoint was not asked for' });
        if (this.#leader !== null)
          this.#send(this.#leader, {
            type: 'appended',
            term: this.#wal.term,
            index: input.checkpoint.index,
          });
        return;
      case 'unavailable':
        this.#delivery.abortFetch();
        return;
      case 'transfer':
        this.#transfer(input.to);
        return;
      case 'waiting': // A leader that is heard from does not lie: nobody needs to suspect it.
    }
  }

  #propose(payload: Uint8Array): void {
    expectPayload(payload);
    if (!this.status.accepts) return;
    this.#append(payload);
    this.#outbox.output({ type: 'phase', index: this.#wal.log.last.index, phase: 'proposed' });
    this.#leadership!.broadcast();
  }

  /** An entry of this leader's own. One that is alone has committed it at once: what it persists is durable before it is told. */
  #append(payload: Uint8Array): void {
    const { log, term } = this.#wal;
    this.#wal.append(log.last.index, [{ term, payload }]);
    this.#leadership!.commit();
  }

  /** To this replica itself: it keeps what it was about to give away. */
  #transfer(to: number): void {
    const { index, replicas } = this.options;
    const leadership = this.#leadership;
    if (!leadership || !Number.isSafeInteger(to) || to < 0 || to >= replicas || to === leadership.transferee)
      return;
    leadership.transferee = null;
    if (to === index) return;
    leadership.transfer(to);
    this.#outbox.timer(ELECTION_TIMER, this.settings.election);
  }

  #heartbeat(leadership: RaftLeader): void {
    leadership.heartbeat();
    this.#outbox.timer(HEARTBEAT_TIMER, this.settings.heartbeat);
  }

  /** At a leader: an election timeout has passed. At others one since the leader was heard, and then a part of another. */
  #electionTimeout(): void {
    const { election, checkQuorum } = this.settings;
    if (this.#leadership) {
      const hasQuorum = this.#leadership.hasQuorum();
      this.#leadership.transferee = null;
      this.#outbox.timer(ELECTION_TIMER, election);
      if (checkQuorum && !hasQuorum) this.#becomeFollower(this.#wal.term, null);
    } else if (this.#inLease) {
      this.#inLease = false;
      this.#outbox.timer(ELECTION_TIMER, Math.floor(this.options.random() * election));
    } else this.#campaign(this.settings.preVote ? 'pre-candidate' : 'candidate', false);
  }

  #resetElectionTimer(): void {
    this.#inLease = true;
    this.#outbox.timer(ELECTION_TIMER, this.settings.election);
  }

  /** Follows a leader in a term, or waits for one. */
  #becomeFollower(term: number, leader: number | null): void {
    if (term > this.#wal.term) this.#wal.setHardState(term, null);
    if (this.#leadership) this.#outbox.timer(HEARTBEAT_TIMER, null);
    [this.#role, this.#leader, this.#leadership] = ['follower', leader, null];
    this.#resetElectionTimer();
  }

  /** Asks for votes: for those in the next term without entering it, or in earnest. */
  #campaign(role: 'pre-candidate' | 'candidate', transferred: boolean): void {
    this.#resetElectionTimer();
    const { isBehind, hasLostState } = this.#delivery;
    if (this.#leadership || isBehind || hasLostState) return;
    const { index } = this.options;
    if (role === 'candidate') this.#wal.setHardState(this.#wal.term + 1, index);
    [this.#role, this.#leader] = [role, null];
    this.#votes.clear();
    const { term, log } = this.#wal;
    if (role === 'candidate') this.#sendAll({ type: 'vote', term, last: log.last, transferred });
    else this.#sendAll({ type: 'pre-vote', term: term + 1, last: log.last });
    this.#countVote(index, true);
  }

  #countVote(from: number, granted: boolean): void {
    if (!this.#votes.has(from)) this.#votes.set(from, granted);
    const half = this.options.replicas / 2;
    const votes = [...this.#votes.values()].filter((vote) => vote).length;
    if (votes > half && this.#role === 'pre-candidate') this.#campaign('candidate', false);
    else if (votes > half) this.#becomeLeader();
    else if (this.#votes.size - votes >= half) this.#becomeFollower(this.#wal.term, null);
  }

  /** The empty entry lets it commit at once what earlier leaders left, which it may not count by itself. */
  #becomeLeader(): void {
    const self = this;
    const { index, replicas } = this.options;
    this.#leadership = new RaftLeader({
      index,
      replicas,
      inflight: this.settings.inflight,
      message: this.settings.message,
      get term() {
        return self.#wal.term;
      },
      get log() {
        return self.#wal.log;
      },
      get checkpoint() {
        return self.#wal.checkpoint;
      },
      get committed() {
        return self.#delivery.committed;
      },
      commit: (to) => this.#delivery.commit(to),
      send: (to, message) => this.#send(to, message),
    });
    [this.#role, this.#leader] = ['leader', index];
    this.#append(new Uint8Array(0));
    this.#leadership.broadcast();
    this.#outbox.timer(HEARTBEAT_TIMER, this.settings.heartbeat);
    this.#resetElectionTimer();
  }

  #onMessage(from: number, bytes: Uint8Array): void {
    const { index, replicas } = this.options;
    if (from === index || !Number.isSafeInteger(from) || from < 0 || from >= replicas) return;
    try {
      this.#receive(from, decode(messageCodec, bytes));
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      this.#outbox.output({ type: 'refused', from, code: error.code });
    }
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
        if (this.#role === (message.type === 'vote-answer' ? 'candidate' : 'pre-candidate'))
          this.#countVote(from, message.granted);
        return;
      case 'append':
      case 'heartbeat':
      case 'snapshot':
        this.#onLeaderMessage(from, message);
        return;
      case 'appended':
        this.#leadership?.onAppended(from, message.index);
        return;
      case 'rejected':
        this.#leadership?.onRejected(from, message.index, message.hint);
        return;
      case 'heartbeat-answer':
        this.#leadership?.onHeartbeatAnswer(from);
        return;
      case 'state-wanted':
        this.#leadership?.sendCheckpoint(from);
        return;
      case 'timeout-now':
        if (this.#role === 'follower') this.#campaign('candidate', true);
    }
  }

  /** Somebody is behind. If it leads, or waits for pre-votes, it has to learn the term, or it would never join the others. */
  #onStaleTerm(from: number, { type }: RaftMessage): void {
    const { term } = this.#wal;
    const { preVote, checkQuorum } = this.settings;
    if ((type === 'append' || type === 'heartbeat') && (preVote || checkQuorum))
      this.#send(from, { type: 'heartbeat-answer', term });
    else if (type === 'pre-vote') this.#send(from, { type: 'pre-vote-answer', term, granted: false });
  }

  /** Comes to a later term, unless the message is no reason to. Whether it is to be handled. */
  #onHigherTerm(from: number, message: RaftMessage): boolean {
    const { type, term } = message;
    const asksForVote = type === 'pre-vote' || type === 'vote';
    const transferred = type === 'vote' && message.transferred;
    // One that was cut off asks again and again: who hears a leader does not let it be replaced.
    if (asksForVote && !transferred && this.settings.checkQuorum && this.#leader !== null && this.#inLease)
      return false;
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
    // Whoever lacks an entry that a majority has gets no majority.
    const upToDate = last.term > own.term || (last.term === own.term && last.index >= own.index);
    const granted = free && upToDate;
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
    // There is one leader a term, and this replica is it: the other lies, or its disk has forgotten its vote.
    if (this.#leadership) {
      this.#outbox.output({ type: 'suspected', replica: from, reason: 'second-leader' });
      return;
    }
    this.#becomeFollower(this.#wal.term, from);
    const answer = handleLeaderMessage(from, message, this.#wal, this.#delivery);
    if (answer) this.#send(from, answer);
    if (message.type === 'heartbeat' && this.#delivery.hasLostState && !this.#delivery.isBehind)
      this.#send(from, { type: 'state-wanted', term: this.#wal.term });
  }

  #sendAll(message: RaftMessage): void {
    for (let to = 0; to < this.options.replicas; to++) if (to !== this.options.index) this.#send(to, message);
  }

  #send(to: number, message: RaftMessage): void {
    this.#outbox.send(to, encode(messageCodec, message));
  }
}

function refuse(detail: EngineError): never {
  throw new ConcordatError<EngineError>(detail, `the engine refuses: ${Object.values(detail).join(', ')}`);
}
