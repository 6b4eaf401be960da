import { concatBytes } from '../../crypto/encoding/bytes.js';
import {
  bytes,
  type Codec,
  type Decoded,
  decode,
  encode,
  encodingError,
  fixed,
  list,
  nullable,
  struct,
  text,
  u16,
  u53,
  union,
} from '../../crypto/encoding/encoding.js';
import { labelCodec } from '../../protocol/config/roles.js';
import { MAX_MESSAGE } from '../engine/engine.js';
import { BATCH_SIZE, type SignedBatch, signedBatchCodec } from '../operations/operation.js';
import { MAX_POSITIONS } from '../state/installation.js';

/** What the logs of two replicas say to each other; what their engines say goes in between as it is. */
export type LogMessage = Decoded<typeof logMessageCodec>;

const logMessageCodec = union<{
  /** Batches for the leader, or for who is taken for it. */
  forward: { readonly batches: readonly SignedBatch[] };
  /** Asks for parts of the checkpoint at this index; `question` comes back with them. */
  ask: { readonly requestId: number; readonly index: number; readonly positions: readonly string[] };
  /** The parts of the first places that were asked for; null when the checkpoint is not kept. */
  parts: { readonly requestId: number; readonly parts: readonly Uint8Array[] | null };
  /** A batch that has waited too long at the sender: the receiver waits for it too, and so watches the leader. */
  relay: { readonly batch: SignedBatch };
}>({
  forward: struct({
    batches: list(signedBatchCodec, BATCH_SIZE, 'batches') as Codec<readonly SignedBatch[]>,
  }),
  ask: struct({
    requestId: u53,
    index: u53,
    positions: list(text(64, 'position'), MAX_POSITIONS, 'positions') as Codec<readonly string[]>,
  }),
  parts: struct({
    requestId: u53,
    parts: nullable(list(bytes(MAX_MESSAGE, 'part'), MAX_POSITIONS, 'parts') as Codec<readonly Uint8Array[]>),
  }),
  relay: struct({ batch: signedBatchCodec }),
});

/** First byte of a message of an engine, and of one of a log. */
const [ENGINE, LOG] = [Uint8Array.of(0), Uint8Array.of(1)];

/** A message of the engine, as it travels between replicas. */
export const frameEngineMessage = (message: Uint8Array): Uint8Array => concatBytes(ENGINE, message);
/** A message of the log, as it travels between replicas. */
export const frameLogMessage = (message: LogMessage): Uint8Array =>
  concatBytes(LOG, encode(logMessageCodec, message));

/**
 * What another replica sent: the bytes of its engine, or a message of its log.
 * @throws an encoding error
 */
export function decodePeerFrame(message: Uint8Array): Uint8Array | LogMessage {
  if (message[0] === ENGINE[0]) return message.subarray(1);
  if (message[0] !== LOG[0])
    return encodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'message', offset: 0 });
  return decode(logMessageCodec, message.subarray(1));
}

/** What a client asks of a replica. */
export type ClientRequest = Decoded<typeof requestCodec>;

const requestCodec = union<{
  /** Have this batch executed, and say what became of it. */
  submit: { readonly batch: SignedBatch };
  /** Say what became of a batch, as soon as that is known. */
  watch: { readonly bank: number; readonly number: number };
}>({
  submit: struct({ batch: signedBatchCodec }),
  watch: struct({ bank: u16, number: u53 }),
});

/** What a replica tells a client of one batch. */
export interface ClientReply {
  /** Index of the bank that submitted it. */
  readonly bank: number;
  /** Its number. */
  readonly number: number;
  /** Who leads as far as this replica knows: the next batch goes there at once. */
  readonly leader: number | null;
  /** What became of it. */
  readonly answer: ReplyAnswer;
}

/** See {@link ClientReply}. */
export type ReplyAnswer = Decoded<typeof answerCodec>;

const answerCodec = union<{
  /** One of its number was executed: its digest, and the outcomes of its operations, as `decodeOutcomes` reads them. */
  executed: { readonly digest: Uint8Array; readonly outcomes: Uint8Array };
  /** It was executed or replaced so long ago that nobody knows what became of it. */
  expired: object;
  /** It is on its way to the leader, to whom it would have gone sooner directly. */
  forwarded: object;
  /** This replica does not take it: for its form, its signature, its demands (`code` says which), or since it is `busy`. */
  refused: { readonly code: string };
}>({
  executed: struct({ digest: fixed(32, 'digest'), outcomes: bytes(1 << 15, 'outcomes') }),
  expired: struct({}),
  forwarded: struct({}),
  refused: struct({ code: labelCodec }),
});

const replyCodec: Codec<ClientReply> = struct<ClientReply>({
  bank: u16,
  number: u53,
  leader: nullable(u16),
  answer: answerCodec,
});

/** The bytes of a request. */
export const encodeRequest = (request: ClientRequest): Uint8Array => encode(requestCodec, request);
/** @throws an encoding error */
export const decodeRequest = (request: Uint8Array): ClientRequest => decode(requestCodec, request);
/** A request of a replica's own client as a message to another replica; null for one that only asks for an answer. */
export function relayOf(bytes: Uint8Array): Uint8Array | null {
  const request = decodeRequest(bytes);
  return request.type === 'submit' ? frameLogMessage({ type: 'relay', batch: request.batch }) : null;
}
/** The bytes of a reply. */
export const encodeReply = (reply: ClientReply): Uint8Array => encode(replyCodec, reply);
/** @throws an encoding error */
export const decodeReply = (reply: Uint8Array): ClientReply => decode(replyCodec, reply);
