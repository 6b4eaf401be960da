import { concatBytes } from '../../../../crypto/encoding/bytes.js';
import {
  bool,
  bytes,
  type Codec,
  type Decoded,
  decode,
  encode,
  fixed,
  list,
  nullable,
  struct,
  text,
  throwEncodingError,
  u53,
  union,
} from '../../../../crypto/encoding/encoding.js';
import { MAX_MESSAGE } from '../engine/engine.js';
import { BATCH_SIZE, signedBatchCodec } from '../operations/operation.js';
import type { ExecutorTask } from '../operations/task.js';
import { MAX_DEPTH } from '../state/node.js';
import { MAX_POSITIONS } from '../state/snapshot.js';

/**
 * A message that one replica's operations log sends to another's, to pass on batches, transfer state or
 * compare roots. The engine's messages use the same link; the first byte of each frame says which of the two
 * it carries.
 */
export type LogMessage = Decoded<typeof logMessageCodec>;

const positionsCodec: Codec<readonly string[]> = list(
  text(MAX_DEPTH, 'position'),
  MAX_POSITIONS,
  'positions',
);
const partsCodec: Codec<readonly Uint8Array[]> = list(bytes(MAX_MESSAGE, 'part'), MAX_POSITIONS, 'parts');

export const logMessageCodec = union({
  /** Forwards batches to the presumed leader. */
  forward: struct({
    batches: list(signedBatchCodec, BATCH_SIZE, 'batches'),
  }),
  /**
   * Requests parts of the state at checkpoint `index`, by their positions in the state tree. The `parts`
   * response repeats `requestId`.
   */
  ask: struct({
    requestId: u53,
    index: u53,
    positions: positionsCodec,
  }),
  /**
   * The parts for the leading requested positions, as many as fit, or null if the checkpoint is no
   * longer kept.
   */
  parts: struct({
    requestId: u53,
    parts: nullable(partsCodec),
  }),
  /**
   * A batch that has waited too long at the sender. The receiver adds it to its own pending batches, so that
   * it too notices if the leader does not order it.
   */
  relay: struct({ batch: signedBatchCodec }),
  /** The sender's root at checkpoint `index`. With `asks`, the receiver answers with its own. */
  root: struct({ index: u53, root: fixed(32, 'root'), asks: bool }),
  /** A sign of life. With `asks`, the sender has heard from nobody for a while, and the receiver answers. */
  ping: struct({ asks: bool }),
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
  if (message[0] !== LOG[0]) {
    return throwEncodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'message', offset: 0 });
  }
  return decode(logMessageCodec, message.subarray(1));
}

/** The effects that request admission and state transfer can add to the replica's current step. */
export interface LogEffects {
  task(task: ExecutorTask): void;
  send(to: number, message: LogMessage): void;
  timer(id: string, after: number | null): void;
  /** Reports a refused message of a peer, or a refused batch of this bank if `from` is null. */
  refused(from: number | null, code: string): void;
  suspected(replica: number, reason: string): void;
  /** Reports that no peer has the state of the requested checkpoint any more. */
  unavailable(): void;
}
