import {
  bytes,
  type Decoded,
  fixed,
  list,
  nullable,
  struct,
  u16,
  u32,
} from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../errors/error.js';
import { commitmentsCodec } from '../manifest/oprf-terms.js';
import { type DkgPredecessor, OFFER_LENGTH, predecessorCodec, shareholdersCodec } from './offer.js';
import type { Shareholders } from './resharing-rules.js';

/** The parameters of a DKG, which are fixed before any bank deals. Every dealing is signed for one plan. */
export interface DkgPlan extends Shareholders {
  /** The digest of the manifest proposal, 32 bytes. */
  readonly context: Uint8Array;
  /**
   * The version of the resulting key. The predecessor's version means that its key is reshared; one higher
   * means that a new key is generated.
   */
  readonly version: number;
  /** The manifest in force, or null for a first key. */
  readonly predecessor: DkgPredecessor | null;
  /** The signed offers of all banks, in manifest order. */
  readonly offers: readonly Uint8Array[];
}

export const planCodec = struct<DkgPlan>({
  context: fixed(32, 'context'),
  version: u32,
  faults: u16,
  banks: shareholdersCodec,
  predecessor: predecessorCodec,
  offers: list(fixed(OFFER_LENGTH, 'offer'), 256, 'offers'),
});

/** The body of one bank's dealing. On the wire its signature follows it. */
export type DkgDealing = Decoded<typeof dkgDealingCodec>;

export const dkgDealingCodec = struct({
  /** The Feldman VSS commitments to the dealer's polynomial. */
  commitments: commitmentsCodec,
  /** The ephemeral key r·G of the hashed ElGamal encryption to all banks. */
  ephemeral: fixed(32, 'ephemeral key'),
  /** A Schnorr proof that the dealer knows r. */
  proof: fixed(64, 'proof'),
  /** The encrypted share of each bank: the polynomial's value plus that bank's pad, as a scalar. */
  padded: list(fixed(32, 'share'), 256, 'shares'),
});

/** The maximum length in bytes of a signed dealing. It suffices for 256 banks. */
export const MAX_DEALING_LENGTH = 1 << 14;

/**
 * A bank's complaint: the Diffie–Hellman value that decrypts its share of one dealing, with a DLEQ proof that
 * the value is right.
 */
export interface DkgComplaint {
  readonly bank: number;
  readonly shared: Uint8Array;
  readonly proof: Uint8Array;
}

/**
 * The encoding of evidence against a dealer: its signed dealing, and a complaint if the fault is in an
 * encrypted share.
 */
export const dkgEvidenceCodec = struct({
  plan: planCodec,
  dealer: u16,
  dealing: bytes(MAX_DEALING_LENGTH, 'dealing'),
  complaint: nullable(
    struct<DkgComplaint>({ bank: u16, shared: fixed(32, 'shared key'), proof: fixed(64, 'proof') }),
  ),
});

/** The faults that a signed dealing can have. */
export type DkgDealingFault = 'malformed' | 'other-secret' | 'unproven-key' | 'wrong-share';

/** Returns whether a dealing has been rejected. */
export const isDealingFault = (result: DkgDealing | DkgDealingFault): result is DkgDealingFault =>
  typeof result === 'string';

/** A description of each fault, to follow the dealer's name in a sentence. */
export const DEALING_FAULTS: Readonly<Record<DkgDealingFault, string>> = {
  malformed: 'signed a dealing that is malformed',
  'other-secret': 'dealt another secret than the one it is bound to',
  'unproven-key': 'encrypted its dealing under a key that it does not prove to be its own',
  'wrong-share': 'dealt a share that does not fit its commitments',
};

/** The reasons why the OPRF key was not generated or reshared. */
export type DkgError =
  /**
   * A bank is named twice, n < 3f + 1, the key version may not follow the previous one, or too few banks have
   * a share.
   */
  | { readonly code: 'OPRF_KEY_PLAN_INVALID' }
  /** The bank's offer is missing, malformed, not signed by it, or made for another predecessor. */
  | { readonly code: 'OPRF_KEY_OFFER_INVALID'; readonly bank: string }
  /** The given one-time secret or share is not this bank's in this plan. */
  | { readonly code: 'OPRF_KEY_NOT_OWN'; readonly bank: string }
  /**
   * No dealing was given that the bank signed for this plan. The fault may lie with whoever delivered the
   * file.
   */
  | { readonly code: 'OPRF_KEY_DEALING_MISSING'; readonly bank: string }
  /**
   * The bank signed an invalid dealing. `evidence` is public. All banks must
   * restart with new offers.
   */
  | {
      readonly code: 'OPRF_KEY_DEALING_BAD';
      readonly bank: string;
      readonly fault: DkgDealingFault;
      readonly evidence: Uint8Array;
    }
  /** The evidence proves no fault. */
  | { readonly code: 'OPRF_KEY_EVIDENCE_INVALID' };

/** Throws a {@link DkgError}. */
export function throwDkgError(detail: DkgError, message: string): never {
  throw new ConcordatError<DkgError>(detail, message);
}
