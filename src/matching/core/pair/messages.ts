/** The messages between the two banks of a pair. Their link is authenticated and confidential. */

import {
  bool,
  bytes,
  type Codec,
  decode,
  fixed,
  list,
  nullable,
  oneOf,
  restricted,
  struct,
  u8,
  union,
  varint,
} from '../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import type { Mention } from '../matcher/mentions.js';
import type { Withdrawal } from '../types.js';
import { MAX_MANUAL_ACTIONS } from './manual.js';
import { type CoSignedResult, coSignedResultCodec, digestCodec, signatureCodec } from './result.js';

/** A bank's announcement that it wants a period. By sending it, the bank gives up signing first in earlier attempts. */
export interface Announcement {
  /** The number of the attempt. Both banks take up the highest. */
  readonly attempt: number;
  readonly consortiumId: Uint8Array;
  /** The pair's last co-signed result that the bank holds, if any. */
  readonly last: { readonly period: number; readonly digest: Uint8Array } | null;
  /** The day of the bank's reading, since 1970-01-01. */
  readonly day: number;
  /** Whether its people have approved a restart, and whether it can sign nothing else. */
  readonly restart: 'no' | 'approved' | 'only';
  /** For a restart, the last result itself, because the other bank may lack it. */
  readonly shown: CoSignedResult | null;
  readonly withdrawals: Withdrawal[];
}

/** The last day of the year 9999. */
const MAX_DAY = 2_932_896;

/** Reads only counts to which any number of further ones can be added. */
const count: Codec<number> = {
  write: varint.write,
  read: restricted(varint, 'count', (value) => value < 2 ** 48).read,
};

export const announcementCodec: Codec<Announcement> = struct<Announcement>({
  attempt: count,
  consortiumId: digestCodec,
  last: nullable(struct({ period: count, digest: digestCodec })),
  day: restricted(varint, 'day', (day) => day <= MAX_DAY),
  restart: oneOf(['no', 'approved', 'only'], 'restart'),
  shown: nullable(coSignedResultCodec),
  withdrawals: list(
    struct<Withdrawal>({ period: varint, leaf: varint, byHand: bool }),
    2 ** 20,
    'withdrawals',
  ),
});

/** The payload of message 1: the seed of the commitment, and the digests of the approved manual matches. */
export const revealCodec: Codec<{ seed: Uint8Array; manual: Uint8Array[] }> = struct({
  seed: fixed(32, 'seed'),
  manual: list(digestCodec, MAX_MANUAL_ACTIONS, 'manual matches'),
});

/** Returns the codec of a bank's mentions, given the numbers of rows that it and the other bank have offered. */
export const mentionsCodec = (rows: number, otherRows: number): Codec<Mention[]> =>
  restricted(
    list(struct<Mention>({ row: varint, named: nullable(varint) }), rows, 'mentions'),
    'mentions',
    (all) => all.every(({ row, named }, i) => row < (all[i + 1]?.row ?? rows) && (named ?? -1) < otherRows),
  );

/** An upper bound on the payloads of messages 0 and 1. */
export const MAX_OPENING_BYTES = 64 + 32 * MAX_MANUAL_ACTIONS;

/** A message within one attempt. */
export type SessionMessage =
  /**
   * The sender's messages in order: its commitment, its seed, those of the row exchange, its mentions if the rules have
   * `referenceIn`, and its result's digest.
   */
  | {
      readonly type: 'numbered';
      readonly attempt: number;
      readonly index: number;
      readonly payload: Uint8Array;
    }
  /** Asks for the numbered messages from `index` on. */
  | { readonly type: 'request'; readonly attempt: number; readonly index: number };

/** A message between the two banks. */
export type PairMessage =
  | SessionMessage
  | { readonly type: 'announce'; readonly announcement: Announcement }
  /** The sender's signature of a result. With `asks`, it has waited in vain for the receiver's. */
  | { readonly type: 'signature'; readonly signature: Uint8Array; readonly asks: boolean };

export const pairMessageCodec: Codec<PairMessage> = union({
  announce: struct({ announcement: announcementCodec }),
  // The session bounds a payload by the commitments.
  numbered: struct({ attempt: varint, index: u8, payload: bytes(2 ** 32, 'payload') }),
  request: struct({ attempt: varint, index: u8 }),
  signature: struct({ signature: signatureCodec, asks: bool }),
});

/** Returns the message in untrusted bytes, or null if they are malformed. */
export const readPairMessage = (encoded: Uint8Array): PairMessage | null =>
  unlessRefused(() => decode(pairMessageCodec, encoded)) ?? null;
