import { describe, expect, it } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { adversaries } from '../../../src/sim/adversaries/adversaries.js';
import { Network } from '../../../src/virtual/network.js';
import { Random } from '../../../src/virtual/random.js';
import { sweep } from '../../sweep.js';
import { ConsensusCampaign } from '../consensus/run.js';
import {
  CONSENSUS_STRATEGIES,
  type ConsensusScenario,
  type ConsensusStrategy,
  drawConsensusScenario,
} from '../consensus/scenario.js';
import { guaranteeOf, shrink, smallerConsensusScenarios, smallerScenarios } from '../shrink.js';
import { calm } from './calm-scenario.js';
import {
  drawEpochScenario,
  drawScenario,
  networkOf,
  ON_RESOLUTIONS,
  VARIANTS,
  variantOf,
} from './draw-scenario.js';
import { datasetsOf } from './inputs.js';
import { EpochCampaign } from './run.js';
import { profileIn, type Scenario } from './scenario.js';

const seeds = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, i) => from + i);
const share = <T>(of: readonly T[], has: (each: T) => boolean): number => of.filter(has).length / of.length;

describe('scenarios generated from seeds', () => {
  const drawn = seeds(1, 1000).map((seed) => drawEpochScenario(seed));

  it('are plain data, the same for the same seed', () => {
    for (const scenario of drawn.slice(0, 100)) {
      expect(drawEpochScenario(scenario.seed)).toEqual(scenario);
      expect(JSON.parse(JSON.stringify(scenario))).toEqual(scenario);
    }
  });

  it('never have more than f Byzantine banks, crash only honest banks, and heal', () => {
    for (const { banks, faults, byzantine, crashes, partitions, unstable, healsAtMs } of drawn) {
      expect(banks).toBeGreaterThanOrEqual(3 * faults + 1);
      expect(byzantine.length).toBeLessThanOrEqual(faults);
      const faulty = byzantine.map(({ bank }) => bank);
      expect(new Set(faulty).size).toBe(faulty.length);
      for (const { bank } of crashes) expect(faulty).not.toContain(bank);
      for (const { untilMs } of partitions) expect(untilMs).toBeLessThanOrEqual(healsAtMs);
      if (unstable) expect(unstable.untilMs).toBeLessThanOrEqual(healsAtMs);
    }
  });

  it('cover all 18 protocol variants, each over several epochs', () => {
    expect(VARIANTS).toHaveLength(18);
    expect(new Set(drawn.map(variantOf))).toEqual(new Set(VARIANTS));
    expect(Math.min(...drawn.map(({ epochs }) => epochs))).toBe(2);
  });

  it('change from each profile to every stronger one, and can all be made to use guarded', () => {
    const profilesOf = (scenario: Scenario) =>
      `${profileIn(scenario)} ${scenario.reconfiguration?.profile ?? 'only'}`;
    const withGuarded = ['guarded only', 'guarded private', 'shared guarded'];
    expect(new Set(drawn.map(profilesOf))).toEqual(
      new Set([...withGuarded, 'shared only', 'shared private', 'private only']),
    );
    const forced = seeds(1, 300).map((seed) => drawEpochScenario(seed, undefined, true));
    expect(new Set(forced.map(profilesOf))).toEqual(new Set(withGuarded));
  });

  it('have keys with every number of holders, and other holders in the next epoch', () => {
    const holdersIn = (epoch: number) => {
      const scenario = { ...calm, records: 40, scattered: 0.6, oprf: {} };
      const { truth, datasets } = datasetsOf(scenario, epoch);
      return truth.entries.map(({ keyDigest }) => datasets.filter((each) => each.get(keyDigest)).length);
    };
    expect(holdersIn(0)).toEqual(expect.arrayContaining([1, 2, 3, 4]));
    expect(holdersIn(1)).not.toEqual(holdersIn(0));
    expect(share(drawn, ({ scattered }) => Boolean(scattered))).toBeGreaterThan(0.5);
  });

  it('give Byzantine banks versions that no honest bank holds', () => {
    const byzantine = [{ bank: 0, strategies: ['withdraw'], trigger: { kind: 'always' } } as const];
    const ownVersions = (byzantineErrors: boolean) => {
      const {
        truth,
        datasets: [own, ...honest],
      } = datasetsOf({ ...calm, records: 24, noise: 0.2, byzantine, byzantineErrors }, 0);
      const known = new Set(
        [truth, ...honest].flatMap(({ entries }) => entries.map(({ digest }) => String(digest))),
      );
      return own!.entries.filter(({ digest }) => !known.has(String(digest))).length;
    };
    expect(ownVersions(false)).toBe(0);
    expect(ownVersions(true)).toBeGreaterThan(0);
    expect(share(drawn, ({ byzantineErrors }) => byzantineErrors === true)).toBeGreaterThan(0.3);
  });

  it('often have a Byzantine authority with values of its own while a bank needs a base', () => {
    const attacked = drawn.filter(({ falseAuthority }) => falseAuthority);
    expect(attacked.length / drawn.length).toBeGreaterThan(0.05);

    const byzantine = [{ bank: 0, strategies: ['slow-base'], trigger: { kind: 'always' } } as const];
    const scenario = {
      ...calm,
      divergence: 0,
      byzantine,
      authority: ['bank-0', 'bank-1'],
      falseAuthority: true,
    };
    const { truth, datasets } = datasetsOf(scenario, 0);
    const known = new Set(truth.entries.map(({ digest }) => String(digest)));
    const ownVersions = datasets.map(
      ({ entries }) => entries.filter(({ digest }) => !known.has(String(digest))).length,
    );
    expect(ownVersions).toEqual([2, 0, 0, 0]);
  });

  it('have valid network models', () => {
    for (const scenario of drawn)
      expect(() => new Network(networkOf(scenario), scenario.banks, new Random(1))).not.toThrow();
  });

  it('have every strategy, mixes, triggers and kinds of fault in them', () => {
    const used = new Set(drawn.flatMap(({ byzantine }) => byzantine.flatMap(({ strategies }) => strategies)));
    expect([...used, ...ON_RESOLUTIONS].sort()).toEqual(
      [...Object.keys(adversaries), 'forge-stop', 'hide-decision'].sort(),
    );
    expect(
      share(drawn, ({ byzantine }) => byzantine.some(({ strategies }) => strategies.length > 1)),
    ).toBeGreaterThan(0.2);
    expect(share(drawn, ({ crashes }) => crashes.length > 0)).toBeGreaterThan(0.3);
    expect(share(drawn, ({ partitions }) => partitions.length > 0)).toBeGreaterThan(0.2);
    expect(share(drawn, ({ unstable }) => unstable !== null && unstable.drop > 0)).toBeGreaterThan(0.1);
    expect(share(drawn, ({ healsAtMs }) => healsAtMs === 0)).toBeGreaterThan(0.2);
    const triggers = new Set(drawn.flatMap(({ byzantine }) => byzantine.map(({ trigger }) => trigger.kind)));
    expect(triggers).toEqual(new Set(['always', 'between', 'chance', 'after']));
  });
});

describe('agreement alone', () => {
  const campaign = new ConsensusCampaign();

  it('holds, whatever f banks do, and ends once everything has healed', () => {
    const runs = seeds(1, sweep(100, 1800)).map((seed) => ({
      seed,
      ...campaign.run(drawConsensusScenario(seed)),
    }));
    expect(runs.filter(({ violations }) => violations.length > 0)).toEqual([]);
    expect(share(runs, ({ views }) => views > 1)).toBeGreaterThan(0.2);
    expect(share(runs, ({ crashes }) => crashes > 0)).toBeGreaterThan(0.2);
    expect(share(runs, ({ torn }) => torn > 0)).toBeGreaterThan(0.05);
  }, 240_000);

  /** Returns a scenario of four banks, of which more than f are Byzantine. */
  const overrun = (seed: number, strategy: ConsensusStrategy): ConsensusScenario => {
    const calm = {
      loss: 0,
      duplicate: 0,
      reorder: 0,
      partitions: [],
      unstable: null,
      crashes: [],
      healsAtMs: 0,
    };
    const byzantine = [0, 1].map((bank) => ({ bank, strategy }));
    return { ...drawConsensusScenario(seed), banks: 4, faults: 1, ...calm, byzantine };
  };

  it.each(['twins', 'equivocate', 'equivocating-twins'] as const)(
    'is broken by f + 1 banks that are %s',
    (strategy) => {
      const isBroken = (seed: number) =>
        campaign.run(overrun(seed, strategy)).violations.some((each) => guaranteeOf(each) === 'agreement');
      expect(seeds(1, 60).some(isBroken)).toBe(true);
    },
  );

  it('does not end when f + 1 banks say nothing', () => {
    const { violations } = new ConsensusCampaign(2000).run(overrun(1, 'silent'));
    expect(violations.map(guaranteeOf)).toEqual(['termination']);
  });

  it('terminates although a bank that is ahead crashes and its messages about the previous view are lost', () => {
    const crash = (bank: number, step: number, during: 'persist' | 'send', downMs: number) =>
      ({ bank, step, during, share: 0.3, downMs }) as const;
    const lossy = { untilMs: 3255, drop: 0.3, late: 0.2, lateMs: 294 };
    const restarted = {
      ...overrun(7545, 'silent'),
      byzantine: [{ bank: 3, strategy: 'silent' as const }],
      duplicate: 0.1,
      reorder: 0.1,
    };
    const first = { ...restarted, unstable: lossy, crashes: [crash(0, 7, 'persist', 6)], healsAtMs: 3255 };
    const crashes = [crash(0, 11, 'send', 1), crash(1, 2, 'persist', 35), crash(2, 5, 'persist', 19)];
    const second = { ...restarted, seed: 13680, duplicate: 0.5, reorder: 0, crashes, healsAtMs: 2667 };
    for (const scenario of [first, second]) expect(campaign.run(scenario).violations).toEqual([]);
  });

  it('does the same again for the same scenario', () => {
    for (const seed of [1, 2, 3])
      expect(campaign.run(drawConsensusScenario(seed))).toEqual(campaign.run(drawConsensusScenario(seed)));
    const drawn = new Set(
      seeds(1, 100).flatMap((seed) => drawConsensusScenario(seed).byzantine.map((each) => each.strategy)),
    );
    expect(drawn).toEqual(new Set(CONSENSUS_STRATEGIES));
  });

  it('shrinks a failing scenario to a smaller one that fails in the same way', async () => {
    const impatient = new ConsensusCampaign(2000);
    const violations = (scenario: ConsensusScenario) => impatient.run(scenario).violations;
    const failing = {
      ...overrun(1, 'silent'),
      duplicate: 0.1,
      partitions: [{ fromMs: 0, untilMs: 50, groups: [[2], [3]] }],
    };
    const smallest = await shrink(failing, violations, smallerConsensusScenarios, 6);
    expect(smallest).toEqual({ ...failing, duplicate: 0, partitions: [] });
  });
});

describe('whole epochs with real cryptography', () => {
  it('keep every guarantee, whatever f banks, the network, crashes and torn logs do', async () => {
    const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
    const small = seeds(1, 800)
      .map((seed) => drawScenario(seed))
      .filter(({ banks, records, epochs }) => banks === 4 && records <= 24 && epochs === 2)
      .slice(0, sweep(4, 40));
    const runs = small.map((scenario) => ({ seed: scenario.seed, ...campaign.run(scenario) }));
    expect(runs.flatMap(({ seed, violations }) => violations.map((each) => `${seed}: ${each}`))).toEqual([]);
    expect(runs.some(({ viewChanged }) => viewChanged)).toBe(true);
    expect(runs.some(({ crashes }) => crashes > 0)).toBe(true);
    expect(runs.some(({ disputed }) => disputed)).toBe(true);
    expect(runs.some(({ acted }) => acted.size > 0)).toBe(true);
  }, 240_000);

  it.each([
    [740914, 'exactly a quorum meets at the barrier, and the network of the epoch reorders'],
    [740896, 'OPRF requests overtake each other, and a bucket holds one batch'],
  ])('keep them in seed %i, where %s', async (seed) => {
    const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
    expect(campaign.run({ ...drawScenario(seed), protocol: 13 }).violations).toEqual([]);
  });

  it('run to their end if an attacker makes false claims after it has restarted without its log', async () => {
    const scenario: Scenario = {
      ...calm,
      seed: 52000094,
      records: 1,
      divergence: 0,
      byzantine: [{ bank: 0, strategies: ['restated-base', 'amnesia'], trigger: { kind: 'always' } }],
      healsAtMs: 12_300,
      absence: 'vote',
      votes: 'leader',
      history: { changed: 0, removed: 0.25, lagging: 0.6 },
      reconfiguration: {
        joining: 2,
        leaving: [3],
        rekeyed: [],
        late: [],
        emptyStart: false,
        stop: { begins: true, consentsAt: [3.3, 2.6, 0.5, 2.1] },
        badRows: 0.3,
      },
    };
    const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
    expect(campaign.run(scenario).violations).toEqual([]);
  });

  it('are reported truthfully by an input that has lost its disk and read other records', async () => {
    const scenario: Scenario = {
      ...calm,
      seed: 29000017,
      protocol: 13,
      banks: 7,
      faults: 2,
      disputed: 0.2,
      noise: 0.2,
      scattered: 0.3,
      latencyMs: 5,
      loss: 0.3,
      partitions: [
        {
          fromMs: 42,
          untilMs: 110,
          groups: [
            [0, 1, 3, 6],
            [2, 4, 5],
          ],
        },
      ],
      crashes: [
        { bank: 1, step: 12, during: 'persist', share: 0.6462258564521649, downMs: 18, disk: 'lost' },
      ],
      healsAtMs: 4400,
      absence: 'abstain',
      initialSymbols: 8,
      history: { changed: 0.1, removed: 0.1, lagging: 0, purgedIn: 1 },
      authority: ['bank-5'],
      runs: [
        [7, 10, 16, 8, 10, 21, 8],
        [334, 351, 350, 342, 347, 330, 337],
      ],
      byzantineErrors: true,
    };
    const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
    expect(campaign.run(scenario)).toMatchObject({ violations: [], crashes: 1 });
  });

  it('let a bank fetch rows that a Byzantine authority has decided against all honest banks', async () => {
    const scenario: Scenario = {
      seed: 900015,
      protocol: 13,
      banks: 10,
      faults: 3,
      epochs: 3,
      records: 24,
      divergence: 0.3,
      disputed: 0.1,
      noise: 0.2,
      scattered: 0,
      rateLimit: null,
      statistics: 'on',
      latencyMs: 20,
      loss: 0.3,
      duplicate: 0,
      reorder: 0.5,
      partitions: [
        {
          fromMs: 49,
          untilMs: 63,
          groups: [
            [0, 2, 4, 5, 6, 8, 9],
            [1, 3, 7],
          ],
        },
        {
          fromMs: 169,
          untilMs: 492,
          groups: [
            [0, 1, 2, 3, 4, 5, 6, 7],
            [8, 9],
          ],
        },
        {
          fromMs: 68,
          untilMs: 73,
          groups: [
            [1, 2, 4, 5],
            [0, 6, 7, 8, 9],
          ],
        },
      ],
      unstable: { untilMs: 533, drop: 0.3, late: 0.05, lateMs: 328 },
      byzantine: [
        { bank: 0, strategies: ['falsify'], trigger: { kind: 'always' } },
        {
          bank: 3,
          strategies: ['key-lister', 'double-vote', 'dispute-storm', 'claimant'],
          trigger: { kind: 'always' },
        },
      ],
      crashes: [
        { bank: 9, step: 11, during: 'send', share: 0.4186412172587197, downMs: 149 },
        { bank: 5, step: 4, during: 'send', share: 0.9364242497985042, downMs: 723 },
        { bank: 7, step: 9, during: 'send', share: 0.6496072292528663, downMs: 317 },
      ],
      healsAtMs: 533,
      absence: 'vote',
      votes: 'leader',
      farLinks: true,
      differenceMargin: 0,
      firstLeader: 3,
      outages: [{ bank: 2, from: 0, afterMs: 19, until: 2 }],
      guarded: true,
      authority: ['bank-3', 'bank-9'],
      byzantineErrors: true,
    };
    const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
    const { violations, situations } = campaign.run(scenario);
    expect(violations).toEqual([]);
    expect(situations).toContain('a fetched base');
  });

  it('terminate at a bank that restarts without the headers of the decided value', async () => {
    const scenario: Scenario = {
      ...calm,
      seed: 986,
      protocol: 13,
      records: 1,
      divergence: 0,
      statistics: 'on',
      sharesStatistics: true,
      latencyMs: 50,
      reorder: 0.5,
      partitions: [{ fromMs: 2325, untilMs: 3216, groups: [[0], [2, 3], [1]] }],
      unstable: { untilMs: 5151, drop: 0.02, late: 0.2, lateMs: 1313 },
      crashes: [{ bank: 1, step: 7, during: 'persist', share: 0.36113184715565383, downMs: 3506 }],
      healsAtMs: 5151,
      absence: 'abstain',
    };
    const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
    expect(campaign.run(scenario)).toMatchObject({ violations: [], crashes: 1, torn: 1 });
  });

  it('report a violation if more than f banks are Byzantine, and an error for an unknown strategy', async () => {
    const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()), 500);
    const scenario: Scenario = {
      ...calm,
      banks: 4,
      faults: 1,
      epochs: 1,
      records: 1,
      crashes: [],
      partitions: [],
      unstable: null,
      loss: 0,
      healsAtMs: 0,
      byzantine: [0, 1].map((bank) => ({ bank, strategies: ['silent'], trigger: { kind: 'always' } })),
    };
    expect(campaign.run(scenario).violations.map(guaranteeOf)).toContain('termination');
    const unknown = {
      ...scenario,
      byzantine: [{ bank: 0, strategies: ['nobody'], trigger: { kind: 'always' } }],
    } as const;
    expect(campaign.run(unknown).violations.map(guaranteeOf)).toEqual(['error']);
  }, 60_000);
});

describe('shrink', () => {
  /** Fails as long as bank 1 is a censor and there is a crash. */
  const violations = ({ byzantine, crashes }: Scenario): string[] =>
    byzantine.some(({ bank, strategies }) => bank === 1 && strategies.includes('censor')) &&
    crashes.length > 0
      ? ['inclusion: somebody is left out']
      : [];
  const large: Scenario = {
    ...calm,
    scattered: 0.3,
    statistics: 'on',
    banks: 7,
    faults: 2,
    epochs: 2,
    records: 60,
    byzantine: [
      { bank: 1, strategies: ['silent', 'censor'], trigger: { kind: 'chance', share: 0.5 } },
      { bank: 2, strategies: ['delay'], trigger: { kind: 'always' } },
    ],
    crashes: [0, 2, 3].map((bank) => ({ bank, step: 3, during: 'send', share: 0, downMs: 1 })),
    partitions: [{ fromMs: 1, untilMs: 9, groups: [[0], [1, 2]] }],
  };

  it('leaves only what the failure needs', async () => {
    const smallest = await shrink(large, violations, smallerScenarios);
    expect(violations(smallest)).not.toEqual([]);
    const { banks, faults, epochs, records, byzantine, crashes, partitions, unstable, statistics } = smallest;
    expect({ banks, faults, epochs, records, partitions, unstable, statistics }).toEqual({
      banks: 4,
      faults: 1,
      epochs: 1,
      records: 1,
      partitions: [],
      unstable: null,
      statistics: 'none',
    });
    expect(byzantine).toEqual([{ bank: 1, strategies: ['censor'], trigger: { kind: 'always' } }]);
    expect(crashes).toHaveLength(1);
  });

  it('gives back a scenario that does not fail, and stops at its bound of runs', async () => {
    expect(await shrink(large, () => [], smallerScenarios)).toBe(large);
    let runs = 0;
    const counted = (scenario: Scenario): string[] => {
      runs++;
      return violations(scenario);
    };
    await shrink(large, counted, smallerScenarios, 5);
    expect(runs).toBeLessThanOrEqual(6);
  });

  it('does not accept a smaller scenario that fails for a different reason', async () => {
    const other = (scenario: Scenario): string[] =>
      scenario === large ? ['agreement: lost'] : ['termination: stuck'];
    expect(await shrink(large, other, smallerScenarios)).toBe(large);
  });
});
