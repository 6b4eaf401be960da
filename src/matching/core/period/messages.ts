/** The messages between matching banks, and the entries of a bank's records. */

import {
  bool,
  bytes,
  type Codec,
  type Decoded,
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
import { type CoSignedResult, coSignedResultCodec } from '../pair/result.js';
import { signatureCodec } from '../signing.js';
import { DEADLINE, PARTICIPATIONS, type Progress } from './clock.js';
import type { PeriodOperation } from './machine.js';
import { type PeriodStatement, periodStatementCodec } from './statement.js';
import type { MatchingOutput } from './types.js';

/** The pair protocol has tighter limits of its own. */
const MAX_PAIR_BYTES = 2 ** 31;

interface Messages {
  /** The sender's progress. With `asks`, the sender has just started and wants the receiver's. */
  progress: Progress & { readonly asks: boolean };
  /** A message of the pair protocol. */
  pair: { readonly body: Uint8Array };
  /** The sender's signed statement, which the log is slow to show. */
  relay: { readonly statement: PeriodStatement; readonly signature: Uint8Array };
  /** The sender's BLS signature on the statements of the closed period. */
  share: { readonly signature: Uint8Array };
  /** Between two parties: the sender has left the period, and this is its last result since the period began, if any. */
  left: { readonly result: CoSignedResult | null };
}

/** A message, without its period. */
export type PeriodMessage = { [K in keyof Messages]: { readonly type: K } & Messages[K] }[keyof Messages];

/** A message as it travels. */
export interface Envelope {
  readonly period: number;
  readonly message: PeriodMessage;
}

/** Returns the codec of the messages in a consortium of `size` banks. */
export const envelopeCodec = (size: number): Codec<Envelope> =>
  struct<Envelope>({
    period: varint,
    message: union<Pick<Messages, keyof Messages>>({
      progress: struct({
        participation: oneOf(PARTICIPATIONS),
        voted: bool,
        ticks: restricted(u8, 'ticks', (ticks) => ticks <= DEADLINE),
        asks: bool,
      }),
      pair: struct({ body: bytes(MAX_PAIR_BYTES, 'pair message') }),
      relay: struct({ statement: periodStatementCodec(size), signature: signatureCodec }),
      share: struct({ signature: fixed(96, 'signature') }),
      left: struct({ result: nullable(coSignedResultCodec) }),
    }),
  });

const entryCodec = (size: number) =>
  union({
    /** The bank has entered a period. This supersedes all earlier entries. */
    entered: struct({
      period: varint,
      /** The last confirmed result with each bank. */
      previous: list(nullable(coSignedResultCodec), size),
    }),
    begun: struct({ sitsOut: bool }),
    voted: struct({}),
    /** A record of a pair's session. */
    pair: struct({ peer: u8, body: bytes(MAX_PAIR_BYTES, 'pair record') }),
    /** The cut-off has passed with results for these banks. */
    'cut-off': struct({ statement: periodStatementCodec(size) }),
    /** Between two parties: the result with the signature that this bank had missed. */
    adopted: struct({ result: coSignedResultCodec }),
  });

/** One fact that a bank persists. */
export type Entry = Decoded<ReturnType<typeof entryCodec>>;

/** Returns the codec of a record. It holds all entries of one step, so that a crash keeps all of them or none. */
export const recordCodec = (size: number): Codec<Entry[]> => list(entryCodec(size), 2 ** 16, 'entries');

/** The effects that the parts of a bank add to its current step. Messages belong to the current period. */
export interface PeriodEffects {
  persist(entry: Entry): void;
  send(to: number, message: PeriodMessage): void;
  output(output: MatchingOutput): void;
  submit(operation: PeriodOperation): void;
  /** Sets the timer of the next tick, replacing an earlier one. */
  scheduleTick(): void;
  /** Sets a timer without delay for the next pair's turn, so that the host can pass other inputs first. */
  scheduleTurn(): void;
}
