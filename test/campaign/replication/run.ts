import { ConcordatError } from '../../../src/errors/error.js';
import type { EngineError, EngineFactory } from '../../../src/extensions/replication/core/engine/engine.js';
import { submittingBanks } from '../../../src/extensions/replication/sim/log/adversary.js';
import { ReplicationChecker } from '../../../src/extensions/replication/sim/log/checker.js';
import { Random } from '../../../src/virtual/random.js';
import { World } from '../../../src/virtual/world.js';
import { violationOf } from '../campaign.js';
import { simulatedAuthenticators } from './authenticators.js';
import { Caller } from './caller.js';
import { CampaignAttacker, type CampaignBehavior } from './campaign-attacker.js';
import { CrashingReplica } from './crashing-replica.js';
import { GENERIC_ADVERSARIES } from './generic-adversaries.js';
import { History } from './history.js';
import { exceptHostFrames } from './reconfiguration/nodes.js';
import type { CampaignContext, CampaignEngine } from './scenario.js';
import { drawReplicationScenario, type ReplicationScenario, replicationNetworkOf } from './scenario.js';
import { ServiceChecker } from './service-checker.js';
import { StoreOperator } from './store-loss.js';

/** The result of one run. */
export interface ReplicationVerdict {
  readonly violations: readonly string[];
  /** The highest view that a replica reached. */
  readonly views: number;
  readonly crashes: number;
  readonly torn: number;
  /** The number of completed state transfers. */
  readonly restored: number;
  /** Whether a replica stopped because it found that its store had been rolled back. */
  readonly noticedLoss: boolean;
  /** Whether a replica that had lost its store was needed for a quorum afterwards, and took part. */
  readonly votedAgain: boolean;
  /** The number of ordered entries. */
  readonly entries: number;
  /** The replicas that an honest replica proved faulty. */
  readonly proven: readonly number[];
  /** The adversaries in the scenario. */
  readonly strategies: readonly string[];
  /** The adversaries that actually deviated from the protocol. */
  readonly acted: ReadonlySet<string>;
}

/**
 * The time allowed after healing for everything to finish everywhere: several rounds of elections and
 * retries.
 */
export const LIVENESS_TIMEOUT_MS = 300_000;
/** The additional time for a replica to rejoin. PBFT orders a whole window for that, one entry at a time. */
const REJOIN_TIMEOUT_MS = 600_000;
const MAX_EVENTS = 200_000;

/**
 * Runs a scenario on an engine. An exception during the run counts as a violation.
 * @throws `EngineError` `ENGINE_OPTION` for an adversary that the engine does not have
 */
export function runReplication(scenario: ReplicationScenario, engine: CampaignEngine): ReplicationVerdict {
  const random = new Random(scenario.seed);
  const checker = new ReplicationChecker();
  const { replicas, healsAtMs, taskMs, interval, storeLoss, asksPeers } = scenario;
  const authenticators = simulatedAuthenticators(replicas);
  const byzantine = new Set(scenario.byzantine.map(({ replica }) => replica));
  const keys = new Map([...byzantine].map((index) => [index, authenticators[index]!]));
  const twins = new Set<number>();
  const acted = new Set<string>();
  const honest = new Map<number, CrashingReplica>();
  const observed = { violations: checker.violations, honest, now: () => world.now };
  const engineChecker = new ServiceChecker(scenario, engine, authenticators[0]!, observed);
  const nodes = authenticators.map((authenticator, index) => {
    const chance = random.fork(`replica/${index}`);
    const factory = engine.create(scenario, index, authenticator);
    const mayCrash = (): boolean => world.now < healsAtMs;
    const common = {
      index,
      replicas,
      random: () => chance.next(),
      authenticator,
      interval,
      taskMs,
      mayCrash,
    };
    if (!byzantine.has(index)) {
      const crashes = scenario.crashes.filter(({ bank }) => bank === index);
      honest.set(
        index,
        new CrashingReplica({
          ...common,
          engine: engineChecker.observe(factory),
          checker,
          engineChecker,
          crashes,
          asksPeers,
        }),
      );
      return honest.get(index)!;
    }
    const behaviors = behaviorsOf(engine, { scenario, index, keys, random: chance, now: () => world.now });
    if ([...behaviors.values()].some(({ twin }) => twin)) twins.add(index);
    const core = (misled: EngineFactory) =>
      new CrashingReplica({ ...common, engine: misled, checker: null, crashes: [] });
    return new CampaignAttacker({ index, behaviors, engine: factory, core, twins, acted });
  });
  const network = { ...replicationNetworkOf(scenario) };
  const world: World = new World({
    nodes,
    network,
    random: random.fork('network'),
    label: () => 'message',
  });
  const history = new History();
  const callers = submittingBanks(scenario).map(
    (bank) =>
      new Caller({
        bank,
        node: honest.get(bank)!,
        world,
        scenario,
        checker,
        history,
        random: random.fork(`client/${bank}`),
      }),
  );
  const operator =
    storeLoss &&
    new StoreOperator(storeLoss, honest.get(storeLoss.replica)!, world, () =>
      engineChecker.onStoreLost(storeLoss.replica, storeLoss.declared),
    );
  const maxByzantine = engine.maxByzantine(replicas);
  // With an abstaining replica beside f Byzantine ones, everything is promised except progress.
  const mayStall = storeLoss !== undefined && byzantine.size > 0 && byzantine.size === maxByzantine;
  const timeoutMs = mayStall
    ? 30_000
    : LIVENESS_TIMEOUT_MS + (storeLoss || asksPeers ? REJOIN_TIMEOUT_MS : 0);
  let votedAgain = false;
  const done = (): boolean =>
    checker.violations.length > 0 ||
    (world.now >= healsAtMs &&
      callers.every((caller) => caller.isDone) &&
      operator?.hasStruck !== false &&
      [...honest.values()].every(({ replica }) => !replica.isStopped && !replica.status.abstains) &&
      [...honest].every(([i, node]) => !world.isDown(i) && node.executor.applied === checker.last));
  try {
    // A run that is given more time for a rejoin needs proportionally more events, if only for its timers.
    const maxEvents = MAX_EVENTS * Math.max(1, timeoutMs / LIVENESS_TIMEOUT_MS);
    const end = world.run({ until: done, maxTimeMs: healsAtMs + timeoutMs, maxEvents });
    if (end !== 'done' && !mayStall)
      checker.violations.push(`termination: ${end} after ${checker.last} entries`);
    engineChecker.onFinished();
    // Messages still in flight may yet cause a violation.
    world.run({ maxTimeMs: world.now + 20_000 * scenario.pace, maxEvents: MAX_EVENTS });
    const current = [...honest].filter(([, node]) => node.executor.applied === checker.last);
    for (const [i, node] of current) checker.state(i, node.executor);
    if (current[0] && checker.violations.length === 0)
      checker.violations.push(...history.check(current[0][1].executor, checker.tallies));
    // An undeclared loss that is still unnoticed may stop the replica at any later time.
    if (
      operator &&
      (storeLoss.declared || operator.wasNoticed) &&
      !mayStall &&
      done() &&
      checker.violations.length === 0
    ) {
      // Now the slowest replica is needed for every quorum. Losses and reordering can push its round trip beyond
      // Raft's election timeout, which does not grow, and Raft promises no progress on such a network.
      if (maxByzantine === 0) Object.assign(network, { loss: 0, reorder: 0 });
      const until = operator.requireVote(scenario, maxByzantine, [...honest.keys()]);
      votedAgain =
        world.run({ until, maxTimeMs: world.now + LIVENESS_TIMEOUT_MS, maxEvents: MAX_EVENTS }) === 'done';
      if (!votedAgain) checker.violations.push(`termination: ${storeLoss.replica} does not vote again`);
    }
  } catch (error) {
    checker.violations.push(violationOf(error));
  }
  const sum = (count: (node: CrashingReplica) => number): number =>
    [...honest.values()].reduce((all, node) => all + count(node), 0);
  return {
    violations: checker.violations,
    views: Math.max(...[...honest.values()].map((node) => node.replica?.status.view ?? 0)),
    crashes: sum((node) => node.crashes),
    torn: sum((node) => node.tornWrites),
    restored: sum((node) => node.restored),
    noticedLoss: operator?.wasNoticed ?? false,
    votedAgain,
    entries: checker.last,
    proven: [...engineChecker.proven],
    strategies: [...new Set(scenario.byzantine.flatMap(({ adversaries }) => adversaries))],
    acted,
  };
}

/** Creates the adversaries of one Byzantine replica, by name. */
export function behaviorsOf(engine: CampaignEngine, context: CampaignContext): Map<string, CampaignBehavior> {
  const known = { ...engine.adversaries, ...GENERIC_ADVERSARIES };
  const { adversaries } = context.scenario.byzantine.find(({ replica }) => replica === context.index)!;
  for (const option of adversaries)
    if (!Object.hasOwn(known, option))
      throw new ConcordatError<EngineError>(
        { code: 'ENGINE_OPTION', option },
        `there is no adversary "${option}"`,
      );
  const names = Object.keys(known).filter((name) => adversaries.includes(name));
  return new Map(
    names.map((name) => [
      name,
      exceptHostFrames(known[name]!({ ...context, random: context.random.fork(name) })),
    ]),
  );
}

/**
 * Draws a seed's scenario for an engine. If the engine tolerates Byzantine replicas, there are usually as
 * many as it tolerates.
 * @param fixed the parameters to use instead of drawing them; with `adversaries`, every possible Byzantine
 * replica runs all of them
 */
export function drawScenarioFor(
  engine: CampaignEngine,
  seed: number,
  { adversaries, ...fixed }: Partial<ReplicationScenario> & { readonly adversaries?: readonly string[] } = {},
): ReplicationScenario {
  if (engine.maxByzantine(4) === 0) return drawReplicationScenario(seed, fixed);
  const random = new Random(seed).fork('faulty');
  const size = random.chance(0.7) ? 4 : random.pick([1, 2, 3, 5, 5, 6, 6, 7, 7, 7]);
  const replicas = fixed.replicas ?? (adversaries ? Math.max(4, size) : size);
  const most = engine.maxByzantine(replicas);
  const count = adversaries || random.chance(0.85) ? most : random.int(most + 1);
  // The first leaders can do the most harm.
  const places = [...Array(replicas).keys()];
  const chosen = new Set([...random.pick([[0], [0], [1], []]), ...random.shuffle(places)]);
  const names = ['twins', ...Object.keys({ ...engine.adversaries, ...GENERIC_ADVERSARIES })];
  const mix = (): string[] => [...new Set(random.shuffle(names).slice(0, 1 + random.int(3)))];
  const shared = adversaries ?? (random.chance(0.5) ? mix() : null);
  const byzantine = [...chosen].slice(0, count).map((replica) => ({ replica, adversaries: shared ?? mix() }));
  const submissions = random.pick([3, 5, 5, 8, 15]);
  return drawReplicationScenario(seed, { replicas, byzantine, submissions, ...fixed });
}
