import { beforeAll, describe, expect, it } from 'vitest';
import type { QuorumCertificate } from '../../../../src/consortium/consensus/certificate.js';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import type { Dataset } from '../../../../src/data/records/dataset.js';
import type { MessageOf } from '../../../../src/protocol/wire/messages.js';
import {
  DELTA,
  dealingConsortium,
  type Fixture,
  Net,
  type NetOptions,
  others,
  type Packet,
  sampleDataset,
} from '../../fixtures/network.js';

const N = 7;
let fixture: Fixture; // n = 7, f = 2, q = 5
let datasets: Dataset[];
let leader: number;
let honest: string;
let decision: QuorumCertificate;
let prepared: QuorumCertificate;
beforeAll(async () => {
  fixture = await dealingConsortium(N, 2);
  // Bank i errs on record i. Record 20 has two versions, 3 to 4: disputed, so that it is dealt and opened.
  datasets = Array.from({ length: N }, (_, i) => sampleDataset({ [i]: 7, 20: i < 3 ? 1 : 2 }));
  const net = run();
  leader = net.leader(0);
  expect(net.sealed(others(fixture))).toBe(true);
  honest = rootOf(net, 0);
  decision = net.output(0, 'sealed')[0]!.seal.commit;
  prepared = net.packets('certificate').find(({ message }) => message.certificate.phase === 'prepare')!
    .message.certificate;
});

function run(options: NetOptions = {}, limit = 100 * DELTA): Net {
  const net = new Net(fixture, { datasets, ...options }).start();
  return net.run(limit, () => net.sealed(others(fixture)));
}
const rootOf = (net: Net, bank: number): string => toHex(net.output(bank, 'sealed')[0]!.outcome!.root);
const tamper =
  (change: (message: MessageOf<'release'>, packet: Packet) => MessageOf<'release'>) =>
  (packet: Packet): Packet[] =>
    packet.message.type === 'release' ? [{ ...packet, message: change(packet.message, packet) }] : [packet];
/** Removes a dealer's reveal, so that the banks need its slices. */
const withoutReveal = tamper(({ reveal: _, ...message }) => message);
const expectSame = (net: Net): void => {
  for (const bank of others(fixture)) expect(rootOf(net, bank)).toBe(honest);
};

function askAgain(net: Net, from: number, to: number, certificate: QuorumCertificate) {
  const bytes = fixture.encode({
    type: 'release-request',
    certificate,
    dealers: [...fixture.manifest.banks.keys()],
  });
  const { send, output } = net.input(to, { type: 'message', from, bytes })!;
  return {
    released: send.filter((each) => fixture.decode(each.bytes).type === 'release').map((each) => each.to),
    refused: output.flatMap((each) => (each.type === 'refused' ? [each.code] : [])),
  };
}

describe('slices', () => {
  it('are never released before the inputs are agreed, even on request', () => {
    const relabelled = { ...decision, signature: prepared.signature };
    const net = new Net(fixture, { datasets }).start();
    while (net.outputs.every((outputs) => outputs.every(({ type }) => type !== 'agreed'))) {
      expect(net.packets('release')).toEqual([]);
      for (const to of others(fixture, 0))
        for (const certificate of [prepared, relabelled])
          expect(askAgain(net, 0, to, certificate).released).toEqual([]);
      net.run(50);
    }
    for (const bank of others(fixture))
      if (net.output(bank, 'agreed').length === 0)
        expect(net.packets('release').some(({ from }) => from === bank)).toBe(false);
  });

  it('open the disputed versions and the totals, alike for everybody', () => {
    const net = run();
    for (const bank of others(fixture)) {
      const { request } = net.output(bank, 'reconcile-by-rules')[0]!;
      expect(request.statistics!.banks).toHaveLength(N);
      const disputed = request.table.rows.filter(
        ({ classification: standing }) => standing.class === 'disputed',
      );
      expect(disputed).toHaveLength(1);
      for (const version of request.versions.get(disputed[0]!)!) expect(version).not.toBeNull();
    }
    // The first f + 1 supporters of each version deal it, and each says that its record is open to everybody.
    const opened = others(fixture).flatMap((bank) =>
      net.output(bank, 'disclosed').filter(({ to }) => to === null),
    );
    expect(opened).toHaveLength(6);
    expect(new Set(opened.map(({ keyDigest }) => toHex(keyDigest))).size).toBe(1);
    // A host may post an output to another thread, which copies the whole buffer of a view.
    for (const { keyDigest } of opened) expect(keyDigest.buffer.byteLength).toBe(32);
    expectSame(net);
  });

  it('are requested by a dealer that restarts without the records that it dealt, and its own slice counts', () => {
    const dealer = leader === 0 ? 1 : 0;
    const silent = others(fixture, dealer).slice(2); // The dealer hears of two slices, and k is 3.
    const net = new Net(fixture, {
      datasets,
      delay: ({ from, to, message }) =>
        message.type === 'release' && to === dealer && silent.includes(from) ? null : 100,
    }).start();
    net.run(100 * DELTA, () => net.output(dealer, 'agreed').length > 0);
    net.restart(dealer, sampleDataset({ [dealer]: 7, 20: 9 }));
    net.run(100 * DELTA, () => net.sealed(others(fixture)));
    expect(net.output(dealer, 'sealed')).toHaveLength(1);
    expectSame(net);
    expect(net.packets('release-request').map(({ from }) => from)).toContain(dealer);
  });

  it('that are too few are waited for, however long, and asked for again', () => {
    const until = 40 * DELTA;
    const shut = others(fixture, leader); // the leader's slices and its own are two for every bank, and k is 3
    const net = new Net(fixture, {
      datasets,
      delay: ({ from, message }, now) =>
        message.type === 'release' && shut.includes(from) && now < until ? null : 100,
    }).start();
    net.run(until);
    for (const bank of others(fixture)) {
      expect(net.output(bank, 'agreed')).toHaveLength(1);
      expect(net.output(bank, 'reconcile-by-rules')).toEqual([]);
    }
    net.run(100 * DELTA, () => net.sealed(others(fixture)));
    expect(net.packets('release-request').length).toBeGreaterThan(0);
    expectSame(net);
  });

  it('are ignored if they have the wrong index, an unknown dealer or forged contents', () => {
    const byzantineBanks = others(fixture, leader).slice(0, 2);
    const changes: Parameters<typeof tamper>[0][] = [
      (message) => ({
        ...message,
        slices: message.slices.map(({ dealer, slice }) => ({ dealer, slice: { ...slice, index: 5 } })),
      }),
      (message) => ({ ...message, slices: message.slices.map(({ slice }) => ({ dealer: 60000, slice })) }),
      (message) => ({
        ...message,
        slices: message.slices.map(({ dealer, slice }) => ({
          dealer,
          slice: { ...slice, fragment: slice.fragment.map((byte) => byte ^ 1) },
        })),
      }),
      (message) => ({
        ...message,
        slices: message.slices.map(({ dealer, slice }) => ({ dealer, slice: { ...slice, share: 5n } })),
      }),
      (message) => ({ ...message, slices: [], share: null }),
      (message) => ({
        ...message,
        slices: message.slices.slice(0, 1).flatMap((each) => Array(7).fill(each)),
      }),
      (message) => ({ ...message, share: [] }),
      (message) => ({ ...message, share: [1n] }),
    ];
    // Each of the two tells a lie of its own.
    for (let i = 0; i < changes.length; i += 2)
      expectSame(
        run({
          byzantine: Object.fromEntries(
            byzantineBanks.map((byzantine, which) => [
              byzantine,
              (packet: Packet) => withoutReveal(packet).flatMap(tamper(changes[i + which]!)),
            ]),
          ),
          delay: ({ from }) => (byzantineBanks.includes(from) ? 20 : 100),
        }),
      );
  });

  it('are released by a bank that has not decided only if the request shows a valid commit certificate', () => {
    const [from, to] = others(fixture, leader) as [number, number];
    const heard = ['new-view', 'sketch-request', 'draft', 'slices', 'release', 'records'];
    const net = run(
      { delay: (packet) => (packet.to === to && !heard.includes(packet.message.type) ? null : 100) },
      5 * DELTA,
    );
    const { commit } = net.output(from, 'sealed')[0]!.seal;
    expect(net.output(to, 'agreed')).toEqual([]);
    expect(askAgain(net, from, to, { ...commit, value: new Uint8Array(32) })).toEqual({
      released: [],
      refused: ['certificate-invalid'],
    });
    expect(askAgain(net, from, to, commit).released).toContain(from);
    // The reveals came before the decision, and were kept.
    expect(net.output(to, 'reconcile-by-rules')).toHaveLength(1);
  });

  it('are resent to a bank at most twice in a burst', () => {
    const net = run();
    const times = Array.from({ length: 20 }, () => askAgain(net, 0, 1, decision).released.length);
    expect(times.reduce((a, b) => a + b)).toBe(2);
    expect(askAgain(net, 2, 1, decision).released).toEqual([2]);
  });

  it('of a dealer whose header a bank never saw are opened with the header that others show it', () => {
    const [dealer, lacking] = others(fixture, leader) as [number, number];
    const net = run({
      delay: ({ from, to, message }) =>
        from === dealer && to === lacking && message.type === 'slices' ? null : 100,
    });
    expectSame(net);
    const copies = net.packets('draft-copy').filter(({ to }) => to === lacking);
    expect(copies.some(({ message }) => message.dispersals.some((each) => each.dealer === dealer))).toBe(
      true,
    );
    expect(net.output(lacking, 'reconcile-by-rules')[0]!.request.statistics!.banks).toContain(
      `bank-${dealer}`,
    );
  });

  it('still open if one bank supplies a false header, by using the next bank’s copy', () => {
    const [dealer, lacking, byzantine] = others(fixture, leader) as [number, number, number];
    const net = run({
      delay: ({ from, to, message }) =>
        from === dealer && to === lacking && message.type === 'slices' ? null : 100,
      byzantine: {
        [byzantine]: (packet) => {
          const { message } = packet;
          if (message.type !== 'draft-copy') return [packet];
          const dealings = message.dispersals.map(({ part }) => ({
            dealer,
            part: { ...part, statistics: [...(part.statistics ?? [])].reverse() },
          }));
          return [{ ...packet, message: { ...message, dispersals: dealings } }];
        },
      },
    });
    expectSame(net);
  });
});

describe('a false share of the totals', () => {
  it('changes no total, and whoever sent it is suspected by those whom it reached in time', () => {
    const byzantine = others(fixture, leader)[0]!;
    const net = run({
      byzantine: {
        [byzantine]: tamper((message) => ({
          ...message,
          share: message.share?.map((each, i) => each + (i === 0 ? 1n : 0n)) ?? null,
        })),
      },
      delay: ({ from, message }) => (from === byzantine && message.type === 'release' ? 5 : 100),
    });
    expectSame(net);
    const suspicions = others(fixture, byzantine).flatMap((bank) => net.output(bank, 'suspected'));
    expect(suspicions.length).toBeGreaterThan(0);
    for (const { bank, reason } of suspicions)
      expect([bank, reason]).toEqual([byzantine, 'false share of the totals']);
    expect(net.outputs.flat().filter(({ type }) => type === 'evidence')).toEqual([]);
  });
});
