import { bn254 } from '@noble/curves/bn254.js';
import { developmentTerms, type ProofTerms } from '../../../../../src/consortium/manifest/proof-terms.js';
import { joinBytes } from '../../../../../src/crypto/encoding/bytes.js';
import { encodeG1, encodeG2 } from '../../../../../src/crypto/proofs/bn254-points.js';
import { developmentKey } from '../../../../../src/crypto/proofs/development-key.js';
import { consortium } from '../../../fixtures/network.js';

/** Creates a consortium of four banks that requires proofs, under the development key. */
export const proving = (terms: Partial<ProofTerms> = {}, more: Parameters<typeof consortium>[2] = {}) =>
  consortium(4, 1, {
    parameters: { statistics: 'on' },
    dryRun: true,
    proofs: { ...developmentTerms(), provingTime: 5000, ...terms },
    ...more,
  });

/** Returns a well-formed verification key other than the development key. No proving key matches it. */
export const otherKey = (): Uint8Array =>
  joinBytes([
    encodeG1(bn254.G1.Point.BASE),
    ...[2n, 1n, 3n].map((x) =>
      encodeG2(bn254.G2.Point.fromAffine(bn254.G2.Point.BASE.toAffine()).multiplyUnsafe(x)),
    ),
    developmentKey().bytes.subarray(224),
  ]);
