import { uint64, utf8 } from '../../crypto/encoding/bytes.js';
import { bytes, type Codec, encode, nullable, oneOf, struct, u53 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import { type Slot, slotCodec } from './slot.js';

/** The version that stands in every signed statement; a bank of another version verifies nothing of ours. */
export const PROTOCOL_VERSION = 4;

/** Everything a bank ever signs within an epoch. */
export const STATEMENT_TYPES = [
  'open',
  'commitment',
  'sketch',
  'symbols',
  'amendment',
  'proposal',
  'slices',
  'envelope',
  'acknowledgement',
  'prepare',
  'commit',
  'timeout',
  'want',
  'fetch',
  'missing',
  'compare',
  'result',
  'succession',
  'claim',
] as const;

/** What a statement is about; part of what is signed, so that no signature serves two purposes. */
export type StatementType = (typeof STATEMENT_TYPES)[number];

/**
 * Requests, envelopes, one for each receiver, and claims, whose proofs are random: a bank may sign as many as it likes. Of every other statement it signs
 * one for each type, epoch and slot.
 */
export const REPEATABLE: ReadonlySet<StatementType> = new Set([
  'symbols',
  'envelope',
  'want',
  'fetch',
  'missing',
  'compare',
  'claim',
]);

/** What a signature is made over: its domain (type, epoch, slot) and a body whose encoding the type fixes. */
export interface Statement {
  /** What it is about: keeps a signature from serving two purposes. */
  readonly type: StatementType;
  /** The epoch it is made in. */
  readonly epoch: number;
  /** The slot; view-wide statements use index 0, epoch-wide ones have none. */
  readonly slot: Slot | null;
  /** The type's own encoding; its digest is what is signed. */
  readonly body: Uint8Array;
}

/**
 * Bytes of a statement's body, at most: a result has the longest one, with a number for each of 256 banks. A proof of fault
 * shows two of them, and goes from every bank to others.
 */
const MAX_BODY = 1 << 11;

export const statementCodec: Codec<Statement> = struct<Statement>({
  type: oneOf(STATEMENT_TYPES),
  epoch: u53,
  slot: nullable(slotCodec),
  body: bytes(MAX_BODY, 'body'),
});

const slotOrNone = nullable(slotCodec);

/**
 * The 32 bytes that are signed for a statement: a hash over protocol version, consortium, type, epoch, slot and body,
 * each length-prefixed. A signature therefore holds in one consortium, epoch and slot, and for one purpose.
 */
export function statementDigest(consortiumId: Uint8Array, statement: Statement): Uint8Array {
  return hash(
    'statement',
    uint64(PROTOCOL_VERSION),
    consortiumId,
    utf8(statement.type),
    uint64(statement.epoch),
    encode(slotOrNone, statement.slot),
    statement.body,
  );
}
