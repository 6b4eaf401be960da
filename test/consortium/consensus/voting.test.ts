import { beforeAll, describe, expect, it } from 'vitest';
import {
  type Ballot,
  ballotStatement,
  type SignedBallot,
  verifyCertificate,
} from '../../../src/consortium/consensus/certificate.js';
import { VoteCollector, VotePool } from '../../../src/consortium/consensus/voting.js';
import type { Statement } from '../../../src/consortium/signing/statement.js';
import { consortium, type Fixture } from '../../protocol/fixtures/network.js';

const N = 10;
let fixture: Fixture;
let four: Fixture;
let wrong: Uint8Array[];
const statement: Statement = { type: 'result', epoch: 0, slot: null, body: Uint8Array.of(1) };
const ballot = (): Ballot => ({
  phase: 'prepare',
  epoch: 0,
  slot: { view: 0, index: 0 },
  value: new Uint8Array(32).fill(3),
  electorate: null,
});
beforeAll(async () => {
  fixture = await consortium(N, 3);
  four = await consortium(4, 1);
  wrong = fixture.secrets.map((_, bank) => fixture.sign(bank, { ...statement, epoch: 1 }));
});

const everyone = Array.from({ length: N }, (_, i) => i);

describe('a collector of votes', () => {
  const voteOf = (bank: number, change: Partial<Ballot> = {}): SignedBallot => {
    const voted = { ...ballot(), ...change };
    return { ...voted, signature: fixture.sign(bank, ballotStatement(voted, N)) };
  };

  it('certifies at a quorum, not one vote before', () => {
    const votes = new VoteCollector(fixture.manifest, fixture.suite, ballot());
    for (const bank of everyone.slice(0, fixture.manifest.quorum)) {
      expect(votes.certify()).toBeNull();
      votes.add(bank, voteOf(bank));
    }
    const certificate = votes.certify()!;
    expect(certificate.attested).toBe(false);
    expect(verifyCertificate(fixture.manifest, fixture.suite, certificate)).toBe(true);
  });

  it('counts no vote of another ballot', () => {
    for (const change of [
      { phase: 'commit' as const },
      { epoch: 1 },
      { slot: { view: 0, index: 1 } },
      { value: new Uint8Array(32) },
      { electorate: everyone },
    ]) {
      const votes = new VoteCollector(fixture.manifest, fixture.suite, ballot());
      for (const bank of everyone) votes.add(bank, bank < 6 ? voteOf(bank) : voteOf(bank, change));
      expect(votes.certify()).toBeNull();
    }
  });

  it('still takes the vote of a bank that has voted in another phase or slot', () => {
    const votes = new VoteCollector(four.manifest, four.suite, ballot());
    for (const change of [{ phase: 'commit' as const }, { slot: { view: 0, index: 1 } }, {}])
      for (const bank of [0, 1, 2]) {
        const voted = { ...ballot(), ...change };
        votes.add(bank, { ...voted, signature: four.sign(bank, ballotStatement(voted, 4)) });
      }
    expect(votes.certify()?.signers).toEqual([0, 1, 2]);
  });

  it('does not count attestations as ordinary votes for the same value', () => {
    const votes = new VoteCollector(fixture.manifest, fixture.suite, ballot());
    for (const bank of everyone) votes.add(bank, voteOf(bank, { electorate: everyone }));
    expect(votes.certify()).toBeNull();
  });

  it('keeps the first vote of a bank, and certifies without one whose signature is bad', () => {
    const votes = new VoteCollector(fixture.manifest, fixture.suite, ballot());
    for (const bank of everyone.slice(0, fixture.manifest.quorum))
      votes.add(bank, bank === 3 ? { ...voteOf(3), signature: wrong[3]! } : voteOf(bank));
    expect(votes.certify()).toBeNull();
    votes.add(3, voteOf(3));
    expect(votes.certify()).toBeNull();
    votes.add(9, voteOf(9));
    expect(votes.certify()!.signers).not.toContain(3);
  });
});

describe('a pool of votes', () => {
  function voteOf(bank: number, change: Partial<Ballot> = {}): SignedBallot {
    const voted = { ...ballot(), ...change };
    return { ...voted, signature: four.sign(bank, ballotStatement(voted, 4)) };
  }
  function pooled(votes: readonly (readonly [number, SignedBallot])[]) {
    const pool = new VotePool(four.manifest, four.suite);
    return votes.flatMap(([bank, vote]) => pool.add(bank, vote) ?? []);
  }
  const alike = (banks: readonly number[], change?: Partial<Ballot>) =>
    banks.map((bank) => [bank, voteOf(bank, change)] as const);

  it.each([
    [{}, [0, 1, 2]],
    [{ electorate: [0, 1, 2, 3] }, [0, 1, 2, 3]],
    [{ electorate: [1, 2, 3] }, [1, 2, 3]],
  ])('makes one certificate, which anybody verifies, of %o', (change, signers) => {
    const made = pooled(alike([0, 1, 2, 3], change));
    expect(made.map((each) => each.signers)).toEqual([signers]);
    expect(verifyCertificate(four.manifest, four.suite, made[0]!)).toBe(true);
  });

  it.each([
    ['fewer than a quorum', () => alike([0, 1, 1, 0])],
    ['an electorate below a quorum', () => alike([0, 1], { electorate: [0, 1] })],
    ['a quorum of a larger electorate', () => alike([0, 1, 2], { electorate: [0, 1, 2, 3] })],
    ['an electorate in the second phase', () => alike([0, 1, 2], { phase: 'commit', electorate: [0, 1, 2] })],
    ['two phases', () => [...alike([0, 1]), ...alike([2], { phase: 'commit' })]],
    ['two slots', () => [...alike([0, 1]), ...alike([2], { slot: { view: 0, index: 1 } })]],
    [
      'the second vote of a bank',
      () => [...alike([2], { value: new Uint8Array(32).fill(1) }), ...alike([0, 1, 2])],
    ],
    ['the signature of another bank', () => [...alike([0, 1]), [2, voteOf(3)] as const]],
  ])('makes none of %s', (_, votes) => {
    expect(pooled(votes())).toEqual([]);
  });
});
