import {
  bytes,
  type Codec,
  fixed,
  list,
  nullable,
  struct,
  u16,
  u32,
} from '../../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../../crypto/encoding/error.js';
import { commitmentsCodec } from '../terms.js';
import { type DkgPredecessor, OFFER_LENGTH, predecessorCodec, shareholdersCodec } from './offer.js';
import type { Shareholders } from './resharing-rules.js';

/** All that is fixed before anybody deals. Dealings are signed for one plan. */
export interface DkgPlan extends Shareholders {
  /** Digest of the proposal or fingerprint of the rotation, 32 bytes. */
  readonly context: Uint8Array;
  /** Of the key: the predecessor's to share it anew, one more to make a new one. */
  readonly version: number;
  /** Null for a first key. */
  readonly predecessor: DkgPredecessor | null;
  /** Of all banks, in their order. */
  readonly offers: readonly Uint8Array[];
}

/** Canonical bytes of a plan. */
export const planCodec = struct<DkgPlan>({
  context: fixed(32, 'context'),
  version: u32,
  faults: u16,
  banks: shareholdersCodec,
  predecessor: predecessorCodec,
  offers: list(fixed(OFFER_LENGTH, 'offer'), 256, 'offers') as Codec<readonly Uint8Array[]>,
});

/** A dealing without its signature, which follows it. */
export interface DkgDealing {
  readonly commitments: readonly Uint8Array[];
  /** r·G, of hashed ElGamal to all banks, and the proof that the dealer knows r. */
  readonly ephemeral: Uint8Array;
  readonly proof: Uint8Array;
  /** For each bank the polynomial's value plus its pad, a scalar. */
  readonly padded: Uint8Array[];
}

/** Canonical bytes of what is dealt. */
export const dkgDealingCodec = struct<DkgDealing>({
  commitments: commitmentsCodec,
  ephemeral: fixed(32, 'ephemeral key'),
  proof: fixed(64, 'proof'),
  padded: list(fixed(32, 'share'), 256, 'shares'),
});

/** Bytes of a signed dealing at most; one among 256 banks has less. */
export const MAX_DEALING_LENGTH = 1 << 14;

/** The Diffie–Hellman value between one dealing and one bank, with the proof that it is that. */
export interface DkgComplaint {
  readonly bank: number;
  readonly shared: Uint8Array;
  readonly proof: Uint8Array;
}

/** A signed dealing, and a complaint where its fault is not plain to see. */
export const dkgEvidenceCodec = struct<{
  plan: DkgPlan;
  dealer: number;
  dealing: Uint8Array;
  complaint: DkgComplaint | null;
}>({
  plan: planCodec,
  dealer: u16,
  dealing: bytes(MAX_DEALING_LENGTH, 'dealing'),
  complaint: nullable(
    struct<DkgComplaint>({ bank: u16, shared: fixed(32, 'shared key'), proof: fixed(64, 'proof') }),
  ),
});

/** What can be wrong with a dealing that its bank signed. */
export type DkgDealingFault = 'malformed' | 'other-secret' | 'unproven-key' | 'wrong-share';

/** What the dealer did, to follow its name. */
export const DEALING_FAULTS: Readonly<Record<DkgDealingFault, string>> = {
  malformed: 'signed a dealing that is malformed',
  'other-secret': 'dealt another secret than the one it is bound to',
  'unproven-key': 'encrypted its dealing under a key that it does not prove to be its own',
  'wrong-share': 'dealt a share that does not fit its commitments',
};

/** Why the key of tags was not made or not shared anew. */
export type DkgError =
  /** A bank is named twice, n < 3f + 1, the version cannot follow, or too few banks have a share. */
  | { readonly code: 'OPRF_KEY_PLAN_INVALID' }
  /** The bank's offer is missing, malformed, not signed by it, or for another predecessor. */
  | { readonly code: 'OPRF_KEY_OFFER_INVALID'; readonly bank: string }
  /** The one-time secret or the share that was given is not that of this bank in this plan. */
  | { readonly code: 'OPRF_KEY_NOT_OWN'; readonly bank: string }
  /** There is no dealing that the bank signed for this plan. Whoever carried the file may be at fault. */
  | { readonly code: 'OPRF_KEY_DEALING_MISSING'; readonly bank: string }
  /** The bank signed a bad dealing. `evidence` is public, for `Dkg.judge`; all begin again, with new offers. */
  | {
      readonly code: 'OPRF_KEY_DEALING_BAD';
      readonly bank: string;
      readonly fault: DkgDealingFault;
      readonly evidence: Uint8Array;
    }
  /** It convicts nobody. */
  | { readonly code: 'OPRF_KEY_EVIDENCE_INVALID' };

/** Throws a {@link DkgError}. */
export function dkgError(detail: DkgError, message: string): never {
  throw new ConcordatError<DkgError>(detail, message);
}
