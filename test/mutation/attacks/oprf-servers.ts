import { decodeScalar, encodeScalar, GENERATOR, Scalars } from '../../../src/crypto/oprf/ristretto.js';
import type { OprfAnswer } from '../../../src/protocol/oprf/messages.js';
import type { NetworkAttack, NetworkTerms } from './oprf-network.js';
import { DAY, endOf, noon, split } from './oprf-network.js';

/** A bucket that holds 16 tokens, and gains 4 in each period. */
const SMALL = { minTableSize: 0, maxDailyGain: 4 };

/** Attempts of a Byzantine client to exceed its budget, or to spend another bank's. */
export const attacksOnServers: Readonly<Record<string, NetworkAttack>> = {
  'a greedy client gets a full bucket once and its gain each period'({ network, check }) {
    const net = network(SMALL);
    check([net.evaluate(14), net.evaluate(5), net.evaluate(1)], [14, 2, 'budget'], 'granted');
    check(net.evaluate(1, { periodEnd: endOf(1) }), 'period', 'granted for naming the next period');
    for (const now of [noon(-1), noon(0), 1000 * endOf(0) - 1]) net.servers[1]!.advance(now);
    check(net.evaluate(1), 'budget', 'granted after the clock was set back');
    const grants = [0, 1].map(() => {
      net.servers[1]!.advance(noon(2));
      return net.evaluate(9, { periodEnd: net.servers[1]!.renewsAt / 1000 });
    });
    check(grants, [4, 'budget'], 'granted two periods later');
    check(
      net.servers[1]!.usage()[0]!,
      { bank: 'bank-0', used: 4, left: 0, total: 20, repeated: 0, refused: 4 },
      'metered',
    );
    check(net.servers[1]!.usage()[2]!.left, 16, 'left to another');
  },

  'a window across a renewal holds a bucket and one gain, and no more'({ network, check }) {
    const net = network(SMALL);
    const grants = [-1, 0, 1000 * DAY - 1].map((offset) => {
      net.servers[1]!.advance(1000 * endOf(0) + offset);
      return net.evaluate(17, { periodEnd: net.servers[1]!.renewsAt / 1000 });
    });
    check(grants, [16, 4, 'budget'], 'granted around midnight');
  },

  'another period in a successor brings no renewal forward'({ network, check }) {
    const net = network(SMALL);
    net.evaluate(16);
    const leftUnder = (period: number, now: number) => {
      const next = network({ ...SMALL, period, sharing: 1 });
      next.restart(1, { counts: net.disks[1]!, now });
      return next.servers[1]!.usage()[0]!.left;
    };
    check(
      [leftUnder(60, 1000 * endOf(0) - 1), leftUnder(60, 1000 * endOf(0))],
      [0, 4],
      'left under a shorter period',
    );
    check([leftUnder(7 * DAY, noon(1)), leftUnder(7 * DAY, noon(2))], [0, 4], 'left under a longer period');
  },

  'a request that is replayed in a later period costs nothing'({ network, check }) {
    const net = network(SMALL);
    const [cut, refused, withheld] = [21, 1, 1].map((count) => net.request(net.elements(count)));
    check([net.serve(cut!), net.serve(refused!)], [16, 'budget'], 'granted at first');
    net.servers[1]!.advance(noon(1));
    for (const bytes of [cut, refused, withheld]) net.serve(bytes!);
    check(net.servers[1]!.usage()[0]!.left, 4, 'left after the replays');
  },

  'only a new key refills the counts'({ network, check }) {
    const net = network(SMALL);
    net.evaluate(15, { sequence: Number.MAX_SAFE_INTEGER });
    check(
      net.effects.map(({ type }) => type),
      ['persist', 'job', 'send'],
      'effects',
    );
    net.restart(1, { now: noon(-1) });
    net.servers[1]!.advance(noon(0));
    check(net.servers[1]!.usage()[0]!.left, 1, 'left after a restart');
    const reshared = network({ ...SMALL, sharing: 1, isReversed: true });
    const rekeyed = network({ ...SMALL, version: 2 });
    for (const next of [reshared, rekeyed]) next.restart(1, { counts: net.disks[1] ?? 'new' });
    check(reshared.evaluate(9, { client: 3 }), 1, 'granted at another index after a resharing');
    check(
      [rekeyed.evaluate(1, { version: 1 }), rekeyed.evaluate(17)],
      ['key', 16],
      'granted under a new key',
    );
  },

  'a repetition is free only under the same manifest'({ network, check }) {
    const net = network(SMALL);
    const elements = net.elements(14);
    net.serve(net.request(elements));
    const again = (terms: NetworkTerms, client: number) => {
      const next = network({ ...SMALL, ...terms });
      next.restart(1, { counts: net.disks[1]! });
      return next.serve(next.request(elements, { client }), client);
    };
    check(again({}, 0), 14, 'repeated after a restart');
    check(again({ sharing: 1, isReversed: true }, 3), 2, 'repeated at other places');
    check(again({ faults: 2 }, 0), 2, 'repeated under another threshold');
    check(again({ sharing: 1 }, 0), 2, 'repeated after a refresh');
  },

  'a start under an earlier manifest does not refill a newcomer'({ network, check }) {
    const later = network({ ...SMALL, faults: 2 });
    const earlier = network(SMALL);
    later.evaluate(15, { client: 6 });
    earlier.restart(1, { counts: later.disks[1]! });
    later.restart(1, { counts: earlier.servers[1]!.counts() });
    check(later.servers[1]!.usage()[6]!.left, 1, 'left to the newcomer');
  },

  'a server without its own counts and share fails safe'({ network, check, refusal }) {
    const net = network(SMALL);
    const counts = net.servers[1]!.counts();
    const later = network({ ...SMALL, version: 2 }).servers[1]!.counts();
    for (const wrong of [counts.with(-3, 1), counts.subarray(0, 40), new Uint8Array(0), later])
      check(
        refusal(() => net.restart(1, { counts: wrong })),
        'OPRF_COUNTS_UNUSABLE',
        'unusable counts',
      );
    for (const wrong of [
      { share: encodeScalar(net.shares[2]!) },
      { counts: undefined as never },
      { bank: 4 },
      { now: Number.NaN },
    ])
      check(
        refusal(() => net.restart(1, wrong)),
        'OPRF_MISUSED',
        `a wrong ${Object.keys(wrong)}`,
      );
    // The clock is set back by a day at the same time.
    net.restart(1, { counts: 'lost', now: noon(-1) });
    net.restart(1, { counts: net.servers[1]!.counts() });
    check(
      net.evaluate(9, { periodEnd: net.servers[1]!.renewsAt / 1000 }),
      'budget',
      'granted in the period of the loss',
    );
    net.servers[1]!.advance(noon(1));
    check(net.evaluate(9, { periodEnd: endOf(1) }), 4, 'granted after the loss');
  },

  "nobody spends another's budget"({ network, check }) {
    const net = network();
    const element = net.elements(1);
    const request = net.request(element);
    check(net.serve(net.request(element, {}, 3)), 'unsigned', 'a forged request');
    check(net.serve(network(SMALL).request(element)), 'unsigned', 'a request of another consortium');
    check(net.serve(net.request(element, { server: 3 })), 'misdirected', 'a request for another server');
    check(net.serve(request, 3), 'misdirected', 'a request that another passes on');
    for (let at = 0; at < 16; at++)
      for (const bytes of [request.with(at, request[at]! ^ 1), request.subarray(0, at)])
        check(net.serve(bytes), 'unsigned', 'an altered request');
    check(net.servers[1]!.usage()[0]!.total, 0, 'charged');
  },

  'no request is charged twice'({ network, check }) {
    const net = network();
    const elements = net.elements(2);
    const first = net.request(elements);
    const again = net.request(elements);
    check([net.serve(first), net.serve(first), net.of('job').length], [2, 2, 1], 'answers and jobs');
    net.restart(1);
    check(
      [net.serve(first), net.serve(again), net.servers[1]!.usage()[0]!.total],
      [2, 2, 2],
      'answers and charge after a restart',
    );
    for (let i = 0; i < 16; i++) net.evaluate(1);
    check([net.serve(first), net.serve(again)], ['stale', 'stale'], 'requests that are forgotten');
    const successor = network({ sharing: 1 });
    successor.restart(1, { counts: net.disks[1]! });
    check(successor.evaluate(1), 1, 'the first number under a successor');
    net.tamper.set(3, () => null);
    net.run(net.client.request(net.digests(2)), 1);
    check(net.elementsByInput.size, 2, 'outputs of a client that has lost its sequence numbers');
  },

  'a flood takes bounded work, and no place of others'({ network, check }) {
    const net = network();
    const jobs = (requests: readonly Uint8Array[]) =>
      requests.flatMap((bytes) => net.servers[1]!.receive(0, bytes)).filter(({ type }) => type === 'job')
        .length;
    check(jobs(new Array(5).fill(net.request(net.elements(1)))), 1, 'jobs for one request');
    check(jobs(Array.from({ length: 12 }, () => net.request(net.elements(1)))), 7, 'further jobs');
    check(
      [net.evaluate(1), net.evaluate(1, { client: 2 }), net.servers[1]!.usage()[0]!.total],
      ['busy', 1, 8],
      'replies and charge',
    );
  },

  'only elements are evaluated, and proofs keep the share'({ network, check }) {
    const net = network();
    const highBit = GENERATOR.with(31, GENERATOR[31]! | 128);
    for (const bytes of [
      new Uint8Array(0),
      new Uint8Array(32),
      highBit,
      new Uint8Array(32).fill(1),
      net.elements(2).subarray(0, 33),
    ])
      check(net.serve(net.request(bytes)), 'malformed', 'what is no element');
    const prove = () => {
      net.evaluate(1);
      return split((net.read(net.lastSent()) as OprfAnswer).proof).map((each) => decodeScalar(each)) as [
        bigint,
        bigint,
      ];
    };
    const [c, s] = prove();
    const [d, t] = prove();
    check(
      Scalars.div(Scalars.sub(s, t), Scalars.sub(d, c)) === net.shares[1]!,
      false,
      'two proofs give the share',
    );
  },
};
