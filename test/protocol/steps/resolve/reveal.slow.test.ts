import { beforeAll, describe, expect, it } from 'vitest';
import type { Reveal } from '../../../../src/crypto/slices/format.js';
import { isRevealed } from '../../../../src/protocol/steps/escrow/avid-dealer.js';
import { flipBit, otherScalar } from '../../../../src/sim/adversaries/toolkit/attack-steps.js';
import {
  consortium,
  DELTA,
  type Fixture,
  Net,
  type NetOptions,
  others,
  type Packet,
  sampleDataset,
} from '../../fixtures/network.js';

const N = 7;
const K = 3;
// Record 20 is disputed, 3 to 4, so six banks deal.
const datasets = Array.from({ length: N }, (_, i) => sampleDataset({ 20: i < 3 ? 1 : 2 }));
let fixture: Fixture;
let calm: Net;
let dealer: number;
let victim: number;
beforeAll(async () => {
  fixture = await consortium(N, 2);
  calm = run();
  [dealer, victim] = others(fixture, calm.leader(0)) as [number, number];
});

function run(options: NetOptions = {}, of = fixture): Net {
  const net = new Net(of, { datasets, ...options }).start();
  net.run(100 * DELTA, () => net.sealed(others(of)));
  expect(net.sealed(others(of))).toBe(true);
  for (const bank of others(of)) {
    const { outcome, seal } = net.output(bank, 'sealed')[0]!;
    expect(outcome!.root).toEqual(seal.root);
  }
  expect(net.outputs.flat().filter(({ type }) => type === 'evidence')).toEqual([]);
  return net;
}

/** Makes the dealer send the victim these reveals in place of the true one. */
const showing = (change: (reveal: Reveal) => Reveal[]): NetOptions => ({
  byzantine: {
    [dealer]: (packet: Packet) => {
      const { message, to } = packet;
      if (message.type !== 'release' || !message.reveal || to !== victim) return [packet];
      return change(message.reveal).map((reveal) => ({ ...packet, message: { ...message, reveal } }));
    },
  },
});
const wrongKey = (reveal: Reveal): Reveal => ({ ...reveal, secret: otherScalar(reveal.secret) });
const withFragments =
  (change: (each: Reveal['fragments'][number]) => Reveal['fragments']) => (reveal: Reveal) => [
    { ...reveal, fragments: reveal.fragments.flatMap(change) },
  ];
const revealsIn = (net: Net) => net.packets('release').filter(({ message }) => message.reveal);
const slicesIn = (net: Net) => net.packets('release').flatMap(({ message }) => message.slices);
const rebuiltBy = (net: Net, bank: number) => net.output(bank, 'rebuilt').map((output) => output.dealer);

describe('an honest dealer', () => {
  it('sends each input k − 1 fragments, and no slice is sent or requested', () => {
    expect(revealsIn(calm).map(({ message }) => message.reveal!.fragments.length)).toEqual(
      Array(6 * (N - 1)).fill(K - 1),
    );
    expect(slicesIn(calm)).toEqual([]);
    expect(calm.packets('release-request')).toEqual([]);
  });

  it('sends an omitted bank k fragments, which that bank keeps until it has the decided draft', () => {
    const omitted = others(fixture, calm.leader(0)).at(-1)!;
    const lost = ['commitment', 'inclusion-request'];
    const net = run({
      delay: ({ from, message }) => (from === omitted && lost.includes(message.type) ? null : 100),
    });
    const sent = revealsIn(net).filter(({ to }) => to === omitted);
    expect(new Set(sent.map(({ message }) => message.reveal!.fragments.length))).toEqual(new Set([K]));
    expect(net.packets('release-request')).toEqual([]);
  });

  it('reveals only the key of the decided draft, although it dealt under an earlier one too', () => {
    const late = others(fixture, calm.leader(0)).slice(-2);
    const net = run({
      delay: ({ from, message }) => (late.includes(from) && message.type === 'commitment' ? null : 100),
    });
    const dealt = net.packets('slices').filter(({ from }) => from === dealer);
    expect(new Set(dealt.map(({ message }) => message.slot.index)).size).toBe(2);
    expect(revealsIn(net).filter(({ from }) => from === dealer)).toHaveLength(N - 1);
    expect(net.packets('release-request')).toEqual([]);
  });

  it('reveals nothing if its dispersal is not agreed', () => {
    const net = run({
      delay: ({ from, message }) => (from === dealer && message.type === 'slices' ? null : 100),
    });
    const revealing = new Set(revealsIn(net).map(({ from }) => from));
    expect(revealing.size).toBe(5);
    expect(revealing).not.toContain(dealer);
  });

  it('is not reported as rebuilt because f banks send its slices unasked, ahead of its reveal', () => {
    const pushSlice = (packet: Packet, net: Net): Packet[] => {
      if (packet.message.type !== 'release') return [packet];
      const dealt = net.packets('slices').find(({ from, to }) => from === dealer && to === packet.from)!;
      const slices = [{ dealer, slice: dealt.message.envelope.slice! }];
      return [{ ...packet, message: { ...packet.message, slices } }];
    };
    const attackers = others(fixture, dealer, victim).slice(0, 2);
    const net = run({
      byzantine: Object.fromEntries(attackers.map((bank) => [bank, pushSlice])),
      delay: ({ from, message }) => (from === dealer && message.type === 'release' ? 200 : 100),
    });
    expect(rebuiltBy(net, victim)).toEqual([]);
  });

  it('reveals a payload only if n copies of it take at most 64 MiB', () => {
    expect(isRevealed({ size: 16 }, 4 << 20)).toBe(true);
    expect(isRevealed({ size: 16 }, (4 << 20) + 1)).toBe(false);
  });
});

describe('a payload is rebuilt from its slices, and nobody is accused,', () => {
  it('if its dealer withdraws; each bank asks 2k − 1 others for that payload alone', () => {
    const net = run({
      delay: ({ from, message }) => (from === dealer && message.type === 'release' ? null : 100),
    });
    for (const bank of others(fixture, dealer)) {
      expect(rebuiltBy(net, bank)).toEqual([dealer]);
      const requests = net.packets('release-request').filter(({ from }) => from === bank);
      expect(requests.map(({ message }) => message.dealers)).toEqual(Array(2 * K - 1).fill([dealer]));
    }
    expect(new Set(slicesIn(net).map((each) => each.dealer))).toEqual(new Set([dealer]));
  });

  it('after one round of requests, if a false reveal cannot be checked yet for lack of its header', () => {
    const net = run({
      ...showing((reveal) => [wrongKey(reveal)]),
      delay: ({ from, to, message }) => {
        if (to === victim && from === dealer && message.type === 'slices') return null;
        return to === victim && message.type === 'draft-copy' ? 3.5 * DELTA : 100;
      },
    });
    expect(rebuiltBy(net, victim)).toEqual([dealer]);
    expect(net.packets('release-request')).toHaveLength(2 * K - 1);
  });

  it.each<[string, (reveal: Reveal) => Reveal[]]>([
    ['goes only to the other banks', () => []],
    ['has a wrong key', (reveal) => [wrongKey(reveal)]],
    ['has the key zero', (reveal) => [{ ...reveal, secret: 0n }]],
    ['repeats one index', withFragments((each) => [{ ...each, index: 0 }])],
    ['is right only at the second try', (reveal) => [wrongKey(reveal), reveal]],
    ['has wrong fragments', withFragments((each) => [{ ...each, fragment: flipBit(each.fragment) }])],
    ['has short fragments', withFragments((each) => [{ ...each, fragment: each.fragment.slice(1) }])],
    ['has fragments of no bank', withFragments((each) => [{ ...each, index: each.index + N }])],
    ['has no fragments', withFragments(() => [])],
  ])('as soon as there is a seal, if the reveal %s', (_, change) => {
    const net = run(showing(change));
    expect(others(fixture).map((bank) => rebuiltBy(net, bank))).toEqual(
      others(fixture).map((bank) => (bank === victim ? [dealer] : [])),
    );
    expect(net.now).toBeLessThan(calm.now + 2 * DELTA);
  });
});

it('all banks seal within 32Δ, and nobody is accused, if the leader hides the decision from some dealers', async () => {
  const throughLeader = await consortium(N, 2, { votes: 'leader' });
  const leader = new Net(throughLeader).leader(0);
  // Without these three, the others are too few to seal.
  const victims = others(throughLeader, leader).slice(0, 3);
  const hide = (packet: Packet): Packet[] => {
    const { to, message } = packet;
    const showsDecision =
      message.type === 'seal' || ('certificate' in message && message.certificate?.phase === 'commit');
    return showsDecision && victims.includes(to) ? [] : [packet];
  };
  const net = run({ byzantine: { [leader]: hide } }, throughLeader);
  expect(net.packets('release-request').map(({ to }) => to)).toEqual(expect.arrayContaining(victims));
  expect(net.packets('timeout')).toEqual([]);
  expect(net.now).toBeLessThan(32 * DELTA);
});

it('all banks seal within 32Δ where votes go to all, if the leader withholds its votes and certificates from a dealer', () => {
  const hidden = ['vote', 'proposal', 'certificate', 'seal', 'compact-seal'];
  const hide = (packet: Packet) =>
    packet.to === dealer && hidden.includes(packet.message.type) ? [] : [packet];
  expect(run({ byzantine: { [calm.leader(0)]: hide } }).now).toBeLessThan(32 * DELTA);
});
