import {
  bool,
  bytes,
  type Decoded,
  list,
  nullable,
  struct,
  union,
  varint,
} from '../../crypto/encoding/encoding.js';
import { MAX_PAYLOAD } from '../engine/engine.js';
import {
  type Certificate,
  certificateCodec,
  digestCodec,
  type Endorsement,
  endorsementFields,
  MAX_REPLICAS,
  type Vote,
  voteCodec,
} from './statements.js';

/** Most indexes between the watermarks that a message can name. */
export const MAX_WINDOW = 4096;

/** What a replica knows when it leaves its view. */
export interface Claims {
  /** Index of its stable checkpoint. */
  readonly stable: number;
  /** For each later index that it has prepared, in rising order, the last view in which it did. */
  readonly prepared: readonly { readonly index: number; readonly view: number }[];
}

/** Claims as they were signed for a view change. */
export interface Report extends Claims, Endorsement {}

/** What bears claims out: those of one replica, or the highest of a quorum. */
export interface Backing {
  /** Null before the first one. */
  readonly checkpoint: Certificate | null;
  /** By rising index. */
  readonly prepared: readonly Certificate[];
}

/** Why a view may begin, and with what. */
export interface NewView extends Backing {
  readonly view: number;
  readonly reports: readonly Report[];
}

/** With the signature of the view's primary, so that anybody can pass it on. */
export interface SignedNewView extends NewView {
  readonly signature: Uint8Array;
}

/** Where a replica stands, so that others send again what it lacks. Not signed, and binds to nothing. */
export interface Standing {
  readonly view: number;
  /** Whether the view has begun there. */
  readonly active: boolean;
  /** Whether it would like the next view. */
  readonly complains: boolean;
  readonly stable: number;
  readonly committed: number;
  /** The view of the last view change that it has of the receiver, 0 for none. */
  readonly heard: number;
  /** Whether it has committed nothing lately: only then are votes sent again. */
  readonly stalled: boolean;
  /** Whether the receiver shall also send what anybody could: certificates, and the new view. */
  readonly helper: boolean;
}

const claimsFields = {
  stable: varint,
  prepared: list(struct({ index: varint, view: varint }), MAX_WINDOW, 'claims'),
};
const backingFields = {
  checkpoint: nullable(certificateCodec),
  prepared: list(certificateCodec, MAX_WINDOW, 'prepared'),
};
const newViewFields = {
  view: varint,
  reports: list(struct<Report>({ ...claimsFields, ...endorsementFields }), MAX_REPLICAS, 'reports'),
  ...backingFields,
};
/** What the digest in a view change is of. */
export const claimsCodec = struct<Claims>(claimsFields);
/** What the digest in a new view is of. */
export const newViewCodec = struct<NewView>(newViewFields);
/** As it travels and is stored. */
export const signedNewViewCodec = struct<SignedNewView>({
  ...newViewFields,
  signature: endorsementFields.signature,
});
/** Empty for a null request. */
export const payloadCodec = bytes(MAX_PAYLOAD, 'payload');

/** What replicas say to each other. */
export type PbftMessage = Decoded<typeof messageCodec>;

/** See {@link PbftMessage}. */
export const messageCodec = union<{
  /** The primary's prepare, and what it is for. */
  'pre-prepare': { readonly vote: Vote; readonly payload: Uint8Array };
  /** A prepare, a commit or a checkpoint. */
  vote: { readonly vote: Vote };
  /** The sender votes in no view before this one any more. Only the new primary is sent the backing, from which the claims follow. */
  'view-change': { readonly view: number; readonly signature: Uint8Array; readonly backing: Backing | null };
  'new-view': SignedNewView;
  status: Standing;
  /** Of commits or of a checkpoint, for who has missed the votes. */
  certificate: { readonly certificate: Certificate };
  /** Asks for a payload. */
  want: { readonly index: number; readonly digest: Uint8Array };
  payload: { readonly index: number; readonly payload: Uint8Array };
  /** See `verifyPbftProof`. */
  proof: { readonly proof: Uint8Array };
}>({
  'pre-prepare': struct({ vote: voteCodec, payload: payloadCodec }),
  vote: struct({ vote: voteCodec }),
  'view-change': struct({
    view: varint,
    signature: endorsementFields.signature,
    backing: nullable(struct<Backing>(backingFields)),
  }),
  'new-view': signedNewViewCodec,
  status: struct({
    view: varint,
    active: bool,
    complains: bool,
    stable: varint,
    committed: varint,
    heard: varint,
    stalled: bool,
    helper: bool,
  }),
  certificate: struct({ certificate: certificateCodec }),
  want: struct({ index: varint, digest: digestCodec }),
  payload: struct({ index: varint, payload: payloadCodec }),
  proof: struct({ proof: bytes(256, 'proof') }),
});

/** Bytes that a new view can have at most, with quorums of `signers` and every number as long as one can be. */
export function longestNewView(signers: number, window: number): number {
  const certificate = 51 + 66 * signers;
  const report = 76 + 16 * window;
  return 78 + signers * report + (window + 1) * certificate;
}
