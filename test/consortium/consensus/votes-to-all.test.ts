import { beforeAll, describe, expect, it } from 'vitest';
import {
  type Ballot,
  ballotStatement,
  type SignedBallot,
  verifyCertificate,
} from '../../../src/consortium/consensus/certificate.js';
import { VotePool } from '../../../src/consortium/consensus/voting.js';
import {
  DELTA,
  dealingConsortium,
  type Fixture,
  Net,
  others,
  type Packet,
} from '../../protocol/fixtures/network.js';

let four: Fixture;
let leader: number;
let [attacker, confidant, third] = [0, 0, 0];
beforeAll(async () => {
  four = await dealingConsortium(4, 1);
  leader = new Net(four).leader(0);
  [attacker, confidant, third] = others(four, leader) as [number, number, number];
});

const SLOT = { view: 0, index: 0 };
function voteOf(bank: number, change: Partial<Ballot> = {}): SignedBallot {
  const ballot: Ballot = {
    phase: 'prepare',
    epoch: 0,
    slot: SLOT,
    value: new Uint8Array(32),
    electorate: null,
    ...change,
  };
  return { ...ballot, signature: four.sign(bank, ballotStatement(ballot, 4)) };
}
function pooled(votes: readonly (readonly [number, SignedBallot])[]) {
  const pool = new VotePool(four.manifest, four.suite);
  return votes.flatMap(([bank, vote]) => pool.add(bank, vote) ?? []);
}
const alike = (banks: readonly number[], change?: Partial<Ballot>) =>
  banks.map((bank) => [bank, voteOf(bank, change)] as const);

describe('a pool of votes', () => {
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

describe('where votes go to all', () => {
  const viewsOf = (net: Net) =>
    others(four, attacker).map((bank) => net.output(bank, 'agreed')[0]?.slot.view);
  const toConfidant = (packet: Packet): Packet[] =>
    packet.message.type === 'certificate' || (packet.message.type === 'vote' && packet.to !== confidant)
      ? []
      : [packet];

  it('banks decide in six delays without any certificate of the leader', () => {
    const net = new Net(four, { delay: ({ message }) => (message.type === 'certificate' ? null : 100) });
    expect(viewsOf(net.start().run(600))).toEqual([0, 0, 0]);
  });

  it('banks whose lists differ decide three delays after the last attestation has come: eight in all', () => {
    const delay = ({ from, to, message }: Packet) =>
      message.type === 'slices' && from === attacker && to === third ? null : 100;
    const net = new Net(four, { delay }).start();
    net.run(10 * DELTA, () => net.packets('proposal').length > 0);
    expect(viewsOf(net.run(300))).toEqual([0, 0, 0]);
  });

  it('a Byzantine bank that attests to one bank locks it on the value that the leader goes on to propose', () => {
    const net = new Net(four, { byzantine: { [attacker]: toConfidant } }).start().run();
    const second = net
      .packets('vote')
      .filter(({ from, to, message }) => from === confidant && to === leader && message.phase === 'commit');
    expect(second[0]!.message.slot).toEqual(SLOT);
    expect(net.output(leader, 'agreed')[0]!.value).toEqual(second[0]!.message.value);
    expect(viewsOf(net)).toEqual([0, 0, 0]);
  });

  it('a bank that a Byzantine bank helps to decide before it has voted tells the leader, which tells all', () => {
    const net = new Net(four, {
      delay: ({ from, to, message }) => {
        if (message.type === 'release') return null;
        if (from === attacker && message.type === 'certificate') return null;
        if (from === attacker && message.type === 'vote')
          return (message.phase === 'commit') === (to === confidant) ? 100 : null;
        return to === confidant && message.type === 'certificate' ? 900 : 100;
      },
    });
    net.start().run(2 * DELTA);
    expect(
      net.packets('vote').some(({ from, message }) => from === confidant && message.phase === 'commit'),
    ).toBe(false);
    expect(viewsOf(net)).toEqual([0, 0, 0]);
  });

  it('attestations of a partial draft, after which another may come, go to the leader alone', () => {
    const net = new Net(four, { absent: [attacker] }).start().run();
    const receivers = (phase: string) =>
      net
        .packets('vote')
        .filter(({ from, message }) => from === third && message.phase === phase)
        .map(({ to }) => to);
    expect(receivers('prepare')).toEqual([leader]);
    expect(receivers('commit').toSorted()).toEqual(others(four, third));
  });
});

describe('a leader’s sign of life', () => {
  const gaveUpAt = (lost: string): number => {
    const net = new Net(four, { delay: ({ message }) => (message.type === lost ? null : 100) });
    return net.start().run(30 * DELTA, () => net.packets('timeout').some(({ from }) => from !== leader)).now;
  };

  it('is waited for 3Δ, and its draft 12Δ after one', () => {
    expect([gaveUpAt('new-view'), gaveUpAt('commitment')]).toEqual([3 * DELTA, 12 * DELTA]);
  });

  it('is no new-view message that it has not signed', () => {
    const { message } = new Net(four).start().packets('new-view')[0]!;
    const net = new Net(four, { absent: [leader] }).start();
    net.post({ from: leader, to: third, message: { ...message, signature: new Uint8Array(64) } });
    expect(
      net
        .run(3 * DELTA)
        .packets('timeout')
        .some(({ from }) => from === third),
    ).toBe(true);
  });
});
