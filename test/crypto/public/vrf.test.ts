import { describe, expect, it } from 'vitest';
import { nextChain } from '../../../src/consortium/manifest/chain.js';
import { fromHex, toHex, uint64 } from '../../../src/crypto/encoding/bytes.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import * as vrf from '../../../src/crypto/public/vrf.js';
import { ell2 } from '../../../src/crypto/vrf/vrf.js';
import { codeOf } from '../../code-of.js';
import { RFC_9381 } from '../../vectors/known-answers.js';
import { randomness } from '../fixtures/sharing-fixture.js';

const pairs = [0, 1, 2, 3]
  .map((i) => randomness(i, 32))
  .map((secretKey) => ({ secretKey, publicKey: ell2.publicKey(secretKey) }));
const publicKeys = pairs.map(({ publicKey }) => publicKey);
const options = { domain: 'example.org/leaders/1', publicKeys, seed: randomness('seed', 32) };
const first = vrf.startElection(options);
const proofOf = (election: vrf.Election) => election.prove(pairs[election.leader]!.secretKey);
const nextRound = (election: vrf.Election) => election.next(proofOf(election))!;

describe('the VRF', () => {
  it('derives a key from a seed without revealing the seed', () => {
    const pair = vrf.generateKeyPair(options.seed);
    expect(vrf.generateKeyPair(options.seed)).toEqual(pair);
    expect(pair.secretKey).not.toEqual(options.seed);
    expect(pair.publicKey).toEqual(ell2.publicKey(pair.secretKey));
  });

  it.each(RFC_9381)('gives example $example of RFC 9381, under that key and input only', (vector) => {
    const secretKey = fromHex(vector.SK);
    const publicKey = fromHex(vector.PK);
    const input = fromHex(vector.alpha_hex);
    const { output, proof } = vrf.prove(secretKey, input);
    expect([proof, output].map(toHex)).toEqual([vector.pi, vector.beta]);
    expect(vrf.verify(publicKey, input, proof)).toEqual(output);
    expect(vrf.verify(publicKey, Uint8Array.of(0), proof)).toBeNull();
    expect(vrf.verify(vrf.generateKeyPair().publicKey, input, proof)).toBeNull();
  });
});

describe('an election', () => {
  it('draws each of the six orders of three parties equally often', () => {
    const counts = new Map<string, number>();
    for (let i = 0; i < 180; i++) {
      const { order } = vrf.startElection({
        ...options,
        publicKeys: publicKeys.slice(1),
        seed: randomness(i, 32),
      });
      counts.set(order.join(), (counts.get(order.join()) ?? 0) + 1);
    }
    const chiSquared = [...counts.values()].reduce((sum, count) => sum + (count - 30) ** 2 / 30, 0);
    expect(counts.size).toBe(6);
    // The 99th percentile for five degrees of freedom.
    expect(chiSquared).toBeLessThan(15.09);
  });

  it("derives the next round as Concordat's own chain of epochs does", () => {
    const election = first.skip();
    const input = hash('application-election', first.seed, uint64(0), uint64(1));
    const { output: leaderOutput } = vrf.prove(pairs[election.leader]!.secretKey, input);
    const none = new Uint8Array(32);
    const { seed, schedule } = nextChain(
      {
        epoch: 0,
        parent: none,
        seed: first.seed,
        schedule: first.order,
        disclosurePenalties: [],
        base: null,
      },
      { value: none, resultRoot: none, leaderOutput, view: 1, inputs: [], unopened: [] },
    );
    expect(nextRound(election)).toMatchObject({ seed, order: schedule });
  });

  it('gives every party a turn as the rounds go on', () => {
    const rounds = [first];
    while (rounds.length < 16) rounds.push(nextRound(rounds.at(-1)!));
    expect(rounds.at(-1)).toMatchObject({ round: 15, view: 0 });
    expect(new Set(rounds.map(({ seed }) => toHex(seed))).size).toBe(16);
    expect(new Set(rounds.map(({ leader }) => leader)).size).toBe(4);
  });

  it('puts leaders that withheld their proof last in the next round', () => {
    expect([0, 1, 2, 3, 4].map((views) => first.skip(views).leader)).toEqual([...first.order, first.leader]);
    expect(nextRound(first.skip()).order.at(-1)).toBe(first.leader);
    expect(nextRound(first.skip(2)).order.slice(2).sort()).toEqual(first.order.slice(0, 2).sort());
  });

  it.each([
    ['a later view of the same leader', () => proofOf(first.skip(4))],
    ['the next leader', () => proofOf(first.skip())],
    ['the next round', () => proofOf(nextRound(first))],
    ['another domain', () => proofOf(vrf.startElection({ ...options, domain: 'other' }))],
    ['the bare seed', () => vrf.prove(pairs[first.leader]!.secretKey, first.seed).proof],
    ['nobody', () => new Uint8Array(80)],
  ])('refuses a proof of %s', (_, proof) => {
    expect(first.next(proof())).toBeNull();
  });

  it('lets only the leader prove, and never goes back', () => {
    expect(codeOf(() => first.prove(pairs[first.order[1]!]!.secretKey))).toBe('ELECTION_NOT_LEADER');
    expect(codeOf(() => first.skip().skip(-1))).toBe('ARGUMENT_OUT_OF_RANGE');
  });

  it.each([
    ['no keys', [], 'ARGUMENT_OUT_OF_RANGE'],
    ['a repeated key', [...publicKeys, publicKeys[0]!], 'ELECTION_KEY_REPEATED'],
    ['a key of small order', [new Uint8Array(32)], 'ELECTION_KEY_INVALID'],
    ['a BLS key', [randomness('bls', 48)], 'ELECTION_KEY_INVALID'],
  ])('refuses %s', (_, keys, code) => {
    expect(codeOf(() => vrf.startElection({ ...options, publicKeys: keys }))).toBe(code);
  });

  it('encodes equal states alike, and different ones differently', () => {
    expect(nextRound(first).toBytes()).toEqual(nextRound(first).toBytes());
    for (const other of [first.skip(), nextRound(first)])
      expect(other.toBytes()).not.toEqual(first.toBytes());
  });
});
