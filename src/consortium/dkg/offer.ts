/**
 * The first message of the DKG: each bank offers a one-time encryption key, and commits to its part of a new
 * OPRF key.
 */

import { expectBytes, joinBytes, utf8 } from '../../crypto/encoding/bytes.js';
import {
  bool,
  type Decoded,
  decode,
  encode,
  fixed,
  list,
  nullable,
  struct,
  text,
  u16,
} from '../../crypto/encoding/encoding.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';
import { unlessRefused } from '../../errors/error.js';
import { type OprfTerms, oprfTermsCodec } from '../manifest/oprf-terms.js';
import type { IdentityScheme } from '../signing/suite.js';
import { deriveScalar, dkgHash } from './dleq.js';
import type { Shareholders } from './resharing-rules.js';

/**
 * The parts of the manifest in force that concern its OPRF key. Every offer's signature covers them, so no
 * bank can be misled about the predecessor.
 */
export interface DkgPredecessor extends Shareholders {
  /** The manifest's id, 32 bytes. */
  readonly consortiumId: Uint8Array;
  /** The manifest's OPRF terms. */
  readonly oprf: OprfTerms;
}

/** The encoding of the banks' names and identity keys. */
export const shareholdersCodec = list(
  struct<Shareholders['banks'][number]>({ id: text(64, 'bank id'), identity: fixed(32, 'identity') }),
  256,
  'banks',
);

export const predecessorCodec = nullable(
  struct<DkgPredecessor>({
    consortiumId: fixed(32, 'predecessor'),
    faults: u16,
    banks: shareholdersCodec,
    oprf: oprfTermsCodec,
  }),
);

/** Returns the parts of a `Manifest` that a DKG needs, or null if the manifest has no OPRF key. */
export function dkgPredecessorOf(
  manifest: Shareholders & { readonly consortiumId: Uint8Array; readonly oprf: OprfTerms | null },
): DkgPredecessor | null {
  const { consortiumId, faults, banks, oprf } = manifest;
  return oprf && { consortiumId, faults, banks: banks.map(({ id, identity }) => ({ id, identity })), oprf };
}

/** One bank's secret inputs to a DKG. */
export interface DkgContribution {
  /**
   * 32 secret random bytes for this one DKG. Never derive them from the bank's keys, and erase them once the
   * share is stored: together with the public files they reveal both the new share and the previous one.
   */
  readonly oneTime: Uint8Array;
  /**
   * The bank's current share, 32 bytes. Null at genesis, and for a bank that joins, has new keys or has lost
   * its share.
   */
  readonly share: Uint8Array | null;
}

/** The contents of a bank's offer. */
export type DkgOffer = Decoded<typeof offerCodec>;

export const offerCodec = struct({
  /** The one-time public key to which the bank's shares are encrypted. */
  receiver: fixed(32, 'one-time key'),
  /** A hash commitment to the bank's part of a new public key, fixed before any other part is known. */
  partCommitment: fixed(32, 'part commitment'),
  /** True if the bank has a share of the old key to deal. */
  hasShare: bool,
});

/** The length in bytes of an offer with its signature. */
export const OFFER_LENGTH = 129;

/**
 * Derives the one-time key that decrypts a bank's shares. It depends on the predecessor, so that an offer is
 * useless if it is signed again for another predecessor.
 */
export const receiverSecret = (oneTime: Uint8Array, predecessor: DkgPredecessor | null): bigint =>
  deriveScalar(expectBytes(oneTime, 32, 'oneTime'), 'receiver', encode(predecessorCodec, predecessor));

/** Derives a bank's part of a new secret key. */
export const keyPart = (oneTime: Uint8Array): bigint => deriveScalar(oneTime, 'part');

/**
 * Commits to a part of the public key. The bank's name is included, so that no bank can copy another's
 * commitment.
 */
export const commitToPart = (id: string, part: Uint8Array): Uint8Array => dkgHash('pledge', utf8(id), part);

const offerDigest = (id: string, predecessor: DkgPredecessor | null, body: Uint8Array): Uint8Array =>
  dkgHash('offer', utf8(id), encode(predecessorCodec, predecessor), body);

/**
 * Creates a bank's signed offer (129 bytes): its one-time key, the commitment to its part of a new key, and
 * whether it has a share of the old key.
 * @throws `BytesError`
 */
export function createDkgOffer(
  id: string,
  { oneTime, share }: DkgContribution,
  predecessor: DkgPredecessor | null,
  secrets: BankSecrets,
  identity: IdentityScheme,
): Uint8Array {
  const group = nobleRistretto;
  const body = encode(offerCodec, {
    receiver: group.multiplyBase(receiverSecret(oneTime, predecessor)),
    partCommitment: commitToPart(id, group.multiplyBase(keyPart(oneTime))),
    hasShare: share !== null,
  });
  return joinBytes([body, secrets.sign(offerDigest(id, predecessor, body), identity)]);
}

/** Decodes an offer. Returns null unless it is well formed and signed by this bank for this predecessor. */
export function readOffer(
  bytes: Uint8Array,
  bank: Shareholders['banks'][number],
  predecessor: DkgPredecessor | null,
  identity: IdentityScheme,
): DkgOffer | null {
  const body = bytes.subarray(0, -64);
  if (!identity.verify(bank.identity, offerDigest(bank.id, predecessor, body), bytes.subarray(-64))) {
    return null;
  }
  const offer = unlessRefused(() => decode(offerCodec, body));
  return offer && nobleRistretto.isElement(offer.receiver) ? offer : null;
}
