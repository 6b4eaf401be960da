import { type Codec, decode, fixed, struct, u16 } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { Manifest } from '../config/manifest.js';
import { saltVrfInput, seedVrfInput } from '../proposal/commitment.js';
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
