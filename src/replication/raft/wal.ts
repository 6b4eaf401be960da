import type { Outbox } from '../../protocol/wire/outbox.js';
import type { EngineOutput } from '../engine/engine.js';
import type { RaftEntry, RaftLog } from './log.js';
import { MAX_ENTRIES } from './messages.js';
import {
  apply,
  type Durable,
  encodeRecord,
  type RaftCheckpoint,
  type RaftRecord,
  readRecords,
  shortest,
} from './record.js';

/**
 * Raft's write-ahead log, and the durable state that it describes: term, vote, entries and last checkpoint.
 * Each change is persisted as a record in the same step and in order, so any prefix of the log is a state
 * that the replica could have been in.
 */
export class RaftWal {
  readonly #durable: Durable;

  /** @throws `EngineError` `ENGINE_LOG_CORRUPT` */
  constructor(
    records: readonly Uint8Array[],
    private readonly outbox: Outbox<EngineOutput>,
  ) {
    this.#durable = readRecords(records);
  }

  get term(): number {
    return this.#durable.term;
  }

  /** For whom this replica voted in its term, null for nobody. */
  get vote(): number | null {
    return this.#durable.vote;
  }

  get log(): RaftLog {
    return this.#durable.log;
  }

  /** The last state that is durable as a whole, null for none. */
  get checkpoint(): RaftCheckpoint | null {
    return this.#durable.checkpoint;
  }

  /** Comes to a term, or votes in it. */
  setHardState(term: number, vote: number | null): void {
    if (term === this.term && vote === this.vote) return;
    this.#write({ type: 'promise', term, vote });
  }

  /** Puts entries after `previous`, in the place of all that come after it. */
  append(previous: number, entries: readonly RaftEntry[]): void {
    for (let i = 0; i < entries.length; i += MAX_ENTRIES)
      this.#write({ type: 'entries', previous: previous + i, entries: entries.slice(i, i + MAX_ENTRIES) });
  }

  /** The state after an entry is durable: the log begins there if it has no such entry. */
  saveCheckpoint({ last, root }: RaftCheckpoint): void {
    this.#write({ type: 'checkpoint', last, root });
  }

  /** A state is asked for. Store and log are not written at once: a crash may come between the state and {@link RaftWal.saveCheckpoint}. */
  markFetching({ last, root }: RaftCheckpoint): void {
    if (!this.fetching(last.index)) this.#write({ type: 'fetching', last, root });
  }

  /** The state at this index if it was asked for and not saved since. */
  fetching(index: number): RaftCheckpoint | undefined {
    return this.#durable.fetching.find(({ last }) => last.index === index);
  }

  /** See `Engine.compact`. */
  compact(): Uint8Array[] {
    return shortest(this.#durable);
  }

  #write(record: RaftRecord): void {
    this.outbox.persist(encodeRecord(record));
    apply(this.#durable, record);
  }
}
