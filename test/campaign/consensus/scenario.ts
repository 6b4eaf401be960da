import type { VoteRoute } from '../../../src/consortium/consensus/committee.js';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import type { Instability, Partition } from '../../../src/virtual/network.js';
import type { CrashPoint } from '../../../src/virtual/process.js';
import { Random } from '../../../src/virtual/random.js';
import { drawPartitions } from '../epochs/draw-scenario.js';
import { drawCrashes } from '../epochs/recovery.js';
import { drawInstability } from '../instability.js';

/** The Byzantine strategies of the consensus campaign. */
export const CONSENSUS_STRATEGIES = [
  'silent',
  'twins',
  'amnesia',
  'equivocate',
  'equivocating-twins',
] as const;
/**
 * A `silent` bank sends nothing. `twins` are two instances with one key, each of which follows the protocol
 * with a different set of banks, drawn anew in every view (Bano et al., Twins, OPODIS 2021). `amnesia`
 * forgets its log repeatedly. `equivocate` sends different messages to different banks, in collusion with the
 * other Byzantine banks. `equivocating-twins` do both.
 */
export type ConsensusStrategy = (typeof CONSENSUS_STRATEGIES)[number];

/** A run of consensus alone, as data. */
export interface ConsensusScenario {
  readonly seed: number;
  readonly banks: number;
  readonly faults: number;
  readonly latencyMs: number;
  /** Whether each link has a delay of its own, up to just below Δ. */
  readonly farLinks?: boolean;
  /** The route of votes; when left out, it follows from the number of banks. */
  readonly votes?: VoteRoute;
  readonly loss: number;
  readonly duplicate: number;
  readonly reorder: number;
  readonly partitions: readonly Partition[];
  readonly unstable: Instability | null;
  readonly byzantine: readonly { readonly bank: number; readonly strategy: ConsensusStrategy }[];
  readonly crashes: readonly CrashPoint[];
  readonly healsAtMs: number;
}

const SIZES = [4, 4, 4, 4, 5, 6, 7, 7, 10];

/** The scenario of a seed. */
export function drawConsensusScenario(seed: number): ConsensusScenario {
  const random = new Random(seed).fork('engine');
  const banks = random.pick(SIZES);
  const faults = maxFaults(banks);
  const byzantineCount = random.chance(0.8) ? faults : random.int(faults + 1);
  const places = random.shuffle([...Array(banks).keys()]);
  const byzantine = places
    .slice(0, byzantineCount)
    .sort((a, b) => a - b)
    .map((bank) => ({ bank, strategy: random.pick(CONSENSUS_STRATEGIES) }));
  const latencyMs = 10;
  const delta = 2 * latencyMs + 1;
  const calm = random.chance(0.1);
  const healsAtMs = calm ? 0 : delta * (10 + random.int(150));
  return {
    seed,
    banks,
    faults,
    latencyMs,
    loss: calm ? 0 : random.pick([0, 0, 0.05, 0.3]),
    duplicate: random.pick([0, 0.1, 0.5]),
    reorder: random.pick([0, 0.1, 0.5]),
    partitions: calm ? [] : drawPartitions(banks, healsAtMs, random.fork('partitions')),
    unstable: calm ? null : drawInstability(healsAtMs, delta, random.fork('unstable')),
    byzantine,
    crashes: calm ? [] : drawCrashes(places.slice(byzantineCount), delta, random.fork('crashes')),
    healsAtMs,
    ...(random.fork('votes').chance(0.3) && { votes: 'leader' as const }),
    ...(random.fork('links').chance(0.6) && { farLinks: true }),
  };
}
