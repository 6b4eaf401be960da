// RFC 9380, appendix J.10: hashing to BLS12-381 G2.
import { bls12_381 } from '@noble/curves/bls12-381.js';
import { describe, expect, test } from 'vitest';
import { hashToPoint, POSSESSION_DST, SIGNATURE_DST } from '../../../src/crypto/bls/core.js';
import { toHex, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { RFC_9380_G2 } from '../../vectors/known-answers.js';
import { describeWithVectors, readVectors } from '../../vectors/published.js';

interface Suite {
  dst: string;
  vectors: { msg: string; P: { x: string; y: string } }[];
}
const readSuite = (kind: 'RO' | 'NU'): Suite =>
  JSON.parse(readVectors(`h2c-rfc9380/BLS12381G2_XMD_SHA-256_SSWU_${kind}_.json`));

const coordinate = (text: string): { c0: bigint; c1: bigint } => {
  const [c0, c1] = text.split(',').map(BigInt);
  return { c0: c0!, c1: c1! };
};

function testSuites(ro: Suite, nu: Suite): void {
  test.each(ro.vectors)('hash_to_curve, message of "$msg"', ({ msg, P }) => {
    const { x, y } = hashToPoint(utf8(msg), ro.dst).toAffine();
    expect({ x, y }).toEqual({ x: coordinate(P.x), y: coordinate(P.y) });
  });

  test.each(nu.vectors)('encode_to_curve, message of "$msg"', ({ msg, P }) => {
    const { x, y } = bls12_381.G2.encodeToCurve(utf8(msg), { DST: nu.dst }).toAffine();
    expect({ x, y }).toEqual({ x: coordinate(P.x), y: coordinate(P.y) });
  });
}

describeWithVectors('hash to G2, all vectors of RFC 9380', () => {
  const ro = readSuite('RO');
  const nu = readSuite('NU');
  test('both suites have their five vectors', () => {
    expect([ro.vectors.length, nu.vectors.length]).toEqual([5, 5]);
  });
  testSuites(ro, nu);
});

describe('hash to G2', () => {
  testSuites(RFC_9380_G2.RO, RFC_9380_G2.NU);

  test('another domain gives another point', () => {
    const message = utf8('message');
    const points = [SIGNATURE_DST, POSSESSION_DST, RFC_9380_G2.RO.dst].map((dst) =>
      toHex(hashToPoint(message, dst).toBytes()),
    );
    expect(new Set(points).size).toBe(3);
  });
});
