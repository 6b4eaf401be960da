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
import { Delivery } from './delivery.js';
import { Disk } from './disk.js';
import { type LeaderMessage, takeFromLeader } from './follower.js';
import { Leader } from './leader.js';
import { messageCodec, type RaftMessage } from './messages.js';
import type { Progress } from './progress.js';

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

const ELECTION = 'election';
const HEARTBEAT = 'heartbeat';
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
export class Raft implements Engine {
  readonly liars = 0;
  readonly #outbox = new Outbox<EngineOutput>();
  readonly #disk: Disk;
  readonly #delivery: Delivery;
  #role: keyof typeof ROLES = 'follower';
  #leader: number | null = null;
  #leading: Leader | null = null;
  /** Who answered this candidate, and whether with a vote. */
  readonly #votes = new Map<number, boolean>();
  /** Whether less than an election timeout has passed since the leader was heard. */
  #inLease = false;
  /** Term and leader as they were told last. */
  #told = '';
  #started = false;

  constructor(
    private readonly options: EngineOptions,
    private readonly settings: RaftSettings,
  ) {
    this.#disk = new Disk(options.log, this.#outbox);
    this.#delivery = new Delivery(options.applied, this.#disk, this.#outbox);
    // The store has what the log has not: entries were lost that others count on, and perhaps a vote.
    if (options.applied > this.#disk.log.last.index)
      refuse({
        code: 'ENGINE_LOG_CORRUPT',
        entry: options.log.length,
        reason: 'it ends before what was executed',
      });
  }

  get status(): EngineStatus {
    const { log, term, checkpoint } = this.#disk;
    const { committed } = this.#delivery;
    const room = log.last.index - committed < this.settings.uncommitted;
    return {
      role: ROLES[this.#role],
      view: term,
      leader: this.#leader,
      committed,
      stable: checkpoint?.last.index ?? 0,
      last: log.last.index,
      accepts: room && this.#leading?.transferee === null,
    };
  }

  /** What a leader knows of a follower's log; null for who does not lead. */
  progress(replica: number): Pick<Progress, 'state' | 'match' | 'next' | 'isPaused' | 'isFull'> | null {
    return this.#leading?.progress(replica) ?? null;
  }

  compact(): readonly Uint8Array[] {
    return this.#disk.compact();
  }

  step(input: EngineInput): EngineEffects {
    if (this.#started === (input.type === 'start'))
      refuse({
        code: 'ENGINE_MISUSED',
        input: input.type,
        reason: this.#started ? 'started before' : 'not started',
      });
    this.#take(input);
    this.#delivery.giveOut();
    const [view, leader] = [this.#disk.term, this.#leader];
    if (this.#told !== `${view}/${leader}`) this.#outbox.output({ type: 'leader', view, leader });
    this.#told = `${view}/${leader}`;
    return this.#outbox.take();
  }

  #take(input: EngineInput): void {
    switch (input.type) {
      case 'start':
        this.#started = true;
        this.#follow(this.#disk.term, null);
        return;
      case 'message':
        this.#message(input.from, input.bytes);
        return;
      case 'timer':
        if (input.id === ELECTION) this.#electionTimeout();
        else if (this.#leading) this.#heartbeat(this.#leading);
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
            term: this.#disk.term,
            index: input.checkpoint.index,
          });
        return;
      case 'unavailable':
        this.#delivery.giveUp();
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
    this.#outbox.output({ type: 'phase', index: this.#disk.log.last.index, phase: 'proposed' });
    this.#leading!.broadcast();
  }

  /** An entry of this leader's own. One that is alone has committed it at once: what it persists is durable before it is told. */
  #append(payload: Uint8Array): void {
    const { log, term } = this.#disk;
    this.#disk.append(log.last.index, [{ term, payload }]);
    this.#leading!.commit();
  }

  /** To this replica itself: it keeps what it was about to give away. */
  #transfer(to: number): void {
    const { index, replicas } = this.options;
    const leading = this.#leading;
    if (!leading || !Number.isSafeInteger(to) || to < 0 || to >= replicas || to === leading.transferee)
      return;
    leading.transferee = null;
    if (to === index) return;
    leading.transfer(to);
    this.#outbox.timer(ELECTION, this.settings.election);
  }

  #heartbeat(leading: Leader): void {
    leading.heartbeat();
    this.#outbox.timer(HEARTBEAT, this.settings.heartbeat);
  }

  /** At a leader: an election timeout has passed. At others one since the leader was heard, and then a part of another. */
  #electionTimeout(): void {
    const { election, checkQuorum } = this.settings;
    if (this.#leading) {
      const hasQuorum = this.#leading.hasQuorum();
      this.#leading.transferee = null;
      this.#outbox.timer(ELECTION, election);
      if (checkQuorum && !hasQuorum) this.#follow(this.#disk.term, null);
    } else if (this.#inLease) {
      this.#inLease = false;
      this.#outbox.timer(ELECTION, Math.floor(this.options.random() * election));
    } else this.#stand(this.settings.preVote ? 'pre-candidate' : 'candidate', false);
  }

  #awaitLeader(): void {
    this.#inLease = true;
    this.#outbox.timer(ELECTION, this.settings.election);
  }

  /** Follows a leader in a term, or waits for one. */
  #follow(term: number, leader: number | null): void {
    if (term > this.#disk.term) this.#disk.promise(term, null);
    if (this.#leading) this.#outbox.timer(HEARTBEAT, null);
    [this.#role, this.#leader, this.#leading] = ['follower', leader, null];
    this.#awaitLeader();
  }

  /** Asks for votes: for those in the next term without entering it, or in earnest. */
  #stand(role: 'pre-candidate' | 'candidate', transferred: boolean): void {
    this.#awaitLeader();
    const { isBehind, hasLostState } = this.#delivery;
    if (this.#leading || isBehind || hasLostState) return;
    const { index } = this.options;
    if (role === 'candidate') this.#disk.promise(this.#disk.term + 1, index);
    [this.#role, this.#leader] = [role, null];
    this.#votes.clear();
    const { term, log } = this.#disk;
    if (role === 'candidate') this.#sendAll({ type: 'vote', term, last: log.last, transferred });
    else this.#sendAll({ type: 'pre-vote', term: term + 1, last: log.last });
    this.#count(index, true);
  }

  #count(from: number, granted: boolean): void {
    if (!this.#votes.has(from)) this.#votes.set(from, granted);
    const half = this.options.replicas / 2;
    const votes = [...this.#votes.values()].filter((vote) => vote).length;
    if (votes > half && this.#role === 'pre-candidate') this.#stand('candidate', false);
    else if (votes > half) this.#lead();
    else if (this.#votes.size - votes >= half) this.#follow(this.#disk.term, null);
  }

  /** The empty entry lets it commit at once what earlier leaders left, which it may not count by itself. */
  #lead(): void {
    const self = this;
    const { index, replicas } = this.options;
    this.#leading = new Leader({
      index,
      replicas,
      inflight: this.settings.inflight,
      message: this.settings.message,
      get term() {
        return self.#disk.term;
      },
      get log() {
        return self.#disk.log;
      },
      get checkpoint() {
        return self.#disk.checkpoint;
      },
      get committed() {
        return self.#delivery.committed;
      },
      commit: (to) => this.#delivery.commit(to),
      send: (to, message) => this.#send(to, message),
    });
    [this.#role, this.#leader] = ['leader', index];
    this.#append(new Uint8Array(0));
    this.#leading.broadcast();
    this.#outbox.timer(HEARTBEAT, this.settings.heartbeat);
    this.#awaitLeader();
  }

  #message(from: number, bytes: Uint8Array): void {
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
    const { term } = this.#disk;
    if (message.term < term) {
      this.#outdated(from, message);
      return;
    }
    if (message.term > term && !this.#isNewTerm(from, message)) return;
    switch (message.type) {
      case 'pre-vote':
      case 'vote':
        this.#vote(from, message);
        return;
      case 'pre-vote-answer':
      case 'vote-answer':
        if (this.#role === (message.type === 'vote-answer' ? 'candidate' : 'pre-candidate'))
          this.#count(from, message.granted);
        return;
      case 'append':
      case 'heartbeat':
      case 'snapshot':
        this.#hearLeader(from, message);
        return;
      case 'appended':
        this.#leading?.appended(from, message.index);
        return;
      case 'rejected':
        this.#leading?.rejected(from, message.index, message.hint);
        return;
      case 'heartbeat-answer':
        this.#leading?.answered(from);
        return;
      case 'state-wanted':
        this.#leading?.giveState(from);
        return;
      case 'stand-now':
        if (this.#role === 'follower') this.#stand('candidate', true);
    }
  }

  /** Somebody is behind. If it leads, or waits for pre-votes, it has to learn the term, or it would never join the others. */
  #outdated(from: number, { type }: RaftMessage): void {
    const { term } = this.#disk;
    const { preVote, checkQuorum } = this.settings;
    if ((type === 'append' || type === 'heartbeat') && (preVote || checkQuorum))
      this.#send(from, { type: 'heartbeat-answer', term });
    else if (type === 'pre-vote') this.#send(from, { type: 'pre-vote-answer', term, granted: false });
  }

  /** Comes to a later term, unless the message is no reason to. Whether it is to be handled. */
  #isNewTerm(from: number, message: RaftMessage): boolean {
    const { type, term } = message;
    const asksForVote = type === 'pre-vote' || type === 'vote';
    const transferred = type === 'vote' && message.transferred;
    // One that was cut off asks again and again: who hears a leader does not let it be replaced.
    if (asksForVote && !transferred && this.settings.checkQuorum && this.#leader !== null && this.#inLease)
      return false;
    if (type === 'pre-vote' || (type === 'pre-vote-answer' && message.granted)) return true;
    const fromLeader = type === 'append' || type === 'heartbeat' || type === 'snapshot';
    this.#follow(term, fromLeader ? from : null);
    return true;
  }

  #vote(
    from: number,
    { type, term, last }: Extract<RaftMessage, { readonly type: 'pre-vote' | 'vote' }>,
  ): void {
    const { log, vote } = this.#disk;
    const free = vote === from || (vote === null && this.#leader === null) || term > this.#disk.term;
    const own = log.last;
    // Whoever lacks an entry that a majority has gets no majority.
    const upToDate = last.term > own.term || (last.term === own.term && last.index >= own.index);
    const granted = free && upToDate;
    if (type === 'pre-vote') {
      this.#send(from, { type: 'pre-vote-answer', term: granted ? term : this.#disk.term, granted });
      return;
    }
    if (granted) {
      this.#disk.promise(term, from);
      this.#awaitLeader();
    }
    this.#send(from, { type: 'vote-answer', term, granted });
  }

  #hearLeader(from: number, message: LeaderMessage): void {
    // There is one leader a term, and this replica is it: the other lies, or its disk has forgotten its vote.
    if (this.#leading) {
      this.#outbox.output({ type: 'suspected', replica: from, reason: 'second-leader' });
      return;
    }
    this.#follow(this.#disk.term, from);
    const answer = takeFromLeader(from, message, this.#disk, this.#delivery);
    if (answer) this.#send(from, answer);
    if (message.type === 'heartbeat' && this.#delivery.hasLostState && !this.#delivery.isBehind)
      this.#send(from, { type: 'state-wanted', term: this.#disk.term });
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
