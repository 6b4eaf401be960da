import {
  bytes,
  type Codec,
  decode,
  encode,
  fixed,
  oneOf,
  struct,
  u16,
  u32,
  union,
  varint,
} from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { type Evaluation, PROOF_LENGTH } from '../../crypto/oprf/proof.js';
import { ELEMENT_LENGTH } from '../../crypto/oprf/ristretto.js';
import { blindedCount } from '../../crypto/oprf/threshold.js';
import type { Manifest } from '../config/manifest.js';
import type { IdentityScheme } from '../signing/suite.js';
import type { OprfParty } from './oprf.js';

/** Inputs in one request at most; with their check they are 512 elements, 16 KiB. */
export const OPRF_BATCH_SIZE = 511;

/** Evaluations that a server charges for so many inputs, asked for together: one each, and a check for each batch of several. */
export const oprfCost = (inputs: number, batchSize: number = OPRF_BATCH_SIZE): number =>
  Math.floor(inputs / batchSize) * blindedCount(batchSize) + blindedCount(inputs % batchSize);

/**
 * Why a server evaluates nothing: nothing is left of the `budget`; the request is for another `key`; it names another `period`
 * than the server's; its sequence number is `stale`; the server is `busy` with this client; an element is `malformed`.
 */
export const OPRF_REFUSALS = ['budget', 'key', 'period', 'stale', 'busy', 'malformed'] as const;

/** One of {@link OPRF_REFUSALS}. */
export type OprfRefusalReason = (typeof OPRF_REFUSALS)[number];

/** The parties of a message, the version of the key, and the budget period. */
interface MessageHeader {
  readonly client: number;
  readonly server: number;
  /**
   * The end of a period, in seconds since 1970: in a reply the server's current one, in a request the only one in which it may be
   * charged. A request that is replayed later therefore costs its sender nothing.
   */
  readonly periodEnd: number;
  readonly version: number;
}

/** Blinded elements for one server. */
export interface OprfRequest extends MessageHeader {
  /** From 1, rising with each batch for this server. */
  readonly sequence: number;
  readonly blinded: Uint8Array;
}

interface Reply extends MessageHeader {
  /** {@link batchId} of the request's elements. */
  readonly batch: Uint8Array;
  /** Evaluations that the server would still grant the client in this period. */
  readonly left: number;
}

/** The evaluation of all elements, or of as many of the first as the budget covers. */
export interface OprfAnswer extends Reply, Evaluation {}

/** No evaluation. */
export interface OprfRefusal extends Reply {
  readonly reason: OprfRefusalReason;
  /** The highest sequence number that the server has taken from the client. */
  readonly sequence: number;
}

/** What is signed. */
export type OprfMessageBody =
  | ({ readonly type: 'request' } & OprfRequest)
  | ({ readonly type: 'answer' } & OprfAnswer)
  | ({ readonly type: 'refusal' } & OprfRefusal);

/** The elements of a batch, not checked. */
export const elementsCodec = bytes(ELEMENT_LENGTH * blindedCount(OPRF_BATCH_SIZE), 'elements');
/** Bytes of a message at most. */
export const MAX_OPRF_MESSAGE: number = ELEMENT_LENGTH * blindedCount(OPRF_BATCH_SIZE) + 256;

const headerFields = { client: u16, server: u16, periodEnd: varint, version: u32 };
const replyFields = { ...headerFields, batch: fixed(32, 'batch'), left: varint };
const bodyCodec: Codec<OprfMessageBody> = union({
  request: struct<OprfRequest>({ ...headerFields, sequence: varint, blinded: elementsCodec }),
  // An answer without a proof decodes, so that its signature can be held against the server.
  answer: struct<OprfAnswer>({
    ...replyFields,
    evaluated: elementsCodec,
    proof: bytes(PROOF_LENGTH, 'proof'),
  }),
  refusal: struct<OprfRefusal>({ ...replyFields, reason: oneOf(OPRF_REFUSALS), sequence: varint }),
});

/** A message on the wire. */
export const oprfMessageCodec = struct<{ body: OprfMessageBody; signature: Uint8Array }>({
  body: bodyCodec,
  signature: fixed(64, 'signature'),
});

/** Whether a message is for a bank's `OprfServer`; all others are for its `OprfClient`. It checks nothing. */
export const isOprfRequest = (message: Uint8Array): boolean => message[0] === 0;

/** What names blinded elements, in every period and under every manifest. */
export const batchId = (blinded: Uint8Array): Uint8Array => hash('tag-message', blinded);

const digestOf = (manifest: Manifest, body: OprfMessageBody): Uint8Array =>
  hash('tag-message', manifest.consortiumId, encode(bodyCodec, body));

/** The bytes of a message. */
export function signOprfMessage(
  { manifest, secrets, identity }: Pick<OprfParty, 'manifest' | 'secrets' | 'identity'>,
  body: OprfMessageBody,
): Uint8Array {
  const signature = secrets.use('identity', (key) => identity.sign(key, digestOf(manifest, body)));
  return encode(oprfMessageCodec, { body, signature });
}

/** What a message says, if it is one and its speaker signed it under this manifest; else null. */
export function openOprfMessage(
  manifest: Manifest,
  identity: IdentityScheme,
  message: Uint8Array,
): OprfMessageBody | null {
  const signed = unlessRefused(() => decode(oprfMessageCodec, message));
  if (!signed) return null;
  const { body, signature } = signed;
  const sender = manifest.banks[body.type === 'request' ? body.client : body.server];
  return sender && identity.verify(sender.identity, digestOf(manifest, body), signature) ? body : null;
}
