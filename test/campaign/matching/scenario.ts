/** The scenarios of the matching campaign. */
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { MATCHING_ADVERSARIES, type MatchingAdversary } from '../../../src/matching/sim/types.js';
import { Random } from '../../../src/protocol/local/random.js';

/** The parameters of one run. Everything else follows from the seed. */
export interface MatchingScenario {
  readonly seed: number;
  readonly banks: number;
  /** The number of periods. The last one begins after all crashes, outages and losses are over. */
  readonly periods: number;
  /** The strategy of each Byzantine bank. */
  readonly adversaries: readonly MatchingAdversary[];
  /** The number of crashes of honest banks. */
  readonly crashes: number;
  /** The probability that a message is lost for good while the network is unstable. */
  readonly drop: number;
  /**
   * Whether crashes, partitions and instability may last for whole periods. Otherwise they are so short that honest
   * pairs must be confirmed in every period, and not only in the last.
   */
  readonly outages: boolean;
  /** Whether the log never takes the statements that one honest bank submits, as under a censoring leader. */
  readonly censored: boolean;
  /** The factor on the log's timeouts and heartbeats. An idle log at its usual pace takes most of a run's time. */
  readonly logSlowdown: number;
}

/** The strategies that attack only their own pairs. Two or three banks tolerate no others. */
const PAIR_ADVERSARIES = ['change-rows', 'flood', 'withhold-signature'] as const;

function drawAdversaries(random: Random, banks: number): MatchingAdversary[] {
  if (banks < 4) return random.chance(0.3) ? [random.pick(PAIR_ADVERSARIES)] : [];
  const shared = random.chance(0.3) ? random.pick(MATCHING_ADVERSARIES) : null;
  const length = random.chance(0.9) ? maxFaults(banks) : 0;
  return Array.from({ length }, () => shared ?? random.pick(MATCHING_ADVERSARIES));
}

/**
 * Draws the scenario of a seed.
 * @param given the parameters to use instead of drawing them
 */
export function drawMatchingScenario(seed: number, given: Partial<MatchingScenario> = {}): MatchingScenario {
  const random = new Random(seed).fork('matching');
  const banks = given.banks ?? random.pick([2, 2, 3, 4, 4, 4, 4, 4, 5, 7]);
  const adversaries = given.adversaries ?? drawAdversaries(random, banks);
  return {
    seed,
    banks,
    periods: banks > 5 ? 2 : random.pick([2, 3, 3, 4]),
    adversaries,
    crashes: random.pick([0, 1, 2, 4]),
    drop: random.pick([0, 0.1, 0.4]),
    outages: random.chance(0.4),
    censored: random.chance(0.15),
    logSlowdown: banks <= 4 && random.chance(0.08) ? 1 : 15,
    ...given,
  };
}

/** Yields slightly simpler scenarios for shrinking. */
export function* smallerMatchingScenarios(scenario: MatchingScenario): Generator<MatchingScenario> {
  const { periods, adversaries, crashes } = scenario;
  if (periods > 1) yield { ...scenario, periods: periods - 1 };
  for (const i of adversaries.keys()) yield { ...scenario, adversaries: adversaries.toSpliced(i, 1) };
  if (crashes > 0) yield { ...scenario, crashes: crashes - 1 };
  if (scenario.drop > 0) yield { ...scenario, drop: 0 };
  for (const flag of ['outages', 'censored'] as const)
    if (scenario[flag]) yield { ...scenario, [flag]: false };
}
