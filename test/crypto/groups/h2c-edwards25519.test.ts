import { ed25519_hasher } from '@noble/curves/ed25519.js';
import { describe, expect, it } from 'vitest';
import { utf8 } from '../../../src/crypto/encoding/bytes.js';
import { RFC_9380_EDWARDS25519 } from '../../vectors/known-answers.js';
import { describeWithVectors, readVectors } from '../../vectors/published.js';

interface Suite {
  readonly dst: string;
  readonly randomOracle: boolean;
  readonly vectors: readonly {
    readonly msg: string;
    readonly P: { readonly x: string; readonly y: string };
  }[];
}

function testSuite(suite: Suite): void {
  const map = (message: string) => {
    const options = { DST: utf8(suite.dst) };
    return suite.randomOracle
      ? ed25519_hasher.hashToCurve(utf8(message), options)
      : ed25519_hasher.encodeToCurve(utf8(message), options);
  };

  it.each(suite.vectors.map(({ msg, P }) => [msg.slice(0, 20), msg, P] as const))(
    'maps "%s" to the published point',
    (_short, msg, { x, y }) => {
      const point = map(msg).toAffine();
      expect(point).toEqual({ x: BigInt(x), y: BigInt(y) });
    },
  );

  it('maps into the prime-order subgroup', () => {
    for (const { msg } of suite.vectors) expect(map(msg).isTorsionFree()).toBe(true);
  });
}

// The VRF's ELL2 suite encodes its inputs with the NU variant.
describe.each(['RO', 'NU'] as const)('RFC 9380 edwards25519_XMD:SHA-512_ELL2_%s_', (kind) => {
  testSuite(RFC_9380_EDWARDS25519[kind]);

  describeWithVectors('all vectors', () => {
    const suite: Suite = JSON.parse(readVectors(`h2c-rfc9380/edwards25519_XMD_SHA-512_ELL2_${kind}_.json`));
    it('has five vectors', () => expect(suite.vectors).toHaveLength(5));
    testSuite(suite);
  });
});
