import { decode, encode } from '../../../../../src/crypto/encoding/encoding.js';
import type {
  Checkpoint,
  EngineEffects,
  EngineInput,
  EngineStatus,
} from '../../../../../src/extensions/replication/core/engine/engine.js';
import {
  messageCodec,
  type RaftMessage,
} from '../../../../../src/extensions/replication/core/raft/messages.js';
import type { RaftEngine, RaftSettings } from '../../../../../src/extensions/replication/core/raft/raft.js';
import { raft } from '../../../../../src/extensions/replication/core/raft/raft.js';
import {
  type RaftRecord,
  RaftWal,
  recordCodec,
} from '../../../../../src/extensions/replication/core/raft/wal.js';

interface Mail {
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
}

/** A summary of a replica: its role, term, last entry and commit index. */
export type RaftSummary = readonly [
  role: EngineStatus['role'],
  term: number,
  last: number,
  committed: number,
];

const ROOT = new Uint8Array(32);

/**
 * Replicas of Raft on a network that a script holds still: nothing happens but what it says. Replicas count from 1 here, as in the
 * scenarios that etcd has published for its own.
 */
export class RaftCluster {
  readonly #replicas = new Map<number, RaftEngine>();
  readonly #applied = new Map<number, number>();
  readonly #missing = new Map<number, Checkpoint>();
  readonly #cut = new Set<string>();
  readonly #size: number;
  readonly #settings: Partial<RaftSettings>;
  /** The replicas that have reported a rolled-back log. */
  readonly rolledBack = new Set<number>();
  /** Messages under way, in the order in which they were sent. */
  mail: Mail[] = [];
  /** Whether a message of this kind is lost. */
  lost: (message: RaftMessage, from: number, to: number) => boolean = () => false;
  /** Whether a replica that is told of a snapshot has its state at once. */
  restores = true;

  /**
   * @param records what each replica has on its disk
   * @param settings of all of them; without pre-votes and quorum checks unless it says so, as the scenarios have it
   */
  constructor(records: readonly (readonly RaftRecord[])[], settings: Partial<RaftSettings> = {}) {
    this.#size = records.length;
    this.#settings = { preVote: false, checkQuorum: false, kept: 0, ...settings };
    for (const [i, own] of records.entries()) this.start(i + 1, own.map(encodeRecord));
  }

  /** Creates `size` replicas that all start after the same entry, which has term 1 if it exists. */
  static of(size: number, start = 0, settings: Partial<RaftSettings> = {}): RaftCluster {
    const last = { index: start, term: start > 0 ? 1 : 0 };
    const records: RaftRecord[] = start > 0 ? [{ type: 'checkpoint', last, root: ROOT }] : [];
    return new RaftCluster(
      Array.from({ length: size }, () => records),
      settings,
    );
  }

  /** Starts a replica, or starts it again, with what is on its disk; its state is that of the last checkpoint. */
  start(
    id: number,
    log: readonly Uint8Array[],
    { lost = false, applied = readRecords(log).checkpoint?.last.index ?? 0 } = {},
  ): this {
    const options = {
      index: id - 1,
      replicas: this.#size,
      log,
      applied,
      random: () => 0.5,
      accept: () => true,
    };
    this.#replicas.set(id, raft(this.#settings).create(options) as RaftEngine);
    this.#applied.set(id, applied);
    this.step(id, { type: 'start', lost });
    return this;
  }

  at(id: number): RaftEngine {
    return this.#replicas.get(id)!;
  }

  /** Index of the last entry that a replica has given out. */
  applied(id: number): number {
    return this.#applied.get(id)!;
  }

  step(id: number, input: EngineInput): EngineEffects {
    const effects = this.at(id).step(input);
    for (const { to, bytes } of effects.send) this.#post({ from: id, to: to + 1, bytes });
    for (const event of effects.output) {
      if (event.type === 'committed') {
        if (event.index !== this.applied(id) + 1)
          throw new Error(`entry ${event.index} is out of order at ${id}`);
        this.#applied.set(id, event.index);
      }
      if (event.type === 'rolled-back') this.rolledBack.add(id);
      if (event.type === 'behind') this.#missing.set(id, event.checkpoint);
    }
    if (this.restores && this.#missing.has(id)) this.restore(id);
    return effects;
  }

  /** A replica that is behind gets the state that it asked for last. */
  restore(id: number): this {
    const checkpoint = this.#missing.get(id)!;
    this.#missing.delete(id);
    this.#applied.set(id, checkpoint.index);
    this.step(id, { type: 'restored', checkpoint });
    return this;
  }

  #post(mail: Mail): void {
    const message = decode(messageCodec, mail.bytes);
    if (!this.#cut.has(`${mail.from}-${mail.to}`) && !this.lost(message, mail.from, mail.to))
      this.mail.push(mail);
  }

  /** Replicas stand for election, however lately they heard from a leader. */
  campaign(...ids: readonly number[]): this {
    for (const id of ids) {
      if (this.at(id).status.role === 'leader') continue;
      // When the timer runs out first, the leader's lease is over; when it does again, it is time to stand.
      const { send } = this.step(id, { type: 'timer', id: 'election' });
      if (send.length === 0) this.timeout(id);
    }
    return this;
  }

  /** An election timeout passes at a replica. */
  timeout(id: number): this {
    this.step(id, { type: 'timer', id: 'election' });
    return this;
  }

  heartbeat(id: number): this {
    this.step(id, { type: 'timer', id: 'heartbeat' });
    return this;
  }

  /** Makes `count` proposals in a row. */
  propose(id: number, count = 1): this {
    for (let i = 0; i < count; i++) this.step(id, { type: 'propose', payload: Uint8Array.of(id, i) });
    return this;
  }

  /** A replica makes a checkpoint at an entry that it has given out, and forgets what is before it. */
  compact(id: number, index: number): this {
    this.step(id, { type: 'checkpoint', index, root: ROOT });
    return this;
  }

  /** Delivers what is under way to these replicas, and what they answer each other, until nothing is left; to all if none is named. */
  settle(...ids: readonly number[]): this {
    const isMeant = ({ to }: Mail): boolean => ids.length === 0 || ids.includes(to);
    for (let at = this.mail.findIndex(isMeant); at >= 0; at = this.mail.findIndex(isMeant)) {
      const [mail] = this.mail.splice(at, 1);
      this.step(mail!.to, { type: 'message', from: mail!.from - 1, bytes: mail!.bytes });
    }
    return this;
  }

  /** Delivers what is under way to a replica by now, as far as it is of this type. */
  deliver(id: number, type?: RaftMessage['type']): this {
    const isMeant = (mail: Mail): boolean =>
      mail.to === id && (type === undefined || decode(messageCodec, mail.bytes).type === type);
    const meant = this.mail.filter(isMeant);
    this.mail = this.mail.filter((mail) => !isMeant(mail));
    for (const { from, bytes } of meant) this.step(id, { type: 'message', from: from - 1, bytes });
    return this;
  }

  /** Removes and returns the messages in flight from a replica to a Byzantine one, which does not process them. */
  asked(byzantine: number, from: number): readonly Uint8Array[] {
    const asked = this.mail.filter((mail) => mail.to === byzantine && mail.from === from);
    this.mail = this.mail.filter((mail) => !asked.includes(mail));
    return asked.map(({ bytes }) => bytes);
  }

  /** A replica is told something in the name of another. */
  say(from: number, to: number, message: RaftMessage): void {
    this.step(to, { type: 'message', from: from - 1, bytes: encode(messageCodec, message) });
  }

  /** Loses what is under way to these replicas. */
  drop(...ids: readonly number[]): this {
    this.mail = this.mail.filter(({ to }) => !ids.includes(to));
    return this;
  }

  cut(a: number, b: number): this {
    this.#cut.add(`${a}-${b}`).add(`${b}-${a}`);
    return this;
  }

  isolate(id: number): this {
    for (const other of this.#replicas.keys()) if (other !== id) this.cut(id, other);
    return this;
  }

  heal(): this {
    this.#cut.clear();
    this.lost = () => false;
    return this;
  }

  /** Role, term, last entry and committed of every replica. */
  get statuses(): readonly RaftSummary[] {
    return [...this.#replicas.keys()].map((id) => {
      const { role, view, last, committed } = this.at(id).status;
      return [role, view, last, committed];
    });
  }

  /**
   * Returns a leader's progress for each follower: its sending state, and the index up to which their logs
   * match.
   */
  progress(id: number): readonly (readonly [state: string, match: number])[] {
    return [...this.#replicas.keys()]
      .filter((other) => other !== id)
      .map((other) => {
        const { state, match } = this.at(id).progress(other - 1)!;
        return [state, match];
      });
  }

  /** The terms of a replica's entries, from the first that it keeps. */
  terms(id: number): readonly number[] {
    const { log } = readRecords(this.at(id).compact());
    return log.after(log.start.index).map(({ term }) => term);
  }
}

export const encodeRecord = (record: RaftRecord): Uint8Array => encode(recordCodec, record);

/** Replays a write-ahead log. */
export const readRecords = (log: readonly Uint8Array[]): RaftWal => new RaftWal(log, () => {});
