/**
 * The two messages with which a bank fetches the list of a sealed result. `bank/sync/result-fetcher.ts` has
 * the algorithm. Both are unsigned, because the link names the member that asks, and the seal verifies it.
 */

import { MAX_BANKS } from '../../consortium/manifest/manifest.js';
import { bool, bytes, nullable, struct, varint } from '../../crypto/encoding/encoding.js';
import { type ResolutionCertificate, resolutionCertificateCodec } from '../model/seal/resolution.js';
import { PART_BYTES } from './base-messages.js';

/** The number of the part that has no bytes, and only says what its sender holds. */
export const OFFER = 0;

/** Requests an offer for an epoch's result, or a part of its encoded list. */
export interface ResultRequestMessage {
  readonly epoch: number;
  /** {@link OFFER}, or the number of a part, from 1. */
  readonly part: number;
  /** Whether the sender holds the result with the certified output of the reconcile function. */
  readonly isCertified: boolean;
}

/** Answers a {@link ResultRequestMessage}. */
export interface ResultPartMessage {
  readonly epoch: number;
  readonly part: number;
  /** The length of the whole encoded list, or 0 if the sender lacks it. */
  readonly length: number;
  /** In an offer, the certificate of the reconcile function's output, if the list contains that output. */
  readonly resolution: ResolutionCertificate | null;
  /** The bytes of the part. Every part but the last has {@link PART_BYTES}. */
  readonly bytes: Uint8Array;
}

/** The strict codec of a request. */
export const resultRequestCodec = struct<ResultRequestMessage>({
  epoch: varint,
  part: varint,
  isCertified: bool,
});

/** The strict codec of an answer. Its certificate may be of an earlier manifest, with any number of banks. */
export const resultPartCodec = struct<ResultPartMessage>({
  epoch: varint,
  part: varint,
  length: varint,
  resolution: nullable(resolutionCertificateCodec(MAX_BANKS)),
  bytes: bytes(PART_BYTES, 'list'),
});
