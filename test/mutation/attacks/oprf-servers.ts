import {
  decodeScalar,
  encodeScalar,
  GENERATOR,
  Scalars,
  unpack,
} from '../../../src/crypto/oprf/ristretto.js';
import { DAY, endOf, noon } from './oprf-network.js';

const SMALL = { budget: 4, allowance: 3 };

/** What a bank tries in order to get more of a server than its due, or to use up another's. */
export const onServers = {
  'a greedy client gets its budget each period and its allowance once'({ world, want }) {
    const w = world(SMALL);
    want([w.buy(5), w.buy(5), w.buy(1)], [5, 2, 'budget'], 'granted');
    want(w.buy(1, { periodEnd: endOf(1) }), 'period', 'granted for naming the next period');
    for (const now of [noon(-1), noon(0), 1000 * endOf(0) - 1]) w.servers[1].advance(now);
    want(w.buy(1), 'budget', 'granted after the clock was set back');
    const grants = [0, 1].map(() => {
      w.servers[1].advance(noon(2));
      return w.buy(9, { periodEnd: w.servers[1].renewsAt / 1000 });
    });
    want(grants, [4, 'budget'], 'granted two periods later');
    want(
      w.servers[1].usage()[0],
      { bank: 'bank-0', used: 4, drawn: 3, left: 0, total: 11, repeated: 0, refused: 4 },
      'metered',
    );
    want(w.servers[1].usage()[2].left, 7, 'left to another');
  },

  'a window across a renewal holds two budgets, and no more'({ world, want }) {
    const w = world({ budget: 4 });
    const grants = [-1, 0, 1000 * DAY - 1].map((offset) => {
      w.servers[1].advance(1000 * endOf(0) + offset);
      return w.buy(9, { periodEnd: w.servers[1].renewsAt / 1000 });
    });
    want(grants, [4, 4, 'budget'], 'granted around midnight');
  },

  'another period in a successor brings no renewal forward'({ world, want }) {
    const w = world({ budget: 4 });
    w.buy(4);
    const leftUnder = (period, now) => {
      const next = world({ budget: 4, period, sharing: 1 });
      next.restart(1, { counts: w.disks[1], now });
      return next.servers[1].usage()[0].left;
    };
    want(
      [leftUnder(60, 1000 * endOf(0) - 1), leftUnder(60, 1000 * endOf(0))],
      [0, 4],
      'left under a shorter period',
    );
    want([leftUnder(7 * DAY, noon(1)), leftUnder(7 * DAY, noon(2))], [0, 4], 'left under a longer period');
  },

  'a request that is replayed in a later period costs nothing'({ world, want }) {
    const w = world({ budget: 4 });
    const [cut, refused, withheld] = [9, 1, 1].map((count) => w.request(w.elements(count)));
    want([w.serve(cut), w.serve(refused)], [4, 'budget'], 'granted at first');
    w.servers[1].advance(noon(1));
    for (const bytes of [cut, refused, withheld]) w.serve(bytes);
    want(w.servers[1].usage()[0].left, 4, 'left after the replays');
  },

  'only a new key refills the counts'({ world, want }) {
    const w = world(SMALL);
    w.buy(6, { sequence: Number.MAX_SAFE_INTEGER });
    want(
      w.effects.map(({ type }) => type),
      ['persist', 'job', 'send'],
      'effects',
    );
    w.restart(1, { now: noon(-1) });
    w.servers[1].advance(noon(0));
    want(w.servers[1].usage()[0].left, 1, 'left after a restart');
    const [reshared, rekeyed] = [
      world({ ...SMALL, sharing: 1, isReversed: true }),
      world({ ...SMALL, version: 2 }),
    ];
    for (const next of [reshared, rekeyed]) next.restart(1, { counts: w.disks[1] ?? 'new' });
    want(reshared.buy(9, { client: 3 }), 1, 'granted at another index after a resharing');
    want([rekeyed.buy(1, { version: 1 }), rekeyed.buy(9)], ['key', 7], 'granted under a new key');
  },

  'a repetition is free only under the same manifest'({ world, want }) {
    const w = world(SMALL);
    const elements = w.elements(5);
    w.serve(w.request(elements));
    const again = (terms, client) => {
      const next = world({ ...SMALL, ...terms });
      next.restart(1, { counts: w.disks[1] });
      return next.serve(next.request(elements, { client }), client);
    };
    want(again({}, 0), 5, 'repeated after a restart');
    want(again({ sharing: 1, isReversed: true }, 3), 2, 'repeated at other places');
    want(again({ faults: 2 }, 0), 2, 'repeated under another threshold');
    want(again({ sharing: 1 }, 0), 2, 'repeated after a refresh');
  },

  'a start under an earlier manifest does not refill a newcomer'({ world, want }) {
    const [later, earlier] = [world({ ...SMALL, faults: 2 }), world(SMALL)];
    later.buy(6, { client: 6 });
    earlier.restart(1, { counts: later.disks[1] });
    later.restart(1, { counts: earlier.servers[1].counts() });
    want(later.servers[1].usage()[6].left, 1, 'left to the newcomer');
  },

  'a server without its own counts and share fails safe'({ world, want, refusal }) {
    const w = world(SMALL);
    const counts = w.servers[1].counts();
    const later = world({ ...SMALL, version: 2 }).servers[1].counts();
    for (const wrong of [counts.with(-3, 1), counts.subarray(0, 40), new Uint8Array(0), later])
      want(
        refusal(() => w.restart(1, { counts: wrong })),
        'OPRF_COUNTS_UNUSABLE',
        'unusable counts',
      );
    for (const wrong of [
      { share: encodeScalar(w.shares[2]) },
      { counts: undefined },
      { bank: 4 },
      { now: Number.NaN },
    ])
      want(
        refusal(() => w.restart(1, wrong)),
        'OPRF_MISUSED',
        `a wrong ${Object.keys(wrong)}`,
      );
    // The clock is set back by a day at the same time.
    w.restart(1, { counts: 'lost', now: noon(-1) });
    w.restart(1, { counts: w.servers[1].counts() });
    want(
      w.buy(9, { periodEnd: w.servers[1].renewsAt / 1000 }),
      'budget',
      'granted in the period of the loss',
    );
    w.servers[1].advance(noon(1));
    want(w.buy(9, { periodEnd: endOf(1) }), 4, 'granted after the loss');
  },

  "nobody spends another's budget"({ world, want }) {
    const w = world();
    const element = w.elements(1);
    const request = w.request(element);
    want(w.serve(w.request(element, {}, 3)), 'unsigned', 'a forged request');
    want(w.serve(world(SMALL).request(element)), 'unsigned', 'a request of another consortium');
    want(w.serve(w.request(element, { server: 3 })), 'misdirected', 'a request for another server');
    want(w.serve(request, 3), 'misdirected', 'a request that another passes on');
    for (let at = 0; at < 16; at++)
      for (const bytes of [request.with(at, request[at] ^ 1), request.subarray(0, at)])
        want(w.serve(bytes), 'unsigned', 'an altered request');
    want(w.servers[1].usage()[0].total, 0, 'charged');
  },

  'no request is charged twice'({ world, want }) {
    const w = world();
    const elements = w.elements(2);
    const [first, again] = [w.request(elements), w.request(elements)];
    want([w.serve(first), w.serve(first), w.of('job').length], [2, 2, 1], 'answers and jobs');
    w.restart(1);
    want(
      [w.serve(first), w.serve(again), w.servers[1].usage()[0].total],
      [2, 2, 2],
      'answers and charge after a restart',
    );
    for (let i = 0; i < 16; i++) w.buy(1);
    want([w.serve(first), w.serve(again)], ['stale', 'stale'], 'requests that are forgotten');
    const successor = world({ sharing: 1 });
    successor.restart(1, { counts: w.disks[1] });
    want(successor.buy(1), 1, 'the first number under a successor');
    w.lies.set(3, () => null);
    w.run(w.client.request(w.digests(2)));
    want(w.tags.size, 2, 'tags of a client that has lost its numbers');
  },

  'a flood takes bounded work, and no place of others'({ world, want }) {
    const w = world();
    const jobs = (requests) =>
      requests.flatMap((bytes) => w.servers[1].receive(0, bytes)).filter(({ type }) => type === 'job').length;
    want(jobs(new Array(5).fill(w.request(w.elements(1)))), 1, 'jobs for one request');
    want(jobs(Array.from({ length: 12 }, () => w.request(w.elements(1)))), 7, 'further jobs');
    want(
      [w.buy(1), w.buy(1, { client: 2 }), w.servers[1].usage()[0].total],
      ['busy', 1, 8],
      'replies and charge',
    );
  },

  'only elements are evaluated, and proofs keep the share'({ world, want }) {
    const w = world();
    const highBit = GENERATOR.with(31, GENERATOR[31] | 128);
    for (const bytes of [
      new Uint8Array(0),
      new Uint8Array(32),
      highBit,
      new Uint8Array(32).fill(1),
      w.elements(2).subarray(0, 33),
    ])
      want(w.serve(w.request(bytes)), 'malformed', 'what is no element');
    const [[c, s], [d, t]] = [0, 1].map(() => {
      w.buy(1);
      return unpack(w.read(w.effects.at(-1).bytes).proof).map(decodeScalar);
    });
    want(
      Scalars.div(Scalars.sub(s, t), Scalars.sub(d, c)) === w.shares[1],
      false,
      'two proofs give the share',
    );
  },
};
