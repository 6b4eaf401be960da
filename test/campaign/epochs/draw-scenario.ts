import { PROFILES, type Profile, STATISTICS_MODES } from '../../../src/consortium/manifest/parameters.js';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import {
  adversaries,
  LEADER_STRATEGIES,
  OPRF_STRATEGIES,
  OWNER_STRATEGIES,
} from '../../../src/sim/adversaries/adversaries.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import type { NetworkModel, Partition } from '../../../src/virtual/network.js';
import { Random } from '../../../src/virtual/random.js';
import type { Trigger } from '../../sim/adversaries/combine.js';
import { drawInstability } from '../instability.js';
import { farNetwork } from '../worst-case-networks.js';
import { FALSE_PLACEHOLDERS, withBadRows } from './bad-rows.js';
import { BASE_STRATEGIES, withHistory } from './history.js';
import { idsOf } from './inputs.js';
import { banksForLatest, STALE_VALUES, withNewerValues } from './newer-values.js';
import { withOwners } from './owners.js';
import { withChangeTo, withGuardedProfile, withPrivateProfile } from './profiles.js';
import { drawCrashes, drawReconfiguration, drawRecovery } from './recovery.js';
import { withRuns } from './runs.js';
import {
  type ByzantineBank,
  honestOf,
  profileIn,
  type ReconfigurationPlan,
  type Scenario,
} from './scenario.js';

/** Small consortia more often: they run faster, and f = 1 has its own corners. */
const SIZES = [4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 5, 5, 5, 6, 6, 7, 7, 7, 7, 10];
/** Under `private` every bank evaluates the OPRF for every other, so consortia are smaller still. */
const PRIVATE_SIZES = [4, 4, 4, 4, 4, 4, 4, 5, 5, 7];
/** The share of scenarios under the `private` profile. */
const PRIVATE_SHARE = 1 / 3;
/** The share of the other scenarios that are under the `guarded` profile. */
const GUARDED_SHARE = 0.4;
/** The share of the scenarios with vouchers in which the Byzantine bank also omits them. */
const VOUCHERS_SHARE = 0.15;
/** The share of scenarios that require proofs of statistics. */
const PROOFS_SHARE = 0.1;
/** The share of scenarios whose epochs have several runs. Those that are first drawn with a reconfiguration have none. */
const RUNS_SHARE = 0.25;
/** The share of scenarios with a history, by absence rule. Under `abstain` every epoch starts from the empty base. */
const HISTORY_SHARES = { vote: 0.85, abstain: 0.1 };
/** Strategies whose output may be no message at all: they come last, so that the others have something to read. */
const NOISY: ReadonlySet<string> = new Set(['flood', 'bad-encoding']);
/** Strategies that act only as leader, including the campaign's own. Such banks are often made to lead first. */
const LEADING: ReadonlySet<string> = new Set([...LEADER_STRATEGIES, 'hide-decision']);

/** Strategies that act only where proofs are required, and are drawn only there. */
const PROVING = ['forge-proof', 'false-row-commitment', 'withhold-proof'];
/** Strategies that act only where totals go through the leader, and are drawn only there. */
export const ON_OPENINGS = [
  'bad-opening',
  'overlong-opening',
  'cancelling-openings',
  'false-sum',
  'swapped-sum',
  'slandered-opening',
  'misquoted-commitment',
  'misquoted-non-attester',
];
/** Strategies that act only against a reconcile function, and are drawn only with one. */
export const ON_RESOLUTIONS = [
  'withhold-resolution',
  'double-sign-resolution',
  'forge-resolution',
  'poison-record',
];
/** Strategies that are drawn more often where statistics are secret-shared. */
const ON_SHARES = ['forge-stats', 'bad-shares', 'split-slices', 'withhold-slices'];
/** The share of scenarios with statistics in which the Byzantine banks also attack the totals. */
const TOTALS_SHARE = 0.3;
/** Strategies against the notices to omitted banks. They have their own random stream, so other seeds keep their scenarios. */
const ON_NOTICES = ['reorder-slots', 'silent-asker'];
/** The share of scenarios in which the Byzantine banks also attack those notices. */
const NOTICES_SHARE = 0.1;
/** Strategies that act only when payloads are opened, and are drawn only with disputed keys. */
const ON_REVEALS = ['withdraw', 'open-selectively', 'wrong-key'];
/** The share of scenarios with disputed keys in which the Byzantine banks also attack the opening of their payloads. */
const REVEALS_SHARE = 0.2;
/** Strategies that act up to the decision, and leave the bank's own dispersal intact. */
const BEFORE_DECISION = ['frame-dealer', 'early-release-request', 'commit-after-draft', 'hide-decision'];
/** Strategies that spoil the opening of a valid dispersal, as those against reveals do. */
const AFTER_DECISION = ['serve-nothing', 'false-reveal'];
/** Strategies that are drawn only where Byzantine banks hold minority versions. */
const ON_DISPUTES = [...BEFORE_DECISION, ...AFTER_DECISION];
/** Strategies that falsify a dispersal, which changes a row only if no honest bank deals the same version. */
const ON_DEALING = ['corrupt-slices', 'split-slices', 'bad-shares', 'withhold-slices'];
/** The share of scenarios in which Byzantine banks hold minority versions. */
const MINORITY_SHARE = 0.5;
/** The share of the scenarios with Byzantine banks and a fetched base in which one of those banks is made an authority. */
const BYZANTINE_AUTHORITY_SHARE = 0.6;
/** The share of the scenarios without a reconfiguration that get one, if they allow it. */
const ADDED_CHANGES_SHARE = 0.8;
/** The share of the scenarios with a stop in which the Byzantine banks also attack it. */
const STOP_ATTACKS_SHARE = 0.5;
/** The number of consecutive losses that Δ allows for on lossy links. */
const LOSSES_IN_DELTA = 3;

/** The names of all protocol variants, as {@link variantOf} gives them. */
export const VARIANTS: readonly string[] = PROFILES.flatMap((profile) =>
  [...STATISTICS_MODES, 'proven'].flatMap((statistics) =>
    ['vote', 'abstain'].map((absence) => `${profile}/${statistics}/${absence}`),
  ),
);

/** Names the protocol variant of a scenario: its profile, its statistics (`proven` is `on` with proofs) and its absence rule. */
export function variantOf(scenario: Scenario): string {
  const { statistics, provenRows, absence = 'vote' } = scenario;
  return `${profileIn(scenario)}/${provenRows ? 'proven' : statistics}/${absence}`;
}

/**
 * Draws a scenario of the campaign, under any profile. Some reconfigurations change to a stronger one.
 * @param isGuarded whether the first manifest or its successor must be `guarded`
 */
export function drawEpochScenario(seed: number, banks = banksForLatest(seed), isGuarded = false): Scenario {
  const drawn = withMinorityVersions(withAttackOnVouchers(drawUnderAnyProfile(seed, banks, isGuarded)));
  return withOwners(withBadRows(withNewerValues(withStop(withByzantineAuthority(drawn)))));
}

/** In some scenarios with the rules against blind claims, makes the Byzantine bank omit vouchers. */
function withAttackOnVouchers(scenario: Scenario): Scenario {
  const { seed, faults, outages } = scenario;
  const hasVouchers = faults === 1 && profileIn(scenario) !== 'shared';
  if (!hasVouchers || outages?.length || !new Random(seed).fork('vouchers').chance(VOUCHERS_SHARE)) {
    return scenario;
  }
  return withStrategy(scenario, 'omit-vouchers');
}

/**
 * In some scenarios in which an honest bank is likely to fetch a base, makes a Byzantine bank the first authority, and gives
 * it false values. The fetched rows then have values that no honest bank holds.
 */
function withByzantineAuthority(scenario: Scenario): Scenario {
  const { seed, banks, byzantine, outages, outlier, absence, authority = [] } = scenario;
  const random = new Random(seed).fork('Byzantine authority');
  // Under `abstain` every epoch starts from the empty base.
  const needsBase = absence !== 'abstain' && (Boolean(outages?.length) || outlier !== undefined);
  if (!needsBase || byzantine.length === 0 || !random.chance(BYZANTINE_AUTHORITY_SHARE)) return scenario;
  const trusted = idsOf(banks)[random.pick(byzantine).bank]!;
  return { ...scenario, authority: [...new Set([trusted, ...authority])], falseAuthority: true };
}

/** Adds a reconfiguration to most scenarios that allow one, and lets consensus choose the epoch of every uncontested one. */
function withStop(scenario: Scenario): Scenario {
  const random = new Random(scenario.seed).fork('stop');
  const plan = scenario.reconfiguration ?? drawAddedChange(scenario, random.fork('change'));
  if (!plan || plan.late.length > 0) return scenario;
  const spread = random.pick([1, 4, 10]);
  const consentsAt = Array.from({ length: scenario.banks }, () => random.int(10 * spread) / 10);
  const stopping = {
    ...scenario,
    reconfiguration: { ...plan, stop: { begins: random.chance(0.7), consentsAt } },
    ...(scenario.oprf && { oprf: { ...scenario.oprf, maySitOut: false } }),
  };
  return random.chance(STOP_ATTACKS_SHARE) ? withStrategy(stopping, 'forge-stop') : stopping;
}

/** Draws a reconfiguration, unless some honest bank could not sign it or take part under the successor. */
function drawAddedChange(scenario: Scenario, random: Random): ReconfigurationPlan | null {
  const { outages, crashes, provenRows, outlier, authority = [] } = scenario;
  const isAllowed = !outages && !provenRows && outlier === undefined && !crashes.some(({ disk }) => disk);
  if (!isAllowed || !random.chance(ADDED_CHANGES_SHARE)) return null;
  const plan = drawReconfiguration(scenario, random);
  const ids = idsOf(scenario.banks);
  return { ...plan, leaving: plan.leaving.filter((bank) => !authority.includes(ids[bank]!)), late: [] };
}

/** In some scenarios, gives the Byzantine banks versions of their own, and one or two more strategies, against the disputes. */
function withMinorityVersions(drawn: Scenario): Scenario {
  const random = new Random(drawn.seed).fork('minority versions');
  if (drawn.byzantine.length === 0 || !random.chance(MINORITY_SHARE)) return drawn;
  // Noise gives every bank its own amount, so each has a version to deal.
  const scenario = { ...drawn, byzantineErrors: true, noise: Math.max(0.2, 1 / drawn.records) };
  // While an honest bank is down, an extra Byzantine bank must not withhold anything.
  if (scenario.outages?.length) return scenario;
  const attacked = withStrategy(scenario, random.pick([...ON_DEALING, ...ON_REVEALS, ...AFTER_DECISION]));
  return random.chance(0.5) ? withStrategy(attacked, random.pick(BEFORE_DECISION)) : attacked;
}

function drawUnderAnyProfile(seed: number, banks: number | undefined, isGuarded: boolean): Scenario {
  if (!isGuarded && defaultProfile(seed) === 'private') return drawScenario(seed, banks);
  const random = new Random(seed).fork('profiles');
  const profile = random.chance(GUARDED_SHARE) || isGuarded ? 'guarded' : 'shared';
  const scenario = drawScenario(seed, banks, profile);
  const next = random.pick(['guarded', 'private', null, null] as const);
  if (!next) return scenario;
  return withChangeTo(next, next === 'guarded' ? drawScenario(seed, banks, 'shared') : scenario) ?? scenario;
}

/** Returns the profile with which the regression tests pin a seed. */
const defaultProfile = (seed: number): Profile =>
  new Random(seed).fork('profile').chance(PRIVATE_SHARE) ? 'private' : 'shared';

/** Draws the scenario of a seed: protocol variant, size, Byzantine banks, network, crashes, datasets and parameters. */
export function drawScenario(seed: number, banks?: number, profile?: Profile): Scenario {
  const drawn = withAttackOnNotices(drawWithoutRuns(seed, banks, profile));
  const history = new Random(seed).fork('history');
  const hasHistory = history.chance(HISTORY_SHARES[drawn.absence ?? 'vote']);
  const scenario = withAuthority(hasHistory ? withHistory(drawn, 2 * drawn.latencyMs + 1, history) : drawn);
  const random = new Random(seed).fork('runs');
  const hasRuns = random.chance(RUNS_SHARE) && !scenario.reconfiguration;
  return hasRuns ? withRuns(scenario, 2 * scenario.latencyMs + 1, random) : scenario;
}

/** Makes a quarter of the schemas trust one or two banks. A manifest must have them, so they are not among those that leave. */
function withAuthority(scenario: Scenario): Scenario {
  const random = new Random(scenario.seed).fork('authority');
  if (!random.chance(0.25)) return scenario;
  const ids = idsOf(scenario.banks);
  const leaving = scenario.reconfiguration?.leaving.map((bank) => ids[bank]) ?? [];
  const staying = random.shuffle([...ids]).filter((id) => !leaving.includes(id));
  return staying.length > 0 ? { ...scenario, authority: staying.slice(0, 1 + random.int(2)) } : scenario;
}

/** Draws the scenario of a seed as it is before a history and runs are added. */
export function drawWithoutRuns(seed: number, banks?: number, profile = defaultProfile(seed)): Scenario {
  let drawn = drawAmong(banks ? [banks] : profile === 'private' ? PRIVATE_SIZES : SIZES, seed);
  if (profile === 'guarded') drawn = withGuardedProfile(drawn);
  if (profile === 'private') drawn = withPrivateProfile(drawn);
  return withAttackOnReveals(withAttackOnTotals(drawn));
}

/** In some scenarios with disputed keys and no outage, gives each Byzantine bank one more strategy, against its reveal. */
function withAttackOnReveals(scenario: Scenario): Scenario {
  const random = new Random(scenario.seed).fork('reveals');
  if (scenario.disputed === 0 || scenario.outages?.length || !random.chance(REVEALS_SHARE)) return scenario;
  const byzantine = scenario.byzantine.map((member) => ({
    ...member,
    strategies: [random.pick(ON_REVEALS), ...member.strategies],
  }));
  return { ...scenario, byzantine };
}

/** In some scenarios with statistics, gives all Byzantine banks one more strategy, against the totals. */
function withAttackOnTotals(scenario: Scenario): Scenario {
  const { seed, statistics, outages, provenRows } = scenario;
  const random = new Random(seed).fork('totals');
  // While an honest bank is down, an extra Byzantine bank must not withhold anything.
  if (statistics === 'none' || outages?.length || !random.chance(TOTALS_SHARE)) return scenario;
  return withStrategy(
    scenario,
    random.pick(profileIn(scenario) !== 'shared' || provenRows ? ON_SHARES : ON_OPENINGS),
  );
}

/** In some scenarios without an outage, gives all Byzantine banks one more strategy, against the notices to omitted banks. */
function withAttackOnNotices(scenario: Scenario): Scenario {
  const random = new Random(scenario.seed).fork('notices');
  if (scenario.outages?.length || !random.chance(NOTICES_SHARE)) return scenario;
  return withStrategy(scenario, random.pick(ON_NOTICES));
}

/** Gives all Byzantine banks one more strategy. If it acts only as leader, one of them leads first. */
function withStrategy(scenario: Scenario, strategy: string): Scenario {
  const byzantine = scenario.byzantine.map((member) => ({
    ...member,
    strategies: [...new Set([strategy, ...member.strategies])],
  }));
  const leader = LEADING.has(strategy) ? byzantine[0] : undefined;
  return { ...scenario, byzantine, ...(leader && { firstLeader: leader.bank }) };
}

/** Draws a scenario under the `shared` profile, with one of these numbers of banks. */
function drawAmong(sizes: readonly number[], seed: number): Scenario {
  const random = new Random(seed).fork('scenario');
  const banks = random.pick(sizes);
  const faults = random.chance(0.9) ? maxFaults(banks) : random.int(maxFaults(banks) + 1);
  const latencyMs = random.pick([5, 20, 50]);
  // A third runs within Δ, where inclusion and termination in time are promised as well.
  const timely = random.chance(1 / 3);
  const delta = 2 * latencyMs + 1;
  const healsAtMs = timely ? 0 : delta * (5 + random.int(60));
  const byzantine = drawByzantine(banks, faults, delta, random.fork('byzantine'));
  const honest = honestOf(banks, byzantine);
  const drawn: Scenario = {
    seed,
    banks,
    faults,
    epochs: random.chance(0.15) ? 3 : 2,
    records: random.pick([1, 8, 8, 24, 24, 60]),
    divergence: random.pick([0, 0.05, 0.1, 0.3]),
    disputed: random.pick([0, 0, 0.1, 0.2, 0.5]),
    noise: random.pick([0, 0, 0.2]),
    scattered: random.fork('scattered').pick([0, 0.3, 0.3, 0.6]),
    rateLimit: random.chance(0.15) ? random.int(8) : null,
    statistics: random.pick(['none', 'on', 'on'] as const),
    latencyMs,
    loss: timely ? 0 : random.pick([0, 0, 0.05, 0.3]),
    duplicate: random.pick([0, 0, 0.05, 0.5]),
    reorder: random.pick([0, 0, 0.1, 0.5]),
    partitions: timely ? [] : drawPartitions(banks, healsAtMs, random.fork('partitions')),
    unstable: timely ? null : drawInstability(healsAtMs, delta, random.fork('unstable')),
    byzantine,
    crashes: timely ? [] : drawCrashes(honest, delta, random.fork('crashes')),
    healsAtMs,
    absence: random.fork('absence').pick(['vote', 'abstain'] as const),
    ...(random.fork('votes').chance(0.3) && { votes: 'leader' as const }),
    ...(random.fork('links').chance(0.6) && { farLinks: true }),
    ...(timely && byzantine.length > 0 && random.fork('compared').chance(0.5) && { compared: true }),
  };
  const leaders = byzantine.filter(({ strategies }) => strategies.some((name) => LEADING.has(name)));
  const first = leaders.length > 0 && random.fork('leader').chance(0.7) ? leaders[0] : undefined;
  const bounds = drawBounds(random.fork('bounds'));
  const led = {
    ...drawn,
    ...bounds,
    ...(first && { firstLeader: first.bank }),
  };
  const scenario = drawRecovery(led, delta, random.fork('recovery'));
  return random.fork('proofs').chance(PROOFS_SHARE) ? withProofs(scenario) : scenario;
}

/**
 * Adds required proofs to a scenario. Half of its Byzantine banks also attack them.
 * @public tools/zk/adversaries.mjs loads it at run time
 */
export function withProofs(scenario: Scenario): Scenario {
  const random = new Random(scenario.seed).fork('proving');
  const byzantine = scenario.byzantine.map((member) =>
    // While an honest bank is down, an extra Byzantine bank may answer falsely but must not withhold
    // anything.
    random.chance(0.5) && !scenario.outages?.length
      ? { ...member, strategies: [random.pick(PROVING), ...member.strategies] }
      : member,
  );
  return { ...scenario, statistics: 'on', byzantine, provenRows: random.pick([4, 1024, 1024, 1024]) };
}

/** Draws the bound on differences and the size of the first sketch, mostly below their defaults. */
function drawBounds(random: Random): Pick<Scenario, 'differenceMargin' | 'initialSymbols'> {
  const initialSymbols = random.pick([null, 8, 8, 16, 64]);
  const differenceMargin = random.pick([null, 0, 0, 3]);
  return {
    ...(initialSymbols !== null && { initialSymbols }),
    ...(differenceMargin !== null && { differenceMargin }),
  };
}

function drawByzantine(banks: number, faults: number, delta: number, random: Random): ByzantineBank[] {
  const count = random.chance(0.75) ? faults : random.int(faults + 1);
  const places = random.shuffle([...Array(banks).keys()]).slice(0, count);
  return places
    .sort((a, b) => a - b)
    .map((bank) => {
      const several = random.chance(0.3) ? 2 + random.int(2) : 1;
      const strategies = random
        .shuffle(
          Object.keys(adversaries).filter(
            (name) =>
              ![...OPRF_STRATEGIES, ...BASE_STRATEGIES, ...ON_NOTICES, ...ON_DISPUTES].includes(name) &&
              ![...PROVING, ...ON_OPENINGS, ...ON_RESOLUTIONS, ...ON_REVEALS].includes(name) &&
              !['stale-run', 'omit-vouchers', FALSE_PLACEHOLDERS, STALE_VALUES, ...OWNER_STRATEGIES].includes(
                name,
              ),
          ),
        )
        .slice(0, several);
      const ordered = [
        ...strategies.filter((name) => !NOISY.has(name)),
        ...strategies.filter((name) => NOISY.has(name)),
      ];
      return { bank, strategies: ordered, trigger: drawTrigger(delta, random) };
    });
}

function drawTrigger(delta: number, random: Random): Trigger {
  if (random.chance(0.6)) return { kind: 'always' };
  const fromMs = random.int(20 * delta);
  return random.pick<Trigger>([
    { kind: 'chance', share: 0.5 },
    { kind: 'between', fromMs, untilMs: fromMs + random.int(40 * delta) },
    { kind: 'after', received: random.pick(['draft', 'certificate', 'timeout', 'slices']) },
  ]);
}

/** Draws up to three partitions of two or three groups each. A bank that is in no group reaches everybody. */
export function drawPartitions(banks: number, healsAtMs: number, random: Random): Partition[] {
  const count = random.pick([0, 0, 1, 1, 2, 3]);
  return Array.from({ length: count }, () => {
    const [a, b] = [random.int(healsAtMs + 1), random.int(healsAtMs + 1)];
    const groups: number[][] = Array.from({ length: 2 + random.int(2) }, () => []);
    for (let bank = 0; bank < banks; bank++) if (random.chance(0.9)) random.pick(groups).push(bank);
    return { fromMs: Math.min(a, b), untilMs: Math.max(a, b), groups };
  });
}

/** Draws each bank's start time in milliseconds, up to just below Δ. */
export function startsOf({ seed, banks, latencyMs }: Scenario): number[] {
  const random = new Random(seed).fork('starts');
  const { deltaMs } = networkPreset('synchronous', { banks, latencyMs });
  return Array.from({ length: banks }, () => random.pick([0, deltaMs - 1, random.int(deltaMs)]));
}

type NetworkSettings =
  'seed' | 'banks' | 'latencyMs' | 'farLinks' | 'loss' | 'duplicate' | 'reorder' | 'partitions' | 'unstable';

/** Returns the network of a scenario. Its Δ holds once it has healed. */
export function networkOf(scenario: Pick<Scenario, NetworkSettings>): NetworkModel {
  const { seed, banks, latencyMs, farLinks, loss, duplicate, reorder, partitions, unstable } = scenario;
  const near = networkPreset('synchronous', { banks, latencyMs });
  const calm = farLinks ? farNetwork(near, banks, new Random(seed).fork('links')) : near;
  const reorderMs = reorder > 0 ? latencyMs : 0;
  const lost = loss > 0 ? LOSSES_IN_DELTA * calm.retransmitMs : 0;
  return {
    ...calm,
    name: 'campaign',
    loss,
    duplicate,
    reorder,
    reorderMs,
    partitions,
    ...(unstable && { unstable }),
    deltaMs: calm.deltaMs + reorderMs + lost,
  };
}
