/**
 * The signed statements of matching. A signature binds the protocol version, the consortium and with it the rules, the
 * purpose and the period. The hash domain is matching's own, so no signature is valid in an epoch or in the log.
 */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { PROTOCOL_VERSION } from '../../consortium/signing/statement.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { uint64, utf8 } from '../../crypto/encoding/bytes.js';
import { type Codec, fixed } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';

/** The content of a signature. */
export interface MatchingStatement {
  /** The purpose. `offer` and `result` belong to a pair, the others to the whole period. */
  readonly type: 'offer' | 'result' | 'statement' | 'seal';
  readonly period: number;
  /** The payload, in an encoding that depends on the type. */
  readonly body: Uint8Array;
}

/** All that is needed to verify the banks' Ed25519 signatures. */
export interface Verifier {
  readonly manifest: Manifest;
  readonly suite: Pick<Suite, 'identity'>;
}

/** One bank of a consortium, with its keys. */
export interface Signer extends Verifier {
  /** The bank's index in the manifest. */
  readonly index: number;
  readonly secrets: BankSecrets;
}

export const signatureCodec: Codec<Uint8Array> = fixed(64, 'signature');

/** Returns the 32 bytes that are signed for a statement, with Ed25519 or with BLS. */
export function matchingDigest(
  { consortiumId }: Pick<Manifest, 'consortiumId'>,
  { type, period, body }: MatchingStatement,
): Uint8Array {
  return hash('matching-statement', uint64(PROTOCOL_VERSION), consortiumId, utf8(type), uint64(period), body);
}

/** Signs a statement with the bank's identity key. The same statement always gets the same signature. */
export function signStatement(
  { manifest, suite, secrets }: Signer,
  statement: MatchingStatement,
): Uint8Array {
  const digest = matchingDigest(manifest, statement);
  return secrets.sign(digest, suite.identity);
}

/** Returns whether `bank` is the index of a bank that signed the statement with its identity key. */
export function isStatementSigned(
  { manifest, suite }: Verifier,
  bank: number,
  statement: MatchingStatement,
  signature: Uint8Array,
): boolean {
  const key = manifest.banks[bank]?.identity;
  return key !== undefined && suite.identity.verify(key, matchingDigest(manifest, statement), signature);
}
