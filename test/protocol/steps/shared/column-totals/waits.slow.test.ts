import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '../../../../../src/crypto/encoding/bytes.js';
import { simulateProofs } from '../../../../../src/crypto/proofs/development-key.js';
import { PROOF_TIMER } from '../../../../../src/protocol/steps/agree/waits.js';
import type { ProofAnswer, ProofRequest } from '../../../../../src/protocol/wire/proofs.js';
import {
  DELTA,
  type Fixture,
  Net,
  type NetOptions,
  others,
  sampleDataset,
} from '../../../fixtures/network.js';
import { proving } from './proving-fixture.js';

/** A proving time longer than all the waits in these tests together. */
const PROVING_TIME = 100 * DELTA;

let fixture: Fixture;
let leader: number;
/** The two banks that lead last. */
let last: number;
let third: number;

beforeAll(async () => {
  fixture = await proving({ provingTime: PROVING_TIME });
  const net = new Net(fixture);
  leader = net.leader(0);
  third = net.leader(2);
  last = net.leader(3);
});

interface RunOptions extends NetOptions {
  /** Milliseconds that a bank's host takes for a request; none by default. */
  readonly work?: (bank: number, request: ProofRequest) => number;
  /** Called every tenth of Δ. */
  readonly meddle?: (net: Net) => void;
}

/** Runs an epoch until these banks have sealed it, and plays the hosts that prove and verify. */
function run(banks: readonly number[], { work = () => 0, meddle, ...options }: RunOptions): Net {
  const answers = new Set<{ at: number; bank: number; answer: ProofAnswer }>();
  const net: Net = new Net(fixture, {
    ...options,
    onStep(bank, _, { output }) {
      for (const request of output) {
        if (request.type !== 'prove' && request.type !== 'verify') continue;
        const { job } = request;
        const answer: ProofAnswer =
          request.type === 'prove'
            ? { type: 'proved', job, proofs: simulateProofs(request.witnesses) }
            : { type: 'verified', job, falseClaim: null };
        answers.add({ at: net.now + work(bank, request), bank, answer });
      }
    },
  });
  net.start();
  for (let ticks = 0; !net.sealed(banks); ticks++) {
    expect(ticks).toBeLessThan(5000);
    net.run(DELTA / 10);
    meddle?.(net);
    for (const due of answers) if (due.at <= net.now && answers.delete(due)) net.input(due.bank, due.answer);
  }
  return net;
}

const views = (net: Net): number[] => net.output(third, 'view').map(({ view }) => view);

/** A bank whose messages are lost from its first one of this type on. */
function silentFrom(bank: number, type: string): NetOptions {
  let isSilent = false;
  return {
    delay({ from, message }) {
      isSilent ||= from === bank && message.type === type;
      return isSilent && from === bank ? null : DELTA / 10;
    },
  };
}

describe('no proving time is spent on', () => {
  it('a silent leader', () => {
    const net = run(others(fixture, leader), { absent: [leader] });
    expect(views(net)).toEqual([0, 1]);
    expect(net.now).toBeLessThan(15 * DELTA);
  });

  it('a leader that opens its view and proposes nothing', () => {
    expect(run(others(fixture, leader), silentFrom(leader, 'draft')).now).toBeLessThan(25 * DELTA);
  });

  it('a missing commitment and the unanswered forward of a partial draft', () => {
    expect(run(others(fixture, last), { absent: [last] }).now).toBeLessThan(10 * DELTA);
  });

  it('an input that falls silent before it deals', () => {
    const net = run(others(fixture, last), silentFrom(last, 'slices'));
    expect(net.packets('proposal')[0]!.message.attestations.nonAttesters).toMatchObject([
      { commitment: { bank: last } },
    ]);
    expect(net.now).toBeLessThan(15 * DELTA);
  });

  it('an input that deals and falls silent, when there are no rows to prove', () => {
    const datasets = [sampleDataset(), sampleDataset(), sampleDataset(), sampleDataset()];
    const net = run(others(fixture, last), { ...silentFrom(last, 'vote'), datasets });
    expect(net.now).toBeLessThan(15 * DELTA);
  });
});

it('an input that deals and falls silent costs the proving time once', () => {
  const net = run(others(fixture, last), silentFrom(last, 'proof'));
  expect(views(net)).toEqual([0]);
  expect(net.now).toBeGreaterThan(PROVING_TIME);
  expect(net.now).toBeLessThan(PROVING_TIME + 15 * DELTA);
});

it.each([1.5, 10])('more than f dealers whose proofs take %d proving times cost no view', (factor) => {
  const net = run([0, 1, 2, 3], {
    work: (bank, { type }) => (type === 'prove' && [third, last].includes(bank) ? factor * PROVING_TIME : 0),
  });
  expect(views(net)).toEqual([0]);
  expect(net.now).toBeLessThan(PROVING_TIME + 15 * DELTA);
});

describe('honest banks that use all of the proving time', () => {
  const ALL = [0, 1, 2, 3];
  const work = () => PROVING_TIME / 2 - DELTA / 10;
  const listed = (holdings: readonly { dealer: number }[]) => holdings.map(({ dealer }) => dealer);

  it('attest alike in the first view on the slowest links, and forward no draft', () => {
    const net = run(ALL, { work, delay: () => DELTA - 1 });
    expect(views(net)).toEqual([0]);
    expect([net.packets('proposal'), net.packets('forward')]).toEqual([[], []]);
    expect(net.output(third, 'sealed')[0]!.outcome!.statistics).not.toBeNull();
  });

  it('are all listed by a bank that the second draft takes in, and the proposal has its list', () => {
    const net = run(ALL, {
      work,
      delay: ({ from, message }) => (from === last && message.type === 'commitment' ? null : DELTA - 1),
    });
    expect(views(net)).toEqual([0]);
    expect(listed(net.packets('acknowledgement')[0]!.message.holdings)).toEqual(ALL);
  });

  it('have their acknowledgements passed on in a refusal if the leader proposes without waiting for them', () => {
    const net = run(ALL, {
      work: (bank, { type }) => (bank === last && type === 'verify' ? PROVING_TIME - DELTA : 0),
      // The leader lets its own deadlines pass early.
      meddle(net) {
        if (net.now !== 5 * DELTA) return;
        const id = `0/${PROOF_TIMER}${toHex(net.packets('proof')[0]!.message.draftDigest)}`;
        for (let i = 0; i < 2; i++) net.input(leader, { type: 'timer', id });
      },
    });
    expect(net.packets('proposal')[0]!.message.attestations.nonAttesters).toMatchObject([
      { commitment: { bank: last } },
    ]);
    const refusal = net.packets('refusal').find(({ from }) => from === third)!;
    expect(listed(refusal.message.acknowledgements[0]!.holdings)).toEqual(ALL);
  });
});
