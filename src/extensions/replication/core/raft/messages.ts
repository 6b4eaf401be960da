import {
  bool,
  bytes,
  type Codec,
  type Decoded,
  fixed,
  list,
  struct,
  u53,
  union,
} from '../../../../crypto/encoding/encoding.js';
import { MAX_PAYLOAD } from '../engine/engine.js';
import type { RaftEntry, RaftPosition } from './log.js';

export const positionCodec = struct<RaftPosition>({ index: u53, term: u53 });

/**
 * The most entries in one message or log record. Entries may be empty, so a byte limit alone would not bound
 * them.
 */
export const MAX_ENTRIES = 1024;

export const entriesCodec: Codec<readonly RaftEntry[]> = list(
  struct<RaftEntry>({ term: u53, payload: bytes(MAX_PAYLOAD, 'payload') }),
  MAX_ENTRIES,
  'entries',
);

/** The fields that all answers to a leader have. */
const answerFields = {
  term: u53,
  /**
   * Whether the follower lost its log and has not rejoined yet. Its answer then counts toward no majority.
   */
  abstains: bool,
};

/**
 * A message between Raft replicas. `term` is the sender's term, except in a pre-vote and a granted answer to
 * it, where it is the proposed term.
 */
export type RaftMessage = Decoded<typeof messageCodec>;

export const messageCodec = union({
  /**
   * Asks whether the receiver would vote for the sender, without changing any term. `last` is the sender's
   * last entry.
   */
  'pre-vote': struct({ term: u53, last: positionCodec }),
  'pre-vote-answer': struct({ term: u53, granted: bool }),
  /** RequestVote. */
  vote: struct({ term: u53, last: positionCodec }),
  'vote-answer': struct({ term: u53, granted: bool }),
  /** AppendEntries: the entries after `previous`, possibly none, and the commit index. */
  append: struct({ term: u53, previous: positionCodec, commit: u53, entries: entriesCodec }),
  /** The follower's log matches the leader's up to `index`. */
  appended: struct({ ...answerFields, index: u53 }),
  /** The follower has no matching entry at `index`. The logs may match up to `hint`. */
  rejected: struct({ ...answerFields, index: u53, hint: positionCodec }),
  /**
   * The leader is alive. `match` is the last entry that the receiver has acknowledged, with term 0 if the
   * leader has compacted it away. `commit` is capped at what the receiver can check by it.
   */
  heartbeat: struct({ term: u53, commit: u53, match: positionCodec }),
  'heartbeat-answer': struct(answerFields),
  /**
   * The entries that the follower needs are compacted. It should fetch this checkpoint's state from any
   * replica.
   */
  snapshot: struct({ term: u53, last: positionCodec, root: fixed(32, 'root') }),
  /** The follower has its log but lost its state, and asks for a checkpoint to resume from. */
  'state-wanted': struct({ term: u53 }),
  /** Answers `state-wanted` with the latest checkpoint of a replica that does not lead. */
  'state-offered': struct({ term: u53, last: positionCodec, root: fixed(32, 'root') }),
});
