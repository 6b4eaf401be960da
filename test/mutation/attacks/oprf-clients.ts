import { joinBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { blindEvaluate } from '../../../src/crypto/oprf/proof.js';
import { GENERATOR, ORDER, unpack } from '../../../src/crypto/oprf/ristretto.js';
import { blind } from '../../../src/crypto/oprf/threshold.js';
import { hashToGroup, tagOf } from '../../../src/crypto/oprf/voprf.js';
import { OprfClient } from '../../../src/protocol/oprf/client.js';
import { runOprfJob } from '../../../src/protocol/oprf/effects.js';
import { oprfEvidenceCodec, verifyOprfEvidence } from '../../../src/protocol/oprf/evidence.js';
import { oprfCost, signOprfMessage } from '../../../src/protocol/oprf/messages.js';
import { oprfTranscriptCodec, verifyOprfTranscript } from '../../../src/protocol/oprf/transcript.js';
import { endOf, group, noon } from './oprf-network.js';

/** Two batches of three with their checks, and two inputs more. */
const TEN = { budget: 10 };
const HUGE = Number.MAX_SAFE_INTEGER;
const silent = () => null;
const refusing = (reason, number) => (reply) => ({
  ...reply,
  type: 'refusal',
  reason,
  periodEnd: number,
  sequence: number,
  left: 0,
});

/** Lies that are evidence, each with its name there. */
function faultsOf() {
  const changing = (change) => (reply) =>
    reply.evaluated && { ...reply, evaluated: joinBytes(change(unpack(reply.evaluated))) };
  const moved = (by) =>
    changing((row) => row.map((element, i) => group.sum([1n, by[i] ?? 0n], [element, GENERATOR])));
  return [
    ['no-proof', (reply) => ({ ...reply, proof: new Uint8Array(0) })],
    ...[
      moved([1n]),
      moved([1n, ORDER - 1n]),
      // Another key throughout keeps every linear relation among the elements.
      changing((row) => row.map((element) => group.multiply(2n, element))),
      changing((row) => [...row, GENERATOR]),
      changing(() => []),
    ].map((lie) => ['wrong-evaluation', lie]),
  ];
}

/** What servers try in order to keep tags from a client, to pass it wrong ones, or to read its inputs. */
export const onClients = {
  'a wrong answer gives evidence and no wrong tag'({ world, want }) {
    for (const [i, [fault, lie]] of faultsOf().entries())
      for (const count of i === 1 ? [3, 1] : [3]) {
        const w = world();
        w.lies.set(3, lie).set(2, silent);
        w.run(w.client.request(w.digests(count)), 1);
        const proven = w.of('evidence').map(({ evidence }) => verifyOprfEvidence(w.manifest, evidence));
        want(
          proven.map((each) => [each.server, each.fault]),
          [[3, fault]],
          'proven',
        );
        want(
          w.client.status,
          { state: 'asking', lacking: count, silent: [2], short: [], renewsAt: null, faulty: [3] },
          'status',
        );
        w.lies.delete(2);
        w.run(w.client.tick());
        want(w.tags.size, count, 'tags');
      }
  },

  'f liars keep no tag that the budget covers'({ world, want, seed }) {
    const lies = [
      silent,
      refusing('budget', endOf(0)),
      refusing('stale', HUGE),
      refusing('period', HUGE),
      (reply) => ({ ...reply, left: HUGE }),
      faultsOf()[1][1],
    ];
    for (const [i, lie] of lies.entries()) {
      const isLarge = i === seed % lies.length;
      const w = world(isLarge ? { ...TEN, faults: 2 } : TEN);
      w.lies.set(1, lie);
      if (isLarge) w.lies.set(4, lies.at(i - 1));
      w.loss = (i + seed) % 3 === 0 ? 0.2 : 0;
      const inputs = w.digests(14);
      w.run(w.client.request(inputs), w.loss > 0 ? 40 : 2);
      const lacking = unpack(inputs)
        .slice(0, 8)
        .filter((input) => !w.tags.has(toHex(input)));
      want(lacking.length, 0, 'covered inputs without a tag');
    }
  },

  'a batch that the budget cuts is completed in the next period, also by servers that are behind'({
    world,
    want,
  }) {
    const w = world(TEN);
    w.lies.set(3, refusing('budget', HUGE));
    w.run(w.client.request(w.digests(13)));
    const progress = () => [w.client.status.state, w.client.status.lacking];
    want(progress(), ['exhausted', 5], 'at the end of the budget');
    want(w.client.status.renewsAt, 1000 * endOf(0), 'the renewal that it waits for');
    for (const machine of [w.servers[0], w.servers[1], w.client]) machine.advance(noon(1));
    w.run(w.client.tick(), 1);
    want(progress(), ['asking', 5], 'while a server is behind');
    w.servers[2].advance(noon(1));
    w.run(w.client.tick());
    want([...progress(), w.servers[2].usage()[0].total], ['done', 0, oprfCost(13, 3)], 'in the end');
  },

  'a client that crashes, or gives up, pays once'({ world, want }) {
    const w = world();
    const inputs = w.digests(6);
    w.lies.set(2, silent).set(3, silent);
    w.run(w.client.request(inputs));
    w.run([...w.client.request(w.digests(1)), ...w.client.cancel()]);
    want([w.client.status.state, w.tags.size], ['done', 0], 'after giving up');
    w.lies.delete(2);
    w.restart(1);
    w.restartClient();
    w.run(w.client.request(inputs));
    want([w.tags.size, w.servers[1].usage()[0].total], [6, 8], 'tags and charge');
  },

  'a server speaks for itself, and once for each request'({ world, want }) {
    const w = world();
    w.loss = 1;
    w.run(w.client.request(w.digests(3)));
    w.serve(w.of('send').find(({ to }) => to === 1).bytes);
    const answer = w.effects.at(-1).bytes;
    const types = (from, bytes) => w.client.receive(from, bytes).map(({ type }) => type);
    want(types(3, answer), ['dropped'], 'an answer that another passes on');
    const refusal = refusing('budget', endOf(0))(w.read(answer));
    want(
      types(1, signOprfMessage(w.party(1), { ...refusal, client: 3 })),
      ['dropped'],
      'a refusal of another client',
    );
    want(types(1, signOprfMessage(w.party(3), refusal)), ['dropped'], 'a forged refusal');
    want(
      [0, 1].flatMap(() => types(1, signOprfMessage(w.party(1), refusal))),
      ['refused'],
      'two replies',
    );
  },

  'requests do not show that inputs are equal'({ world, want }) {
    const w = world();
    const input = w.digests(1);
    const other = new OprfClient(w.party(2));
    const effects = [
      w.client.request(joinBytes([input, input])),
      w.client.request(input),
      w.client.requestTranscript(input),
      other.request(input),
    ];
    const jobs = effects.flat().flatMap(({ job }) => job ?? []);
    const seen = [
      hashToGroup(group, input),
      ...jobs.flatMap((job) => unpack(runOprfJob(group, job).blinded)),
    ];
    want(new Set(seen.map(toHex)).size, 7, 'different elements');
    want(new Set(jobs.map(({ batch }) => toHex(batch.seed))).size, 4, 'different seeds');
  },

  'an honest server cannot be framed'({ world, want, refusal }) {
    const w = world(TEN);
    // It pays for ten, and never looks at the last.
    const blinded = joinBytes([w.elements(10), new Uint8Array(32)]);
    w.serve(w.request(blinded));
    const answer = w.effects.at(-1).bytes;
    w.buy(1);
    const frames = {
      'a right answer': { blinded, answer },
      'other elements': { blinded: w.elements(11), answer },
      'an altered proof': { blinded, answer: answer.with(-70, answer.at(-70) ^ 1) },
      'a refusal': { blinded, answer: w.effects.at(-1).bytes },
    };
    const verdict = (manifest, frame) =>
      refusal(() => verifyOprfEvidence(manifest, encode(oprfEvidenceCodec, frame)));
    for (const [name, frame] of Object.entries(frames))
      want(verdict(w.manifest, frame), 'OPRF_NOT_PROVEN', name);
    want(verdict(world({ sharing: 1 }).manifest, { blinded, answer }), 'OPRF_NOT_PROVEN', 'another sharing');
  },

  'a transcript proves the true tag and no other'({ world, want, refusal }) {
    const w = world();
    const input = w.digests(1);
    w.run(w.client.requestTranscript(input));
    const [{ transcript }] = w.of('transcript');
    const witness = w.tags.get(toHex(input));
    for (const { manifest } of [w, world({ sharing: 1 })])
      want(
        verifyOprfTranscript(manifest, transcript),
        { input, oprfElement: witness, oprfOutput: tagOf(input, witness) },
        'proven',
      );
    const real = decode(oprfTranscriptCodec, transcript);
    const [first, second] = real.shares;
    const forgeries = {
      'another input': { inputs: w.digests(1) },
      'another seed': { seed: w.digests(1) },
      'too few shares': { shares: [first, second] },
      'a share twice': { shares: [first, second, first] },
      'another evaluation': { shares: real.shares.with(0, { ...first, evaluated: GENERATOR }) },
      'a lower threshold': { shares: [first], commitments: real.commitments.slice(0, 1) },
      nothing: { shares: [], commitments: [] },
      'a key of its own': {
        commitments: [GENERATOR],
        shares: [{ holder: 0, ...blindEvaluate(group, 1n, blind(group, real)) }],
      },
    };
    for (const [name, forged] of Object.entries(forgeries))
      want(
        refusal(() => verifyOprfTranscript(w.manifest, encode(oprfTranscriptCodec, { ...real, ...forged }))),
        'OPRF_NOT_PROVEN',
        name,
      );
  },
};
