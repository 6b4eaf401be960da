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
  certificateCodec,
  digestCodec,
  MAX_REPLICAS,
  type PbftCertificate,
  type PbftVote,
  type ReplicaSignature,
  signatureFields,
  voteCodec,
} from './statements.js';

/** Most indexes between the watermarks that a message can name. */
export const MAX_WINDOW = 4096;

/** What a replica knows when it leaves its view. */
export interface ViewChangeClaims {
  /** Index of its stable checkpoint. */
  readonly stable: number;
  /** For each later index that it has prepared, in rising order, the last view in which it did. */
  readonly prepared: readonly { readonly index: number; readonly view: number }[];
}

/** Claims as they were signed for a view change. */
export interface SignedClaims extends ViewChangeClaims, ReplicaSignature {}

/** What bears claims out: those of one replica, or the highest of a quorum. */
export interface ClaimProofs {
  /** Null before the first one. */
  readonly checkpoint: PbftCertificate | null;
  /** By rising index. */
  readonly prepared: readonly PbftCertificate[];
}

/** Why a view may begin, and with what. */
export interface PbftNewView extends ClaimProofs {
  readonly view: number;
  readonly viewChanges: readonly SignedClaims[];
}

/** With the signature of the view's primary, so that anybody can pass it on. */
export interface SignedNewView extends PbftNewView {
  readonly signature: Uint8Array;
}

/** Where a replica stands, so that others send again what it lacks. Not signed, and binds to nothing. */
export interface PbftStatus {
  readonly view: number;
  /** Whether the view has begun there. */
  readonly active: boolean;
  /** Whether it would like the next view. */
  readonly complains: boolean;
  readonly stable: number;
  readonly committed: number;
  /** The view of the last view change that it has of the receiver, 0 for none. */
  readonly lastViewChange: number;
  /** Whether it has committed nothing lately: only then are votes sent again. */
  readonly stalled: boolean;
  /** Whether the receiver shall also send what anybody could: certificates, and the new view. */
  readonly helper: boolean;
}

const claimsFields = {
  stable: varint,
  prepared: list(struct({ index: varint, view: varint }), MAX_WINDOW, 'claims'),
};
const proofFields = {
  checkpoint: nullable(certificateCodec),
  prepared: list(certificateCodec, MAX_WINDOW, 'prepared'),
};
const newViewFields = {
  view: varint,
  viewChanges: list(
    struct<SignedClaims>({ ...claimsFields, ...signatureFields }),
    MAX_REPLICAS,
    'viewChanges',
  ),
  ...proofFields,
};
/** What the digest in a view change is of. */
export const claimsCodec = struct<ViewChangeClaims>(claimsFields);
/** What the digest in a new view is of. */
export const newViewCodec = struct<PbftNewView>(newViewFields);
/** As it travels and is stored. */
export const signedNewViewCodec = struct<SignedNewView>({
  ...newViewFields,
  signature: signatureFields.signature,
});
/** Empty for a null request. */
export const payloadCodec = bytes(MAX_PAYLOAD, 'payload');

/** What replicas say to each other. */
export type PbftMessage = Decoded<typeof messageCodec>;

/** See {@link PbftMessage}. */
export const messageCodec = union<{
  /** The primary's prepare, and what it is for. */
  'pre-prepare': { readonly vote: PbftVote; readonly payload: Uint8Array };
  /** A prepare, a commit or a checkpoint. */
  vote: { readonly vote: PbftVote };
  /** The sender votes in no view before this one any more. Only the new primary is sent the backing, from which the claims follow. */
  'view-change': {
    readonly view: number;
    readonly signature: Uint8Array;
    readonly proofs: ClaimProofs | null;
  };
  'new-view': SignedNewView;
  status: PbftStatus;
  /** Of commits or of a checkpoint, for who has missed the votes. */
  certificate: { readonly certificate: PbftCertificate };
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
    signature: signatureFields.signature,
    proofs: nullable(struct<ClaimProofs>(proofFields)),
  }),
  'new-view': signedNewViewCodec,
  status: struct({
    view: varint,
    active: bool,
    complains: bool,
    stable: varint,
    committed: varint,
    lastViewChange: varint,
    stalled: bool,
    helper: bool,
  }),
  certificate: struct({ certificate: certificateCodec }),
  want: struct({ index: varint, digest: digestCodec }),
  payload: struct({ index: varint, payload: payloadCodec }),
  proof: struct({ proof: bytes(256, 'proof') }),
});

/** Bytes that a new view can have at most, with quorums of `signers` and every number as long as one can be. */
export function maxNewViewBytes(signers: number, window: number): number {
  const certificate = 51 + 66 * signers;
  const report = 76 + 16 * window;
  return 78 + signers * report + (window + 1) * certificate;
}
