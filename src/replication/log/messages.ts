import { concatBytes } from '../../crypto/encoding/bytes.js';
import {
  bool,
  bytes,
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
import type { ExecutorTask } from '../operations/task.js';
import { MAX_DEPTH } from '../state/node.js';
import { MAX_POSITIONS } from '../state/snapshot.js';

/**
 * A message that one replica's operations log sends to another's, to pass on batches, transfer state or compare roots.
 * The engine's messages use the same link; the first byte of each frame says which of the two it carries.
 */
export type LogMessage = Decoded<typeof logMessageCodec>;

const logMessageCodec = union<{
  /** Forwards batches to the presumed leader. */
  forward: { readonly batches: readonly SignedBatch[] };
  /**
   * Requests parts of the state at checkpoint `index`, by their positions in the state tree. The `parts`
   * response repeats `requestId`.
   */
  ask: { readonly requestId: number; readonly index: number; readonly positions: readonly string[] };
  /**
   * The parts for the leading requested positions, as many as fit, or null if the checkpoint is no
   * longer kept.
   */
  parts: { readonly requestId: number; readonly parts: readonly Uint8Array[] | null };
  /**
   * A batch that has waited too long at the sender. The receiver adds it to its own pending batches, so that
   * it too notices if the leader does not order it.
   */
  relay: { readonly batch: SignedBatch };
  /** The sender's root at checkpoint `index`. With `asks`, the receiver answers with its own. */
  root: { readonly index: number; readonly root: Uint8Array; readonly asks: boolean };
}>({
  forward: struct({
    batches: list(signedBatchCodec, BATCH_SIZE, 'batches'),
  }),
  ask: struct({
    requestId: u53,
    index: u53,
    positions: list(text(MAX_DEPTH, 'position'), MAX_POSITIONS, 'positions'),
  }),
  parts: struct({
    requestId: u53,
    parts: nullable(list(bytes(MAX_MESSAGE, 'part'), MAX_POSITIONS, 'parts')),
  }),
  relay: struct({ batch: signedBatchCodec }),
  root: struct({ index: u53, root: fixed(32, 'root'), asks: bool }),
});

/** The frame bytes that tell engine messages from log messages. */
const ENGINE = Uint8Array.of(0);
const LOG = Uint8Array.of(1);

/** Frames an engine's message for the link between replicas. */
export const frameEngineMessage = (message: Uint8Array): Uint8Array => concatBytes(ENGINE, message);
/** Encodes and frames a log message for the link between replicas. */
export const frameLogMessage = (message: LogMessage): Uint8Array =>
  concatBytes(LOG, encode(logMessageCodec, message));

/**
 * Decodes a frame from a peer. Returns the raw bytes of an engine message, or a decoded log message.
 * @throws an encoding error
 */
export function decodePeerFrame(message: Uint8Array): Uint8Array | LogMessage {
  if (message[0] === ENGINE[0]) return message.subarray(1);
  if (message[0] !== LOG[0])
    return encodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'message', offset: 0 });
  return decode(logMessageCodec, message.subarray(1));
}

/** A request from a client to a replica. */
export type ClientRequest = Decoded<typeof requestCodec>;

const requestCodec = union<{
  /** Submits a batch and subscribes to its result. */
  submit: { readonly batch: SignedBatch };
  /** Subscribes to the result of a batch that was submitted to another replica. */
  watch: { readonly bank: number; readonly number: number };
}>({
  submit: struct({ batch: signedBatchCodec }),
  watch: struct({ bank: u16, number: u53 }),
});

/** A replica's reply to a client about one batch. */
export interface ClientReply {
  /** The index of the bank that submitted the batch. */
  readonly bank: number;
  /** The batch number. */
  readonly number: number;
  /** The leader as far as this replica knows, so that the client can send its next batch there directly. */
  readonly leader: number | null;
  readonly answer: ReplyAnswer;
}

/** The status of a batch, as reported in a {@link ClientReply}. */
export type ReplyAnswer = Decoded<typeof answerCodec>;

const answerCodec = union<{
  /**
   * A batch with this number was executed. Carries its digest and its encoded outcomes (see
   * `decodeOutcomes`).
   */
  executed: { readonly digest: Uint8Array; readonly outcomes: Uint8Array };
  /** The number is so old that its result is no longer kept. */
  expired: object;
  /** The batch was forwarded to the leader. */
  forwarded: object;
  /**
   * This replica refuses the batch. `code` names the reason: its form, signature or permissions, or `busy`.
   */
  refused: { readonly code: string };
}>({
  executed: struct({ digest: fixed(32, 'digest'), outcomes: bytes(1 << 15, 'outcomes') }),
  expired: struct({}),
  forwarded: struct({}),
  refused: struct({ code: labelCodec }),
});

const replyCodec = struct<ClientReply>({
  bank: u16,
  number: u53,
  leader: nullable(u16),
  answer: answerCodec,
});

export const encodeRequest = (request: ClientRequest): Uint8Array => encode(requestCodec, request);
/** @throws an encoding error */
export const decodeRequest = (request: Uint8Array): ClientRequest => decode(requestCodec, request);
export const encodeReply = (reply: ClientReply): Uint8Array => encode(replyCodec, reply);
/** @throws an encoding error */
export const decodeReply = (reply: Uint8Array): ClientReply => decode(replyCodec, reply);

/** The effects that request admission and state transfer can add to the replica's current step. */
export interface LogEffects {
  task(task: ExecutorTask): void;
  send(to: number, message: LogMessage): void;
  timer(id: string, after: number | null): void;
  reply(client: string, bytes: Uint8Array): void;
  /** Reports a refused message of a peer (by index) or request of a client (by name). */
  refused(from: number | string, code: string): void;
  suspected(replica: number, reason: string): void;
  /** Reports that no peer has the state of the requested checkpoint any more. */
  unavailable(): void;
}
