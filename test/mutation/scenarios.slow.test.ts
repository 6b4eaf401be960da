// Runs the simulator on the sources as they are, in scenarios that are tailored to one attack or one fault. The rules that
// these scenarios test have no mutation: most concern termination, inclusion or a bound on resources.
import { describe, expect, it } from 'vitest';
import type { DecisionScenario } from '../campaign/decisions/run.js';
import { calmWith } from '../campaign/replication/calm.mjs';
import type { EpochSettings, ReplicationSettings, SimulatedCampaign } from './mutation.js';
import { mutations } from './mutations.mjs';
import { createRunner } from './scenarios.js';
import {
  FEW_HOLDERS,
  HISTORY,
  SECRET_SHARING,
  SMALL_BUDGETS,
  THROUGH_LEADER,
  WITH_PROOFS,
} from './settings.mjs';
import { createStrategies } from './strategies.js';

const SAME_BANKS = { joining: 0, leaving: [], rekeyed: [], late: [] };
const FEW_GUESSES = { ...SMALL_BUDGETS, records: 4 };

const EPOCHS: readonly EpochSettings[] = [
  // Inclusion.
  { strategies: ['censor'] },
  { strategies: ['censor'], leads: true, farLinks: true },
  { strategies: ['reorder-slots'], leads: true, farLinks: true, disputed: 0 },
  { strategies: ['silent-asker'], farLinks: true },
  { strategies: ['deaf-leader'], disputed: 0.5 },
  { strategies: ['deaf-leader'], disputed: 0.5, leads: true, farLinks: true },
  { strategies: ['passing-leader'], disputed: 0.5 },
  { strategies: ['perjuring-leader'], disputed: 0.5 },
  { strategies: ['staggering-leader'], disputed: 0.5 },
  { strategies: ['misleading-leader'], leads: true, records: 1800, divergence: 0.6 },
  { strategies: ['false-abridgement'], leads: true, statistics: 'on', provenRows: 1 },
  { strategies: ['taking-turns'], banks: 7 },
  { strategies: ['two-inclusion-requests'] },
  { ...SECRET_SHARING, strategies: ['unsigned-acknowledgement'], disputed: 0.5 },
  // Views and votes.
  { farLinks: true },
  { strategies: ['silent'] },
  { strategies: ['silent'], epochs: 4 },
  { strategies: ['silent'], leads: true },
  { strategies: ['silent'], leads: true, banks: 7, records: 8 },
  { strategies: ['silent'], banks: 7, authority: ['bank-2', 'bank-1'], divergence: 0.8 },
  { strategies: ['slow-leader'], leads: true },
  { strategies: ['late-certificate'] },
  { strategies: ['swap-justification'], leads: true, farLinks: true, records: 8, disputed: 0 },
  { strategies: ['lone-elector'], votes: 'all', farLinks: true },
  {
    strategies: ['certificate-echo'],
    leads: true,
    banks: 7,
    records: 8,
    disputed: 0,
    initialSymbols: 8,
    votes: 'all',
    compared: true,
    farLinks: true,
  },
  {
    runs: [Array(4).fill(0), Array(4).fill(100)],
    partitions: [
      {
        fromMs: 35,
        untilMs: 600,
        groups: [
          [0, 1],
          [2, 3],
        ],
      },
    ],
    healsAtMs: 600,
  },
  // Dispersal and finalization.
  { strategies: ['hoarder'], banks: 6, faults: 1, disputed: 0.5 },
  { strategies: ['stingy-hoarder'], disputed: 0.5 },
  { ...SECRET_SHARING, strategies: ['stingy-hoarder'] },
  { ...SECRET_SHARING, strategies: ['split-slices', 'other-header'] },
  { strategies: ['false-attestation'], epochs: 2, records: 60, disputed: 0.7, rateLimit: 4 },
  { strategies: ['confide'] },
  { strategies: ['keeping-collector'] },
  { strategies: ['drip'], divergence: 0.3 },
  { strategies: ['forgetful'], divergence: 0.3 },
  // False accusations.
  { strategies: ['late-inclusion', 'slander-by-places'] },
  { strategies: ['slander-by-requests'], divergence: 0.3, initialSymbols: 8, epochs: 4 },
  { strategies: ['slander-by-one'] },
  // Bounds on memory and bytes.
  { strategies: ['beggar'] },
  { strategies: ['early-records'] },
  { strategies: ['early-slices-flood'] },
  { strategies: ['greedy-leader'], leads: true },
  { strategies: ['heavy-proof'] },
  { strategies: ['long-sketch'] },
  { strategies: ['padded-inclusion-request'] },
  { strategies: ['straggler'] },
  { ...SECRET_SHARING, strategies: ['long-share'] },
  { differenceMargin: 0, records: 400, divergence: 0, disputed: 1, rateLimit: 0 },
  { differenceMargin: 0, epochs: 2, initialSymbols: 8 },
  // Bases, and banks that fetch them.
  { ...HISTORY, absence: 'abstain' },
  { ...HISTORY, history: { ...HISTORY.history, purgedIn: 1 } },
  { ...HISTORY, rateLimit: 2 },
  { ...HISTORY, statistics: 'on' },
  { ...HISTORY, strategies: ['base-beggar'] },
  { ...HISTORY, strategies: ['dead-row'] },
  { ...HISTORY, strategies: ['restated-base'] },
  { ...HISTORY, epochs: 4, missedEpochs: 2 },
  { ...HISTORY, epochs: 4, missedEpochs: 2, strategies: ['slow-base'] },
  { strategies: ['withheld-result'], awayMs: 2000, records: 8, divergence: 0.5 },
  { strategies: ['false-history'], missedEpochs: 2, records: 8, disputed: 0, healsAtMs: 10_000 },
  { reconfiguration: { ...SAME_BANKS, joining: 1 }, epochs: 2 },
  { reconfiguration: { ...SAME_BANKS, joining: 1, emptyStart: true } },
  // Statistics.
  { ...THROUGH_LEADER, strategies: ['bad-opening'] },
  { ...THROUGH_LEADER, strategies: ['cancelling-openings'], banks: 7 },
  { ...THROUGH_LEADER, strategies: ['overlong-opening'] },
  { ...THROUGH_LEADER, strategies: ['slandered-opening'], leads: true },
  { ...THROUGH_LEADER, provenRows: 64 },
  WITH_PROOFS,
  { ...WITH_PROOFS, strategies: ['silent'], leads: true },
  // The private profile.
  { ...FEW_HOLDERS, strategies: ['key-lister'] },
  { ...FEW_HOLDERS, strategies: ['two-new-views'], leads: true },
  { ...SMALL_BUDGETS, strategies: ['greedy'], divergence: 0.3 },
  { ...FEW_GUESSES, strategies: ['bad-server'] },
  { ...FEW_GUESSES, strategies: ['old-key'] },
  { ...FEW_GUESSES, strategies: ['budget-thief'] },
  {
    strategies: ['budget-thief'],
    records: 4,
    oprf: { ...SMALL_BUDGETS.oprf, epochsPerDay: 100 },
    reconfiguration: SAME_BANKS,
  },
  { ...FEW_GUESSES, strategies: ['greedy-guesser'], epochs: 2 },
  { ...FEW_GUESSES, strategies: ['greedy-guesser'], reconfiguration: SAME_BANKS },
  { strategies: ['greedy-guesser'], records: 4, oprf: { ...SMALL_BUDGETS.oprf, epochsPerDay: 3 }, epochs: 3 },
  { records: 4, oprf: { ...SMALL_BUDGETS.oprf, crashes: [{ bank: 0, step: 1, share: 1, downMs: 50 }] } },
  { ...FEW_GUESSES, banks: 5, reconfiguration: { ...SAME_BANKS, leaving: [4] } },
];

const LINEAR = { engine: 'linear', replicas: 4 } as const;
const PBFT = { engine: 'pbft', replicas: 4 } as const;
const BUSY_RAFT = { replicas: 3, clients: 3, submissions: 40, window: 256 };
const CRASHING_PBFT = { ...PBFT, crashes: 60, steps: 600, pace: 0.1 };

const REPLICATION: readonly ReplicationSettings[] = [
  { ...LINEAR, adversaries: ['misplaced'] },
  { ...LINEAR, adversaries: ['slander'] },
  { ...LINEAR, adversaries: ['filibuster'], healsAtMs: 0, pace: 1, loss: 0 },
  {
    ...LINEAR,
    adversaries: ['restless'],
    healsAtMs: 0,
    latencyMs: 200,
    duplicate: 0,
    clients: 1,
    submissions: 3,
  },
  { ...LINEAR, adversaries: ['mute'], healsAtMs: 20_000, crashes: 30, steps: 150 },
  { ...LINEAR, interval: 3, taskMs: 50, healsAtMs: 20_000, crashes: 60, steps: 400 },
  { ...LINEAR, ...calmWith(3, 'amplifier') },
  {
    ...LINEAR,
    ...calmWith(3, 'amplifier'),
    interval: 3,
    submissions: 40,
    healsAtMs: 60_000,
    partitions: [],
    crashes: 0,
    steps: 1,
    unstable: null,
  },
  { ...PBFT, adversaries: ['censor'] },
  { ...PBFT, adversaries: ['exhauster'] },
  { ...PBFT, adversaries: ['false-checkpoint'] },
  { ...PBFT, adversaries: ['selective'] },
  { ...PBFT, adversaries: ['slanderer'] },
  {
    ...PBFT,
    byzantine: [],
    healsAtMs: 5000,
    storeLoss: { replica: 0, backupAtMs: null, atMs: 3000, downMs: 10, declared: true },
  },
  { ...CRASHING_PBFT, adversaries: ['mute'], healsAtMs: 15_000, submissions: 15 },
  {
    ...CRASHING_PBFT,
    adversaries: ['half-commit'],
    healsAtMs: 10_000,
    submissions: 8,
    latencyMs: 200,
    interval: 100,
  },
  { replicas: 4, pace: 0.1, healsAtMs: 30_000 },
  { replicas: 3, pace: 0.1, healsAtMs: 60_000, latencyMs: 200, crashes: 200, steps: 1000, interval: 3 },
  { ...BUSY_RAFT, pace: 0.1, healsAtMs: 20_000 },
  { ...BUSY_RAFT, latencyMs: 200, duplicate: 0.5, reorder: 0.5, message: 1, healsAtMs: 5000 },
  { reconfigures: true },
  { reconfigures: true, submissions: 25 },
  { reconfigures: true, interval: 100 },
];

/** A Byzantine bank hoards a certificate, and the banks then rotate their keys. */
const HOARDING = {
  banks: 4,
  rounds: 3,
  adversaries: ['hoard'],
  attempts: 1,
  crash: 0,
  change: 'rotate',
} as const;

const DECISIONS: readonly Partial<DecisionScenario>[] = [
  { ...HOARDING, theft: true },
  { ...HOARDING, theft: true, attack: 'two-faced', drop: 0, late: 0, split: 1, attempts: 2 },
  { ...HOARDING, theft: false, attack: 'two-faced', drop: 0, late: 0, split: 1, change: 'grow' },
  { ...HOARDING, theft: false, attack: 'silent', drop: 0.4, late: 0, split: 0 },
  { ...HOARDING, theft: false, attack: 'silent', drop: 0.4, late: 0.1, adversaries: ['two-faced'] },
];

const SCENARIOS: readonly SimulatedCampaign[] = [
  ...EPOCHS.map((settings) => ({ campaign: 'epochs', settings }) as const),
  ...REPLICATION.map((settings) => ({ campaign: 'replication', settings }) as const),
  ...DECISIONS.map((settings) => ({ campaign: 'decisions', settings }) as const),
  { campaign: 'consensus', settings: { isolated: true } },
];

describe('the tailored scenarios', () => {
  it.each(SCENARIOS.map((scenario) => [JSON.stringify(scenario), scenario] as const))(
    'raise no alarm: %s',
    async (_, scenario) => {
      const run = await createRunner(scenario);
      expect(run(1)).toEqual([]);
    },
  );

  it('use every strategy that no mutation uses', () => {
    const used = [...SCENARIOS, ...mutations].flatMap((each) =>
      each.campaign === 'epochs'
        ? [each.settings, each.warmUp].flatMap((settings) => settings?.strategies ?? [])
        : [],
    );
    expect(Object.keys(createStrategies()).filter((name) => !used.includes(name))).toEqual([]);
  });
});
