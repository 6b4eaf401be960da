import * as blst from '@chainsafe/blst';
import { bls12_381 } from '@noble/curves/bls12-381.js';
import { describe, expect, it } from 'vitest';
import { nobleBls } from '../../../src/crypto/bls/noble.js';
import { concatBytes, fromHex, toHex, uint64, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { hash as internalHash } from '../../../src/crypto/hashes/hash.js';
import * as bls from '../../../src/crypto/public/bls.js';
import { hash } from '../../../src/crypto/public/hash.js';
import { codeOf } from '../../code-of.js';
import { EIP_2333 } from '../../vectors/known-answers.js';
import { randomness } from '../fixtures/sharing-fixture.js';

const domain = 'example.org/votes/1';
const message = utf8('accept');
const pairs = [0, 1, 2, 3, 4, 5, 6].map((i) => bls.generateKeyPair(randomness(i, 32)));
const members = pairs.slice(0, 4);
const alice = pairs[0]!;
const bob = pairs[1]!;
const INFINITE_KEY = new Uint8Array(48).with(0, 0xc0);
const INFINITE_SIGNATURE = new Uint8Array(96).with(0, 0xc0);

const committee = await bls.createCommittee({ domain, members });
const votes = members.map(({ secretKey }) => committee.vote(secretKey, message));
const [a, b, c, d] = votes as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
const certificate = committee.certify(message, [c, a, b])!;

describe('BLS keys', () => {
  it('follow KeyGen, as in the vector of EIP-2333 and in blst', () => {
    const { secretKey } = bls.generateKeyPair(fromHex(EIP_2333[0]!.seed.slice(2)));
    expect(BigInt(`0x${toHex(secretKey)}`)).toBe(BigInt(EIP_2333[0]!.master_SK));
    const native = blst.SecretKey.fromKeygen(randomness(0, 32));
    expect(toHex(alice.secretKey)).toBe(toHex(native.toBytes()));
    expect(toHex(alice.publicKey)).toBe(toHex(native.toPublicKey().toBytes()));
  });

  it('are fresh by default', () => {
    const fresh = bls.generateKeyPair();
    expect(fresh.secretKey).not.toEqual(bls.generateKeyPair().secretKey);
  });
});

describe('a BLS signature', () => {
  const signature = bls.sign(alice.secretKey, domain, message);

  it('is the standard signature on the hash of domain and message', () => {
    const native = blst.SecretKey.fromBytes(alice.secretKey).sign(hash(domain, message));
    expect(toHex(signature)).toBe(toHex(native.toBytes()));
    expect(bls.verify(alice.publicKey, domain, message, signature)).toBe(true);
  });

  it('fails for another key, domain or message, and at infinity', () => {
    expect(bls.verify(bob.publicKey, domain, message, signature)).toBe(false);
    expect(bls.verify(alice.publicKey, 'example.org/votes/2', message, signature)).toBe(false);
    expect(bls.verify(alice.publicKey, domain, utf8('reject'), signature)).toBe(false);
    expect(bls.verify(INFINITE_KEY, domain, message, INFINITE_SIGNATURE)).toBe(false);
  });

  it('cannot be obtained on the digest of a statement, however that is split into domain and message', () => {
    const digest = concatBytes(Uint8Array.of(1), utf8('v'), randomness('statement', 30));
    const statement = toHex(nobleBls.sign(alice.secretKey, digest));
    for (const from of [0, 1, 2])
      expect(toHex(bls.sign(alice.secretKey, 'v', digest.subarray(from)))).not.toBe(statement);
  });

  it('is no vote, and a vote is no signature', () => {
    expect(committee.verifyVote(0, message, concatBytes(a.subarray(0, 2), signature))).toBe(false);
    expect(bls.verify(alice.publicKey, domain, message, a.subarray(2))).toBe(false);
  });
});

describe('bls.createCommittee', () => {
  const refusal = (options: Partial<bls.CommitteeOptions>) =>
    bls.createCommittee({ domain, members, ...options }).catch((error) => error.detail);

  it('defaults to the Byzantine quorum', async () => {
    const made = pairs.map((_, i) => bls.createCommittee({ domain, members: pairs.slice(0, i + 1) }));
    expect((await Promise.all(made)).map(({ threshold }) => threshold)).toEqual([1, 2, 2, 3, 4, 4, 5]);
  });

  it('refuses a rogue key, which would let its owner sign for two', async () => {
    const { Point } = bls12_381.G1;
    const rogue = Point.fromBytes(bob.publicKey).subtract(Point.fromBytes(alice.publicKey)).toBytes();
    expect(await refusal({ members: [alice, { publicKey: rogue, possession: bob.possession }] })).toEqual({
      code: 'COMMITTEE_MEMBER_INVALID',
      member: 1,
    });
  });

  it.each([
    ['a copied key', { members: [alice, bob, alice] }, 'COMMITTEE_MEMBER_REPEATED'],
    [
      'a key without a proof',
      { members: [{ publicKey: alice.publicKey } as never] },
      'COMMITTEE_MEMBER_INVALID',
    ],
    [
      'infinity',
      { members: [{ publicKey: INFINITE_KEY, possession: INFINITE_SIGNATURE }] },
      'COMMITTEE_MEMBER_INVALID',
    ],
    ['no members', { members: [] }, 'ARGUMENT_OUT_OF_RANGE'],
    ['a threshold of zero', { threshold: 0 }, 'ARGUMENT_OUT_OF_RANGE'],
    ['an unreachable threshold', { threshold: 5 }, 'ARGUMENT_OUT_OF_RANGE'],
    ['a misspelt threshold', { quorum: 4 } as never, 'ARGUMENT_UNKNOWN_OPTION'],
    ['an empty domain', { domain: '' }, 'DOMAIN_INVALID'],
  ])('refuses %s', async (_, options, code) => {
    expect(await refusal(options)).toMatchObject({ code });
  });
});

describe('a committee', () => {
  it('certifies a quorum of votes in any order', () => {
    expect(certificate).toHaveLength(99);
    expect(committee.verifyCertificate(message, certificate)).toBe(true);
    expect(committee.signersOf(message, certificate)).toEqual([0, 1, 2]);
  });

  it('signs the documented digest, and puts the index of the member first', () => {
    const keys = concatBytes(...members.map(({ publicKey }) => publicKey));
    const id = internalHash('application-committee', utf8(domain), uint64(3), keys);
    const signature = nobleBls.sign(bob.secretKey, internalHash('application-committee', id, message));
    expect(toHex(b)).toBe(`0001${toHex(signature)}`);
  });

  it('accepts a vote for its member and message only', () => {
    expect(committee.verifyVote(0, message, a)).toBe(true);
    expect(committee.verifyVote(1, message, a)).toBe(false);
    expect(committee.verifyVote(0, utf8('reject'), a)).toBe(false);
    expect(codeOf(() => committee.vote(pairs[4]!.secretKey, message))).toBe('COMMITTEE_NOT_A_MEMBER');
  });

  it.each([
    ['a repeated vote', a],
    ['a vote under the name of another member', a.with(1, 2)],
    ['a vote of an unknown member', c.with(1, 4)],
    ['a vote for another message', committee.vote(pairs[2]!.secretKey, utf8('reject'))],
    ['a vote at infinity', concatBytes(c.subarray(0, 2), INFINITE_SIGNATURE)],
    ['a truncated vote', c.subarray(1)],
    ['a missing vote', undefined as never],
  ])('neither counts %s nor lets it displace a valid one', (_, bad) => {
    expect(committee.certify(message, [a, b, bad])).toBeNull();
    expect(committee.certify(message, [bad, a, b, c, bad])).toEqual(certificate);
  });

  it('does not count two invalid votes whose sum is valid', () => {
    const swapped = [c.with(1, 3), d.with(1, 2)];
    expect(committee.certify(message, [a, b, ...swapped])).toBeNull();
  });

  it('refuses a certificate for another message, with any byte changed, or with too few signers', () => {
    expect(committee.verifyCertificate(utf8('reject'), certificate)).toBe(false);
    for (const [at, byte] of certificate.entries())
      expect(committee.verifyCertificate(message, certificate.with(at, byte ^ 1))).toBe(false);
    const alone = (bitmap: number) => concatBytes(Uint8Array.of(0, 4, bitmap), a.subarray(2));
    for (const bitmap of [0x01, 0x80]) expect(committee.signersOf(message, alone(bitmap))).toBeNull();
  });

  it.each([
    ['domain', { domain: 'example.org/votes/2' }],
    ['threshold', { threshold: 2 }],
    ['last member', { members: members.with(3, pairs[4]!) }],
  ])('shares no votes or certificates with a committee that has another %s', async (_, options) => {
    const other = await bls.createCommittee({ domain, members, ...options });
    expect(other.verifyCertificate(message, certificate)).toBe(false);
    expect(other.certify(message, votes)).toBeNull();
  });
});
