import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { utf8 } from '../../crypto/encoding/bytes.js';
import { type Codec, decode, encode, fixed, list, struct, u16, u53 } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { CHUNK_SIGNALS } from '../../crypto/proofs/chunk.js';
import type { Claim } from '../../crypto/proofs/groth16.js';
import { PROOF_LENGTH } from '../../crypto/proofs/groth16.js';
import type { Manifest } from '../config/manifest.js';
import { verificationKeyOf } from '../config/proof-terms.js';
import { saltVrfInput, seedVrfInput } from '../proposal/commitment.js';
import type { Statement } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import { type SignedStatement, signedStatementCodec, verifySignedStatement } from './signed-statement.js';

/** A signed Open whose VRF proof does not hold for the seed that it states itself. */
export interface BadProof {
  /** Tells it from other `Evidence`. */
  readonly kind: 'bad-proof';
  /** Index of the faulty bank. */
  readonly accused: number;
  /** The Open, as the accused signed it. */
  readonly open: SignedStatement;
}

/** The canonical form of {@link BadProof}, without its kind. */
export const badProofCodec: Codec<Omit<BadProof, 'kind'>> = struct<Omit<BadProof, 'kind'>>({
  accused: u16,
  open: signedStatementCodec,
});

/** Evidence of what an Open signs, where its proof was found not to hold. */
export function badProof(accused: number, testimony: SignedStatement): BadProof {
  return { kind: 'bad-proof', accused, open: testimony };
}

/** Why a proof of a bad VRF proof was refused: it is signed by somebody else, or there is no fault in it. */
export type BadProofRefusal = 'signature' | 'no-fault';

/**
 * Checks evidence of a VRF proof that does not hold; null when it holds. Never throws on anything decoded.
 *
 * A bank that follows the protocol cannot be accused: the seed stands under the same signature as the proof, and it makes the
 * proof for that seed. Whether the seed is the epoch's is another question, and not asked.
 */
export function badProofRefusal(
  manifest: Manifest,
  suite: Suite,
  { accused, open: testimony }: BadProof,
): BadProofRefusal | null {
  if (!verifySignedStatement(manifest, suite, accused, testimony)) return 'signature';
  return hasInvalidVrfProof(manifest, suite, accused, testimony) ? null : 'no-fault';
}

/** The body that `newViewStatement` signs: the seed and the two proofs. */
const openBodyCodec = struct({
  seed: fixed(32, 'seed'),
  proof: fixed(80, 'proof'),
  saltProof: fixed(80, 'salt proof'),
});

function hasInvalidVrfProof(
  manifest: Manifest,
  suite: Suite,
  accused: number,
  { statement }: SignedStatement,
): boolean {
  const { type, slot, body } = statement;
  if (type !== 'open' || !slot) return false;
  const open = unlessRefused(() => decode(openBodyCodec, body));
  if (!open) return false;
  const { vrf } = manifest.banks[accused]!;
  return (
    suite.vrf.verify(vrf, seedVrfInput(manifest, open, slot.view), open.proof) === null ||
    suite.vrf.verify(vrf, saltVrfInput(manifest, open, slot.view), open.saltProof) === null
  );
}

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
