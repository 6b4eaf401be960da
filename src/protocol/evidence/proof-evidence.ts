/**
 * Evidence that a bank signed an invalid cryptographic proof: a VRF proof in a new-view message, or a Groth16
 * proof of statistics.
 */

import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { utf8 } from '../../crypto/encoding/bytes.js';
import {
  type Codec,
  decode,
  encode,
  fixed,
  list,
  mapped,
  struct,
  u16,
  u53,
} from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { CHUNK_SIGNALS } from '../../crypto/proofs/chunk.js';
import type { Claim } from '../../crypto/proofs/groth16.js';
import { PROOF_LENGTH } from '../../crypto/proofs/groth16.js';
import type { Manifest } from '../config/manifest.js';
import { verificationKeyOf } from '../config/proof-terms.js';
import { newViewBodyCodec, saltVrfInput, seedVrfInput } from '../proposal/new-view.js';
import type { Statement } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import { type SignedStatement, signedStatementCodec, verifySignedStatement } from './signed-statement.js';

/**
 * Evidence of a signed new-view message with a VRF proof that is invalid for the seed in the same message.
 */
export interface BadProof {
  /** The kind of evidence. */
  readonly kind: 'bad-proof';
  /** The index of the faulty bank. */
  readonly accused: number;
  /** @internal The statement of the new-view message, signed by the accused. */
  readonly newView: SignedStatement;
}

/** The canonical encoding of {@link BadProof}, without its kind. */
export const badProofCodec: Codec<Omit<BadProof, 'kind'>> = struct<Omit<BadProof, 'kind'>>({
  accused: u16,
  newView: signedStatementCodec,
});

/** Builds the evidence for a signed new-view statement whose VRF proof is invalid. */
export function badProof(accused: number, newView: SignedStatement): BadProof {
  return { kind: 'bad-proof', accused, newView };
}

/** The reasons to refuse a {@link BadProof}: the accused did not sign it, or it shows no fault. */
export type BadProofRefusal = 'signature' | 'no-fault';

/**
 * Returns the reason to refuse evidence of an invalid VRF proof, or null if the evidence holds. Never throws
 * on decoded input.
 *
 * An honest bank cannot be accused, because one signature covers both the seed and the proofs that the bank
 * made for it. Whether the seed is that of the epoch is not checked here.
 */
export function badProofRefusal(
  manifest: Manifest,
  suite: Suite,
  { accused, newView }: BadProof,
): BadProofRefusal | null {
  if (!verifySignedStatement(manifest, suite, accused, newView)) return 'signature';
  const { type, slot, body } = newView.statement;
  if (type !== 'open' || !slot) return 'no-fault';
  const stated = unlessRefused(() => decode(newViewBodyCodec, body));
  if (!stated) return 'no-fault';
  const { vrf } = manifest.banks[accused]!;
  const isValid =
    suite.vrf.verify(vrf, seedVrfInput(manifest, stated, slot.view), stated.proof) !== null &&
    suite.vrf.verify(vrf, saltVrfInput(manifest, stated, slot.view), stated.saltProof) !== null;
  return isValid ? 'no-fault' : null;
}

/**
 * Evidence of a signed Groth16 proof that does not verify. It contains only commitments, and reveals nothing
 * about records.
 */
export interface FalseProof {
  /** The kind of evidence. */
  readonly kind: 'false-proof';
  /** The index of the faulty bank. */
  readonly accused: number;
  /** The epoch in which the claim was signed. */
  readonly epoch: number;
  /** @internal The proof of one chunk of rows, with its public signals. */
  readonly claim: Claim;
  /** @internal The accused's Ed25519 signature over the claim, 64 bytes. */
  readonly signature: Uint8Array;
}

const signal = mapped(fixed(32, 'signal'), (value: bigint) => numberToBytesBE(value, 32), bytesToNumberBE);
const claimCodec = struct<Claim>({
  signals: list(signal, CHUNK_SIGNALS, 'signals'),
  proof: fixed(PROOF_LENGTH, 'proof'),
});

/** The canonical encoding of {@link FalseProof}, without its kind. */
export const falseProofCodec: Codec<Omit<FalseProof, 'kind'>> = struct<Omit<FalseProof, 'kind'>>({
  accused: u16,
  epoch: u53,
  claim: claimCodec,
  signature: fixed(64, 'signature'),
});

/**
 * Returns the statement by which a dealer vouches for the proof of one chunk. Signing each chunk keeps
 * evidence to that size.
 */
export const claimStatement = (epoch: number, claim: Claim): Statement => ({
  type: 'claim',
  epoch,
  slot: null,
  body: hash('proving', utf8('claim'), encode(claimCodec, claim)),
});

/**
 * Returns the reason to refuse a {@link FalseProof}, or null if it holds. An honest bank signs only claims
 * that verify.
 */
export function falseProofRefusal(
  manifest: Manifest,
  suite: Suite,
  { accused, epoch, claim, signature }: FalseProof,
): 'signature' | 'no-fault' | null {
  const statement = claimStatement(epoch, claim);
  if (!verifySignedStatement(manifest, suite, accused, { statement, signature })) return 'signature';
  return !manifest.proofs || verificationKeyOf(manifest.proofs).verify(claim) ? 'no-fault' : null;
}
