// Signatures and OPRF transcripts that Concordat's own code never makes.
import {
  ED25519_TORSION_SUBGROUP,
  ed25519,
  ristretto255,
  ristretto255_hasher,
  ristretto255_oprf,
} from '@noble/curves/ed25519.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { sha512 } from '@noble/hashes/sha2.js';
import type { ManifestBody } from '../../../src/consortium/manifest/manifest.js';
import { concatBytes, fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { bytes, decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { nobleRistretto } from '../../../src/crypto/oprf/ristretto-noble.js';
import { blind } from '../../../src/crypto/oprf/threshold.js';
import { oprfOutputOf } from '../../../src/crypto/oprf/voprf.js';
import type { ManifestDocument } from '../../../src/protocol/index.js';
import { oprfTranscriptCodec } from '../../../src/protocol/model/oprf/transcript.js';
import { bytesOf, consortiumOf, signManifest, solo, suite } from '../signing.js';

const amended = (consortium: typeof solo, changes: Partial<ManifestBody>) => ({
  ...consortium,
  manifest: signManifest(consortium, { ...consortium.manifest.body, ...changes }),
});
const bank = solo.manifest.banks[0]!;

/** Replaces bytes in the body of a manifest of `solo`'s bank, and signs the result, whether or not it decodes. */
export function withBodyBytes(document: ManifestDocument, from: string, to: string): ManifestDocument {
  const codec = bytes(2 ** 22);
  const body = toHex(decode(codec, fromHex(document.canonical).subarray(0, -65))).replace(from, to);
  const id = hash('manifest', fromHex(body.replace(toHex(bank.possession), '')));
  const signature = solo.secrets[0]!.sign(id, suite.identity);
  const canonical = `${toHex(encode(codec, fromHex(body)))}01${toHex(signature)}`;
  return { ...document, consortiumId: toHex(id), canonical };
}

const { scalar, pointBytes: identity } = ed25519.utils.getExtendedPublicKey(bytesOf('cofactored'));

const { Point } = ed25519;
const scalarOf = (...parts: Uint8Array[]) => Point.Fn.create(bytesToNumberLE(sha512(concatBytes(...parts))));
const signWith = (nonce: bigint, r: Uint8Array, message: Uint8Array) =>
  concatBytes(r, numberToBytesLE(Point.Fn.create(nonce + scalarOf(r, identity, message) * scalar), 32));

/** Signs as Ed25519 does, but adds a point of small order to R. */
function signWithTorsion(message: Uint8Array): Uint8Array {
  const nonce = scalarOf(bytesOf('nonce'), message);
  const r = Point.BASE.multiply(nonce).add(Point.fromHex(ED25519_TORSION_SUBGROUP[1]!)).toBytes();
  return signWith(nonce, r, message);
}

/** Signs for {@link cofactored} with the neutral point as R, whose coordinate y is written as p + 1. */
export const signWithUnreducedPoint = (message: Uint8Array): Uint8Array =>
  signWith(0n, numberToBytesLE(Point.Fp.ORDER + 1n, 32), message);

/** One bank, whose Ed25519 signatures hold only under the cofactored equation. It has no other secret key. */
export const cofactored = amended(
  { ...solo, secrets: [{ sign: signWithTorsion }] as unknown as typeof solo.secrets },
  { banks: [{ ...bank, identity }] },
);

const { BASE } = ristretto255.Point;
const commitmentsTo = (coefficients: bigint[]) => coefficients.map((each) => BASE.multiply(each).toBytes());

export const OPRF_KEY = 5n;

/** Replaces the secret OPRF key of four banks by {@link OPRF_KEY}. */
export const withKnownOprf = (dealt: typeof solo) =>
  amended(dealt, { oprf: { ...dealt.manifest.body.oprf!, commitments: commitmentsTo([OPRF_KEY, 6n, 7n]) } });

/** Four banks under the `private` profile, whose secret OPRF key is {@link OPRF_KEY}. */
export const knownOprf = withKnownOprf(consortiumOf('known-oprf', 'abcd', { oprf: {} }));

/**
 * Returns a transcript with only the first share of a polynomial, and the element and name that follow from it. They
 * are the true ones if the polynomial is the constant {@link OPRF_KEY}.
 */
export function oneShareTranscript(digest: Uint8Array, coefficients = [OPRF_KEY]) {
  const batch = { inputs: digest, seed: bytesOf('seed') };
  const blinded = blind(nobleRistretto, batch);
  const share = coefficients.reduce((sum, each) => sum + each);
  const { evaluated, proof } = ristretto255_oprf.voprf.blindEvaluate(
    numberToBytesLE(share, 32),
    BASE.multiply(share).toBytes(),
    blinded,
    (length = 32) => new Uint8Array(length).fill(1),
  );
  const DST = 'HashToGroup-OPRFV1-\x01-ristretto255-SHA512';
  const blinding = ristretto255.Point.fromBytes(blinded).subtract(
    ristretto255_hasher.hashToCurve(digest, { DST }),
  );
  const element = ristretto255.Point.fromBytes(evaluated)
    .subtract(blinding.multiply(coefficients[0]!))
    .toBytes();
  const shares = [{ holder: 0, evaluated, proof }];
  const transcript = encode(oprfTranscriptCodec, {
    ...batch,
    commitments: commitmentsTo(coefficients),
    shares,
  });
  return { transcript: toHex(transcript), element, name: oprfOutputOf(digest, element) };
}
