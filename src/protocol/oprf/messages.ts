/** The signed messages between OPRF clients and servers. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { IdentityScheme } from '../../consortium/signing/suite.js';
import {
  bool,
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
import { type Evaluation, PROOF_LENGTH } from '../../crypto/oprf/dleq.js';
import { ELEMENT_LENGTH } from '../../crypto/oprf/ristretto.js';
import { blindedCount } from '../../crypto/oprf/threshold.js';
import { figureFields, type NeedFigures } from './need-tally.js';
import type { OprfParty } from './oprf.js';

/**
 * The maximum number of inputs in one request. With the extra element that checks the batch, that makes 512
 * elements, or 16 KiB.
 */
export const OPRF_BATCH_SIZE = 511;

/**
 * Returns the evaluations that a server charges for inputs that are requested together: one per input, plus a
 * check element for each batch of two or more.
 */
export const oprfCost = (inputs: number, batchSize: number = OPRF_BATCH_SIZE): number =>
  Math.floor(inputs / batchSize) * blindedCount(batchSize) + blindedCount(inputs % batchSize);

/**
 * The reasons why a server refuses a request: the `budget` is used up, the request is for another `key` or
 * another `period`, its sequence number is `stale`, the server is `busy` with this client, or an element is
 * `malformed`.
 */
export const OPRF_REFUSALS = ['budget', 'key', 'period', 'stale', 'busy', 'malformed'] as const;

/** One of {@link OPRF_REFUSALS}. */
export type OprfRefusalReason = (typeof OPRF_REFUSALS)[number];

/** The fields of every message: the two banks, the budget period and the version of the OPRF key. */
interface MessageHeader {
  readonly client: number;
  readonly server: number;
  /**
   * The end of a budget period, in seconds since 1970. In a reply it is the server's current period. In a
   * request it is the only period in which the request may be charged, so that a later replay costs the
   * client nothing.
   */
  readonly periodEnd: number;
  readonly version: number;
}

/** A request to one server to evaluate blinded elements. */
export interface OprfRequest extends MessageHeader {
  /** A number that starts at 1 and grows with each batch for this server. */
  readonly sequence: number;
  readonly blinded: Uint8Array;
}

/**
 * A progress report, which a server gets in place of a request if others evaluate the batch. It is charged like the
 * request, because the start barrier waits only for work that a bank has paid for. The request is then free.
 */
export interface OprfProgress extends Omit<OprfRequest, 'blinded'> {
  /** The {@link batchId} of the elements. */
  readonly batch: Uint8Array;
  /** The number of elements. */
  readonly count: number;
}

/** A server's figures for another server. The sender is the header's `client`. */
interface OprfAnnouncement extends MessageHeader, NeedFigures {
  /** True if the sender asks for the receiver's figures in return. */
  readonly wantsReply: boolean;
}

/** The state of a client's budget. On its own it is a refill notice, which tells a refused client of new tokens. */
export interface OprfBalance extends MessageHeader {
  /** The number of evaluations that the server has charged the client in this period. */
  readonly used: number;
  /** The number of evaluations that the server would grant the client now. */
  readonly left: number;
}

/** The fields of every reply. The acknowledgement of a progress report has no others. */
export interface OprfReply extends OprfBalance {
  /** The {@link batchId} of the request's elements. */
  readonly batch: Uint8Array;
}

/** A reply with the evaluation of all elements, or of as many leading ones as the budget covers. */
export interface OprfAnswer extends OprfReply, Evaluation {}

/** A reply without an evaluation. */
export interface OprfRefusal extends OprfReply {
  readonly reason: OprfRefusalReason;
  /** The highest sequence number that the server has accepted from the client. */
  readonly sequence: number;
}

/** The signed part of a message. */
export type OprfMessageBody =
  | ({ readonly type: 'request' } & OprfRequest)
  | ({ readonly type: 'answer' } & OprfAnswer)
  | ({ readonly type: 'refusal' } & OprfRefusal)
  | ({ readonly type: 'progress' } & OprfProgress)
  | ({ readonly type: 'acknowledgement' } & OprfReply)
  | ({ readonly type: 'announcement' } & OprfAnnouncement)
  | ({ readonly type: 'refill' } & OprfBalance);

/** A message from a client, for which the server charges. */
export type OprfClientMessage = Extract<OprfMessageBody, { readonly type: 'request' | 'progress' }>;

/** Returns whether a message is a request or a progress report. */
export const isFromClient = (body: OprfMessageBody): body is OprfClientMessage =>
  body.type === 'request' || body.type === 'progress';

/** Returns whether a message goes from the header's `client` to its `server`. */
export const isForServer = (
  body: OprfMessageBody,
): body is Extract<OprfMessageBody, OprfClientMessage | OprfAnnouncement> =>
  isFromClient(body) || body.type === 'announcement';

/** The encoding of a batch's elements. It does not validate them. */
export const elementsCodec = bytes(ELEMENT_LENGTH * blindedCount(OPRF_BATCH_SIZE), 'elements');
/** The maximum length of an OPRF message in bytes. */
export const MAX_OPRF_MESSAGE: number = ELEMENT_LENGTH * blindedCount(OPRF_BATCH_SIZE) + 256;

const headerFields = { client: u16, server: u16, periodEnd: varint, version: u32 };
const balanceFields = { ...headerFields, used: varint, left: varint };
const replyFields = { ...balanceFields, batch: fixed(32, 'batch') };
const bodyCodec: Codec<OprfMessageBody> = union({
  request: struct<OprfRequest>({ ...headerFields, sequence: varint, blinded: elementsCodec }),
  // An answer with a missing or short proof still decodes, so that its signature is evidence against the
  // server.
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
  announcement: struct<OprfAnnouncement>({ ...headerFields, ...figureFields, wantsReply: bool }),
  refill: struct<OprfBalance>(balanceFields),
});
/** The first bytes of a request, a progress report and an announcement: their positions in `bodyCodec`. */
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
 * Returns the id of a batch of blinded elements, which is the same in every period and under every manifest.
 */
export const batchId = (blinded: Uint8Array): Uint8Array => hash('tag-message', blinded);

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
