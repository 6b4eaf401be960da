/**
 * The two messages with which a bank fetches seals that its chain has passed over. `bank/sync/seal-fetcher.ts`
 * has the algorithm. Both are unsigned, because the link names the member that asks, and the chain verifies
 * the answer.
 */

import { bytes, list, struct, varint } from '../../crypto/encoding/encoding.js';
import { MAX_SEALED_EPOCH_BYTES } from '../model/seal/sealed-epoch.js';

/** The most seals in one page. */
export const PAGE_SEALS = 16;

/** Requests the seals of `count` consecutive epochs, of which `epoch` is the last. */
export interface SealRequestMessage {
  readonly epoch: number;
  readonly count: number;
}

/** Answers a {@link SealRequestMessage}. */
export interface SealPageMessage {
  readonly epoch: number;
  /** The encoded seals from that epoch downwards. They may be fewer than requested, or none. */
  readonly seals: readonly Uint8Array[];
}

/** The strict codec of a request. */
export const sealRequestCodec = struct<SealRequestMessage>({ epoch: varint, count: varint });

/** The strict codec of an answer. Its seals may be of an earlier manifest, with any number of banks. */
export const sealPageCodec = struct<SealPageMessage>({
  epoch: varint,
  seals: list(bytes(MAX_SEALED_EPOCH_BYTES, 'seal'), PAGE_SEALS, 'seals'),
});
