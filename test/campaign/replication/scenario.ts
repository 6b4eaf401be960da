import type { Authenticator } from '../../../src/extensions/replication/core/engine/authenticator.js';
import type { Checkpoint, EngineFactory } from '../../../src/extensions/replication/core/engine/engine.js';
import type {
  ReplicaAdversaryContext,
  ReplicaCluster,
} from '../../../src/extensions/replication/sim/log/adversary.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import type { Instability, NetworkModel, Partition } from '../../../src/virtual/network.js';
import type { CrashPoint } from '../../../src/virtual/process.js';
import { Random } from '../../../src/virtual/random.js';
import { drawInstability } from '../instability.js';
import type { CampaignBehavior } from './campaign-attacker.js';
import type { CheckedEngine } from './vote-checker.js';

/** The loss of an honest replica's store, with its state and its write-ahead log. */
export interface StoreLoss {
  readonly replica: number;
  /** The time of the backup from which the replica restarts, or null if it restarts on an empty disk. */
  readonly backupAtMs: number | null;
  readonly atMs: number;
  readonly downMs: number;
  /** Whether the replica is restarted with `log: 'lost'`. */
  readonly declared: boolean;
}

/** The parameters of one simulated run of replication. */
export interface ReplicationScenario extends ReplicaCluster {
  readonly seed: number;
  /** The number of submissions per client. */
  readonly submissions: number;
  readonly latencyMs: number;
  readonly loss: number;
  readonly duplicate: number;
  readonly reorder: number;
  readonly partitions: readonly Partition[];
  readonly unstable: Instability | null;
  readonly crashes: readonly CrashPoint[];
  readonly storeLoss?: StoreLoss | undefined;
  /** Whether the replicas start without being told that they are new. */
  readonly asksPeers?: boolean;

  /** The time from which no replica crashes and the network is synchronous. */
  readonly healsAtMs: number;
  /** The milliseconds that a store takes for a task. */
  readonly taskMs: number;
  /** The number of operations between checkpoints. */
  readonly interval: number;
  /** The bytes of entries that an engine keeps before its last checkpoint. */
  readonly kept: number;
  /** The approximate bytes of entries in one message. A small value splits a log into many messages. */
  readonly message: number;
  /** The most messages with entries that an engine may have in flight to one replica. */
  readonly window: number;
  /** A factor on the engine's timeouts. Smaller values cause more leader changes. */
  readonly pace: number;
}

/** The context of an adversary in a campaign, which knows the whole scenario. */
export interface CampaignContext extends ReplicaAdversaryContext {
  readonly scenario: ReplicationScenario;
  /** Returns the simulated time in milliseconds. */
  now(): number;
}
export type CampaignAdversary = (context: CampaignContext) => CampaignBehavior;

/** An engine as campaigns run it. To add one, list it in `ENGINES`. */
export interface CampaignEngine extends CheckedEngine {
  /** Configures the engine of one replica. The authenticator signs for that replica alone. */
  create(scenario: ReplicationScenario, replica: number, authenticator: Authenticator): EngineFactory;
  /** Verifies the proof of a stable checkpoint, if the engine signs them. */
  isProven?(checkpoint: Checkpoint, cluster: ReplicaCluster, keys: Authenticator): boolean;
  /** The first view in which the engine orders entries. A later one counts as a view change. Default: 0. */
  readonly firstView?: number;
  /** The adversaries that are specific to this engine, by name. The generic ones apply to every engine. */
  readonly adversaries?: Readonly<Record<string, CampaignAdversary>>;
}

const SECOND = 1000;

/**
 * Draws the scenario of a seed. Its times are on the scale of elections and client retries: seconds.
 * @param fixed the parameters to use instead of drawing them
 */
export function drawReplicationScenario(
  seed: number,
  fixed: Partial<ReplicationScenario> = {},
): ReplicationScenario {
  const random = new Random(seed).fork('replication');
  const drawn = random.pick([1, 2, 3, 3, 3, 3, 4, 5, 5, 7]);
  const replicas = fixed.replicas ?? drawn;
  const clients = 1 + random.int(Math.min(3, replicas));
  const calm = random.chance(0.1);
  const pace = random.pick([1, 0.3, 0.1, 0.1]);
  const faultyMs = Math.floor(random.int(60) * SECOND * Math.max(pace, 0.3));
  const healsAtMs = fixed.healsAtMs ?? (calm ? 0 : faultyMs);
  return {
    seed,
    replicas,
    clients,
    submissions: random.pick([5, 10, 25]),
    latencyMs: random.pick([5, 50, 200]),
    loss: calm ? 0 : random.pick([0, 0, 0.05, 0.3]),
    duplicate: random.pick([0, 0.1, 0.5]),
    reorder: random.pick([0, 0.1, 0.5]),
    partitions: calm ? [] : drawPartitions(replicas, healsAtMs, pace, random.fork('partitions')),
    unstable: calm ? null : drawInstability(healsAtMs, 100, random.fork('unstable')),
    crashes: calm ? [] : drawReplicaCrashes(replicas, random.fork('crashes')),
    byzantine: [],
    healsAtMs,
    taskMs: random.pick([0, 0, 1, 50]),
    interval: random.pick([3, 10, 10, 100]),
    kept: random.pick([0, 0, 500, 1 << 20]),
    message: random.pick([1, 500, 1 << 20]),
    window: random.pick([1, 3, 256]),
    pace,
    ...fixed,
  };
}

/**
 * Draws partitions that change about as often as leaders are elected, so that a leader is cut off with
 * entries that others lack and is replaced before it returns. A replica in no group reaches everybody.
 */
function drawPartitions(replicas: number, healsAtMs: number, pace: number, random: Random): Partition[] {
  const partitions: Partition[] = [];
  const share = random.pick([0, 0.5, 0.9]);
  for (let fromMs = 0; fromMs < healsAtMs;) {
    const untilMs = Math.min(
      healsAtMs,
      fromMs + 100 + random.int(Math.floor(random.pick([4, 15]) * SECOND * pace)),
    );
    const groups: number[][] = [[], []];
    for (let replica = 0; replica < replicas; replica++)
      if (random.chance(0.9)) random.pick(groups).push(replica);
    if (random.chance(share)) partitions.push({ fromMs, untilMs, groups });
    fromMs = untilMs;
  }
  return partitions;
}

/**
 * Draws crashes. Any replicas may crash, even all at once, but only one particular replica may lose its
 * state.
 */
function drawReplicaCrashes(replicas: number, random: Random): CrashPoint[] {
  const count = random.pick([0, 1, 3, 8, 16]);
  const forgetful = random.int(replicas);
  return Array.from({ length: count }, () => {
    const bank = random.int(replicas);
    return {
      bank,
      step: 1 + random.int(random.pick([10, 60, 300])),
      during: random.pick(['persist', 'send'] as const),
      share: random.next(),
      downMs: random.int(random.pick([0.1, 1, 5, 20]) * SECOND),
      ...(bank === forgetful && replicas > 1 && random.chance(0.3) && { disk: 'lost' as const }),
    };
  });
}

/** Returns the network of a scenario. */
export function replicationNetworkOf(scenario: ReplicationScenario): NetworkModel {
  const { replicas, latencyMs, loss, duplicate, reorder, partitions, unstable } = scenario;
  const calm = networkPreset('synchronous', { banks: replicas, latencyMs });
  const reorderMs = reorder > 0 ? latencyMs : 0;
  return { ...calm, loss, duplicate, reorder, reorderMs, partitions, ...(unstable && { unstable }) };
}

/**
 * Yields slightly simpler scenarios for shrinking: fewer adversaries, crashes, partitions, network faults,
 * clients or submissions.
 */
export function* smallerReplicationScenarios(scenario: ReplicationScenario): Generator<ReplicationScenario> {
  const { crashes, partitions, submissions, clients, byzantine } = scenario;
  for (const [i, { replica, adversaries }] of byzantine.entries()) {
    yield { ...scenario, byzantine: byzantine.toSpliced(i, 1) };
    for (const j of adversaries.keys())
      yield {
        ...scenario,
        byzantine: byzantine.with(i, { replica, adversaries: adversaries.toSpliced(j, 1) }),
      };
  }
  if (scenario.storeLoss) yield { ...scenario, storeLoss: undefined };
  if (crashes.length > 1) yield { ...scenario, crashes: [] };
  if (partitions.length > 1) yield { ...scenario, partitions: [] };
  for (const i of crashes.keys()) yield { ...scenario, crashes: crashes.toSpliced(i, 1) };
  for (const i of partitions.keys()) yield { ...scenario, partitions: partitions.toSpliced(i, 1) };
  if (scenario.unstable) yield { ...scenario, unstable: null };
  for (const chance of ['loss', 'duplicate', 'reorder', 'taskMs'] as const)
    if (scenario[chance] > 0) yield { ...scenario, [chance]: 0 };
  if (clients > 1) yield { ...scenario, clients: clients - 1 };
  if (submissions > 1) yield { ...scenario, submissions: Math.floor(submissions / 2) };
}
