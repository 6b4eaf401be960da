import { loadBls } from '../../src/crypto/bls/bls-load.js';
import { loadRistretto } from '../../src/crypto/oprf/ristretto-load.js';
import { maxFaults } from '../../src/protocol/config/quorum.js';
import { Random } from '../../src/protocol/local/random.js';
import { defaultSuite } from '../../src/protocol/signing/suite.js';
import { ConsensusCampaign } from '../campaign/consensus/run.js';
import { drawConsensusScenario } from '../campaign/consensus/scenario.js';
import { drawDecisionScenario, runDecision } from '../campaign/decisions/run.js';
import { drawPartitions } from '../campaign/epochs/draw-scenario.js';
import { EpochCampaign } from '../campaign/epochs/run.js';
import { ENGINES } from '../campaign/replication/engines.js';
import { drawScenarioFor, runReplication } from '../campaign/replication/run.js';
import { strategies } from './strategies.mjs';

/** An epoch in which nothing goes wrong but what a mistake's scenario adds. Small books: they differ and disagree enough. */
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
};

/** How long an epoch may take after everything has healed, in Δ: less than in a campaign, where views have grown long. */
const PATIENCE = 200;

/** What runs the scenarios of a mistake: `run(seed)` returns the violations that the oracle reports. */
export async function runnerOf({ campaign, settings, rehearsal }) {
  if (campaign === 'decisions') return (seed) => runDecision(drawDecisionScenario(seed, settings)).violations;
  if (campaign === 'engine') {
    const engine = new ConsensusCampaign();
    return (seed) => engine.run(engineScenario(seed, settings)).violations;
  }
  if (campaign === 'replication') {
    const { engine: name = 'raft', ...rest } = settings;
    const engine = ENGINES[name];
    return (seed) => runReplication(replicationScenario(engine, seed, rest), engine).violations;
  }
  const epochs = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()), PATIENCE);
  // Strategies may remember what they learned in the rehearsal: each is made once.
  const own = strategies();
  return (seed) => {
    if (rehearsal) epochs.run(epochScenario(seed, rehearsal, own));
    return epochs.run(epochScenario(seed, settings, own)).violations;
  };
}

/**
 * The campaign's own scenario of the seed. `harsh`: four banks, one of which lies, on bad links, with so many `crashes`.
 * `isolated`: on good links, and the first leader is cut off at about the time at which it decides.
 */
function engineScenario(seed, { harsh = false, isolated = false, crashes = 0 }) {
  const drawn = drawConsensusScenario(seed);
  if (!harsh && !isolated) return drawn;
  const random = new Random(seed).fork('planted');
  const healsAtMs = 3000;
  // As the engine draws its leaders: the first one decides first, and the next one lies to those that did not hear of it.
  const [first, ...others] = new Random(seed).fork('leaders').shuffle([0, 1, 2, 3]);
  const [liar, ...honest] = isolated ? [...others, first] : random.shuffle([0, 1, 2, 3]);
  const sound = { loss: 0, duplicate: 0, reorder: 0, unstable: null };
  const fromMs = 20 + random.int(25);
  const cut = { ...awayFrom([liar, ...honest], healsAtMs), fromMs };
  return {
    ...drawn,
    banks: 4,
    faults: 1,
    votes: 'leader',
    byzantine: [{ bank: liar, strategy: random.pick(['equivocate', 'equivocating-twins']) }],
    crashes: crashPoints(crashes, honest, 40, random),
    healsAtMs,
    ...(isolated
      ? { ...sound, partitions: [cut] }
      : {
          partitions: drawPartitions(4, healsAtMs, random),
          unstable: { untilMs: healsAtMs, drop: 0.1, late: 0.4, lateMs: 60 * drawn.latencyMs },
        }),
  };
}

/** The campaign's own scenario of the seed, with so many short `crashes` within the first so many `steps` where there are any. */
function replicationScenario(engine, seed, { crashes, steps, ...fixed }) {
  const drawn = drawScenarioFor(engine, seed, fixed);
  if (crashes === undefined) return drawn;
  const random = new Random(seed).fork('planted');
  return { ...drawn, crashes: crashPoints(crashes, [...Array(drawn.replicas).keys()], steps, random) };
}

/** One honest bank, the last of these, hears nothing and is not heard at first. */
const awayFrom = (places, untilMs) => ({
  fromMs: 0,
  untilMs,
  groups: [places.slice(0, -1), places.slice(-1)],
});

/** Crashes of honest banks, each over one of its first so many steps. */
function crashPoints(count, honest, steps, random) {
  return Array.from({ length: count }, () => ({
    bank: random.pick(honest),
    step: 1 + random.int(steps),
    during: random.pick(['persist', 'send']),
    share: random.next(),
    downMs: random.int(200),
  }));
}

/**
 * @param settings what is other than in a calm epoch; `liars` names the strategies of each Byzantine bank, of which there are
 * as many as are borne, and with `leads` the first of them leads first; one honest bank is away for `awayMs`, or down until `misses` epochs
 * are over, or loses its disk at its input `loses`
 */
function epochScenario(
  seed,
  { liars = [], leads = false, awayMs = 0, misses = 0, loses = 0, ...settings },
  own,
) {
  const banks = settings.banks ?? 4;
  const faults = settings.faults ?? maxFaults(banks);
  const places = new Random(seed).fork('planted').shuffle([...Array(banks).keys()]);
  const byzantine = places
    .slice(0, liars.length > 0 ? faults : 0)
    .sort((a, b) => a - b)
    .map((bank) => ({
      bank,
      strategies: liars.map((name) => own[name] ?? name),
      trigger: { kind: 'always' },
    }));
  return {
    ...CALM,
    seed,
    banks,
    faults,
    byzantine,
    ...(leads && { firstLeader: byzantine[0].bank }),
    ...(misses > 0 && {
      epochs: misses + 1,
      outages: [{ bank: places.at(-1), from: 0, afterMs: 50, until: misses }],
    }),
    ...(loses > 0 && {
      epochs: 4,
      healsAtMs: 10_000, // nothing crashes later
      crashes: [{ bank: places.at(-1), step: loses, during: 'send', share: 1, downMs: 30, disk: 'lost' }],
    }),
    ...(awayMs > 0 && { partitions: [awayFrom(places, awayMs)], healsAtMs: awayMs }),
    ...settings,
  };
}
