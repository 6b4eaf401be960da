/** The scenarios of the matching campaign. */

import { Random } from '../../../src/protocol/local/random.js';
import { MATCHING_ADVERSARIES, type MatchingAdversary } from './adversaries.js';

/** The parameters of one run. Everything else follows from the seed. */
export interface MatchingScenario {
  readonly seed: number;
  readonly banks: number;
  /** The number of days. One more follows after all crashes, outages and losses are over. */
  readonly days: number;
  /** The strategy of each Byzantine bank. */
  readonly adversaries: readonly MatchingAdversary[];
  /** The number of crashes of honest banks. */
  readonly crashes: number;
  /** The probability that a message is lost for good while the network is unstable. */
  readonly drop: number;
  /** Whether crashes, partitions and instability may last for many days. */
  readonly outages: boolean;
}

/** Any number of banks but one may be Byzantine. */
const drawAdversaries = (random: Random, banks: number): MatchingAdversary[] =>
  Array.from({ length: random.pick([0, 1, 1, banks - 2]) }, () => random.pick(MATCHING_ADVERSARIES));

/**
 * Draws the scenario of a seed.
 * @param given the parameters to use instead of drawing them
 */
export function drawMatchingScenario(seed: number, given: Partial<MatchingScenario> = {}): MatchingScenario {
  const random = new Random(seed).fork('matching');
  const banks = given.banks ?? random.pick([2, 2, 2, 3, 3, 3, 3, 4, 4, 7]);
  const adversaries = given.adversaries ?? drawAdversaries(random, banks);
  return {
    seed,
    banks,
    days: banks > 5 ? 4 : 30,
    adversaries,
    crashes: random.pick([0, 2, 8, 20]),
    drop: random.pick([0, 0.1, 0.4]),
    outages: random.chance(0.4),
    ...given,
  };
}

/** Yields slightly simpler scenarios for shrinking. */
export function* smallerMatchingScenarios(scenario: MatchingScenario): Generator<MatchingScenario> {
  const { days, adversaries, crashes } = scenario;
  if (days > 1) yield { ...scenario, days: days - 1 };
  for (const i of adversaries.keys()) yield { ...scenario, adversaries: adversaries.toSpliced(i, 1) };
  if (crashes > 0) yield { ...scenario, crashes: crashes - 1 };
  if (scenario.drop > 0) yield { ...scenario, drop: 0 };
  if (scenario.outages) yield { ...scenario, outages: false };
}
