/** The signed messages between OPRF clients and servers. */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { IdentityScheme } from '../../../consortium/signing/suite.js';
import {
  bytes,
  type Decoded,
  decode,
  encode,
  fixed,
  list,
  oneOf,
  struct,
  u16,
  u32,
  union,
  varint,
} from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { type Evaluation, PROOF_LENGTH } from '../../../crypto/oprf/dleq.js';
import { ELEMENT_LENGTH } from '../../../crypto/oprf/ristretto.js';
import { blindedCount } from '../../../crypto/oprf/threshold.js';
import { unlessRefused } from '../../../errors/error.js';
import type { OprfParty } from '../../model/oprf/oprf.js';

/**
 * The maximum number of inputs in one request. With the extra element that checks the batch, that makes 512
 * elements, or 16 KiB.
 */
export const OPRF_BATCH_SIZE = 511;

/**
 * The maximum number of batches that a client has in flight. Servers remember more batches than this, so all
 * can be repeated free of charge after a crash.
 */
export const OPRF_WINDOW = 4;

/**
 * Returns the evaluations that a server charges for inputs that are requested together: one per input, plus a
 * check element for each batch of two or more.
 */
export const oprfCost = (inputs: number, batchSize: number = OPRF_BATCH_SIZE): number =>
  Math.floor(inputs / batchSize) * blindedCount(batchSize) + blindedCount(inputs % batchSize);

/**
 * The reasons why a server refuses a request: the `budget` does not cover it, the request is for another
 * `key`, its sequence number is `stale`, the server is `busy` with this client, or an element is `malformed`.
 */
export const OPRF_REFUSALS = ['budget', 'key', 'stale', 'busy', 'malformed'] as const;

/** One of {@link OPRF_REFUSALS}. */
export type OprfRefusalReason = (typeof OPRF_REFUSALS)[number];

/** The fields of every message: the two banks and the version of the OPRF key. */
interface MessageHeader {
  readonly client: number;
  readonly server: number;
  readonly version: number;
}

/** A request to one server to evaluate blinded elements. */
export interface OprfRequest extends MessageHeader {
  /** A number that starts at 1 and grows with each batch for this server. */
  readonly sequence: number;
  readonly blinded: Uint8Array;
}

/**
 * A progress report, which a server gets in place of a request if others evaluate the batch. It is charged
 * like the request, because the start barrier waits only for work that a bank has paid for. The request is
 * then free.
 */
export interface OprfProgress extends Omit<OprfRequest, 'blinded'> {
  /** The {@link batchId} of the elements. */
  readonly batch: Uint8Array;
  /** The number of elements. */
  readonly count: number;
}

/** A client's question about its budget, which costs nothing. */
interface OprfInquiry extends MessageHeader {
  /** The {@link batchId} of each batch that the client would send first. */
  readonly batches: readonly Uint8Array[];
}

/** The fields of every reply. The acknowledgement of a progress report has no others. */
export interface OprfReply extends MessageHeader {
  /** The tokens in the client's bucket. */
  readonly left: number;
  /** The {@link batchId} of the request's elements, or the {@link inquiryId}. */
  readonly batch: Uint8Array;
}

/** The reply to an inquiry. */
interface OprfBalance extends OprfReply {
  /** The tokens that have already been charged for the batches of the inquiry. */
  readonly paid: number;
}

/** A reply with the evaluation of all elements. */
export interface OprfAnswer extends OprfReply, Evaluation {}

/** A reply without an evaluation. */
export interface OprfRefusal extends OprfReply {
  readonly reason: OprfRefusalReason;
  /** The highest sequence number that the server has accepted from the client. */
  readonly sequence: number;
}

/** The signed part of a message. */
export type OprfMessageBody = Decoded<typeof bodyCodec>;

/** A message from a client, for which the server charges. */
export type OprfClientMessage = Extract<OprfMessageBody, { readonly type: 'request' | 'progress' }>;

/** Returns whether a message is a request or a progress report. */
export const isFromClient = (body: OprfMessageBody): body is OprfClientMessage =>
  body.type === 'request' || body.type === 'progress';

/** Returns whether a message goes from the header's `client` to its `server`. */
export const isForServer = (
  body: OprfMessageBody,
): body is Extract<OprfMessageBody, OprfClientMessage | OprfInquiry> =>
  isFromClient(body) || body.type === 'inquiry';

/** The encoding of a batch's elements. It does not validate them. */
const elementsCodec = bytes(ELEMENT_LENGTH * blindedCount(OPRF_BATCH_SIZE), 'elements');
/** The maximum length of an OPRF message in bytes. */
export const MAX_OPRF_MESSAGE: number = ELEMENT_LENGTH * blindedCount(OPRF_BATCH_SIZE) + 256;

const headerFields = { client: u16, server: u16, version: u32 };
const replyFields = { ...headerFields, left: varint, batch: fixed(32, 'batch') };
const bodyCodec = union({
  request: struct<OprfRequest>({ ...headerFields, sequence: varint, blinded: elementsCodec }),
  // The proof has a variable length, because a batch needs none.
  answer: struct<OprfAnswer>({
    ...replyFields,
    evaluated: elementsCodec,
    proof: bytes(PROOF_LENGTH, 'proof'),
  }),
  refusal: struct<OprfRefusal>({ ...replyFields, reason: oneOf(OPRF_REFUSALS), sequence: varint }),
  progress: struct<OprfProgress>({
    ...headerFields,
    sequence: varint,
    batch: fixed(32, 'batch'),
    count: u16,
  }),
  acknowledgement: struct<OprfReply>(replyFields),
  inquiry: struct<OprfInquiry>({
    ...headerFields,
    batches: list(fixed(32, 'batch'), OPRF_WINDOW, 'batches'),
  }),
  balance: struct<OprfBalance>({ ...replyFields, paid: varint }),
});
/** The first bytes of a request, a progress report and an inquiry: their positions in `bodyCodec`. */
const TAGS_FOR_SERVER = [0, 3, 5];

/** The wire encoding of a signed message. */
export const oprfMessageCodec = struct<{ body: OprfMessageBody; signature: Uint8Array }>({
  body: bodyCodec,
  signature: fixed(64, 'signature'),
});

/**
 * Returns whether a message is for a bank's `OprfServer` rather than its `OprfClient`. It does not validate
 * the message.
 */
export const isOprfRequest = (message: Uint8Array): boolean => TAGS_FOR_SERVER.includes(message[0]!);

/**
 * Returns the id of a batch of blinded elements, which is the same under every manifest.
 */
export const batchId = (blinded: Uint8Array): Uint8Array => hash('tag-message', blinded);

/** Returns the id by which a balance names the inquiry about these batches. */
export const inquiryId = (batches: readonly Uint8Array[]): Uint8Array => hash('tag-message', ...batches);

/** Returns the id and the number of elements of the batch that a client's message names. */
export const batchOf = (body: OprfClientMessage): Pick<OprfProgress, 'batch' | 'count'> =>
  body.type === 'progress'
    ? body
    : { batch: batchId(body.blinded), count: body.blinded.length / ELEMENT_LENGTH };

const digestOf = (manifest: Manifest, body: OprfMessageBody): Uint8Array =>
  hash('tag-message', manifest.consortiumId, encode(bodyCodec, body));

/** Signs and encodes a message. */
export function signOprfMessage(
  { manifest, secrets, identity }: Pick<OprfParty, 'manifest' | 'secrets' | 'identity'>,
  body: OprfMessageBody,
): Uint8Array {
  const signature = secrets.sign(digestOf(manifest, body), identity);
  return encode(oprfMessageCodec, { body, signature });
}

/**
 * Decodes a message and verifies its sender's signature under this manifest. Returns null if either fails.
 */
export function openOprfMessage(
  manifest: Manifest,
  identity: IdentityScheme,
  message: Uint8Array,
): OprfMessageBody | null {
  const signed = unlessRefused(() => decode(oprfMessageCodec, message));
  if (!signed) return null;
  const { body, signature } = signed;
  const sender = manifest.banks[isForServer(body) ? body.client : body.server];
  return sender && identity.verify(sender.identity, digestOf(manifest, body), signature) ? body : null;
}
