// Every backend judges alike what implementations of Ed25519 differ on: the host's own may accept, and noble judges the rest.
import { createPublicKey, verify as nodeVerify } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { ED25519_TORSION_SUBGROUP, ed25519 } from '@noble/curves/ed25519.js';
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
const read = (name: string) =>
  JSON.parse(readFileSync(new URL(`../../vectors/ed25519-edges/${name}`, import.meta.url), 'utf8'));
const caseOf = (key: string, message: string, signature: string): Case => ({
  key: fromHex(key),
  message: fromHex(message),
  signature: fromHex(signature),
});

const speccheck: Case[] = read('speccheck.json').map(
  (each: Record<'pub_key' | 'message' | 'signature', string>) =>
    caseOf(each.pub_key, each.message, each.signature),
);
const wycheproof = read('wycheproof.derived.json');
const { special, malleable, bound } = wycheproof;
const valid: Case[] = [
  ...wycheproof.valid.map(([message, signature]: [string, string]) =>
    caseOf(wycheproof.key, message, signature),
  ),
  caseOf(bound.key, bound.valid[0], bound.valid[1]),
];
const invalid: Case[] = [
  ...special.r.flatMap((r: string) =>
    special.s.map((s: string) => caseOf(wycheproof.key, special.message, r + s)),
  ),
  ...malleable.s.map((s: string) => caseOf(wycheproof.key, malleable.message, malleable.r + s)),
  caseOf(bound.key, bound.invalid[0], bound.invalid[1]),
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

describe('published edge cases of Ed25519', () => {
  it('are run where the host has a backend of its own', () => expect(native).not.toBeNull());

  it('are judged as published where there is one right answer', () => {
    expect(valid.map(byUs)).toEqual(valid.map(() => true));
    expect(invalid).toHaveLength(28);
    expect(invalid.map(byUs)).toEqual(invalid.map(() => false));
  });

  it('are judged as noble judges them, and never accepted by the host alone', () => {
    for (const each of [...speccheck, ...valid, ...invalid]) {
      expect(byUs(each)).toBe(byNoble(each));
      if (byNative(each)) expect(byNoble(each)).toBe(true);
    }
  });

  it('have some that OpenSSL refuses and noble accepts: it cannot have the last word', () => {
    expect(speccheck.some((each) => !byOpenssl(each) && byNoble(each))).toBe(true);
  });

  // Node 24 refuses points of small order by itself.
  it.runIf(process.versions.node.startsWith('20.'))(
    'have some that OpenSSL alone accepts: keys must be checked',
    () => {
      expect(speccheck.some((each) => byOpenssl(each) && !byNoble(each))).toBe(true);
    },
  );
});

describe('keys and nonces with a part of small order', () => {
  const { Point } = ed25519;
  const torsion = ED25519_TORSION_SUBGROUP.map((hex) => Point.fromHex(hex, true));

  it('are judged as noble judges them, whatever that part is', () => {
    const place = fc.nat(torsion.length - 1);
    const drawn = fc.tuple(place, place, fc.uint8Array({ minLength: 1, maxLength: 8 }), fc.nat(200));
    let apart = 0;
    fc.assert(
      fc.property(drawn, ([ofKey, ofNonce, message, seed]) => {
        const { scalar } = ed25519.utils.getExtendedPublicKey(new Uint8Array(32).fill(seed + 1));
        const key = Point.BASE.multiply(scalar).add(torsion[ofKey]!).toBytes();
        const nonce = BigInt(seed + 3);
        const r = Point.BASE.multiply(nonce).add(torsion[ofNonce]!).toBytes();
        const k = Point.Fn.create(BigInt(`0x${toHex(hash512(concatBytes(r, key, message)).toReversed())}`));
        const s = Point.Fn.toBytes(Point.Fn.create(nonce + k * scalar));
        const each = { key, message, signature: concatBytes(r, s) };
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
