import { describe, expect, test } from 'vitest';
import { findInvalid } from '../../../src/crypto/bls/batch.js';
import { SignatureCollector, verifyCertificate } from '../../../src/crypto/bls/certificate.js';
import { inNamespace } from '../../../src/crypto/bls/namespace.js';
import { concatBytes, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { codeOf } from '../../code-of.js';
import { backends, keys, message, native, scalar, secrets } from '../fixtures/bls-fixture.js';

const sign = (bls = native) => secrets.map((secret) => bls.sign(scalar(secret), message));

describe.each(backends)('$name in a namespace', (backend) => {
  const votes = inNamespace(backend, 'votes');

  test('signs what no other namespace takes, nor the backend as it is, and takes nothing of theirs', () => {
    const [mine] = sign(votes);
    expect(votes.verify(keys[0]!, message, mine!)).toBe(true);
    for (const other of [backend, inNamespace(backend, 'vote'), inNamespace(backend, 'votes/2')]) {
      expect(other.verify(keys[0]!, message, mine!)).toBe(false);
      expect(votes.verify(keys[0]!, message, sign(other)[0]!)).toBe(false);
    }
  });

  test('is a backend for everything that takes one', () => {
    const collector = new SignatureCollector(votes, keys, message);
    for (const [i, signature] of sign(votes).entries()) collector.add(i, signature);
    const certificate = collector.aggregate(keys.length)!;
    expect(verifyCertificate(votes, keys, keys.length, message, certificate)).toBe(true);
    expect(verifyCertificate(backend, keys, keys.length, message, certificate)).toBe(false);
    expect(
      votes.aggregateVerify(
        keys,
        keys.map(() => message),
        certificate.signature,
      ),
    ).toBe(true);
    const claims = sign(votes).map((signature, i) => ({ key: keys[i]!, message, signature }));
    expect(findInvalid(votes, claims)).toEqual([]);
    expect(findInvalid(votes, claims.with(1, { ...claims[1]!, signature: sign(backend)[1]! }))).toEqual([1]);
  });

  test('names itself unmistakably: no name with a message is another name with another message', () => {
    const [joined] = sign(inNamespace(backend, 'vote'));
    const rest = concatBytes(utf8('s'), message);
    expect(votes.verify(keys[0]!, rest.subarray(1), joined!)).toBe(false);
    expect(inNamespace(backend, 'vote').verify(keys[0]!, rest, sign(votes)[0]!)).toBe(false);
  });

  test('refuses what is no message as the backend does, and throws nothing else', () => {
    for (const odd of [undefined, null, 'text', [1]] as never[]) {
      expect(votes.verify(keys[0]!, odd, sign(votes)[0]!)).toBe(false);
      expect(votes.aggregateVerify([keys[0]!], [odd], sign(votes)[0]!)).toBe(false);
      expect(votes.verifyBatch([keys[0]!], odd, sign(votes))).toBe(false);
      expect(codeOf(() => votes.sign(scalar(11n), odd))).toBe('BYTES_NOT_BYTES');
    }
  });
});

test.each(['', 'x'.repeat(256), '\ud800', 7 as never])('%j is no namespace', (name) => {
  expect(codeOf(() => inNamespace(native, name))).toBe('BLS_DOMAIN_INVALID');
});
