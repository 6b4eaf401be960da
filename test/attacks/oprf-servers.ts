import { DAY_MS, NOTICE_DAYS, rationedBound } from '../../src/consortium/manifest/oprf-terms.js';
import { decodeScalar, encodeScalar, GENERATOR, Scalars } from '../../src/crypto/oprf/ristretto.js';
import type { OprfAnswer } from '../../src/protocol/bank/oprf/messages.js';
import { BudgetConsortium } from '../campaign/budget/consortium.js';
import type { NetworkAttack, NetworkTerms } from './oprf-network.js';
import { noon, split } from './oprf-network.js';

/** A bucket that holds 16 tokens, and gains 4 a day. */
const SMALL = { allowance: 4 };

/** An allowance that the ration halves, and the outputs that one honest bank needs beside it. */
const A = 20_000;
const HONEST_USE = 100;

/** Attempts of a Byzantine client to exceed its budget, or to spend another bank's. */
export const attacksOnServers: Readonly<Record<string, NetworkAttack>> = {
  'a greedy client gets a full bucket once and its allowance each day'({ network, check }) {
    const net = network(SMALL);
    const server = net.servers[1]!;
    check(
      [14, 3, 2, 1].map((count) => net.evaluate(count)),
      [14, 'budget', 2, 'budget'],
      'granted',
    );
    for (let hour = 1; hour <= 24; hour++) server.advance((hour * DAY_MS) / 24);
    check([net.evaluate(5), net.evaluate(4)], ['budget', 4], 'granted a day later');
    for (const time of [0, DAY_MS]) server.advance(time);
    check(net.evaluate(1), 'budget', 'granted for the same day again');
    server.advance(100 * DAY_MS);
    check(server.usage()[0], { bank: 'bank-0', left: 16, total: 20, repeated: 0, refused: 4 }, 'saved up');
  },

  'a guesser is held to the printed bound, which the busiest honest bank raises'({ check }) {
    const consortiums = { four: [A, A, A, A], 'a large and a tiny guesser': [A, A, A, A, A, 1, 2 * A] };
    for (const [name, allowances] of Object.entries(consortiums)) {
      const consortium = new BudgetConsortium(allowances);
      const { atOnce, perPeriod, perEvaluation } = rationedBound(allowances, consortium.faults)!;
      check(consortium.obtain(0, HONEST_USE), true, 'an honest bank is served');
      const used = consortium.honest[0]!.server.usage()[0]!.total;
      for (; consortium.day < 6; consortium.nextDay()) {
        consortium.guess();
        const bound = atOnce + (perPeriod * consortium.day) / NOTICE_DAYS + perEvaluation * used;
        check(
          consortium.guesses <= bound,
          true,
          `guesses within the ration (${name}, day ${consortium.day})`,
        );
      }
    }
  },

  'downtime counts once, and a time in the future stops no refill'({ network, check }) {
    const net = network(SMALL);
    const leftAt = (days: number, counts = net.disks[1]!) => {
      net.restart(1, { now: noon(days), counts });
      return net.servers[1]!.usage()[0]!.left;
    };
    net.evaluate(16);
    check(
      [0, 1, 1, 365].map((days) => leftAt(days)),
      [0, 4, 4, 16],
      'left after downtime',
    );
    leftAt(-5);
    check(leftAt(-4, net.servers[1]!.counts()), 4, 'left a day after the clock was set back');
  },

  'a top-up serves one bank, and a backup does not repeat it'({ network, check, refusal }) {
    const net = network(SMALL);
    const left = () => net.servers[1]!.usage().map((usage) => usage.left);
    net.runServer(1, net.servers[1]!.topUp(0, 10));
    net.servers[1]!.advance(DAY_MS);
    check(left(), [26, 16, 16, 16], 'left after the top-up');
    net.restart(1);
    check(left(), [16, 16, 16, 16], 'left after a restart');
    for (const [bank, tokens] of [
      [4, 1],
      [0, 0],
      [0, 1.5],
      [0, 2 ** 53],
    ] as const)
      check(
        refusal(() => net.servers[1]!.topUp(bank, tokens)),
        'OPRF_MISUSED',
        'a wrong top-up',
      );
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
    check(net.servers[1]!.usage()[0]!.left, 1, 'left after a restart');
    const reshared = network({ ...SMALL, sharing: 1, isReversed: true });
    const rekeyed = network({ ...SMALL, version: 2 });
    for (const next of [reshared, rekeyed]) next.restart(1, { counts: net.disks[1] ?? null });
    check(reshared.evaluate(2, { client: 3 }), 'budget', 'granted at another index after a resharing');
    check(
      [rekeyed.evaluate(1, { version: 1 }), rekeyed.evaluate(16)],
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
    check(again({ sharing: 1, isReversed: true }, 3), 'budget', 'repeated at other places');
    check(again({ faults: 2 }, 0), 'budget', 'repeated under another threshold');
    check(again({ sharing: 1 }, 0), 'budget', 'repeated after a refresh');
  },

  'a server refuses counts and shares that are not its own'({ network, check, refusal }) {
    const net = network(SMALL);
    const counts = net.servers[1]!.counts();
    const later = network({ ...SMALL, version: 2 }).servers[1]!.counts();
    for (const wrong of [counts.subarray(0, 40), new Uint8Array(0), later])
      check(
        refusal(() => net.restart(1, { counts: wrong })),
        'OPRF_COUNTS_UNUSABLE',
        'unusable counts',
      );
    for (const wrong of [{ share: encodeScalar(net.shares[2]!) }, { bank: 4 }, { now: Number.NaN }])
      check(
        refusal(() => net.restart(1, wrong)),
        'OPRF_MISUSED',
        `a wrong ${Object.keys(wrong)}`,
      );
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
