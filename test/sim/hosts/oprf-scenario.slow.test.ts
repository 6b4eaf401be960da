import { describe, expect, it } from 'vitest';
import { guessBound } from '../../../src/consortium/manifest/oprf-terms.js';
import { concatBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import type { OprfMessageBody } from '../../../src/protocol/bank/oprf/messages.js';
import { sortedRows } from '../../../src/protocol/model/outcome/result.js';
import { oprfTable } from '../../../src/report/html/dry-run-tables.js';
import { adversaries, resolveAdversary } from '../../../src/sim/adversaries/adversaries.js';
import type { Adversary } from '../../../src/sim/adversaries/adversary.js';
import { guessingAttack } from '../../../src/sim/adversaries/strategies/guessing.js';
import { tellServerLies } from '../../../src/sim/adversaries/strategies/oprf.js';
import { OprfChecker } from '../../../src/sim/invariants/oprf.js';
import { oprfBodyOf } from '../../../src/sim/network/message-reader.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { datasetsOutcome } from '../../../src/sim/simulate/datasets-plan.js';
import { type GeneratedPlanOptions, simulationReport } from '../../../src/sim/simulate/generated-plan.js';
import { type Consortium, createConsortium, keysFrom } from '../../../src/virtual/consortium.js';
import type { EpochRecord } from '../../../src/virtual/epoch-record.js';
import { Random } from '../../../src/virtual/random.js';
import { calm } from '../../campaign/epochs/calm-scenario.js';
import { CampaignConsortium } from '../../campaign/epochs/consortium.js';
import {
  drawEpochScenario,
  drawScenario,
  ON_OPENINGS,
  ON_RESOLUTIONS,
} from '../../campaign/epochs/draw-scenario.js';
import { EpochCampaign } from '../../campaign/epochs/run.js';
import { CoalitionSearch, transcriptOf } from '../confidentiality/confidentiality-fixture.js';
import { type Guesser, GuessSearch, type Intercepted } from '../confidentiality/guess-search.js';
import {
  AMOUNT,
  datasetsOf,
  POSITIONS,
  run,
  simulationOf,
  suite,
  truthOf,
} from '../simulate/disputed-fixture.js';

const alike = (banks: number, records: number) => datasetsOf(banks, records, (truth) => truth);
/** Returns the same allowance for every bank. */
const each = (allowance: number, banks = 4) => ({ allowances: Array(banks).fill(allowance) });
const DEFAULT_LIMITS = each(4);

const named = (suspicions: readonly { bank: number }[]) => [...new Set(suspicions.map(({ bank }) => bank))];

describe('OPRF outputs ahead of an epoch', () => {
  it('do not change the delays, messages or result of agreement, and are requested again only for changed records', () => {
    const datasets = (raised: bigint) =>
      datasetsOf(4, 4, (truth, i, bank) =>
        i < 2 ? truth.with(AMOUNT, i === 0 ? BigInt(100 * bank) : raised) : truth,
      );
    // With one latency the chain of messages does not depend on who leads.
    const network = {
      ...networkPreset('synchronous', { banks: 4 }),
      latencyMs: { min: 9, max: 9 },
      jitterMs: 0,
    };
    const [open, quorum] = [undefined, DEFAULT_LIMITS].map((oprf) => {
      const { simulation, record } = run(datasets(1n), {
        oprf,
        network,
        parameters: { statistics: 'on' },
        sharesStatistics: true,
      });
      const records = [record, simulation.runEpoch(datasets(2n))];
      expect(simulation.checker.violations).toEqual([]);
      return records;
    });
    const figures = ({ delays, sealDelays, tookMs, traffic, sealed }: EpochRecord) => ({
      delays: [delays.toSorted(), sealDelays.toSorted(), tookMs],
      messages: traffic.total.messages - (traffic.byLabel.oprf?.messages ?? 0),
      rows: sortedRows(sealed[0]!.outcome!)
        .map(({ values }) => values.join())
        .sort(),
    });
    expect(quorum!.map(figures)).toEqual(open!.map(figures));
    expect(quorum!.map(({ oprf }) => oprf!.asked.join())).toEqual(['8,8,8,8', '1,1,1,1']);
  });

  it('are paid once through crashes and a partition; what a budget does not cover waits for the next', () => {
    const crashes = [0, 1, 2].map((bank) => ({ bank, step: 2 + bank, share: 0.5, downMs: 300 }));
    const { simulation, record } = run(alike(4, 6), {
      oprf: { ...each(4), batchSize: 2, crashes },
      network: networkPreset('partition', { banks: 4 }),
    });
    expect(record.oprf).toMatchObject({ crashes: 6, got: [12, 12, 12, 12], daysWaited: 1 });
    expect([sortedRows(record.sealed[0]!.outcome!).length, simulation.checker.violations]).toEqual([6, []]);
  });

  it('are still requested by a bank that is short of tokens while it catches up', () => {
    expect(new EpochCampaign(suite).run(drawScenario(70)).violations).toEqual([]);
  });

  it.each([1, 4])('are awaited at the start barrier if %i banks must save tokens for days', (short) => {
    const datasets = datasetsOf(4, 12, (truth, i, bank) => (i === 0 || bank < short ? truth : null));
    const simulation = new CampaignConsortium({
      schema: POSITIONS,
      banks: datasets.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
      faults: 1,
      adversaries: new Map(),
      network: networkPreset('synchronous', { banks: 4 }),
      suite,
      seed: 1,
      oprf: DEFAULT_LIMITS,
      startBarrier: true,
    });
    const records = [simulation.runEpoch(), simulation.runEpoch(datasets)];
    expect(records.map(({ oprf }) => oprf!.daysWaited)).toEqual([3, 0]);
    expect(records.map(({ sealed }) => sealed[0]!.inputs.length)).toEqual([4, 4]);
    expect(simulation.checker.violations).toEqual([]);
  });

  it('delay the epoch on a day on which all banks exceed their allowances, and the chain goes on', () => {
    const { simulation, record } = run(alike(4, 7), {
      oprf: { ...each(4), maySitOut: true },
    });
    const changed = datasetsOf(4, 7, (truth) => truth.with(AMOUNT, 1n));
    const records = [record, simulation.runEpoch(changed), simulation.runEpoch(changed)];
    expect(records.map(({ oprf }) => oprf!.daysWaited)).toEqual([0, 1, 0]);
    expect(records.map(({ sealed }) => sortedRows(sealed[0]!.outcome!).length)).toEqual([7, 7, 7]);
    expect(records.map(({ sealed }) => sealed[0]!.inputs.length)).toEqual([4, 4, 4]);
    expect(simulation.checker.violations).toEqual([]);
  });

  it('keep a bank that lacks tokens out while the others seal; it follows their seals and joins later', () => {
    const datasets = datasetsOf(4, 10, (truth, i, bank) => (i === 0 || bank === 2 ? truth : null));
    const { simulation, record } = run(datasets, { oprf: { ...each(4), maySitOut: true } });
    expect(simulation.chainOf(2).epoch).toBe(1);
    const records = [record, simulation.runEpoch(datasets), simulation.runEpoch(datasets)];
    expect(records.map(({ oprf }) => [oprf!.daysWaited, oprf!.sittingOut, oprf!.got[2]])).toEqual([
      [0, [2], 15],
      [0, [2], 0],
      [0, [], 5],
    ]);
    expect(records.map(({ sealed }) => sealed[0]!.inputs.join())).toEqual(['0,1,3', '0,1,3', '0,1,2,3']);
    expect(simulation.checker.violations).toEqual([]);
  });

  it('count a bank that lacks tokens towards f, so the epoch waits for it if another bank is Byzantine', () => {
    const datasets = datasetsOf(4, 9, (truth, i, bank) => (i === 0 || bank === 2 ? truth : null));
    const { simulation, record } = run(datasets, {
      oprf: { ...each(4), maySitOut: true },
      byzantine: { 3: 'silent' },
    });
    expect(record).toMatchObject({ complete: true, oprf: { daysWaited: 1, sittingOut: [] } });
    expect(simulation.checker.violations).toEqual([]);
  });

  it.each([
    [false, 0],
    [true, 4],
  ])(
    'under a successor (new key: %s) are requested again %i times, and a server that uses its old share is suspected',
    (newKey, asked) => {
      const datasets = alike(4, 2);
      const first = run(datasets, { oprf: DEFAULT_LIMITS }).simulation;
      const { manifest, secrets } = first.consortium;
      const ids = manifest.banks.map(({ id }) => id);
      const same = { schema: manifest.schema, faults: 1, suite, oprf: DEFAULT_LIMITS };
      const keys = secrets.map((own) => keysFrom(suite.bls, own));
      const next = new CampaignConsortium(
        {
          ...same,
          consortium: createConsortium({
            ...same,
            name: 'next',
            ids,
            keys,
            random: new Random(2),
            before: first.consortium,
            newKey,
          }),
          banks: alike(4, 3).map((dataset, i) => ({ id: ids[i]!, dataset })),
          adversaries: new Map([[1, resolveAdversary('old-key')]]),
          // Its answers come before others: one that is not needed is not examined.
          network: {
            ...networkPreset('synchronous', { banks: 4 }),
            latencyMs: { min: 9, max: 9 },
            jitterMs: 0,
          },
          seed: 1,
        },
        first,
      );
      const { oprf } = next.runEpoch();
      expect([oprf!.got[0], named(oprf!.suspicions), next.checker.violations]).toEqual([2 + asked, [1], []]);
    },
  );
});

describe('attacks on the OPRF', () => {
  /** Runs epochs in which the last banks are Byzantine. */
  function rounds(banks: number, byzantineBanks: number, adversary: Adversary, epochs = 1, epochsPerDay = 1) {
    const sent: OprfMessageBody[] = [];
    const datasets = alike(banks, 1);
    const simulation = new CampaignConsortium({
      schema: POSITIONS,
      banks: datasets.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
      faults: (banks - 1) / 3,
      consortium: consortiumOf(banks),
      oprf: { epochsPerDay, onSend: (_, __, bytes) => sent.push(oprfBodyOf(bytes)!) },
      adversaries: new Map(Array.from({ length: byzantineBanks }, (_, i) => [banks - 1 - i, adversary])),
      network: networkPreset('synchronous', { banks }),
      suite,
      seed: 1,
      patience: 100,
    });
    const records = Array.from({ length: epochs }, () => simulation.runEpoch(datasets));
    return { ...records.at(-1)!.oprf!, violations: simulation.checker.violations, sent };
  }
  const FULL = 16;
  const made = new Map<number, Consortium>();
  function consortiumOf(banks: number): Consortium {
    const ids = Array.from({ length: banks }, (_, i) => `bank-${i}`);
    const options = {
      name: 'oprf',
      ids,
      faults: (banks - 1) / 3,
      schema: POSITIONS,
      suite,
      parameters: { delta: 101 },
    };
    if (!made.has(banks))
      made.set(banks, createConsortium({ ...options, random: new Random(1), oprf: each(4, banks) }));
    return made.get(banks)!;
  }

  it.each([
    [4, 1, 2, 30],
    [7, 2, 1, 53],
  ])(
    'among %i banks, %i greedy guessers over %i epochs reach exactly the bound of %i guesses',
    (banks, faults, epochs, bound) => {
      expect(guessBound(each(4, banks).allowances, faults, epochs - 1)).toBe(bound);
      expect(rounds(banks, faults, resolveAdversary('greedy-guesser'), epochs)).toMatchObject({
        byzantineOutputs: bound,
        guesses: bound,
        violations: [],
      });
    },
  );

  it('confirm no more guesses in twenty epochs over four days than the bound for four days', () => {
    const bound = guessBound(each(4).allowances, 1, 3);
    expect(rounds(4, 1, resolveAdversary('greedy-guesser'), 20, 5)).toMatchObject({
      days: 3,
      guesses: bound,
      violations: [],
    });
  });

  it('raise an alarm if there are f + 1 attackers', () => {
    expect(rounds(4, 2, resolveAdversary('greedy-guesser')).violations[0]).toBe(
      'guessing: epoch 0: Byzantine banks can test 64 guesses, where 24 is the bound',
    );
    expect(rounds(4, 2, resolveAdversary('silent'))).toMatchObject({
      got: [0, 0, 0, 0],
      violations: ['termination: epoch 0: banks wait for OPRF outputs that no refill provides'],
    });
  });

  it('the checker raises an alarm if it is given shares that do not match the OPRF key', () => {
    const { manifest, shares } = consortiumOf(4);
    const alarms: string[] = [];
    const facts = {
      manifest,
      shares: shares!.toReversed(),
      honest: [],
      group: suite.ristretto,
      batchSize: 1,
    };
    new OprfChecker(facts, (_, what) => alarms.push(what));
    expect(alarms).toEqual(['the shares do not match the OPRF key']);
  });

  it.each([
    ['wrong evaluation', [3]],
    ['another key', [3]],
    ['no proof', []],
    ['slow', []],
    ['stingy', [3]],
    ['refusal', []],
  ] as const)(
    'a bad server (%s) keeps no OPRF output from anybody, and the banks name %j',
    (lie, servers) => {
      const { got, suspicions, violations } = rounds(4, 1, { name: lie, oprf: tellServerLies([lie]) });
      expect([got, named(suspicions), violations]).toEqual([[2, 2, 2, 2], servers, []]);
    },
  );

  it('replayed requests are not charged to the honest bank’s budget again', () => {
    const { sent, violations } = rounds(4, 1, resolveAdversary('budget-thief'), 2, 2);
    const left = sent.flatMap((body) => (body.type === 'answer' && body.client < 3 ? [body.left] : []));
    // Two OPRF outputs and their check cost three evaluations.
    expect([new Set(left), violations]).toEqual([new Set([FULL - 3]), []]);
  });

  it.each(['guessed-records', 'false-oprf-element'])(
    '%s gets no more than its budget, and changes no row',
    (name) => {
      const { simulation, record } = run(alike(4, 5), {
        oprf: DEFAULT_LIMITS,
        byzantine: { 3: name },
      });
      const outcome = record.sealed[0]!.outcome!;
      const { breaks } = outcome;
      const rows = sortedRows(outcome);
      expect(record.oprf!.byzantineOutputs).toBe(name === 'false-oprf-element' ? 10 : 15);
      expect(new Set(breaks.flatMap(({ dissenters }) => dissenters))).toEqual(new Set(['bank-3']));
      expect(rows.map(({ values }) => values)).toEqual(
        record.datasets[0]!.entries.map(({ values }) => values),
      );
      expect(simulation.checker.violations).toEqual([]);
    },
  );

  it('cannot have a padded inclusion request passed on', () => {
    const strategies = ['greedy-guesser', 'guessed-records', 'padded-inclusion-request'];
    const verdict = new EpochCampaign(suite).run({
      ...calm,
      seed: 56,
      banks: 5,
      epochs: 2,
      records: 10,
      disputed: 0.5,
      byzantine: [{ bank: 4, strategies, trigger: { kind: 'always' } }],
      oprf: each(30, 5),
    });
    expect(verdict.violations).toEqual([]);
    expect(verdict.acted).toContain('padded-inclusion-request');
  });

  it('run with a Byzantine bank that is short of OPRF outputs and whose digests are not those of its records', () => {
    const verdict = new EpochCampaign(suite).run({
      ...calm,
      records: 8,
      byzantine: [
        { bank: 3, strategies: ['guessed-records', 'false-row-commitment'], trigger: { kind: 'always' } },
      ],
      oprf: each(7),
    });
    expect(verdict.violations).toEqual([]);
  });

  it('are drawn by the campaign under private, beside all others', () => {
    const drawn = Array.from({ length: 3000 }, (_, seed) => drawEpochScenario(seed)).filter(
      ({ oprf }) => oprf,
    );
    const strategies = drawn.flatMap(({ byzantine }) => byzantine.flatMap((bank) => bank.strategies));
    const elsewhere: readonly string[] = [...ON_OPENINGS, ...ON_RESOLUTIONS];
    const applicable = Object.keys(adversaries).filter((name) => !elsewhere.includes(name));
    expect(new Set(strategies)).toEqual(new Set([...applicable, 'hide-decision', 'forge-stop']));
  });
});

describe('a leader with a share and all the hashing it wants', () => {
  // Each bank alone holds three accounts, with one of four amounts.
  const datasets = datasetsOf(4, 12, (truth, i, bank) =>
    i % 4 === bank ? truth.with(AMOUNT, BigInt(i % 3)) : null,
  );
  const candidates = Array.from(
    { length: 48 },
    (_, i) => Dataset.fromRecords(POSITIONS, [truthOf(i >> 2).with(AMOUNT, BigInt(i % 4))]).entries[0]!,
  );
  const search = new GuessSearch(candidates, suite.ristretto);

  function attack(limits?: typeof DEFAULT_LIMITS) {
    const leader = simulationOf(datasets).chainOf(0).schedule[0]!;
    const evaluated = new Map<string, Uint8Array>();
    const oprf = guessingAttack({
      guesses: () =>
        [...datasets[leader]!.entries, ...candidates].flatMap(({ keyDigest, digest }) => [keyDigest, digest]),
      onEvaluated: (digest, element) => evaluated.set(toHex(digest), element),
    });
    const sent: Intercepted['sent'][number][] = [];
    const { simulation, record } = run(datasets, {
      oprf: limits,
      byzantine: { [leader]: { name: 'curious', oprf } },
      onSend: (from, to, bytes) => sent.push({ from, to, bytes }),
    });
    expect(simulation.checker.violations).toEqual([]);
    const secrets = datasets
      .toSpliced(leader, 1)
      .flatMap(({ entries }) => entries.map(({ digest }) => toHex(digest)));
    const recovered = (means: Partial<Guesser>) => {
      const { found, clear } = search.recover(
        { consortium: simulation.consortium, suite, record, sent },
        { banks: [leader], ...means },
      );
      return secrets.filter((digest) => found.has(digest) || clear.has(digest));
    };
    return { secrets, evaluated, recovered };
  }

  it('recovers every private record under the shared profile', () => {
    const { secrets, recovered } = attack();
    expect([secrets.length, recovered({})]).toEqual([9, secrets]);
  });

  it('recovers exactly what it had evaluated under the private profile, and all only with 2f + 1 shares', () => {
    const { secrets, evaluated, recovered } = attack(DEFAULT_LIMITS);
    const paid = secrets.filter((digest) => evaluated.has(digest));
    expect([evaluated.size, paid.length]).toEqual([guessBound(each(4).allowances, 1, 0), 3]);
    expect(recovered({ bought: evaluated })).toEqual(paid);
    expect(recovered({ reads: [0, 1, 2, 3], shares: [0, 1] })).toEqual([]);
    expect(recovered({ shares: [0, 1, 2] })).toEqual(secrets);
  });
});

describe('the search for leaks under the private profile', () => {
  it('finds no plain digest or OPRF element of an unopened record, and detects planted ones', () => {
    const datasets = datasetsOf(4, 6, (truth, i, bank) =>
      i < 4 ? (i === bank ? truth : null) : truth.with(AMOUNT, BigInt(i === 4 ? 99 * bank : 1)),
    );
    const transcript = transcriptOf(datasets, { oprf: DEFAULT_LIMITS });
    const search = new CoalitionSearch(transcript);
    expect([0, 1, 2, 3].flatMap((bank) => search.leaksTo([bank]))).toEqual([]);
    const plain = datasets[0]!.entries.find(({ keyDigest }) => !datasets[1]!.get(keyDigest))!;
    const bytes = concatBytes(
      plain.digest,
      transcript.datasets[0]!.oprf!.find(plain.keyDigest)!.oprfElements!,
    );
    const leaky = new CoalitionSearch({
      ...transcript,
      sent: [{ from: 0, to: 1, bytes, message: null, afterCommit: true }],
    });
    expect(leaky.leaksTo([1]).map(({ what }) => what)).toEqual([
      'record digest',
      'key element',
      'record element',
    ]);
  });
});

describe('the OPRF report', () => {
  it('has budgets, bound and bytes', async () => {
    const tables = datasetsOf(4, 9, (truth, i, bank) => (i === 0 || bank === 0 ? truth : null));
    const { report } = await datasetsOutcome({
      schema: POSITIONS,
      datasets: tables.map((dataset, i) => ({ id: `bank-${i + 1}`, dataset })),
      seed: 1,
      profile: 'private',
    });
    expect(report).toMatchObject({
      violations: [],
      agreement: true,
      oprf: { daysWaited: 0, bound: { in30Days: 51_000, soFar: 6000 } },
    });
    expect(report.oprf!.perBank[0]).toEqual({ bank: 'bank-1', allowance: 1000, asked: 18, got: 18 });
    const table = JSON.stringify(oprfTable(report));
    expect(table).toContain('1 Byzantine bank can test 51,000 in 30 days, 6,000 so far');
  });

  it.each([{ profile: 'closed' }, { profile: 'private', protocol: 'naive' }])(
    'is refused for %j',
    async (options) => {
      await expect(
        simulationReport({ records: 1, ...(options as GeneratedPlanOptions) }),
      ).rejects.toMatchObject({
        code: 'OPTION_INVALID',
      });
    },
  );
});
