import * as blst from '@chainsafe/blst';
import { bls12_381 } from '@noble/curves/bls12-381.js';
import { numberToBytesBE } from '@noble/curves/utils.js';
import { describe, expect, it } from 'vitest';
import { KNOWN_ANSWER } from '../../../src/crypto/bls/self-test.js';
import { singleSignatures, singleSignaturesOf } from '../../../src/crypto/bls/single.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { codeOf } from '../../code-of.js';

const { secret, message, key, signature } = KNOWN_ANSWER;

/** Returns what is not the given point: its other flags, forms and containers, and points that no key gives. */
function malformed(point: Uint8Array, uncompressed: Uint8Array, outsideSubgroup: Uint8Array) {
  const zeros = new Uint8Array(point.length);
  // The last coordinate plus the field's order is the same number in the field.
  const last = BigInt(`0x${toHex(point.subarray(-48))}`) + bls12_381.fields.Fp.ORDER;
  return [
    ...[1, 2, 3, 4, 5, 6, 7].map((flags) => point.with(0, point[0]! ^ (flags << 5))),
    ...[0x00, 0x40, 0xc0, 0xe0].map((flags) => zeros.with(0, flags)),
    Uint8Array.of(...point.subarray(0, -48), ...numberToBytesBE(last, 48)),
    outsideSubgroup,
    uncompressed,
    point.subarray(1),
    Uint8Array.of(...point, 0),
    new Uint8Array(),
    ...[toHex(point), [...point], new Uint8ClampedArray(point), new Int8Array(point), null, undefined],
  ] as Uint8Array[];
}

it('single signatures use blst where it is installed, unless it fails its self-test', () => {
  expect(singleSignatures().name).toBe('blst');
  expect(singleSignaturesOf({ ...blst, verify: () => true }).name).toBe('noble');
});

describe.each([singleSignatures(), singleSignaturesOf(null)])('single signatures by $name', (backend) => {
  it('reproduce the known answer as a plain Uint8Array, and verify it for its message only', () => {
    expect(backend.sign(secret, message)).toStrictEqual(signature);
    expect(backend.verify(Buffer.from(key), message, Buffer.from(signature))).toBe(true);
    expect(backend.verify(key, message.with(0, 0), signature)).toBe(false);
  });

  it('refuse a secret key that is zero or not below the order', () => {
    for (const scalar of [0n, bls12_381.fields.Fr.ORDER]) {
      expect(codeOf(() => backend.sign(numberToBytesBE(scalar, 32), message))).toBe('BLS_SECRET_KEY_INVALID');
    }
  });

  it('are false for every malformed key', () => {
    const keys = malformed(
      key,
      blst.PublicKey.fromBytes(key).toBytes(false),
      new Uint8Array(48).with(0, 0x80),
    );
    expect(keys.filter((each) => backend.verify(each, message, signature))).toEqual([]);
  });

  it('are false for every malformed signature, and at infinity', () => {
    const infinity = (length: number) => new Uint8Array(length).with(0, 0xc0);
    const uncompressed = blst.Signature.fromBytes(signature).toBytes(false);
    const signatures = malformed(signature, uncompressed, new Uint8Array(96).with(0, 0xa0).with(95, 2));
    expect(signatures.filter((each) => backend.verify(key, message, each))).toEqual([]);
    expect(backend.verify(infinity(48), message, infinity(96))).toBe(false);
  });
});
