// Builds the simulator scenarios of a mutation from its settings and a seed.

import { maxFaults } from '../../src/consortium/manifest/quorum.js';
import { defaultSuite } from '../../src/consortium/signing/suite.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { loadRistretto } from '../../src/crypto/oprf/ristretto-load.js';
import type { Partition } from '../../src/virtual/network.js';
import type { CrashPoint } from '../../src/virtual/process.js';
import { Random } from '../../src/virtual/random.js';
import { ConsensusCampaign } from '../campaign/consensus/run.js';
import { type ConsensusScenario, drawConsensusScenario } from '../campaign/consensus/scenario.js';
import { drawDecisionScenario, runDecision } from '../campaign/decisions/run.js';
import { drawPartitions } from '../campaign/epochs/draw-scenario.js';
import { EpochCampaign } from '../campaign/epochs/run.js';
import type { Scenario } from '../campaign/epochs/scenario.js';
import { ENGINES } from '../campaign/replication/engines.js';
import { runReconfiguration } from '../campaign/replication/reconfiguration/run.js';
import { drawManifests } from '../campaign/replication/reconfiguration/scenario.js';
import { drawScenarioFor, runReplication } from '../campaign/replication/run.js';
import type { CampaignEngine, ReplicationScenario } from '../campaign/replication/scenario.js';
import type { ConsensusSettings, EpochSettings, ReplicationSettings, SimulatedCampaign } from './mutation.js';
import { createStrategies } from './strategies.js';

/** A fault-free epoch. The datasets are small, but differ enough to have disputed keys. */
const CALM = {
  epochs: 1,
  records: 24,
  divergence: 0.1,
  disputed: 0.2,
  noise: 0,
  rateLimit: null,
  statistics: 'none',
  // Most attacks need a leader that alone has the certificates.
  votes: 'leader',
  latencyMs: 20,
  loss: 0,
  duplicate: 0,
  reorder: 0,
  partitions: [],
  unstable: null,
  byzantine: [],
  crashes: [],
  healsAtMs: 0,
} satisfies Partial<Scenario>;

/** The time, in Δ, that an epoch may take after the network has healed. Campaigns allow more, as their views grow long. */
const PATIENCE = 200;

/** The label of the random stream for faults. Changing it changes the scenario of every seed. */
const FAULT_STREAM = 'planted';

/** Returns a function that runs the scenario of a seed and returns the violations that the invariant checkers report. */
export async function createRunner(
  mutation: SimulatedCampaign,
): Promise<(seed: number) => readonly string[]> {
  switch (mutation.campaign) {
    case 'decisions':
      return (seed) => runDecision(drawDecisionScenario(seed, mutation.settings)).violations;
    case 'consensus': {
      const campaign = new ConsensusCampaign();
      return (seed) => campaign.run(consensusScenario(seed, mutation.settings)).violations;
    }
    case 'replication': {
      const { engine: name = 'raft', reconfigures, ...settings } = mutation.settings;
      const engine = ENGINES[name]!;
      if (reconfigures)
        return (seed) =>
          runReconfiguration(drawManifests(replicationScenario(engine, seed, settings), engine), engine)
            .violations;
      return (seed) => runReplication(replicationScenario(engine, seed, settings), engine).violations;
    }
    case 'epochs': {
      // The strategies are created once, so that they can keep what they saw in the warm-up.
      const strategies = createStrategies();
      const suite = defaultSuite(await loadBls(), await loadRistretto());
      const campaign = new EpochCampaign(suite, PATIENCE, strategies);
      return (seed) => {
        if (mutation.warmUp) campaign.run(epochScenario(seed, mutation.warmUp));
        return campaign.run(epochScenario(seed, mutation.settings)).violations;
      };
    }
  }
}

function consensusScenario(
  seed: number,
  { harsh = false, isolated = false, crashes = 0 }: ConsensusSettings,
): ConsensusScenario {
  const drawn = drawConsensusScenario(seed);
  if (!harsh && !isolated) return drawn;
  const random = new Random(seed).fork(FAULT_STREAM);
  const healsAtMs = 3000;
  // This is the campaign's order of leaders. The first leader decides, and the second attacks the banks that missed the decision.
  const [first, ...others] = new Random(seed).fork('leaders').shuffle([0, 1, 2, 3]);
  const order = isolated ? [...others, first!] : random.shuffle([0, 1, 2, 3]);
  const cut = { ...isolateLast(order, healsAtMs), fromMs: 20 + random.int(25) };
  const scenario: ConsensusScenario = {
    ...drawn,
    banks: 4,
    faults: 1,
    votes: 'leader',
    byzantine: [{ bank: order[0]!, strategy: random.pick(['equivocate', 'equivocating-twins'] as const) }],
    crashes: crashPoints(crashes, order.slice(1), 40, random),
    healsAtMs,
  };
  if (isolated) return { ...scenario, loss: 0, duplicate: 0, reorder: 0, unstable: null, partitions: [cut] };
  return {
    ...scenario,
    partitions: drawPartitions(4, healsAtMs, random),
    unstable: { untilMs: healsAtMs, drop: 0.1, late: 0.4, lateMs: 60 * drawn.latencyMs },
  };
}

function replicationScenario(
  engine: CampaignEngine,
  seed: number,
  { crashes, steps, ...fixed }: Omit<ReplicationSettings, 'engine' | 'reconfigures'>,
): ReplicationScenario {
  const drawn = drawScenarioFor(engine, seed, fixed);
  if (crashes === undefined) return drawn;
  const random = new Random(seed).fork(FAULT_STREAM);
  return { ...drawn, crashes: crashPoints(crashes, [...Array(drawn.replicas).keys()], steps!, random) };
}

/** Returns a partition that separates the last of these banks from the others, from the start. */
const isolateLast = (banks: readonly number[], untilMs: number): Partition => ({
  fromMs: 0,
  untilMs,
  groups: [banks.slice(0, -1), banks.slice(-1)],
});

/** Draws crashes of honest banks, each within the bank's first `steps` steps. */
function crashPoints(count: number, honest: readonly number[], steps: number, random: Random): CrashPoint[] {
  return Array.from(
    { length: count },
    (): CrashPoint => ({
      bank: random.pick(honest),
      step: 1 + random.int(steps),
      during: random.pick(['persist', 'send'] as const),
      share: random.next(),
      downMs: random.int(200),
    }),
  );
}

function epochScenario(
  seed: number,
  {
    strategies = [],
    leads = false,
    awayMs = 0,
    missedEpochs = 0,
    diskLostAtStep = 0,
    ...settings
  }: EpochSettings,
): Scenario {
  const banks = settings.banks ?? 4;
  const faults = settings.faults ?? maxFaults(banks);
  const order = new Random(seed).fork(FAULT_STREAM).shuffle([...Array(banks).keys()]);
  const victim = order.at(-1)!;
  const byzantine = order
    .slice(0, strategies.length > 0 ? faults : 0)
    .sort((a, b) => a - b)
    .map((bank) => ({ bank, strategies, trigger: { kind: 'always' } as const }));
  let scenario: Scenario = { ...CALM, seed, banks, faults, byzantine };
  if (leads) scenario = { ...scenario, firstLeader: byzantine[0]!.bank };
  if (missedEpochs > 0)
    scenario = {
      ...scenario,
      epochs: missedEpochs + 1,
      outages: [{ bank: victim, from: 0, afterMs: 50, until: missedEpochs }],
    };
  if (diskLostAtStep > 0)
    scenario = {
      ...scenario,
      epochs: 4,
      healsAtMs: 10_000, // nothing crashes later
      crashes: [{ bank: victim, step: diskLostAtStep, during: 'send', share: 1, downMs: 30, disk: 'lost' }],
    };
  if (awayMs > 0) scenario = { ...scenario, partitions: [isolateLast(order, awayMs)], healsAtMs: awayMs };
  return { ...scenario, ...settings };
}
