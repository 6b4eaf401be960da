/** The messages of a pair session, and the records from which it is restored. */

import { concatBytes } from '../../../crypto/encoding/bytes.js';
import {
  bytes,
  type Codec,
  encode,
  fixed,
  list,
  nullable,
  struct,
  text,
  u8,
  union,
  varint,
} from '../../../crypto/encoding/encoding.js';
import type { MatchingRules } from '../../../data/schema/matching/rules.js';
import { cellCodec } from '../../../data/schema/record.js';
import type { Value } from '../../../data/schema/value.js';
import { type RowCommitment, rowCommitmentCodec } from '../exchange/row-codec.js';
import { type MatchingStatement, signatureCodec } from '../signing.js';
import type { BookRow, PairInput } from '../types.js';
import { MAX_MANUAL_ACTIONS, manualActionCodec } from './manual.js';

/** Stands in for a limit where the length of the input is the only bound, or the session applies its own. */
const UNLIMITED = 2 ** 32;

/** The terms on which a bank offers its rows. */
interface Offer {
  readonly commitment: RowCommitment;
  /** The period of the pair's last confirmed result, or null. */
  readonly previous: number | null;
}

const offerCodec = struct<Offer>({ commitment: rowCommitmentCodec, previous: nullable(varint) });

/** The payload of message 0. */
export const signedOfferCodec: Codec<{ offer: Offer; signature: Uint8Array }> = struct({
  offer: offerCodec,
  signature: signatureCodec,
});

/** Returns the statement of an offer to the bank with index `to`. */
export const offerStatement = (period: number, to: number, offer: Offer): MatchingStatement => ({
  type: 'offer',
  period,
  body: concatBytes(encode(varint, to), encode(offerCodec, offer)),
});

/** The payload of message 1: the seed of the commitment, and the digests of the approved manual actions. */
export const revealCodec: Codec<{ seed: Uint8Array; manual: Uint8Array[] }> = struct({
  seed: fixed(32, 'seed'),
  manual: list(fixed(32, 'digest'), MAX_MANUAL_ACTIONS, 'manual actions'),
});

/** An upper bound on the payloads of messages 0 and 1. */
export const MAX_OPENING_BYTES = 64 + 32 * MAX_MANUAL_ACTIONS;

/** A message between the two banks. */
export type PairMessage =
  /** The sender's messages in order: its offer, its seed, those of the row exchange, and its signature. */
  | { readonly type: 'numbered'; readonly index: number; readonly payload: Uint8Array }
  /** Asks for the numbered messages from `index` on. */
  | { readonly type: 'request'; readonly index: number };

export const pairMessageCodec: Codec<PairMessage> = union({
  numbered: struct({ index: u8, payload: bytes(UNLIMITED, 'payload') }),
  request: struct({ index: u8 }),
});

/** A durable record of a session. */
export type PairRecord =
  /** This bank's input. */
  | ({ readonly type: 'offered' } & PairInput)
  /** The payload of the other bank's next numbered message. */
  | { readonly type: 'received'; readonly payload: Uint8Array }
  /** The digest of the one result that this bank signs. */
  | { readonly type: 'signed'; readonly digest: Uint8Array };

/** Returns the codec of the records of a session with the named bank. */
export function pairRecordCodec(rules: MatchingRules, counterparty: string): Codec<PairRecord> {
  const id = text(UNLIMITED, 'id');
  const cells = rules.fields.map(cellCodec);
  const row: Codec<BookRow> = {
    write: (writer, { id: name, values }) => {
      id.write(writer, name);
      for (const [field, cell] of cells.entries()) cell.write(writer, values[field] as Value);
    },
    read: (reader) => ({ id: id.read(reader), counterparty, values: cells.map((cell) => cell.read(reader)) }),
  };
  const codec = union({
    offered: struct({
      rows: list(row, UNLIMITED, 'rows'),
      manual: list(manualActionCodec(rules), UNLIMITED, 'manual actions'),
    }),
    received: struct({ payload: bytes(UNLIMITED, 'payload') }),
    signed: struct({ digest: fixed(32, 'digest') }),
  });
  return codec as Codec<PairRecord>;
}
