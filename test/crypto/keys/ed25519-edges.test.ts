// Edge cases on which Ed25519 implementations differ get the same verdict on every backend: node:crypto may accept, and noble
// judges the rest. The cases are constructed here, after the classes in Chalkias, Garillot and Nikolaenko, "Taming the many
// EdDSAs" (2020).
import { createPublicKey, verify as nodeVerify } from 'node:crypto';
import { ED25519_TORSION_SUBGROUP, ed25519 } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { sha512 as hash512 } from '@noble/hashes/sha2.js';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { concatBytes, fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { identity } from '../../../src/crypto/keys/identity.js';
import { nativeEd25519 } from '../../../src/crypto/keys/identity-native.js';

interface Case {
  readonly key: Uint8Array;
  readonly message: Uint8Array;
  readonly signature: Uint8Array;
}

const { Point } = ed25519;
const { Fn, Fp } = Point;
const TORSION = ED25519_TORSION_SUBGROUP.map((hex) => Point.fromHex(hex, true));
const littleEndian = (value: bigint): Uint8Array => numberToBytesLE(value, 32);

/** The scalar `log` with an encoding of log·G, possibly shifted by a point of small order. */
interface Encoded {
  readonly log: bigint;
  readonly bytes: Uint8Array;
}
const encoded = (log: bigint, shift = Point.ZERO): Encoded => ({
  log,
  bytes: Point.BASE.multiplyUnsafe(log).add(shift).toBytes(),
});

/** Signs with any key and nonce. The result satisfies the cofactored equation. */
function signWith(key: Encoded, nonce: Encoded, message: Uint8Array): Case {
  const k = bytesToNumberLE(hash512(concatBytes(nonce.bytes, key.bytes, message)));
  const s = Fn.create(nonce.log + k * key.log);
  return { key: key.bytes, message, signature: concatBytes(nonce.bytes, littleEndian(s)) };
}

const KEY = encoded(2n ** 200n + 7n);
const NONCE = encoded(2n ** 201n + 9n);
const MESSAGE = Uint8Array.of(1, 2, 3);
/** Non-canonical encodings of points of small order: y ≥ p, and a sign bit with x = 0. */
const NON_CANONICAL: Encoded[] = [Fp.ORDER, Fp.ORDER + 1n, 2n ** 255n + 1n, 2n ** 255n + Fp.ORDER - 1n].map(
  (word) => ({ log: 0n, bytes: littleEndian(word) }),
);
const SMALL = TORSION.map((point) => encoded(0n, point));
const ORDER_EIGHT = TORSION.find((point) => !point.double().double().is0())!;
/** One point of each kind: in the subgroup, of mixed order, of small order, and not canonically encoded. */
const variantsOf = (point: Encoded): Encoded[] => [
  point,
  encoded(point.log, ORDER_EIGHT),
  ...SMALL,
  ...NON_CANONICAL,
];
const disputed = variantsOf(KEY).flatMap((key) =>
  variantsOf(NONCE).map((nonce) => signWith(key, nonce, MESSAGE)),
);

const valid = [new Uint8Array(), Uint8Array.of(0x78), MESSAGE].map((message) =>
  signWith(KEY, NONCE, message),
);
const honest = signWith(KEY, NONCE, MESSAGE);
const withSignature = (r: Uint8Array, s: bigint): Case => ({
  ...honest,
  signature: concatBytes(r, littleEndian(s)),
});
const honestS = bytesToNumberLE(honest.signature.subarray(32));
const SPECIAL = [0n, 1n, Fn.ORDER - 1n, Fn.ORDER, Fp.ORDER];
const invalid: Case[] = [
  ...SPECIAL.flatMap((r) => SPECIAL.map((s) => withSignature(littleEndian(r), s))),
  // An unreduced S satisfies the equation, or does so if a verifier ignores its top bits.
  ...[1n, 2n, 4n, 8n].map((multiple) => withSignature(NONCE.bytes, honestS + multiple * Fn.ORDER)),
  ...[253n, 254n, 255n].map((bit) => withSignature(NONCE.bytes, honestS + 2n ** bit)),
  ...[...SMALL, ...NON_CANONICAL].map((key) => signWith(key, NONCE, MESSAGE)),
  ...NON_CANONICAL.map((nonce) => signWith(KEY, nonce, MESSAGE)),
];

const native = nativeEd25519()!;
const byNoble = ({ key, message, signature }: Case): boolean => {
  try {
    return ed25519.verify(signature, message, key, { zip215: false });
  } catch {
    return false;
  }
};
const byNative = ({ key, message, signature }: Case): boolean => native.accepts(key, message, signature);
const byUs = ({ key, message, signature }: Case): boolean => identity.verify(key, message, signature);
/** What OpenSSL says by itself, without the checks of the key. */
const byOpenssl = ({ key, message, signature }: Case): boolean => {
  const der = concatBytes(fromHex('302a300506032b6570032100'), key);
  const publicKey = createPublicKey({ key: Buffer.from(der), format: 'der', type: 'spki' });
  return nodeVerify(null, message, publicKey, signature);
};

describe('edge cases of Ed25519', () => {
  it('are run where the host has a backend of its own', () => expect(native).not.toBeNull());

  it('are valid only with canonical encodings, a reduced S and a key that is not of small order', () => {
    expect(valid.map(byUs)).toEqual(valid.map(() => true));
    expect(invalid).toHaveLength(48);
    expect(invalid.map(byUs)).toEqual(invalid.map(() => false));
  });

  it('are judged as noble judges them, and never accepted by the host alone', () => {
    for (const each of [...disputed, ...valid, ...invalid]) {
      expect(byUs(each)).toBe(byNoble(each));
      if (byNative(each)) expect(byNoble(each)).toBe(true);
    }
  });

  it('include some that OpenSSL refuses and noble accepts, so a refusal by OpenSSL is not final', () => {
    expect(disputed.some((each) => !byOpenssl(each) && byNoble(each))).toBe(true);
  });

  // Node 24 refuses points of small order by itself.
  it.runIf(process.versions.node.startsWith('20.'))(
    'have some that OpenSSL alone accepts: keys must be checked',
    () => {
      expect(disputed.some((each) => byOpenssl(each) && !byNoble(each))).toBe(true);
    },
  );
});

describe('keys and nonces with a part of small order', () => {
  it('are judged as noble judges them, whatever that part is', () => {
    const place = fc.nat(TORSION.length - 1);
    const drawn = fc.tuple(place, place, fc.uint8Array({ minLength: 1, maxLength: 8 }), fc.nat(200));
    let apart = 0;
    fc.assert(
      fc.property(drawn, ([ofKey, ofNonce, message, seed]) => {
        const { scalar } = ed25519.utils.getExtendedPublicKey(new Uint8Array(32).fill(seed + 1));
        const each = signWith(
          encoded(scalar, TORSION[ofKey]),
          encoded(BigInt(seed + 3), TORSION[ofNonce]),
          message,
        );
        expect(byNoble(each)).toBe(true);
        expect(byUs(each)).toBe(true);
        if (!byNative(each)) apart++;
      }),
      { numRuns: 60 },
    );
    // Had the host the last word, banks would differ on these.
    expect(apart).toBeGreaterThan(0);
  });
});

describe('signing', () => {
  it('gives the bytes that noble gives', () => {
    fc.assert(
      fc.property(fc.uint8Array({ minLength: 32, maxLength: 32 }), fc.uint8Array(), (secret, message) => {
        expect(toHex(identity.sign(secret, message))).toBe(toHex(ed25519.sign(message, secret)));
      }),
      { numRuns: 30 },
    );
  });
});
