import {
  bool,
  type Decoded,
  encode,
  fixed,
  nullable,
  struct,
  u16,
  u53,
  union,
} from '../../../../crypto/encoding/encoding.js';
import { decodeOrCode, throwCorruptLog } from '../engine/engine.js';
import { type RaftEntry, RaftLog, type RaftPosition } from './log.js';
import { entriesCodec, MAX_ENTRIES, positionCodec } from './messages.js';

/** A checkpoint that can replace all entries up to `last`. */
export interface RaftCheckpoint {
  readonly last: RaftPosition;
  /** The 32-byte root of the state. */
  readonly root: Uint8Array;
}

const checkpointCodec = struct<RaftCheckpoint>({ last: positionCodec, root: fixed(32, 'root') });

export const recordCodec = union({
  /**
   * The hard state: the current term, and the replica voted for in it, if any. Neither is ever taken back.
   */
  'hard-state': struct({ term: u53, vote: nullable(u16) }),
  /** Replaces all entries after `previous` with these, which are at most `MAX_ENTRIES`, as in one message. */
  entries: struct({ previous: u53, entries: entriesCodec }),
  /** Sets the position after which the log begins. */
  start: struct({ start: positionCodec }),
  /** The state after this entry is durable. */
  checkpoint: checkpointCodec,
  /**
   * This checkpoint's state was requested. After a crash the store may hold that state although no
   * `checkpoint` record follows.
   */
  fetching: checkpointCodec,
  /** The replica has lost its log and abstains, or has rejoined. */
  abstains: struct({ abstains: bool }),
  /**
   * The entries up to this one are committed, so a restart executes them again without waiting for a leader.
   * The record needs no sync, because any leader supplies the same fact.
   */
  committed: struct({ index: u53 }),
});

/** A record in Raft's write-ahead log. */
export type RaftRecord = Decoded<typeof recordCodec>;

/**
 * Raft's write-ahead log, and the durable state that it describes: term, vote, entries and last checkpoint.
 * Each change is persisted as a record in the same step and in order, so any prefix of the log is a state
 * that the replica could have been in.
 */
export class RaftWal {
  term = 0;
  /** The replica that this one voted for in the current term, or null. */
  vote: number | null = null;
  log: RaftLog;
  /** Whether this replica lost its log and has not rejoined yet. */
  abstains = false;
  /** The index of the last entry that is known to be committed. */
  committed = 0;
  /** The last checkpoint whose state is durable, or null. */
  checkpoint: RaftCheckpoint | null = null;
  /** The later checkpoints whose state was requested. */
  #fetching: RaftCheckpoint[] = [];

  /** @throws `EngineError` `ENGINE_LOG_CORRUPT` */
  constructor(
    records: readonly Uint8Array[],
    private readonly persist: (record: Uint8Array, mustSync: boolean) => void,
    /** The index after which the first entry is appended. */
    readonly base = 0,
  ) {
    this.log = new RaftLog({ index: base, term: 0 });
    for (const [entry, bytes] of records.entries()) {
      const record = decodeOrCode(recordCodec, bytes);
      const reason = typeof record === 'string' ? record : this.#apply(record);
      if (reason) throwCorruptLog(entry, reason);
    }
  }

  /** Persists a new term or vote. */
  setHardState(term: number, vote: number | null): void {
    if (term === this.term && vote === this.vote) return;
    this.#write({ type: 'hard-state', term, vote });
  }

  /** Persists the beginning or the end of an abstention. */
  setAbstains(abstains: boolean): void {
    if (abstains !== this.abstains) this.#write({ type: 'abstains', abstains });
  }

  /** Records a higher commit index. */
  setCommitted(index: number): void {
    if (index > this.committed) this.#write({ type: 'committed', index });
  }

  /** Replaces all entries after `previous` with these. */
  append(previous: number, entries: readonly RaftEntry[]): void {
    this.#write({ type: 'entries', previous, entries });
  }

  /**
   * Records that a checkpoint's state is durable. If the log lacks its last entry, the log restarts there.
   */
  saveCheckpoint({ last, root }: RaftCheckpoint): void {
    this.#write({ type: 'checkpoint', last, root });
  }

  /**
   * Records that a checkpoint's state was requested. The store and this log are not written atomically, so a
   * crash may fall between installing the state and {@link RaftWal.saveCheckpoint}.
   */
  markFetching({ last, root }: RaftCheckpoint): void {
    if (!this.fetching(last.index)) this.#write({ type: 'fetching', last, root });
  }

  /** Returns the checkpoint at this index, if its state was requested and has not been saved since. */
  fetching(index: number): RaftCheckpoint | undefined {
    return this.#fetching.find(({ last }) => last.index === index);
  }

  /** Returns the shortest log that restores this state. */
  compact(): Uint8Array[] {
    const { term, vote, log, checkpoint } = this;
    const records: RaftRecord[] = [
      { type: 'hard-state', term, vote },
      { type: 'start', start: log.start },
    ];
    for (let previous = log.start.index; previous < log.last.index;) {
      const entries = log.after(previous, 1 << 20).slice(0, MAX_ENTRIES);
      records.push({ type: 'entries', previous, entries });
      previous += entries.length;
    }
    if (this.abstains) records.push({ type: 'abstains', abstains: true });
    if (checkpoint) records.push({ type: 'checkpoint', ...checkpoint });
    records.push({ type: 'committed', index: this.committed });
    for (const requested of this.#fetching) records.push({ type: 'fetching', ...requested });
    return records.map((record) => encode(recordCodec, record));
  }

  #write(record: RaftRecord): void {
    this.persist(encode(recordCodec, record), record.type !== 'committed');
    this.#apply(record);
  }

  /** Applies a record. Returns the reason why it cannot follow the earlier ones, or null. */
  #apply(record: RaftRecord): string | null {
    const { log } = this;
    switch (record.type) {
      case 'hard-state':
        if (record.term < this.term) return 'the term goes back';
        this.term = record.term;
        this.vote = record.vote;
        return null;
      case 'entries':
        if (log.term(record.previous) === null) return 'entries do not follow the log';
        log.replace(record.previous, record.entries);
        return null;
      case 'start':
        this.log = new RaftLog(record.start);
        return null;
      case 'checkpoint':
        if (!log.has(record.last)) this.log = new RaftLog(record.last);
        this.checkpoint = { last: record.last, root: record.root };
        this.#fetching = this.#fetching.filter(({ last }) => last.index > record.last.index);
        return null;
      case 'abstains':
        this.abstains = record.abstains;
        return null;
      case 'committed':
        if (record.index > log.last.index) return 'the commit index is beyond the log';
        this.committed = record.index;
        return null;
      case 'fetching':
        this.#fetching.push({ last: record.last, root: record.root });
        return null;
    }
  }
}
