import type { Suite } from '../../../../consortium/signing/suite.js';
import { networkPreset } from '../../../../sim/network/presets.js';
import type { Consortium } from '../../../../virtual/consortium.js';
import type { Partition } from '../../../../virtual/network.js';
import { Random } from '../../../../virtual/random.js';
import type { TraceEvent } from '../../../../virtual/trace.js';
import { trafficBetween, type Volume } from '../../../../virtual/traffic.js';
import { type SimNode, World } from '../../../../virtual/world.js';
import { decodePeerFrame } from '../../core/log/messages.js';
import { CHECKPOINT_ENTRIES } from '../../core/operations/executor.js';
import { type EngineName, type ReplicaSetup, replicaSetup } from '../../core/setup.js';
import type { OperationsRow } from '../../report/comparison/model.js';
import { ByzantineReplica } from '../log/byzantine-replica.js';
import { ReplicationChecker } from '../log/checker.js';
import { EngineChecker } from '../log/engine-checker.js';
import { ReplicaNode, type ReplicaNodeOptions } from '../log/replica-node.js';
import { FAULTS } from './faults.js';
import { CLIENTS, Load, type Workload } from './workload.js';

/** The exact latency of every link, so that a duration is a count of message delays. */
export const LATENCY_MS = 50;
/** Each bank's uplink: 100 Mbit/s. */
export const UPLINK_BYTES_PER_MS = 12_500;
/**
 * The time at which the workload starts. A leader exists by then, and the cost of electing it is not counted.
 */
export const BEGIN_MS = 15_000;
/** A trial is abandoned when no client has had a result for this long. */
const GIVE_UP_MS = 120_000;
/** The time after the last result for the remaining replicas to execute and for the last checkpoint. */
const TAIL_MS = 8 * LATENCY_MS;
const MAX_EVENTS = Number.MAX_SAFE_INTEGER;

/** Callbacks that observe a trial. */
interface TrialObserver {
  readonly onTrace: (event: TraceEvent) => void;
  /** Called when an honest replica commits an entry, during the most recently traced event. */
  readonly onCommit: (replica: number, index: number, payload: Uint8Array) => void;
}

/** An invariant checker that also counts the ordered entries and their bytes. */
class MeasuringChecker extends ReplicationChecker {
  entries = 0;
  bytes = 0;

  constructor(private readonly observer?: TrialObserver) {
    super();
  }

  override committed(replica: number, index: number, payload: Uint8Array): void {
    if (index > this.last && payload.length > 0) {
      this.entries++;
      this.bytes += payload.length;
    }
    this.observer?.onCommit(replica, index, payload);
    super.committed(replica, index, payload);
  }
}

/**
 * Runs a workload on a consortium's replicas with one engine and its default settings. Each trial starts from
 * scratch.
 */
export class EngineTrials {
  readonly #setups: readonly ReplicaSetup[];
  /** The engine's status when the workload starts, which is the same in every trial. */
  readonly #initial: { readonly leader: number; readonly view: number; readonly maxByzantine: number };

  constructor(
    private readonly name: EngineName,
    { manifest, secrets }: Consortium,
    suite: Suite,
    private readonly workload: Workload,
  ) {
    this.#setups = secrets.map((own, index) => replicaSetup(name, { manifest, suite, index, secrets: own }));
    const nodes = this.#setups.map(({ index }) => this.#node(index, {}));
    startWorld(nodes, []);
    const { status, maxByzantine } = nodes[0]!.replica;
    this.#initial = { leader: status.leader ?? 0, view: status.view, maxByzantine };
  }

  /** The leader when the workload starts. */
  get leader(): number {
    return this.#initial.leader;
  }

  /**
   * Runs the workload under one of {@link FAULTS}. The first batch is sent alone to measure latency, and the
   * rest once it is answered.
   */
  run(fault: string, observer?: TrialObserver): Omit<OperationsRow, 'textbook'> {
    const { down, cutOffMs, adversary } = FAULTS[fault]!;
    const { leader, view, maxByzantine } = this.#initial;
    const replicas = this.#setups.length;
    const followers = [...this.#setups.keys()].filter((index) => index !== leader);
    const checker = new MeasuringChecker(observer);
    const byzantine = adversary ? [{ replica: leader, adversaries: [fault] }] : [];
    const scenario = { replicas, clients: CLIENTS, byzantine };
    const { engine, authenticator } = this.#setups[leader]!;
    const engineChecker = new EngineChecker(scenario, authenticator, checker.violations);
    const honest = new Map(
      (adversary ? followers : [leader, ...followers]).map((i) => [
        i,
        this.#node(i, { checker, engineChecker }),
      ]),
    );
    const context = {
      scenario,
      index: leader,
      keys: new Map([[leader, authenticator]]),
      random: new Random(1),
    };
    const byzantineLeader =
      adversary &&
      new ByzantineReplica({
        behavior: adversary(context),
        engine,
        core: (misled) => this.#node(leader, { engine: misled }),
      });
    const clients = followers
      .slice(0, CLIENTS)
      .map((bank, i) => new Load(bank, honest.get(bank)!, i, this.workload, checker));
    const world: World = startWorld(
      this.#setups.map(({ index }) => honest.get(index) ?? byzantineLeader!),
      cutOffMs ? [{ fromMs: BEGIN_MS, untilMs: BEGIN_MS + cutOffMs, groups: [[leader], followers] }] : [],
      observer,
    );
    for (const index of down?.(leader, followers) ?? []) world.stop(index);
    const before = world.traffic;
    const { answered, firstMs, durationMs } = this.#drive(world, clients);
    const { total, byLabel } = trafficBetween(before, world.traffic);
    const ofClients = (figure: keyof Volume): number => byLabel[REQUEST]?.[figure] ?? 0;

    if (answered < this.workload.operations) {
      checker.violations.push(
        `termination: ${answered} of ${this.workload.operations} operations were answered`,
      );
    }
    for (const [index, { executor }] of honest) {
      if (executor.applied === checker.last) checker.state(index, executor);
    }
    const kinds = checker.violations.map((violation) => violation.split(':')[0]);
    const most = (figure: (node: ReplicaNode) => number): number =>
      Math.max(...[...honest.values()].map(figure));
    return {
      protocol: this.name,
      banks: replicas,
      faults: maxByzantine > 0 ? maxByzantine : Math.floor((replicas - 1) / 2),
      fault,
      messages: total.messages - ofClients('messages'),
      bytes: total.bytes - ofClients('bytes'),
      delays: Math.floor(firstMs / LATENCY_MS),
      certificateBytes: maxByzantine > 0 ? most(({ executor }) => executor.stable?.proof.length ?? 0) : 0,
      agreement: !['order', 'checkpoint', 'state'].some((kind) => kinds.includes(kind)),
      violations: checker.violations.filter((_, i) => kinds.indexOf(kinds[i]) === i),
      promised: !adversary || maxByzantine > 0,
      answered,
      durationMs,
      throughput: Math.round((1000 * answered) / durationMs),
      entries: checker.entries,
      payloadBytes: checker.bytes,
      clientMessages: ofClients('messages'),
      clientBytes: ofClients('bytes'),
      viewChanges: most(({ replica }) => replica.status.view) - view,
      proven: engineChecker.proven.size,
    };
  }

  #drive(world: World, clients: readonly Load[]): Record<'answered' | 'firstMs' | 'durationMs', number> {
    const answered = (): number => clients.reduce((sum, client) => sum + client.answered, 0);
    const nextAnswer = (): boolean => {
      const known = answered();
      const until = (): boolean => answered() > known;
      return world.run({ until, maxTimeMs: world.now + GIVE_UP_MS, maxEvents: MAX_EVENTS }) === 'done';
    };
    clients[0]!.fill(world, 1);
    nextAnswer();
    const firstMs = world.now - BEGIN_MS;
    while (answered() < this.workload.operations) {
      for (const client of clients) client.fill(world);
      if (!nextAnswer()) break;
    }
    const figures = { answered: answered(), firstMs, durationMs: world.now - BEGIN_MS };
    world.run({ maxTimeMs: world.now + TAIL_MS, maxEvents: MAX_EVENTS });
    return figures;
  }

  #node(index: number, changes: Partial<ReplicaNodeOptions>): ReplicaNode {
    const chance = new Random(1).fork(`replica/${index}`);
    return new ReplicaNode({
      ...this.#setups[index]!,
      random: () => chance.next(),
      checker: null,
      interval: Math.min(CHECKPOINT_ENTRIES, this.workload.operations),
      ...changes,
    });
  }
}

/**
 * The label of messages that carry submitted batches to the leader. They are counted apart from the engine's.
 */
const REQUEST = 'request';

function labelOf(bytes: Uint8Array): string {
  const message = decodePeerFrame(bytes);
  return 'type' in message && (message.type === 'forward' || message.type === 'relay') ? REQUEST : 'message';
}

/** Creates a world and runs it to the time at which the workload starts. */
function startWorld(
  nodes: readonly SimNode[],
  partitions: readonly Partition[],
  observer?: TrialObserver,
): World {
  const network = {
    ...networkPreset('synchronous', { banks: nodes.length, latencyMs: LATENCY_MS }),
    latencyMs: { min: LATENCY_MS, max: LATENCY_MS },
    jitterMs: 0,
    bandwidthBytesPerMs: UPLINK_BYTES_PER_MS,
    partitions,
  };
  const world = new World({
    nodes,
    network,
    random: new Random(1),
    label: labelOf,
    ...(observer && { onTrace: observer.onTrace }),
  });
  // An idle world's clock stands still, so an empty event moves it forward.
  world.after(BEGIN_MS, () => {});
  world.run({ maxTimeMs: BEGIN_MS, maxEvents: MAX_EVENTS });
  return world;
}
