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
import { derived, labelled } from './dleq.js';
import type { KeyHolders } from './rules.js';
import { type GuessingTerms, guessingTermsCodec } from './terms.js';

/** The manifest in force, as far as its key of tags goes. Every offer is signed for one, so no bank is shown a false one. */
export interface KeyPredecessor extends KeyHolders {
  /** Its id, 32 bytes. */
  readonly consortiumId: Uint8Array;
  /** Its key. */
  readonly guessing: GuessingTerms;
}

/** Names and identity keys of banks. */
export const holdersCodec = list(
  struct<KeyHolders['banks'][number]>({ id: text(64, 'bank id'), identity: fixed(32, 'identity') }),
  256,
  'banks',
) as Codec<KeyHolders['banks']>;

/** A predecessor, or none. */
export const predecessorCodec = nullable(
  struct<KeyPredecessor>({
    consortiumId: fixed(32, 'predecessor'),
    faults: u16,
    banks: holdersCodec,
    guessing: guessingTermsCodec,
  }),
);

/** What a generation needs of the `Manifest` in force; null where that has no key of tags. */
export function keyPredecessor(
  manifest: KeyHolders & { readonly consortiumId: Uint8Array; readonly guessing: GuessingTerms | null },
): KeyPredecessor | null {
  const { consortiumId, faults, banks, guessing } = manifest;
  return (
    guessing && { consortiumId, faults, banks: banks.map(({ id, identity }) => ({ id, identity })), guessing }
  );
}

/** What one bank brings to one generation. */
export interface KeyContribution {
  /**
   * 32 secret bytes from a cryptographic source, for one generation. Never derive them from the bank's keys, and erase them once the
   * share is stored: with the public files they give that share and the one before.
   */
  readonly oneTime: Uint8Array;
  /** Its share under the manifest in force, 32 bytes; null where it founds, joins, has new keys or has lost the share. */
  readonly share: Uint8Array | null;
}

/** What an offer says. */
export interface Offer {
  /** The one-time key to which shares are encrypted. */
  readonly receiver: Uint8Array;
  /** Digest of its part of a new public key, fixed before any other part is known. */
  readonly pledge: Uint8Array;
  /** Whether it has a share to deal. */
  readonly holds: boolean;
}

const offerCodec = struct<Offer>({
  receiver: fixed(32, 'one-time key'),
  pledge: fixed(32, 'pledge'),
  holds: bool,
});

/** Bytes of an offer with its signature. */
export const OFFER_LENGTH = 129;

/** The secret of the one-time key. It is another for another predecessor, whoever can sign in the bank's name. */
export const receiverSecret = (oneTime: Uint8Array, predecessor: KeyPredecessor | null): bigint =>
  derived(expectBytes(oneTime, 32, 'oneTime'), 'receiver', encode(predecessorCodec, predecessor));

/** A bank's part of a new key. */
export const keyPart = (oneTime: Uint8Array): bigint => derived(oneTime, 'part');

/** With the name, so that nobody pledges another's part. */
export const pledgeOf = (id: string, part: Uint8Array): Uint8Array => labelled('pledge', utf8(id), part);

const offerDigest = (id: string, predecessor: KeyPredecessor | null, body: Uint8Array): Uint8Array =>
  labelled('offer', utf8(id), encode(predecessorCodec, predecessor), body);

/**
 * A bank's first message in a generation, 129 bytes, signed: a one-time key, the pledge of its part of a new key, and whether it
 * has a share of the old one.
 * @throws `BytesError`
 */
export function keyOffer(
  id: string,
  { oneTime, share }: KeyContribution,
  predecessor: KeyPredecessor | null,
  secrets: BankSecrets,
  identity: IdentityScheme,
): Uint8Array {
  const group = nobleRistretto;
  const body = encode(offerCodec, {
    receiver: group.multiplyBase(receiverSecret(oneTime, predecessor)),
    pledge: pledgeOf(id, group.multiplyBase(keyPart(oneTime))),
    holds: share !== null,
  });
  return joinBytes([
    body,
    secrets.use('identity', (key) => identity.sign(key, offerDigest(id, predecessor, body))),
  ]);
}

/** What these bytes offer; null unless they are well formed, and signed by that bank for that predecessor. */
export function readOffer(
  bytes: Uint8Array,
  bank: KeyHolders['banks'][number],
  predecessor: KeyPredecessor | null,
  identity: IdentityScheme,
): Offer | null {
  const body = bytes.subarray(0, -64);
  if (!identity.verify(bank.identity, offerDigest(bank.id, predecessor, body), bytes.subarray(-64)))
    return null;
  const offer = unlessRefused(() => decode(offerCodec, body));
  return offer && nobleRistretto.isElement(offer.receiver) ? offer : null;
}
