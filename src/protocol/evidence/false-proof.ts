import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { utf8 } from '../../crypto/encoding/bytes.js';
import { type Codec, encode, fixed, list, struct, u16, u53 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import { CHUNK_SIGNALS } from '../../crypto/proofs/chunk.js';
import type { Claim } from '../../crypto/proofs/groth16.js';
import { PROOF_LENGTH } from '../../crypto/proofs/groth16.js';
import type { Manifest } from '../config/manifest.js';
import { verificationKeyOf } from '../config/proof-terms.js';
import type { Statement } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import { verifySignedStatement } from './signed-statement.js';

/** A Groth16 proof that does not verify, signed by its prover. It shows commitments, and nothing of any record. */
export interface FalseProof {
  /** Tells it from other `Evidence`. */
  readonly kind: 'false-proof';
  /** Index of the faulty bank. */
  readonly accused: number;
  /** The epoch it was signed in. */
  readonly epoch: number;
  /** The proof of one chunk with its public signals. */
  readonly claim: Claim;
  /** The accused's, Ed25519, 64 bytes. */
  readonly signature: Uint8Array;
}

const word = fixed(32, 'signal');
const signal: Codec<bigint> = {
  write: (writer, value) => word.write(writer, numberToBytesBE(value, 32)),
  read: (reader) => bytesToNumberBE(word.read(reader)),
};
const claimCodec = struct<Claim>({
  signals: list(signal, CHUNK_SIGNALS, 'signals'),
  proof: fixed(PROOF_LENGTH, 'proof'),
});

/** The canonical form of {@link FalseProof}, without its kind. */
export const falseProofCodec: Codec<Omit<FalseProof, 'kind'>> = struct<Omit<FalseProof, 'kind'>>({
  accused: u16,
  epoch: u53,
  claim: claimCodec,
  signature: fixed(64, 'signature'),
});

/** What a dealer signs of each chunk: that this proof holds of these signals. So evidence weighs one chunk, however many there are. */
export const claimStatement = (epoch: number, claim: Claim): Statement => ({
  type: 'claim',
  epoch,
  slot: null,
  body: hash('proving', utf8('claim'), encode(claimCodec, claim)),
});

/** Why this proves nothing; null when it holds. An honest bank signs only claims that verify under the manifest's key. */
export function falseProofRefusal(
  manifest: Manifest,
  suite: Suite,
  { accused, epoch, claim, signature }: FalseProof,
): 'signature' | 'no-fault' | null {
  if (
    !verifySignedStatement(manifest, suite, accused, { statement: claimStatement(epoch, claim), signature })
  )
    return 'signature';
  return !manifest.proofs || verificationKeyOf(manifest.proofs).verify(claim) ? 'no-fault' : null;
}
