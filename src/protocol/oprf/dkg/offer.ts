import { expectBytes, joinBytes, utf8 } from '../../../crypto/encoding/bytes.js';
import {
  bool,
  type Codec,
  decode,
  encode,
  fixed,
  list,
  nullable,
  struct,
  text,
  u16,
} from '../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import { nobleRistretto } from '../../../crypto/oprf/ristretto-noble.js';
import type { IdentityScheme } from '../../signing/suite.js';
import { type OprfTerms, oprfTermsCodec } from '../terms.js';
import { deriveScalar, dkgHash } from './dleq.js';
import type { Shareholders } from './resharing-rules.js';

/** The manifest in force, as far as its key of tags goes. Every offer is signed for one, so no bank is shown a false one. */
export interface DkgPredecessor extends Shareholders {
  /** Its id, 32 bytes. */
  readonly consortiumId: Uint8Array;
  /** Its key. */
  readonly oprf: OprfTerms;
}

/** Names and identity keys of banks. */
export const shareholdersCodec = list(
  struct<Shareholders['banks'][number]>({ id: text(64, 'bank id'), identity: fixed(32, 'identity') }),
  256,
  'banks',
) as Codec<Shareholders['banks']>;

/** A predecessor, or none. */
export const predecessorCodec = nullable(
  struct<DkgPredecessor>({
    consortiumId: fixed(32, 'predecessor'),
    faults: u16,
    banks: shareholdersCodec,
    oprf: oprfTermsCodec,
  }),
);

/** What a generation needs of the `Manifest` in force; null where that has no key of tags. */
export function dkgPredecessorOf(
  manifest: Shareholders & { readonly consortiumId: Uint8Array; readonly oprf: OprfTerms | null },
): DkgPredecessor | null {
  const { consortiumId, faults, banks, oprf } = manifest;
  return oprf && { consortiumId, faults, banks: banks.map(({ id, identity }) => ({ id, identity })), oprf };
}

/** What one bank brings to one generation. */
export interface DkgContribution {
  /**
   * 32 secret bytes from a cryptographic source, for one generation. Never derive them from the bank's keys, and erase them once the
   * share is stored: with the public files they give that share and the one before.
   */
  readonly oneTime: Uint8Array;
  /** Its share under the manifest in force, 32 bytes; null where it founds, joins, has new keys or has lost the share. */
  readonly share: Uint8Array | null;
}

/** What an offer says. */
export interface DkgOffer {
  /** The one-time key to which shares are encrypted. */
  readonly receiver: Uint8Array;
  /** Digest of its part of a new public key, fixed before any other part is known. */
  readonly partCommitment: Uint8Array;
  /** Whether it has a share to deal. */
  readonly hasShare: boolean;
}

const offerCodec = struct<DkgOffer>({
  receiver: fixed(32, 'one-time key'),
  partCommitment: fixed(32, 'pledge'),
  hasShare: bool,
});

/** Bytes of an offer with its signature. */
export const OFFER_LENGTH = 129;

/** The secret of the one-time key. It is another for another predecessor, whoever can sign in the bank's name. */
export const receiverSecret = (oneTime: Uint8Array, predecessor: DkgPredecessor | null): bigint =>
  deriveScalar(expectBytes(oneTime, 32, 'oneTime'), 'receiver', encode(predecessorCodec, predecessor));

/** A bank's part of a new key. */
export const keyPart = (oneTime: Uint8Array): bigint => deriveScalar(oneTime, 'part');

/** With the name, so that nobody pledges another's part. */
export const commitToPart = (id: string, part: Uint8Array): Uint8Array => dkgHash('pledge', utf8(id), part);

const offerDigest = (id: string, predecessor: DkgPredecessor | null, body: Uint8Array): Uint8Array =>
  dkgHash('offer', utf8(id), encode(predecessorCodec, predecessor), body);

/**
 * A bank's first message in a generation, 129 bytes, signed: a one-time key, the pledge of its part of a new key, and whether it
 * has a share of the old one.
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
  return joinBytes([
    body,
    secrets.use('identity', (key) => identity.sign(key, offerDigest(id, predecessor, body))),
  ]);
}

/** What these bytes offer; null unless they are well formed, and signed by that bank for that predecessor. */
export function readOffer(
  bytes: Uint8Array,
  bank: Shareholders['banks'][number],
  predecessor: DkgPredecessor | null,
  identity: IdentityScheme,
): DkgOffer | null {
  const body = bytes.subarray(0, -64);
  if (!identity.verify(bank.identity, offerDigest(bank.id, predecessor, body), bytes.subarray(-64)))
    return null;
  const offer = unlessRefused(() => decode(offerCodec, body));
  return offer && nobleRistretto.isElement(offer.receiver) ? offer : null;
}
