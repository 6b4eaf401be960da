import {
  type Codec,
  type Decoded,
  decode,
  encode,
  fixed,
  nullable,
  struct,
  u16,
  u53,
  union,
} from '../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import type { EngineError } from '../engine/engine.js';
import { type RaftEntry, RaftLog, type RaftPosition } from './log.js';
import { entriesCodec, MAX_ENTRIES, positionCodec } from './messages.js';

/** A checkpoint that can replace all entries up to `last`. */
export interface RaftCheckpoint {
  readonly last: RaftPosition;
  /** The 32-byte root of the state. */
  readonly root: Uint8Array;
}

const recordCodec = union<{
  /**
   * The hard state: the current term, and the replica voted for in it, if any. Neither is ever taken back.
   */
  promise: { readonly term: number; readonly vote: number | null };
  /** Replaces all entries after `previous` with these. */
  entries: { readonly previous: number; readonly entries: readonly RaftEntry[] };
  /** Sets the position after which the log begins. */
  start: { readonly start: RaftPosition };
  /** The state after this entry is durable. */
  checkpoint: RaftCheckpoint;
  /** This checkpoint's state was requested, so the store may have it before this log records that. */
  fetching: RaftCheckpoint;
}>({
  promise: struct({ term: u53, vote: nullable(u16) }),
  entries: struct({ previous: u53, entries: entriesCodec }),
  start: struct({ start: positionCodec }),
  checkpoint: struct({ last: positionCodec, root: fixed(32, 'root') }),
  fetching: struct({ last: positionCodec, root: fixed(32, 'root') }),
});

/** A record in Raft's write-ahead log. */
export type RaftRecord = Decoded<typeof recordCodec>;

/** The bytes of a record. */
export const encodeRecord = (record: RaftRecord): Uint8Array =>
  encode(recordCodec as Codec<RaftRecord>, record);

/** What the records of a replica come to. */
export interface Durable {
  term: number;
  vote: number | null;
  log: RaftLog;
  checkpoint: RaftCheckpoint | null;
  /** States after the checkpoint that were asked for. */
  fetching: RaftCheckpoint[];
}

/**
 * Reads what a replica has made durable.
 * @throws `EngineError` `ENGINE_LOG_CORRUPT`
 */
export function readRecords(records: readonly Uint8Array[]): Durable {
  const durable: Durable = {
    term: 0,
    vote: null,
    log: new RaftLog({ index: 0, term: 0 }),
    checkpoint: null,
    fetching: [],
  };
  for (const [entry, bytes] of records.entries()) {
    try {
      const reason = apply(durable, decode(recordCodec, bytes));
      if (reason) corrupt(entry, reason);
    } catch (error) {
      if (!isConcordatError(error) || error.code === 'ENGINE_LOG_CORRUPT') throw error;
      corrupt(entry, error.code);
    }
  }
  return durable;
}

/** Takes one record in; says why it cannot stand where it does, null when it can. */
export function apply(durable: Durable, record: RaftRecord): string | null {
  const { log } = durable;
  switch (record.type) {
    case 'promise':
      if (record.term < durable.term) return 'the term falls';
      [durable.term, durable.vote] = [record.term, record.vote];
      return null;
    case 'entries':
      if (log.term(record.previous) === null) return 'entries do not follow the log';
      log.replace(record.previous, record.entries);
      return null;
    case 'start':
      durable.log = new RaftLog(record.start);
      return null;
    case 'checkpoint':
      if (!log.has(record.last)) durable.log = new RaftLog(record.last);
      durable.checkpoint = { last: record.last, root: record.root };
      durable.fetching = durable.fetching.filter(({ last }) => last.index > record.last.index);
      return null;
    case 'fetching':
      durable.fetching.push({ last: record.last, root: record.root });
      return null;
  }
}

/** The shortest records that come to the same. */
export function shortest({ term, vote, log, checkpoint, fetching }: Durable): Uint8Array[] {
  const records: RaftRecord[] = [
    { type: 'promise', term, vote },
    { type: 'start', start: log.start },
  ];
  for (let previous = log.start.index; previous < log.last.index; ) {
    const entries = log.after(previous, 1 << 20).slice(0, MAX_ENTRIES);
    records.push({ type: 'entries', previous, entries });
    previous += entries.length;
  }
  if (checkpoint) records.push({ type: 'checkpoint', ...checkpoint });
  for (const asked of fetching) records.push({ type: 'fetching', ...asked });
  return records.map(encodeRecord);
}

function corrupt(entry: number, reason: string): never {
  throw new ConcordatError<EngineError>(
    { code: 'ENGINE_LOG_CORRUPT', entry, reason },
    `entry ${entry} of the log is none that this replica wrote there: ${reason}`,
  );
}
