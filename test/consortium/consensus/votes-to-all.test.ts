import { beforeAll, describe, expect, it } from 'vitest';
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

  it('cannot be faked by a new-view message with an invalid signature', () => {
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
