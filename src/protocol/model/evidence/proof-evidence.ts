/**
 * Evidence that a bank signed an invalid cryptographic proof: a VRF proof in a new-view message, or a Groth16
 * proof of statistics.
 */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { verificationKeyOf } from '../../../consortium/manifest/proof-terms.js';
import type { Statement } from '../../../consortium/signing/statement.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { utf8 } from '../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import type { Claim } from '../../../crypto/proofs/groth16.js';
import { unlessRefused } from '../../../errors/error.js';
import { newViewBodyCodec, saltVrfInput, seedVrfInput } from '../draft/new-view.js';
import { type BadProof, claimCodec, type FalseProof } from './format.js';
import { type SignedStatement, verifySignedStatement } from './signed-statement.js';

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
