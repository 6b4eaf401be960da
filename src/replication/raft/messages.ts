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
} from '../../crypto/encoding/encoding.js';
import { MAX_PAYLOAD } from '../engine/engine.js';
import type { RaftEntry, RaftPosition } from './log.js';

/** An index and a term. */
export const positionCodec: Codec<RaftPosition> = struct<RaftPosition>({ index: u53, term: u53 });

/** Most entries in one message or log record: each may be empty, so their bytes do not bound them. */
export const MAX_ENTRIES = 1024;

export const entriesCodec = list(
  struct<RaftEntry>({ term: u53, payload: bytes(MAX_PAYLOAD, 'payload') }),
  MAX_ENTRIES,
  'entries',
) as Codec<readonly RaftEntry[]>;

/** What replicas say to each other; `term` is the sender's, but in the two kinds of pre-votes, where it is the one asked for. */
export type RaftMessage = Decoded<typeof messageCodec>;

export const messageCodec = union<{
  /** Would you vote for me in this term? Nobody's term changes by it. `last` is the last entry of who asks. */
  'pre-vote': { readonly term: number; readonly last: RaftPosition };
  'pre-vote-answer': { readonly term: number; readonly granted: boolean };
  /** `transferred`: the leader itself wants it, so nobody needs to wait for that leader to be silent. */
  vote: { readonly term: number; readonly last: RaftPosition; readonly transferred: boolean };
  'vote-answer': { readonly term: number; readonly granted: boolean };
  /** The entries after `previous`, perhaps none, and how far the log is committed. */
  append: {
    readonly term: number;
    readonly previous: RaftPosition;
    readonly commit: number;
    readonly entries: readonly RaftEntry[];
  };
  /** The logs are equal up to `index`. */
  appended: { readonly term: number; readonly index: number };
  /** There is no such entry as that at `index`; the logs may be equal up to `hint`. */
  rejected: { readonly term: number; readonly index: number; readonly hint: RaftPosition };
  /** The leader is there. `commit` is no further than what the receiver is known to have. */
  heartbeat: { readonly term: number; readonly commit: number };
  'heartbeat-answer': { readonly term: number };
  /** What you lack is gone; go on from this checkpoint, whose state other replicas have. */
  snapshot: { readonly term: number; readonly last: RaftPosition; readonly root: Uint8Array };
  /** I have the log, but lost the state: which checkpoint can I go on from? */
  'state-wanted': { readonly term: number };
  /** Stand for election at once. */
  'timeout-now': { readonly term: number };
}>({
  'pre-vote': struct({ term: u53, last: positionCodec }),
  'pre-vote-answer': struct({ term: u53, granted: bool }),
  vote: struct({ term: u53, last: positionCodec, transferred: bool }),
  'vote-answer': struct({ term: u53, granted: bool }),
  append: struct({ term: u53, previous: positionCodec, commit: u53, entries: entriesCodec }),
  appended: struct({ term: u53, index: u53 }),
  rejected: struct({ term: u53, index: u53, hint: positionCodec }),
  heartbeat: struct({ term: u53, commit: u53 }),
  'heartbeat-answer': struct({ term: u53 }),
  snapshot: struct({ term: u53, last: positionCodec, root: fixed(32, 'root') }),
  'state-wanted': struct({ term: u53 }),
  'timeout-now': struct({ term: u53 }),
});
