/** The scenarios of the campaign of whole nodes. Times are milliseconds after all nodes have first started. */

import type { Profile } from '../../../src/consortium/manifest/parameters.js';
import { maxFaults, quorum } from '../../../src/consortium/manifest/quorum.js';
import type { BuiltInName } from '../../../src/sim/adversaries/adversaries.js';
import type { ManifestChange } from '../../../src/testing/types.js';
import { Random } from '../../../src/virtual/random.js';
import type { DeadEnd } from './dead-end.js';
import type { Night } from './night.js';
import type { OwnersPlan } from './owners.js';
import type { Restore } from './restores.js';
import { RESULT_ADVERSARIES, type ResultStrategy } from './result-attacks.js';
import { SEAL_ADVERSARIES, type SealStrategy } from './seal-attacks.js';
import { smallerWeeks, type Week } from './week-scenario.js';

export const DELTA = 200;
/** The time between two epochs. */
export const PERIOD_MS = 4000;

const STRATEGIES: readonly BuiltInName[] = [
  'silent',
  'equivocate',
  'double-vote',
  'delay',
  'replay',
  'garbage-sketch',
  'selective-send',
  'bad-encoding',
  'false-history',
  'false-base',
  'withheld-result',
  'stale-run',
];

/** The strategies against the OPRF that need no more than a node's links. */
const OPRF_STRATEGIES: readonly BuiltInName[] = ['bad-server', 'old-key', 'false-oprf-element'];

/** One fault at one bank. It lasts from `atMs` for `forMs`. */
export type Fault = { readonly bank: string; readonly atMs: number; readonly forMs: number } & FaultKind;

type FaultKind =
  /** A crash just before the n-th change to the disk from then on. A `blackout` cuts the power of all banks. */
  | { readonly type: 'kill' | 'power' | 'blackout'; readonly change: number }
  /** A power failure during the n-th append to the write-ahead log, of which only this share reaches the disk. */
  | { readonly type: 'torn-append'; readonly change: number; readonly share: number }
  /** A disk that is full from its n-th change on. */
  | { readonly type: 'full-disk'; readonly change: number }
  | { readonly type: 'shutdown' | 'lost-disk' }
  | { readonly type: 'restored-backup'; readonly backupMs: number }
  | { readonly type: 'cut'; readonly from: readonly string[] }
  | { readonly type: 'clock-jump'; readonly byMs: number };

export interface NodeScenario {
  readonly seed: number;
  readonly banks: readonly string[];
  /** The first manifest's profile. */
  readonly profile: Profile;
  /** The profile of all successors, if it is stronger. */
  readonly nextProfile?: Profile | undefined;
  readonly hasStatistics: boolean;
  /** Whether the banks also run the log and decisions. */
  readonly replicates: boolean;
  readonly source: 'function' | 'export' | 'feed';
  readonly trigger: 'schedule' | 'requests';
  /** Whether the nodes keep only two results and two sealed epochs. */
  readonly prunes: boolean;
  readonly maxLatencyMs: number;
  /** The rate of every bank's uplink and downlink, and the number of unchanging rows that are added to load them. */
  readonly slowLinks?: { readonly bytesPerSecond: number; readonly extraRows: number } | undefined;
  /** The amount by which each bank's wall clock is ahead. */
  readonly skewsMs: readonly number[];
  readonly byzantine: {
    readonly bank: string;
    readonly strategy:
      | BuiltInName
      | ResultStrategy
      | SealStrategy
      | 'forge-stop'
      | 'retired-keys'
      | 'false-untouched';
  } | null;
  /** The honest bank that has a wrong value in epoch 1, if any. */
  readonly mistaken: string | null;
  /** The banks that cannot read one row in most epochs. The manifests then set `maxUnreadableRows`. */
  readonly badRows?: readonly string[] | undefined;
  /** The owners of some further rows. */
  readonly owners?: OwnersPlan | undefined;
  /** A reconcile function that takes `afterMs`, and has a fault at some banks. */
  readonly reconcileFunction?:
    | {
        readonly afterMs: number;
        readonly faulty: readonly string[];
        readonly fault: 'throws' | 'never' | 'differs';
      }
    | undefined;
  /** The successors in their order, with the time that each operator takes to consent once the one before is in force. */
  readonly changes: readonly (ManifestChange & { readonly delaysMs: readonly number[] })[];
  readonly faults: readonly Fault[];
  /** The time at which all faults have ended. */
  readonly healMs: number;
  /** A restore that follows once the banks have overcome those faults. */
  readonly restore?: Restore | undefined;
  readonly deadEnd?: DeadEnd | undefined;
  /** A night that follows all other faults and checks. It needs the source `function`. */
  readonly night?: Night | undefined;
  /** A week of nightly programs, which another consortium with the same profile goes through afterwards. */
  readonly week?: Week | undefined;
  /** Whether the banks have the linear start although they are few. */
  readonly hasLinearStart?: boolean | undefined;
}

export function drawNodeScenario(seed: number, size?: number): NodeScenario {
  const random = new Random(seed).fork('nodes');
  const change = random.pick(['none', 'none', 'none', 'none', 'add', 'remove', 'rotate', 'two']);
  const drawnSize = random.chance(0.03) ? 7 : change === 'remove' ? 5 : 4;
  const banks = Array.from({ length: size ?? drawnSize }, (_, i) => 'abcdefg'[i] ?? `h${i}`);
  // Consents arrive within one or two periods, so that they meet the start of an epoch at any stage.
  const spreadMs = (1 + random.int(2)) * PERIOD_MS;
  const operators = random.fork('operators');
  const delaysMs = banks.map(() => operators.int(spreadMs));
  const rotation = { delaysMs, rotate: [random.pick(banks)] };
  const changes = {
    none: [],
    add: [{ delaysMs, add: ['new'] }],
    remove: [{ delaysMs, remove: [random.pick(banks)] }],
    rotate: [rotation],
    two: [rotation, { delaysMs: delaysMs.toReversed(), add: ['new'] }],
  }[change]!;

  const healMs = random.pick([2, 2, 3, 4]) * PERIOD_MS;
  const period = () => {
    const atMs = random.int(healMs - 500);
    const longest = random.chance(0.5) ? 500 : healMs - atMs;
    return { bank: random.pick(banks), atMs, forMs: 1 + random.int(longest) };
  };
  const drawFault = (): Fault => {
    const type = random.pick([
      'kill',
      'power',
      'power',
      'blackout',
      'full-disk',
      'full-disk',
      'shutdown',
      'cut',
      'clock-jump',
    ] as const);
    if (type === 'shutdown') return { type, ...period() };
    if (type === 'cut') return { type, ...period(), from: banks.filter(() => random.chance(0.7)) };
    if (type === 'clock-jump') return { type, ...period(), byMs: random.pick([-60_000, 20_000]) };
    return { type, ...period(), change: 1 + random.int(80) };
  };
  const faults = Array.from({ length: 1 + random.int(4) }, drawFault);

  // A bank that has lost its log counts against f, as a Byzantine one does.
  const faulty = random.pick(['none', 'none', 'byzantine', 'lost-disk', 'restored-backup'] as const);
  const loss = period();
  if (faulty === 'lost-disk') faults.push({ type: faulty, ...loss });
  if (faulty === 'restored-backup')
    faults.push({ type: faulty, ...loss, backupMs: random.int(loss.atMs + 1) });
  const maxSkewMs = random.pick([1, 1, 1000, 15_000]);
  const source = random.pick(['function', 'function', 'export', 'export', 'feed'] as const);
  return {
    seed,
    banks,
    profile: random.chance(0.08) ? 'private' : 'shared',
    hasStatistics: random.chance(0.03),
    replicates: random.chance(0.5),
    source,
    trigger: random.pick(['schedule', 'requests']),
    prunes: random.chance(0.25),
    maxLatencyMs: random.pick([5, DELTA / 2]),
    skewsMs: banks.map(() => random.int(maxSkewMs)),
    byzantine: faulty === 'byzantine' ? { bank: loss.bank, strategy: random.pick(STRATEGIES) } : null,
    mistaken: source !== 'feed' && random.chance(0.2) ? loss.bank : null,
    changes,
    faults,
    healMs,
  };
}

/** Gives half of the scenarios with a change of manifest a Byzantine bank that attacks it, unless a bank loses its log. */
export function withAttackOnChange(scenario: NodeScenario): NodeScenario {
  const { seed, banks, changes, faults, byzantine, mistaken } = scenario;
  const random = new Random(seed).fork('attack on change');
  const losesLog = faults.some(({ type }) => type === 'lost-disk' || type === 'restored-backup');
  if (changes.length === 0 || losesLog || !random.chance(0.5)) return scenario;
  const bank = byzantine?.bank ?? mistaken ?? random.pick(banks);
  return { ...scenario, byzantine: { bank, strategy: 'forge-stop' } };
}

/**
 * Makes half of the scenarios `private`, which is the default profile. The regression tests pin
 * seeds as they are before this step.
 * @param isGuarded whether the first manifest or its successors must be `guarded`
 */
export function withTerms(scenario: NodeScenario, isGuarded = false): NodeScenario {
  const { seed, byzantine } = scenario;
  const random = new Random(seed).fork('terms');
  const isPrivate = random.pick([true, false]) && !isGuarded;
  const [profile, nextProfile]: Profiles = isPrivate ? ['private'] : drawProfiles(scenario, isGuarded);
  const attacksOprf = byzantine && profile === 'private' && random.chance(0.4);
  return {
    ...scenario,
    profile,
    nextProfile,
    byzantine: attacksOprf ? { ...byzantine, strategy: random.pick(OPRF_STRATEGIES) } : byzantine,
  };
}

type Profiles = readonly [first: Profile, next?: Profile];

/** Draws the profiles of a scenario that does not begin under `private`. */
function drawProfiles({ seed, changes }: NodeScenario, isGuarded: boolean): Profiles {
  const choices: Profiles[] = [['shared'], ['guarded']];
  if (changes.length > 0) choices.push(['shared', 'guarded'], ['shared', 'private'], ['guarded', 'private']);
  return new Random(seed)
    .fork('profiles')
    .pick(choices.filter((each) => !isGuarded || each.includes('guarded')));
}

/**
 * Adds a torn append to some scenarios. Other power failures seldom tear a log: they must fall between an append and its
 * sync, and even then the disk keeps all or none of the record three times in four.
 */
export function withTornAppend(scenario: NodeScenario): NodeScenario {
  const { seed, banks, faults, healMs } = scenario;
  const random = new Random(seed).fork('torn append');
  if (!random.chance(0.15)) return scenario;
  const fault: Fault = {
    type: 'torn-append',
    bank: random.pick(banks),
    atMs: random.int(healMs - PERIOD_MS),
    forMs: 1 + random.int(PERIOD_MS),
    change: 1 + random.int(6),
    share: random.int(100) / 100,
  };
  return { ...scenario, faults: [...faults, fault] };
}

/**
 * Lets half of the Byzantine banks attack the fetching of results. An honest bank is then down for long enough to
 * need it.
 */
export function withAttackOnResults(scenario: NodeScenario): NodeScenario {
  const { seed, banks, byzantine, faults, healMs } = scenario;
  // Another label, or using the first number, would change the scenarios of the pinned seeds.
  const random = new Random(seed).fork('protocol');
  random.next();
  if (!byzantine || !random.chance(0.5)) return scenario;
  const strategy = random.pick(Object.keys(RESULT_ADVERSARIES) as ResultStrategy[]);
  const victim = random.pick(banks.filter((bank) => bank !== byzantine.bank));
  const absence: Fault = {
    type: 'shutdown',
    bank: victim,
    atMs: random.int(PERIOD_MS),
    forMs: healMs - PERIOD_MS,
  };
  return { ...scenario, byzantine: { ...byzantine, strategy }, faults: [...faults, absence] };
}

/**
 * In most scenarios with a change of manifest, keeps an honest bank down for the two epochs
 * before that change, so that it must fetch a seal. Where f allows it, a Byzantine bank attacks that fetch, unless it
 * already aims at the change or at results.
 */
export function withAbsenceAtChange(scenario: NodeScenario): NodeScenario {
  const { seed, banks, changes, faults, byzantine, mistaken, deadEnd } = scenario;
  const random = new Random(seed).fork('absence at change');
  const [change, ...later] = changes;
  if (!change || !random.chance(0.7)) return scenario;
  const staying = banks.filter((bank) => !change.remove?.includes(bank));
  const losesLog = faults.some(({ type }) => type === 'lost-disk' || type === 'restored-backup');
  const isAimed =
    byzantine && (byzantine.strategy === 'forge-stop' || byzantine.strategy in RESULT_ADVERSARIES);
  const mayAttack = byzantine ? !isAimed : !(losesLog || deadEnd);
  const attacker = byzantine?.bank ?? mistaken ?? random.pick(staying);
  const strategy = random.pick(Object.keys(SEAL_ADVERSARIES) as SealStrategy[]);

  const healMs = 5 * PERIOD_MS;
  const victim = random.pick(staying.filter((bank) => bank !== attacker));
  return {
    ...scenario,
    healMs,
    changes: [
      { ...change, delaysMs: change.delaysMs.map((ms) => 3 * PERIOD_MS + (ms % PERIOD_MS)) },
      ...later,
    ],
    faults: [...faults, { type: 'shutdown', bank: victim, atMs: random.int(PERIOD_MS), forMs: healMs }],
    byzantine: mayAttack ? { bank: attacker, strategy } : byzantine,
  };
}

/**
 * In half of the scenarios without a change of manifest that can have a Byzantine bank, gives that bank a quorum
 * of keys: enough other banks rotate theirs, at once or in two changes. One more bank is down meanwhile, and at
 * first reaches only the thief. The other faults begin on its return. In half of these scenarios, the reconcile
 * function fails at so many banks that nothing is certified.
 */
export function withRetiredKeys(scenario: NodeScenario): NodeScenario {
  const { seed, banks, changes, faults, byzantine, mistaken, deadEnd } = scenario;
  const random = new Random(seed).fork('retired keys');
  const losesLog = faults.some(({ type }) => type === 'lost-disk' || type === 'restored-backup');
  const isPossible = changes.length === 0 && !(byzantine || losesLog || deadEnd);
  if (!isPossible || banks.length > 7 || !random.chance(0.5)) return scenario;

  const thief = mistaken ?? random.pick(banks);
  const [victim, ...others] = random.shuffle(banks.filter((bank) => bank !== thief)) as [string, ...string[]];
  const retired = others.slice(0, quorum(banks.length, maxFaults(banks.length)) - 1);
  const rotations = random.pick([[retired], [retired.slice(0, 1), retired.slice(1)]]);
  const delaysAfter = (periods: number) => banks.map(() => periods * PERIOD_MS + random.int(PERIOD_MS));
  const returnMs = (3 + rotations.length) * PERIOD_MS;
  const leaveMs = random.int(PERIOD_MS);
  const absence: Fault[] = [
    { type: 'shutdown', bank: victim, atMs: leaveMs, forMs: returnMs - leaveMs },
    { type: 'cut', bank: victim, from: others, atMs: returnMs, forMs: 1 + random.int(2 * PERIOD_MS) },
  ];
  const faulty = random.pick([[], others]);
  return {
    ...scenario,
    healMs: returnMs + scenario.healMs,
    changes: rotations.map((rotate, i) => ({ rotate, delaysMs: delaysAfter(i === 0 ? 2 : 0) })),
    faults: [...absence, ...faults.map((fault) => ({ ...fault, atMs: returnMs + fault.atMs }))],
    byzantine: { bank: thief, strategy: 'retired-keys' },
    reconcileFunction: scenario.reconcileFunction ?? { afterMs: 0, faulty, fault: 'throws' },
  };
}

/** Gives every third seed links on which a broadcast of a draft with disputes takes longer than Δ. */
export function withSlowLinks(scenario: NodeScenario): NodeScenario {
  if (scenario.seed % 3 !== 0) return scenario;
  // More banks send longer drafts to more peers. At the lowest rate, their many view changes would make a seed expensive.
  const lowest = scenario.banks.length > 4 ? 16_000 : 8000;
  const rate = new Random(scenario.seed).fork('slow links').pick([lowest, 16_000, 32_000]);
  // A bank's links share its rate. A large consortium gets as much for each peer as seven banks do, because otherwise a link
  // would come close to the 8 kbit/s below which real nodes close it.
  const bytesPerSecond = Math.round(rate * Math.max(1, (scenario.banks.length - 1) / 6));
  return { ...scenario, slowLinks: { bytesPerSecond, extraRows: 20 } };
}

/** Gives two scenarios in five the linear start, and clocks that are close enough for it. Large consortia have it anyway. */
export function withCalmStart(scenario: NodeScenario): NodeScenario {
  const calm = { ...scenario, skewsMs: scenario.skewsMs.map((skew) => skew % (DELTA / 2)) };
  // A recovery of 17 banks would cost as much as many other seeds.
  if (scenario.banks.length > 16) return { ...calm, deadEnd: undefined };
  return new Random(scenario.seed).fork('linear start').chance(0.4)
    ? { ...calm, hasLinearStart: true }
    : scenario;
}

/** Yields the scenario with one fault or feature less. */
export function* smallerNodeScenarios(scenario: NodeScenario): Iterable<NodeScenario> {
  const { faults, changes, skewsMs, deadEnd, week } = scenario;
  if (week) {
    yield { ...scenario, week: undefined };
    for (const smaller of smallerWeeks(week)) yield { ...scenario, week: smaller };
  }
  if (deadEnd) {
    yield { ...scenario, deadEnd: undefined };
    const calm = {
      consenting: [],
      powerCuts: [],
      saboteur: null,
      abandonsAttempt: false,
      restartsNodes: false,
    };
    for (const [name, value] of Object.entries(calm))
      if (JSON.stringify(deadEnd[name as keyof typeof calm]) !== JSON.stringify(value))
        yield { ...scenario, deadEnd: { ...deadEnd, [name]: value } };
  }
  for (const fault of faults) yield { ...scenario, faults: faults.filter((other) => other !== fault) };
  // A dead end names the members that the changes leave.
  if (changes.length > 0 && !deadEnd) yield { ...scenario, changes: changes.slice(0, -1) };
  if (skewsMs.length > 0) yield { ...scenario, skewsMs: [] };
  const plain = {
    badRows: undefined,
    owners: undefined,
    profile: 'shared',
    nextProfile: undefined,
    hasStatistics: false,
    replicates: false,
    source: 'function',
    prunes: false,
    byzantine: null,
    mistaken: null,
    reconcileFunction: undefined,
    slowLinks: undefined,
    hasLinearStart: undefined,
    night: undefined,
    restore: undefined,
  };
  for (const [name, value] of Object.entries(plain))
    if (scenario[name as keyof typeof plain] !== value) yield { ...scenario, [name]: value };
}
