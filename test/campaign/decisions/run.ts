import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { Random } from '../../../src/protocol/local/random.js';
import type { DecisionVoter } from '../../../src/replication/core/decisions/terms.js';
import { DECISION_CHOICES } from '../../../src/replication/core/decisions/votes.js';
import {
  DECISION_ADVERSARIES,
  type DecisionAdversary,
} from '../../../src/replication/sim/decisions/adversaries.js';
import { DecisionSimulation } from '../../../src/replication/sim/decisions/simulation.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { violationOf } from '../campaign.js';
import { simulatedAuthenticators } from '../replication/authenticators.js';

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
}

/** The result of one run. */
export interface DecisionVerdict {
  readonly violations: readonly string[];
  /** The situations that occurred, from which a campaign measures its coverage. */
  readonly facts: Readonly<Record<string, boolean>>;
}

const ATTEMPT_MS = 1000;

/** Returns voters with fast simulated signatures, which prove nothing outside a simulation. */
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
    ...given,
  };
}

/** Yields slightly simpler scenarios for shrinking. */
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
  // Byzantine banks are in no group, so they reach both sides.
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

/** Runs a scenario. An exception during the run counts as a violation. */
export function runDecision(scenario: DecisionScenario): DecisionVerdict {
  const random = new Random(scenario.seed);
  const simulation = simulationOf(scenario, random);
  const { checker, world, decisions } = simulation;
  const honest = [...decisions.keys()];
  const sides = random.shuffle(['approve', 'reject'] as const);
  let attempt = 1;
  let hidden = false;
  try {
    for (; attempt <= scenario.attempts && !simulation.isFinal; attempt++) {
      const now = attempt;
      // Usually just enough honest banks agree that the Byzantine ones decide whether there is a quorum.
      const many = checker.terms.threshold - checker.byzantine.size + random.pick([0, 0, 0, 0, 1, -1]);
      for (const [i, bank] of random.shuffle(honest).entries()) {
        const opinion = i < many ? sides[now % 2]! : random.pick([sides[(now + 1) % 2]!, 'abstain'] as const);
        world.after(random.int(50), () => simulation.vote(bank, now, opinion));
        // A host that was down tries again, possibly with another opinion.
        world.after(600, () => simulation.vote(bank, now, random.pick(DECISION_CHOICES)));
      }
      simulation.wait(ATTEMPT_MS);
      hidden ||= checker.isHidden;
    }
    simulation.wait((scenario.attempts + 3) * ATTEMPT_MS);
    // One attempt spreads the locks, one decides, and each withheld lock can spoil one more.
    const opinion = sides[attempt % 2]!;
    for (const last = attempt + scenario.attempts + 1; attempt <= last && !simulation.isFinal; attempt++) {
      for (const bank of honest) simulation.vote(bank, attempt, opinion);
      simulation.wait(ATTEMPT_MS);
    }
    if (!simulation.isFinal)
      checker.violations.add('termination: honest banks of one opinion do not all get a certificate');
  } catch (error) {
    checker.violations.add(violationOf(error));
  }
  return {
    violations: [...checker.violations],
    facts: {
      'a second attempt': attempt > 2,
      'a crash and restart': [...simulation.hosts.values()].some((host) => host.crashes > 0),
      'a torn log': [...simulation.hosts.values()].some((host) => host.tornWrites > 0),
      'a vote bound by a lock': checker.overruled,
      'a certificate that only Byzantine banks had': hidden,
      'a changed vote proven': [...decisions.values()].some(({ result }) => result.proofs.length > 0),
    },
  };
}
