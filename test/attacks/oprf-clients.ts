import { bytesToNumberLE } from '@noble/curves/utils.js';
import { DAY_MS } from '../../src/consortium/manifest/oprf-terms.js';
import { joinBytes, toHex } from '../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../src/crypto/encoding/encoding.js';
import { blindEvaluate, verifyEvaluation } from '../../src/crypto/oprf/dleq.js';
import { lagrange } from '../../src/crypto/oprf/interpolation.js';
import { encodeScalar, GENERATOR, ORDER, Scalars } from '../../src/crypto/oprf/ristretto.js';
import { blind, combine } from '../../src/crypto/oprf/threshold.js';
import { hashToGroup, oprfOutputOf } from '../../src/crypto/oprf/voprf.js';
import { OprfClient } from '../../src/protocol/bank/oprf/client.js';
import type { OprfJob, OprfJobResult } from '../../src/protocol/bank/oprf/effects.js';
import { runOprfJob } from '../../src/protocol/bank/oprf/effects.js';
import type {
  OprfAnswer,
  OprfMessageBody,
  OprfRefusalReason,
} from '../../src/protocol/bank/oprf/messages.js';
import {
  batchId,
  oprfCost,
  oprfMessageCodec,
  signOprfMessage,
} from '../../src/protocol/bank/oprf/messages.js';
import { oprfTranscriptCodec, verifyOprfTranscript } from '../../src/protocol/model/oprf/transcript.js';
import type { NetworkAttack, OprfNetwork, OprfReply, Tamper } from './oprf-network.js';
import { group, split } from './oprf-network.js';

/** A bucket for four batches of three with their check elements. */
const SIXTEEN = { allowance: 4 };
const HUGE = Number.MAX_SAFE_INTEGER;
const silent = () => null;
/** Reports its balance, and then falls silent. */
const stalling: Tamper = (reply) => (reply.type === 'balance' ? undefined : null);
const refusing =
  (reason: OprfRefusalReason, number: number) =>
  (reply: OprfReply): OprfMessageBody => ({
    ...reply,
    type: 'refusal',
    reason,
    sequence: number,
    left: 0,
  });

const changing =
  (change: (elements: Uint8Array[]) => Uint8Array[]): Tamper =>
  (reply) =>
    reply.type === 'answer' ? { ...reply, evaluated: joinBytes(change(split(reply.evaluated))) } : undefined;

/** Adds these multiples of the generator to the first elements of an answer. */
const moved = (by: readonly bigint[]): Tamper =>
  changing((row) => row.map((element, i) => group.sum([1n, by[i] ?? 0n], [element, GENERATOR])));

const unproven: Tamper = (reply) =>
  reply.type === 'answer' ? { ...reply, proof: new Uint8Array(0) } : reply;

/** Wrong answers, each with the number of inputs that the client requests. */
const WRONG_ANSWERS: readonly (readonly [number, Tamper])[] = [
  [3, moved([1n])],
  [1, moved([1n])],
  [1, unproven],
  [3, moved([1n, ORDER - 1n])],
  [3, moved([0n, 0n, 0n, 1n])],
  // Another key throughout keeps every linear relation among the elements.
  [3, changing((row) => row.map((element) => group.multiply(2n, element)))],
  [3, changing((row) => [...row, GENERATOR])],
  [3, changing((row) => [...row, Uint8Array.of(1)])],
  [3, changing(() => [])],
  [1, changing(() => [])],
];

const named = (net: OprfNetwork): number[] =>
  net
    .of('wrong-answer')
    .map(({ server }) => server)
    .sort();

/** Returns the tokens that each server has charged the client. */
const charges = (net: OprfNetwork): number[] => net.servers.map((server) => server.usage()[0]!.total);

/** Requests one batch, and returns the servers that were asked to evaluate it. */
function askedFor(net: OprfNetwork, inputs = net.digests(1)): number[] {
  net.effects.length = 0;
  net.run(net.client.request(inputs));
  const requests = net
    .of('send')
    .filter(({ bytes }) => decode(oprfMessageCodec, bytes).body.type === 'request');
  return [...new Set(requests.map(({ to }) => to))];
}

/** Attempts of Byzantine servers to withhold outputs from a client, to give it wrong ones, or to learn its inputs. */
export const attacksOnClients: Readonly<Record<string, NetworkAttack>> = {
  'a wrong answer names its server, and gives no wrong output'({ network, check }) {
    for (const [count, change] of WRONG_ANSWERS) {
      const net = network();
      net.tamper.set(3, change).set(2, stalling);
      net.run(net.client.request(net.digests(count)), 1);
      check(net.of('wrong-answer'), [{ type: 'wrong-answer', server: 3 }], 'named');
      check(
        net.client.status,
        { state: 'asking', lacking: count, silent: [2], short: [], shortfall: 0, faulty: [3] },
        'status',
      );
      net.tamper.delete(2);
      net.run(net.client.tick());
      check(net.elementsByInput.size, count, 'outputs');
      check(charges(net), Array(4).fill(oprfCost(count)), 'charges');
    }
  },

  'colluding errors either cancel without harm, or name all their servers'({ network, check }) {
    const [, first, second] = lagrange([0, 1, 2, 3, 4]) as [bigint, bigint, bigint];
    const opposite = Scalars.neg(first);
    const cases = [
      { errors: [opposite], absent: [5, 6], culprits: [] },
      // These cancel only in the sum of two elements.
      { errors: [0n, opposite], absent: [5, 6], culprits: [1, 2] },
      // These would cancel in another quorum.
      { errors: [opposite], absent: [3, 4], culprits: [1, 2] },
    ];
    for (const { errors, absent, culprits } of cases) {
      const net = network({ faults: 2 });
      net.tamper.set(1, moved([second])).set(2, moved(errors));
      for (const server of absent) net.tamper.set(server, stalling);
      net.run(net.client.request(net.digests(3)), 1);
      for (const server of absent) net.tamper.delete(server);
      net.run(net.client.tick());
      check([named(net), net.elementsByInput.size], [culprits, 3], 'named and obtained');
    }
  },

  'servers that adapt over retries and restarts gain no wrong output and no second charge'({
    network,
    check,
  }) {
    const net = network({ faults: 2 });
    const inputs = net.digests(3);
    net.tamper.set(6, stalling);
    for (let guess = 0n; guess < 4n; guess += 2n) {
      net.effects.length = 0;
      net.restartClient();
      // Each server guesses the first weight. The second waits until the first has failed.
      net.tamper.set(1, moved([1n, 0n, 0n, guess])).set(2, stalling);
      net.run(net.client.request(inputs), 1);
      check(named(net), [1], 'named first');
      net.tamper.set(2, moved([1n, 0n, 0n, guess + 1n]));
      net.run(net.client.tick());
      check([named(net), net.elementsByInput.size], [[1, 2], 0], 'named second');
    }
    net.tamper.delete(6);
    net.run(net.client.tick());
    check([net.elementsByInput.size, charges(net)], [3, Array(7).fill(4)], 'outputs and charges');
  },

  'the weights and the mask never leave the client'({ network, check }) {
    const net = network();
    const inputs = net.digests(3);
    net.tamper.set(3, moved([1n])).set(2, stalling);
    net.run(net.client.request(inputs), 1);
    net.tamper.delete(2);
    net.run(net.client.tick());
    net.elementsByInput.clear();
    net.run(net.client.requestTranscript(split(inputs)[0]!));
    const { batch } = net.of('job')[0]!.job as Extract<OprfJob, { type: 'blind' }>;
    const secrets = [batch.seed];
    const spy: typeof group = {
      ...group,
      multiplyBase(mask) {
        secrets.push(encodeScalar(mask));
        return group.multiplyBase(mask);
      },
      weightedSum(weights, elements) {
        secrets.push(...weights);
        return group.weightedSum(weights, elements);
      },
    };
    blind(spy, batch);
    const shown = JSON.stringify(
      [net.effects.filter(({ type }) => type !== 'job'), net.client.status],
      (_, value) => (value instanceof Uint8Array ? toHex(value) : value),
    );
    check(
      secrets.map((secret) => shown.includes(toHex(secret))),
      Array(5).fill(false),
      'secrets shown',
    );
    check([named(net), net.of('transcript').length], [[3], 1], 'named and proven');

    // This shows why they must stay secret: with one weight, a server moves an element and the check element to match.
    const blinded = blind(group, batch);
    const errors = [1n, 0n, 0n, bytesToNumberLE(secrets[2]!)];
    const row = split(blinded).map((element, i) => group.add(element, group.multiplyBase(errors[i]!)));
    const forged = { holder: 0, evaluated: joinBytes(row), proof: new Uint8Array(0) };
    check(combine(group, [GENERATOR], batch, blinded, [forged]).culprits, [], 'named despite a known weight');
  },

  'a server proves single elements, but no batches'({ network, check }) {
    const net = network();
    const proofs = [1, 2, 3].map((count) => {
      const blinded = net.elements(count);
      net.serve(net.request(blinded));
      const answer = net.read(net.lastSent()) as OprfAnswer;
      if (answer.proof.length === 0) return 'none';
      return verifyEvaluation(group, group.multiplyBase(net.shares[1]!), blinded, answer)
        ? 'valid'
        : 'invalid';
    });
    check(proofs, ['valid', 'none', 'none'], 'proofs');
  },

  'f Byzantine servers cannot withhold an output that the budget covers'({ network, check, seed }) {
    const changes: Tamper[] = [
      silent,
      stalling,
      refusing('budget', 0),
      refusing('stale', HUGE),
      refusing('key', HUGE),
      (reply) => ({ ...reply, left: HUGE }),
      moved([1n]),
    ];
    for (const [i, change] of changes.entries()) {
      const isLarge = i === seed % changes.length;
      const net = network(isLarge ? { ...SIXTEEN, faults: 2 } : SIXTEEN);
      net.tamper.set(1, change);
      if (isLarge) net.tamper.set(4, changes.at(i - 1)!);
      net.loss = (i + seed) % 3 === 0 ? 0.2 : 0;
      const inputs = net.digests(12);
      net.run(net.client.request(inputs), net.loss > 0 ? 40 : 2);
      const lacking = split(inputs).filter((input) => !net.elementsByInput.has(toHex(input)));
      check(lacking.length, 0, 'covered inputs without an output');
    }
  },

  'a client spends nothing until it can pay for all, whatever f servers report'({ network, check }) {
    const net = network(SIXTEEN);
    net.run(net.client.request(net.digests(9)), 1);
    net.tamper.set(3, (reply) => ({ ...reply, left: HUGE }));
    net.run(net.client.request(net.digests(6)), 1);
    const progress = () => [net.client.status.state, net.servers[2]!.usage()[0]!.total];
    check(progress(), ['exhausted', 12], 'spent while saving');
    check([net.client.status.short, net.client.status.shortfall], [[0, 1, 2], 4], 'the remedy');
    for (const server of net.servers) server.advance(DAY_MS);
    net.run(net.client.tick(), 1);
    check(progress(), ['done', 20], 'in the end');
    check(
      net.of('funded').map(({ isLow }) => isLow),
      [false, true],
      'warnings',
    );
  },

  'a request beyond the capacity is finished as the bucket refills'({ network, check }) {
    const net = network(SIXTEEN);
    net.run(net.client.request(net.digests(18)));
    for (let day = 1; day <= 2; day++) {
      check(net.client.status.state, 'exhausted', 'before the refill');
      for (const server of net.servers) server.advance(day * DAY_MS);
      net.run(net.client.tick(), 1);
    }
    check(
      [net.client.status.state, net.servers[2]!.usage()[0]!.total],
      ['done', oprfCost(18, 3)],
      'in the end',
    );
  },

  'a prefetch leaves the tokens for an epoch'({ network, check }) {
    const net = network(SIXTEEN);
    const inputs = net.digests(9);
    net.run(net.client.request(inputs, true), 1);
    check([net.client.status.state, net.elementsByInput.size], ['exhausted', 0], 'prefetched');
    net.run([...net.client.cancel(), ...net.client.request(inputs)], 1);
    check(net.elementsByInput.size, 9, 'outputs for the epoch');
  },

  'only 2f + 1 servers evaluate, and all charge once'({ network, check }) {
    const net = network();
    const inputs = split(net.digests(12));
    const asked = inputs.map((input) => askedFor(net, input));
    check(
      asked.every(({ length }) => length === 3),
      true,
      'three servers',
    );
    check(
      asked.every((servers) => servers.includes(0)),
      true,
      'its own server',
    );
    check(new Set(asked.flat()).size, 4, 'servers that share the load');
    for (const server of net.servers.keys()) net.restart(server);
    net.restartClient();
    net.elementsByInput.clear();
    check(askedFor(net, inputs[7]), asked[7], 'the choice after a restart');
    check(charges(net), [12, 12, 12, 12], 'charges');
  },

  'silent servers cost one timeout, and refusing ones none'({ network, check }) {
    for (const change of [stalling, refusing('busy', 0)])
      for (const server of [1, 2, 3]) {
        const net = network();
        net.tamper.set(server, change);
        let timeouts = 0;
        for (let batch = 0; batch < 5; batch++) {
          askedFor(net);
          if (net.client.status.state === 'done') continue;
          timeouts++;
          net.run(net.client.tick());
        }
        check([timeouts <= Number(change === stalling), net.elementsByInput.size], [true, 5], 'timeouts');
      }
  },

  'an unanswered request is repeated after pauses that double up to a cap, or after a reconnection'({
    network,
    check,
  }) {
    const net = network();
    const firstPauseMs = 2 * net.party(0).manifest.parameters.delta + 30;
    const tick = (waitedMs: number) =>
      net.client.tick(waitedMs).flatMap((each) => (each.type === 'send' ? [each.to] : []));
    net.tamper.set(2, stalling).set(3, stalling);
    net.run(net.client.request(net.digests(1)));
    net.run(net.client.tick(0));
    for (const factor of [1, 2, 4, 8, 16, 16])
      check([tick(factor * firstPauseMs - 1), tick(1)], [[], [2, 3]], `a pause of ${factor} times the first`);
    net.client.onReconnected(3);
    check([tick(1), tick(1)], [[3], []], 'after a reconnection');
  },

  'a refused request is repeated at the next timeout'({ network, check }) {
    const net = network();
    const busy: Tamper = (reply) => (reply.type === 'balance' ? undefined : refusing('busy', 0)(reply));
    net.tamper.set(2, busy).set(3, busy);
    net.run(net.client.request(net.digests(1)));
    check(net.elementsByInput.size, 0, 'outputs while refused');
    net.tamper.clear();
    net.run(net.client.tick(1));
    check(net.elementsByInput.size, 1, 'outputs');
  },

  'a false progress report gains nothing'({ network, check }) {
    const net = network(SIXTEEN);
    const blinded = net.elements(1);
    const request = net.request(blinded);
    const report = { type: 'progress', sequence: 1, batch: batchId(blinded), count: 9 } as const;
    net.serve(signOprfMessage(net.party(0), { ...net.read(request), ...report }));
    net.restart(1);
    net.serve(request);
    check(net.servers[1]!.usage()[0]!.total, 9, 'charges');
    const unpaid = net.elements(5);
    net.serve(
      signOprfMessage(net.party(0), { ...net.read(request), ...report, batch: batchId(unpaid), count: 1 }),
    );
    check(net.serve(net.request(unpaid)), 'malformed', 'evaluated for the price of one');
  },

  'a client that crashes, or gives up, pays once'({ network, check }) {
    const net = network();
    const inputs = net.digests(6);
    net.tamper.set(2, stalling).set(3, stalling);
    net.run(net.client.request(inputs));
    net.run([...net.client.request(net.digests(1)), ...net.client.cancel()]);
    check([net.client.status.state, net.elementsByInput.size], ['done', 0], 'after giving up');
    net.tamper.delete(2);
    net.restart(1);
    net.restartClient();
    net.run(net.client.request(inputs), 1);
    check([net.elementsByInput.size, net.servers[1]!.usage()[0]!.total], [6, 8], 'outputs and charge');
  },

  'a server speaks for itself, and once for each request'({ network, check }) {
    const net = network();
    for (const server of net.servers.keys()) net.tamper.set(server, stalling);
    net.run(net.client.request(net.digests(3)), 1);
    net.serve(net.of('send').findLast(({ to }) => to === 1)!.bytes);
    const answer = net.lastSent();
    const types = (from: number, bytes: Uint8Array) =>
      net.client.receive(from, bytes).map(({ type }) => type);
    check(types(3, answer), ['dropped'], 'an answer that another passes on');
    const refusal = refusing('budget', 0)(net.read(answer));
    check(
      types(1, signOprfMessage(net.party(1), { ...refusal, client: 3 })),
      ['dropped'],
      'a refusal of another client',
    );
    check(types(1, signOprfMessage(net.party(3), refusal)), ['dropped'], 'a forged refusal');
    check(
      [0, 1].flatMap(() => types(1, signOprfMessage(net.party(1), refusal))),
      ['refused'],
      'two replies',
    );
  },

  'requests do not show that inputs are equal'({ network, check }) {
    const net = network();
    const input = net.digests(1);
    const other = new OprfClient(net.party(2));
    const effects = [
      net.client.request(joinBytes([input, input])),
      net.client.request(input),
      net.client.requestTranscript(input),
      other.request(input),
    ];
    const jobs = effects
      .flat()
      .flatMap((effect) => (effect.type === 'job' && effect.job.type === 'blind' ? effect.job : []));
    const seen = [
      hashToGroup(group, input),
      ...jobs.flatMap((job) =>
        split((runOprfJob(group, job) as Extract<OprfJobResult, { type: 'blind' }>).blinded),
      ),
    ];
    check(new Set(seen.map(toHex)).size, 7, 'different elements');
    check(new Set(jobs.map(({ batch }) => toHex(batch.seed))).size, 4, 'different seeds');
  },

  'a transcript proves the true output and no other'({ network, check, refusal }) {
    const net = network();
    const input = net.digests(1);
    net.run(net.client.requestTranscript(input));
    const { transcript } = net.of('transcript')[0]!;
    const element = net.elementsByInput.get(toHex(input))!;
    for (const { manifest } of [net, network({ sharing: 1 })])
      check(
        verifyOprfTranscript(manifest, transcript),
        { input, oprfOutput: oprfOutputOf(input, element) },
        'proven',
      );
    const real = decode(oprfTranscriptCodec, transcript);
    const first = real.shares[0]!;
    const second = real.shares[1]!;
    const forgeries: Record<string, Partial<typeof real>> = {
      'another input': { inputs: net.digests(1) },
      'another seed': { seed: net.digests(1) },
      'too few shares': { shares: [first, second] },
      'a share twice': { shares: [first, second, first] },
      'another evaluation': { shares: real.shares.with(0, { ...first, evaluated: GENERATOR }) },
      'a lower threshold': { shares: [first], commitments: real.commitments.slice(0, 1) },
      nothing: { shares: [], commitments: [] },
      'a key of its own': {
        commitments: [GENERATOR],
        shares: [{ holder: 0, ...blindEvaluate(group, 1n, blind(group, real))! }],
      },
    };
    for (const [name, forged] of Object.entries(forgeries))
      check(
        refusal(() =>
          verifyOprfTranscript(net.manifest, encode(oprfTranscriptCodec, { ...real, ...forged })),
        ),
        'OPRF_NOT_PROVEN',
        name,
      );
  },
};
