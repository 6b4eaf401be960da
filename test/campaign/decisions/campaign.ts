import { maxFaults } from '../../../src/protocol/config/quorum.js';
import { Random } from '../../../src/protocol/local/random.js';
import type { DecisionVoter } from '../../../src/replication/decisions/terms.js';
import { DECISION_CHOICES } from '../../../src/replication/decisions/votes.js';
import { DECISION_ADVERSARIES, type DecisionAdversary } from '../../../src/sim/decisions/adversaries.js';
import { DecisionSimulation } from '../../../src/sim/decisions/simulation.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { simulatedAuthenticators } from '../replication/authenticators.js';

/** A run of a decision, as data. */
export interface DecisionScenario {
  readonly seed: number;
  readonly banks: number;
  readonly rounds: number;
  /** One for each liar. */
  readonly adversaries: readonly DecisionAdversary[];
  /** Attempts under faults, in which opinions swing. Then all heals, and honest hosts are of one opinion. */
  readonly attempts: number;
  /** Chances: that a message is lost for good, that it is late by up to two attempts, that a step ends in a crash. */
  readonly drop: number;
  readonly late: number;
  readonly crash: number;
  /** Chance that the network is split during an attempt. */
  readonly split: number;
}

/** What came of a run. */
export interface DecisionVerdict {
  readonly violations: readonly string[];
  /** What happened in it, by which a campaign tells whether it shows anything. */
  readonly facts: Readonly<Record<string, boolean>>;
}

const ATTEMPT_MS = 1000;

/** Seats with the simulator's fast signatures, which prove nothing outside of it. */
export function simulatedVoters(size: number, faults = maxFaults(size)): DecisionVoter[] {
  return simulatedAuthenticators(size).map(({ sign, verify }, bank) => ({
    consortiumId: new Uint8Array(32),
    size,
    faults,
    bank,
    sign,
    verify,
  }));
}

/**
 * The scenario of a seed.
 * @param given what is not drawn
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
    ...given,
  };
}

/** Scenarios that are a little simpler. */
export function* smallerDecisionScenarios(scenario: DecisionScenario): Generator<DecisionScenario> {
  const { attempts, adversaries } = scenario;
  if (attempts > 1) yield { ...scenario, attempts: attempts - 1 };
  for (const i of adversaries.keys()) yield { ...scenario, adversaries: adversaries.toSpliced(i, 1) };
  for (const chance of ['drop', 'late', 'crash', 'split'] as const)
    if (scenario[chance] > 0) yield { ...scenario, [chance]: 0 };
}

function simulationOf(
  { banks, rounds, adversaries, attempts, drop, late, crash, split }: DecisionScenario,
  random: Random,
): DecisionSimulation {
  const voters = simulatedVoters(banks);
  const places = random.shuffle([...voters.keys()]);
  const untilMs = attempts * ATTEMPT_MS;
  // Liars are in no group: they reach both sides.
  const partitions = Array.from({ length: attempts }, (_, i) => {
    const groups: number[][] = [[], []];
    for (const bank of places.slice(adversaries.length)) random.pick(groups).push(bank);
    return { fromMs: i * ATTEMPT_MS, untilMs: (i + 1) * ATTEMPT_MS, groups };
  }).filter(() => random.chance(split));
  return new DecisionSimulation({
    voters,
    question: { id: 'campaign', subject: '', rounds, timeoutMs: 0.8 * ATTEMPT_MS },
    byzantine: new Map(adversaries.map((adversary, i) => [places[i]!, adversary])),
    network: {
      ...networkPreset('synchronous', { banks, latencyMs: 20 }),
      duplicate: 0.05,
      partitions,
      unstable: { untilMs, drop, late, lateMs: 2 * ATTEMPT_MS },
    },
    crashes: { chance: crash, untilMs },
    random: random.fork('sitting'),
  });
}

/** Runs a scenario. What is thrown inside is a violation, too. */
export function runDecision(scenario: DecisionScenario): DecisionVerdict {
  const random = new Random(scenario.seed);
  const simulation = simulationOf(scenario, random);
  const { checker, world, decisions } = simulation;
  const honest = [...decisions.keys()];
  const sides = random.shuffle(['approve', 'reject'] as const);
  let [attempt, hidden] = [1, false];
  try {
    for (; attempt <= scenario.attempts && !simulation.isFinal; attempt++) {
      const now = attempt;
      // Mostly just so many are of one opinion that it is up to the liars.
      const many = checker.terms.threshold - checker.byzantine.size + random.pick([0, 0, 0, 0, 1, -1]);
      for (const [i, bank] of random.shuffle(honest).entries()) {
        const opinion = i < many ? sides[now % 2]! : random.pick([sides[(now + 1) % 2]!, 'abstain'] as const);
        world.after(random.int(50), () => simulation.vote(bank, now, opinion));
        // A host that was down asks again, and may have changed its mind.
        world.after(600, () => simulation.vote(bank, now, random.pick(DECISION_CHOICES)));
      }
      simulation.wait(ATTEMPT_MS);
      hidden ||= checker.isHidden;
    }
    simulation.wait((scenario.attempts + 3) * ATTEMPT_MS);
    // One attempt spreads the locks, one decides, and each lock that liars kept back can spoil one.
    const opinion = sides[attempt % 2]!;
    for (const last = attempt + scenario.attempts + 1; attempt <= last && !simulation.isFinal; attempt++) {
      for (const bank of honest) simulation.vote(bank, attempt, opinion);
      simulation.wait(ATTEMPT_MS);
    }
    if (!simulation.isFinal)
      checker.violations.add('termination: honest banks of one opinion do not all get a certificate');
  } catch (error) {
    checker.violations.add(`error: ${String(error)}`);
  }
  return {
    violations: [...checker.violations],
    facts: {
      'a second attempt': attempt > 2,
      'a crash and restart': [...simulation.hosts.values()].some((host) => host.crashes > 0),
      'a torn log': [...simulation.hosts.values()].some((host) => host.tornWrites > 0),
      'a vote bound by a lock': checker.overruled,
      'a certificate that only byzantine had': hidden,
      'a changed vote proven': [...decisions.values()].some(({ result }) => result.proofs.length > 0),
    },
  };
}
