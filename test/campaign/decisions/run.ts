import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import type { DecisionVoter } from '../../../src/extensions/replication/core/decisions/terms.js';
import {
  DECISION_CHOICES,
  type DecisionChoice,
} from '../../../src/extensions/replication/core/decisions/votes.js';
import {
  DECISION_ADVERSARIES,
  type DecisionAdversary,
} from '../../../src/extensions/replication/sim/decisions/adversaries.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { Random } from '../../../src/virtual/random.js';
import { violationOf } from '../campaign.js';
import { CampaignSimulation } from './simulation.js';
import { simulatedVoters, successorVoters } from './voters.js';

/** The parameters of one simulated decision. */
export interface DecisionScenario {
  readonly seed: number;
  readonly banks: number;
  readonly rounds: number;
  /** The strategy of each Byzantine bank. */
  readonly adversaries: readonly DecisionAdversary[];
  /**
   * The number of attempts under faults and changing opinions. Afterwards the network heals and honest hosts
   * agree.
   */
  readonly attempts: number;
  /**
   * The probabilities that a message is lost, that it is up to two attempts late, and that a step ends in a
   * crash.
   */
  readonly drop: number;
  readonly late: number;
  readonly crash: number;
  /** The probability that the network is partitioned during an attempt. */
  readonly split: number;
  /**
   * The change of manifest after the attempts under faults, if any. As many such attempts follow it. `grow` adds three
   * banks, `replace` removes one and adds one, and `rotate` changes the keys of any number.
   */
  readonly change: 'add' | 'remove' | 'rotate' | 'grow' | 'replace' | null;
  /** Whether the Byzantine banks get the keys that the change retires. */
  readonly theft: boolean;
  /**
   * The strategy of all Byzantine banks in an attack on the change, if there is one. The holders of locks and certificates
   * are then cut off until the network heals, and every host wants the opposite of their choice.
   */
  readonly attack: 'two-faced' | 'silent' | null;
}

/** The result of one run. */
export interface DecisionVerdict {
  readonly violations: readonly string[];
  /** The situations that occurred, from which a campaign measures its coverage. */
  readonly facts: Readonly<Record<string, boolean>>;
}

const ATTEMPT_MS = 1000;
/** The number of banks that join in each kind of change. */
const NEWCOMERS = { add: 1, remove: 0, rotate: 0, grow: 3, replace: 1 };

/**
 * Draws the scenario of a seed.
 * @param given the parameters to use instead of drawing them
 */
export function drawDecisionScenario(seed: number, given: Partial<DecisionScenario> = {}): DecisionScenario {
  const random = new Random(seed).fork('decision');
  const banks = given.banks ?? random.pick(random.chance(0.1) ? [1, 2, 3, 10] : [4, 4, 4, 4, 5, 6, 7]);
  const hoards = random.chance(0.5);
  return {
    seed,
    banks,
    rounds: random.pick([3, 3, 3, 3, 5, 7]),
    adversaries: Array.from({ length: maxFaults(banks) }, () =>
      hoards ? 'hoard' : random.pick(DECISION_ADVERSARIES),
    ),
    attempts: 1 + random.int(5),
    drop: random.pick([0, 0.1, 0.4]),
    late: random.pick([0, 0.1, 0.4]),
    crash: random.pick([0, 0.03, 0.15]),
    split: random.pick([0, 0.5, 1]),
    change: random.pick([
      null,
      null,
      null,
      'add',
      banks > 1 ? 'remove' : null,
      'rotate',
      ...(banks >= 4 ? (['grow', 'replace'] as const) : []),
    ] as const),
    theft: random.chance(0.5),
    attack: random.pick([null, null, 'two-faced', 'silent'] as const),
    ...given,
  };
}

/** Yields slightly simpler scenarios for shrinking. */
export function* smallerDecisionScenarios(scenario: DecisionScenario): Generator<DecisionScenario> {
  const { attempts, adversaries } = scenario;
  if (scenario.change) yield { ...scenario, change: null };
  if (scenario.theft) yield { ...scenario, theft: false };
  if (scenario.attack) yield { ...scenario, attack: null };
  if (attempts > 1) yield { ...scenario, attempts: attempts - 1 };
  for (const i of adversaries.keys()) yield { ...scenario, adversaries: adversaries.toSpliced(i, 1) };
  for (const chance of ['drop', 'late', 'crash', 'split'] as const)
    if (scenario[chance] > 0) yield { ...scenario, [chance]: 0 };
}

/** The voters of one manifest, in an order that begins with the Byzantine ones. */
interface Committee {
  readonly voters: readonly DecisionVoter[];
  readonly places: readonly number[];
  /** The voters of the previous manifest whose keys the Byzantine banks have stolen. */
  readonly stolen?: readonly DecisionVoter[] | undefined;
  readonly adversaries: readonly DecisionAdversary[];
}

/** Draws the committee after a change. Byzantine banks stay so, and a newcomer may be one if f allows it. */
function successorOf(
  before: Committee,
  { change, theft, attack }: DecisionScenario,
  random: Random,
): Committee {
  const [voter] = before.voters;
  const names = before.places.map((place) => voter!.banks[place]!.id);
  const byzantine = names.slice(0, before.adversaries.length);
  const isOverLimit = change === 'remove' && byzantine.length > maxFaults(names.length - 1);
  const leaving =
    change === 'remove' || change === 'replace' ? [random.pick(isOverLimit ? byzantine : names)] : [];
  const rotated = change === 'rotate' ? random.shuffle([...names]).slice(random.int(names.length)) : [];
  const retired = [...leaving, ...rotated];
  const newcomers = Array.from({ length: NEWCOMERS[change!] }, (_, i) => `newcomer-${i}`);
  const members = names
    .toSpliced(byzantine.length, 0, ...newcomers)
    .filter((name) => !leaving.includes(name));
  const ids = random.shuffle([...members]);
  const drawStrategy = (): DecisionAdversary => {
    const strategy = attack ?? random.pick(['two-faced', random.pick(DECISION_ADVERSARIES)] as const);
    // The handover after a replacement can need an inventory from every remaining bank, even a false one.
    return change === 'replace' && strategy === 'silent' ? 'flood' : strategy;
  };
  return {
    voters: successorVoters(voter!, ids, rotated),
    places: members.map((name) => ids.indexOf(name)),
    stolen: theft ? before.voters.filter(({ banks, bank }) => retired.includes(banks[bank]!.id)) : undefined,
    adversaries: [...byzantine, ...newcomers]
      .filter((name) => ids.includes(name))
      .slice(0, maxFaults(ids.length))
      .map(drawStrategy),
  };
}

/** Returns whether stolen keys have left honest banks on different locks, the one case in which they need not decide. */
function isSplitByThief({ options, decisions }: CampaignSimulation): boolean {
  const locks = new Set([...decisions.values()].map(({ result }) => result.lockedOn));
  return (options.stolen?.length ?? 0) > 1 && locks.size > 1;
}

/** Returns the choice of each honest bank's certificate or lock, by the bank's name. */
function heldChoices({ decisions, options }: CampaignSimulation): Map<string, DecisionChoice> {
  const choices = new Map<string, DecisionChoice>();
  for (const [bank, { result }] of decisions) {
    const choice = result.certificate?.[0]?.choice ?? result.lockedOn;
    if (choice) choices.set(options.voters[0]!.banks[bank]!.id, choice);
  }
  return choices;
}

function simulationOf(
  { rounds, attempts, drop, late, crash, split, attack }: DecisionScenario,
  { voters, places, adversaries, stolen }: Committee,
  random: Random,
  previous?: CampaignSimulation,
): CampaignSimulation {
  const banks = voters.length;
  const untilMs = attempts * ATTEMPT_MS;
  const holders = attack && previous ? heldChoices(previous) : null;
  const sideOf = (bank: number): number =>
    holders ? Number(holders.has(voters[0]!.banks[bank]!.id)) : random.int(2);
  // Byzantine banks are in no group, so they reach both sides.
  const partitions = Array.from({ length: attempts }, (_, i) => {
    const groups: number[][] = [[], []];
    for (const bank of places.slice(adversaries.length)) groups[sideOf(bank)]!.push(bank);
    return { fromMs: i * ATTEMPT_MS, untilMs: (i + 1) * ATTEMPT_MS, groups };
  }).filter(() => holders || random.chance(split));
  return new CampaignSimulation({
    voters,
    previous,
    stolen,
    question: { id: 'campaign', subject: '', rounds, timeoutMs: 0.8 * ATTEMPT_MS },
    byzantine: new Map(adversaries.map((adversary, i) => [places[i]!, adversary])),
    network: {
      ...networkPreset('synchronous', { banks, latencyMs: 20 }),
      duplicate: 0.05,
      partitions,
      unstable: { untilMs, drop, late, lateMs: 2 * ATTEMPT_MS },
    },
    crashes: { chance: crash, untilMs },
    random: random.fork(previous ? 'successor' : 'sitting'),
  });
}

/** Runs a scenario. An exception during the run counts as a violation. */
export function runDecision(scenario: DecisionScenario): DecisionVerdict {
  const random = new Random(scenario.seed);
  const voters = simulatedVoters(scenario.banks);
  const genesis = { voters, places: random.shuffle([...voters.keys()]), adversaries: scenario.adversaries };
  const first = simulationOf(scenario, genesis, random);
  let simulation = first;
  const sides = random.shuffle(['approve', 'reject'] as const);
  let attempt = 1;
  let hidden = false;
  let isHiddenAtChange = false;
  let opposite: DecisionChoice | undefined;
  const voteUnderFaults = (): void => {
    const { checker, world, decisions } = simulation;
    const honest = [...decisions.keys()];
    for (const end = attempt + scenario.attempts; attempt < end && !simulation.isFinal; attempt++) {
      const now = attempt;
      // Usually just enough honest banks agree that the Byzantine ones decide whether there is a quorum.
      const many = checker.terms.threshold - checker.byzantine.size + random.pick([0, 0, 0, 0, 1, -1]);
      for (const [i, bank] of random.shuffle(honest).entries()) {
        const opinion = i < many ? sides[now % 2]! : random.pick([sides[(now + 1) % 2]!, 'abstain'] as const);
        world.after(random.int(50), () => simulation.vote(bank, now, opposite ?? opinion));
        // A host that was down tries again, possibly with another opinion.
        world.after(600, () => simulation.vote(bank, now, random.pick(DECISION_CHOICES)));
      }
      simulation.wait(ATTEMPT_MS);
      hidden ||= checker.isHidden;
    }
  };
  try {
    voteUnderFaults();
    // Nothing flows back to an earlier manifest, so this order also covers banks that switch at different times.
    if (scenario.change) {
      isHiddenAtChange = first.checker.isHidden;
      const [held] = heldChoices(first).values();
      if (scenario.attack && held) opposite = held === 'approve' ? 'reject' : 'approve';
      simulation = simulationOf(scenario, successorOf(genesis, scenario, random), random, first);
      voteUnderFaults();
    }
    simulation.wait((scenario.attempts + 3) * ATTEMPT_MS);
    // One attempt spreads the locks, one decides, and each withheld lock can spoil one more.
    const opinion = opposite ?? sides[attempt % 2]!;
    for (const last = attempt + scenario.attempts + 1; attempt <= last && !simulation.isFinal; attempt++) {
      for (const bank of simulation.decisions.keys()) simulation.vote(bank, attempt, opinion);
      simulation.wait(ATTEMPT_MS);
    }
    if (!simulation.isFinal && !isSplitByThief(simulation))
      simulation.checker.violations.add(
        'termination: honest banks of one opinion do not all get a certificate',
      );
  } catch (error) {
    simulation.checker.violations.add(violationOf(error));
  }
  const { checker, decisions } = simulation;
  return {
    violations: [...new Set([...first.checker.violations, ...checker.violations])],
    facts: {
      'a second attempt': attempt > 2,
      'a crash and restart': [...simulation.hosts.values()].some((host) => host.crashes > 0),
      'a torn log': [...simulation.hosts.values()].some((host) => host.tornWrites > 0),
      'a vote bound by a lock': checker.overruled,
      'a certificate that only Byzantine banks had': hidden,
      'a change of manifest while only Byzantine banks had the certificate': isHiddenAtChange,
      'a changed vote proven': [...decisions.values()].some(({ result }) => result.proofs.length > 0),
    },
  };
}
