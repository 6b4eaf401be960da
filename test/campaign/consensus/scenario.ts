import type { VoteRoute } from '../../../src/protocol/config/parameters.js';
import { maxFaults } from '../../../src/protocol/config/quorum.js';
import { Random } from '../../../src/protocol/local/random.js';
import type { CrashPoint } from '../../../src/sim/hosts/host.js';
import type { Instability, NetworkModel, Partition } from '../../../src/sim/network/network.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { drawPartitions } from '../epochs/draw-scenario.js';
import { drawCrashes } from '../epochs/recovery.js';
import { drawInstability } from '../instability.js';
import { farNetwork } from '../worst-case-networks.js';

/** What a bank of the engine campaign that is not honest does. */
export const CONSENSUS_STRATEGIES = ['silent', 'twins', 'amnesia', 'liar', 'lying-twins'] as const;
/**
 * `silent` says nothing; `twins` are two instances with one key, each of which follows the protocol with other banks,
 * drawn anew in every view (Bano et al., Twins, OPODIS 2021); `amnesia` forgets its log again and again; a `liar` says
 * different things to different banks, and all liars act as one; `lying-twins` do both.
 */
export type ConsensusStrategy = (typeof CONSENSUS_STRATEGIES)[number];

/** A run of agreement alone, as data. */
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
  const liars = random.chance(0.8) ? faults : random.int(faults + 1);
  const places = random.shuffle([...Array(banks).keys()]);
  const byzantine = places
    .slice(0, liars)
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
    crashes: calm ? [] : drawCrashes(places.slice(liars), delta, random.fork('crashes')),
    healsAtMs,
    ...(random.fork('votes').chance(0.3) && { votes: 'leader' as const }),
    ...(random.fork('links').chance(0.6) && { farLinks: true }),
  };
}

/** The network of a scenario. Δ is what it keeps once it has healed. */
export function engineNetworkOf({
  seed,
  banks,
  latencyMs,
  farLinks,
  loss,
  duplicate,
  reorder,
  partitions,
  unstable,
}: ConsensusScenario): NetworkModel {
  const near = networkPreset('synchronous', { banks, latencyMs });
  const calm = farLinks ? farNetwork(near, banks, new Random(seed).fork('links')) : near;
  const reorderMs = reorder > 0 ? latencyMs : 0;
  const changes = { loss, duplicate, reorder, reorderMs, partitions, ...(unstable && { unstable }) };
  return { ...calm, ...changes, deltaMs: calm.deltaMs + reorderMs + (loss > 0 ? 3 * calm.retransmitMs : 0) };
}
