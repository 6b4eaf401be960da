import { quorum } from '../../../../src/consortium/manifest/quorum.js';
import type { EngineFactory } from '../../../../src/extensions/replication/core/engine/engine.js';
import type { LogConfiguration } from '../../../../src/extensions/replication/core/operations/configuration.js';
import { type AuditAnchor, anchorOf } from '../../../../src/extensions/replication/core/state/layout.js';
import { ReplicationChecker } from '../../../../src/extensions/replication/sim/log/checker.js';
import { Random } from '../../../../src/virtual/random.js';
import { type SimNode, World } from '../../../../src/virtual/world.js';
import { violationOf } from '../../campaign.js';
import { simulatedAuthenticators } from '../authenticators.js';
import { Caller } from '../caller.js';
import { CampaignAttacker } from '../campaign-attacker.js';
import { History } from '../history.js';
import { behaviorsOf, LIVENESS_TIMEOUT_MS, type ReplicationVerdict } from '../run.js';
import { type CampaignEngine, type ReplicationScenario, replicationNetworkOf } from '../scenario.js';
import { StoreOperator } from '../store-loss.js';
import { VoteChecker } from '../vote-checker.js';
import { ManifestChecker } from './checker.js';
import { ByzantineCore, ByzantineMember, falseFinals, MemberNode, type SimulatedManifest } from './nodes.js';
import type { ReconfiguringScenario } from './scenario.js';

/** The result of a run with several manifests. */
export interface ReconfigurationVerdict extends ReplicationVerdict {
  /** The number of honest new members that reached the end of the log. */
  readonly joined: number;
  /** The number of times that a replica moved on with a peer's final checkpoint, before its own log was closed. */
  readonly overtaken: number;
}

/** A manifest with the scenario as its own replicas see it, which names banks by index. */
interface RunningManifest extends SimulatedManifest {
  readonly scenario: ReplicationScenario;
}

/** The time between two looks of an operator at its replica. */
const OPERATOR_MS = 700;
const MAX_EVENTS = 600_000;

function createManifests(
  scenario: ReconfiguringScenario,
  engine: CampaignEngine,
  log: ReplicationChecker,
): RunningManifest[] {
  const manifests: RunningManifest[] = [];
  const predecessors: LogConfiguration['predecessors'][number][] = [];
  for (const nodes of [
    [...Array(scenario.replicas).keys()],
    ...scenario.manifests!.map(({ banks }) => banks),
  ]) {
    const replicas = nodes.length;
    const byzantine = scenario.byzantine
      .map(({ replica, adversaries }) => ({ replica: nodes.indexOf(replica), adversaries }))
      .filter(({ replica }) => replica >= 0);
    const own = { ...scenario, replicas, byzantine, manifest: manifests.length };
    const keys = simulatedAuthenticators(replicas, own.manifest);
    const configuration = {
      id: new Uint8Array(32).fill(own.manifest),
      banks: nodes.map(String),
      quorum: quorum(replicas, engine.maxByzantine(replicas)),
      predecessors: [...predecessors],
    };
    const { isProven } = engine;
    predecessors.push({
      id: configuration.id,
      isProven: isProven ? (checkpoint) => isProven(checkpoint, own, keys[0]!) : null,
    });
    manifests.push({
      nodes,
      configuration,
      scenario: own,
      checker: new ManifestChecker(log, configuration, manifests.at(-1)?.checker),
      engineChecker: new VoteChecker(own, engine, keys[0]!, log.violations),
      setupOf(node) {
        const index = nodes.indexOf(node);
        const authenticator = keys[index]!;
        const consortium = new Uint8Array(32);
        return {
          engine: engine.create(own, index, authenticator),
          index,
          replicas,
          authenticator,
          consortium,
          configuration,
          roles: null,
        };
      },
    });
  }
  return manifests;
}

/**
 * Runs a scenario whose log passes through several manifests. It must end with every honest bank of the last one
 * at the end of one log, and every caller answered.
 */
export function runReconfiguration(
  scenario: ReconfiguringScenario,
  engine: CampaignEngine,
): ReconfigurationVerdict {
  const { healsAtMs, taskMs, interval } = scenario;
  const random = new Random(scenario.seed);
  const checker = new ReplicationChecker();
  const manifests = createManifests(scenario, engine, checker);
  const last = manifests.length - 1;
  const acted = new Set<string>();
  const twins = manifests.map(() => new Set<number>());
  const honest = new Map<number, MemberNode>();
  const mayCrash = (): boolean => world.now < healsAtMs;

  function createByzantine(node: number, chance: Random): SimNode {
    const replicas = new Map<SimulatedManifest, SimNode>();
    const cores: ByzantineCore[] = [];
    const consentsTo = chance.pick(['nothing', 'nothing', 'successor', 'rival']);
    for (const [position, manifest] of manifests.entries()) {
      if (!manifest.nodes.includes(node)) continue;
      const { scenario: own, configuration } = manifest;
      const setup = manifest.setupOf(node);
      const keys = new Map(
        own.byzantine.map(({ replica }) => [
          replica,
          manifest.setupOf(manifest.nodes[replica]!).authenticator,
        ]),
      );
      const context = {
        scenario: own,
        index: setup.index,
        keys,
        random: chance.fork(`${position}`),
        now: () => world.now,
      };
      const known = (): (AuditAnchor | null)[] =>
        cores.slice(0, position).map((core) => anchorOf(core.store));
      const behaviors = new Map([
        ...behaviorsOf(engine, context),
        ['false-finals', falseFinals(configuration, known, chance)],
      ]);
      if ([...behaviors.values()].some(({ twin }) => twin)) twins[position]!.add(setup.index);
      const next = manifests[position + 1]?.configuration;
      const rival = { id: new Uint8Array(32).fill(255), banks: configuration.banks };
      const successor = (consentsTo === 'rival' ? rival : consentsTo === 'successor' && next) || null;
      const core = (misled: EngineFactory): ByzantineCore => {
        const options = { ...setup, engine: misled, random: () => chance.next(), interval, taskMs, mayCrash };
        cores[position] = new ByzantineCore({ ...options, checker: null, crashes: [] }, successor);
        return cores[position];
      };
      replicas.set(
        manifest,
        new CampaignAttacker({ ...setup, behaviors, core, twins: twins[position]!, acted }),
      );
    }
    return new ByzantineMember(replicas);
  }

  const size = Math.max(...manifests.flatMap(({ nodes }) => nodes)) + 1;
  const nodes = Array.from({ length: size }, (_, node): SimNode => {
    const chance = random.fork(`replica/${node}`);
    if (scenario.byzantine.some(({ replica }) => replica === node)) return createByzantine(node, chance);
    const crashes = scenario.crashes.filter(({ bank }) => bank === node);
    const inChanges = scenario.crashesInChanges!.filter(({ bank }) => bank === node);
    const common = { random: () => chance.next(), interval, taskMs, crashes, mayCrash };
    honest.set(node, new MemberNode(node, manifests, common, inChanges));
    return honest.get(node)!;
  });
  const world: World = new World({
    nodes,
    network: replicationNetworkOf({ ...scenario, replicas: size }),
    random: random.fork('network'),
    label: () => 'message',
  });

  /**
   * Consents to the next manifest when its time has come. A replica that has missed a whole manifest is reopened
   * under the latest one, and an impatient operator also reopens one that has only missed the end of its own.
   * If every replica that had moved on has lost its store, that operator must go back to the old manifest.
   */
  function operate(node: number, member: MemberNode, lateMs: number, isImpatient: boolean): void {
    world.after(OPERATOR_MS, () => operate(node, member, lateMs, isImpatient));
    if (world.isDown(node) || member.replica.isStopped) return;
    const running = [...honest.values()].filter(({ replica }) => !replica.status.joining);
    const latest = Math.max(...running.map(({ position }) => position));
    const missed = latest - member.position;
    const isStranded = missed < 0;
    if (
      manifests[latest]?.nodes.includes(node) &&
      (missed > 1 || (missed === 1 && isImpatient) || isStranded)
    )
      world.inject(node, member.reopen(latest));
    else if (member.position < last && world.now >= scenario.manifests![member.position]!.atMs + lateMs)
      world.inject(node, member.consent());
  }
  for (const [node, member] of honest) {
    const chance = random.fork(`operator/${node}`);
    const lateMs = chance.int(chance.pick([1, 1000, 10_000]));
    const isImpatient = chance.chance(0.25);
    world.after(1 + chance.int(OPERATOR_MS), () => operate(node, member, lateMs, isImpatient));
  }

  const members = [...honest].filter(([node]) => manifests[last]!.nodes.includes(node));
  const history = new History();
  const callers = random
    .shuffle(members)
    .slice(0, scenario.clients)
    .map(
      ([bank, node]) =>
        new Caller({ bank, node, world, scenario, checker, history, random: random.fork(`client/${bank}`) }),
    );
  const { storeLoss } = scenario;
  const operator =
    storeLoss &&
    new StoreOperator(storeLoss, honest.get(storeLoss.replica)!, world, () => {
      for (const { engineChecker, nodes } of manifests)
        engineChecker.onStoreLost(nodes.indexOf(storeLoss.replica), true);
    });
  const isCurrent = ([node, { position, replica, executor }]: [number, MemberNode]): boolean =>
    !world.isDown(node) &&
    position === last &&
    !replica.status.joining &&
    !replica.status.abstains &&
    executor.applied === checker.last;
  const done = (): boolean =>
    checker.violations.length > 0 ||
    (world.now >= healsAtMs &&
      operator?.hasStruck !== false &&
      callers.every((caller) => caller.isDone) &&
      members.every(isCurrent));
  try {
    const end = world.run({
      until: done,
      maxTimeMs: healsAtMs + manifests.length * LIVENESS_TIMEOUT_MS,
      maxEvents: MAX_EVENTS,
    });
    if (end !== 'done') checker.violations.push(`termination: ${end} after ${checker.last} entries`);
    // Messages still in flight may yet cause a violation.
    world.run({ maxTimeMs: world.now + 20_000 * scenario.pace, maxEvents: MAX_EVENTS });
    const current = members.filter(isCurrent);
    for (const [node, { executor }] of current) checker.state(node, executor);
    if (current[0] && checker.violations.length === 0)
      checker.violations.push(...history.check(current[0][1].executor, checker.tallies));
  } catch (error) {
    checker.violations.push(violationOf(error));
  }
  const sum = (count: (member: MemberNode) => number): number =>
    [...honest.values()].reduce((all, member) => all + count(member), 0);
  return {
    violations: checker.violations,
    views: Math.max(...members.map(([, { replica }]) => replica?.status.view ?? 0)),
    crashes: sum(({ crashes }) => crashes),
    torn: sum(({ tornWrites }) => tornWrites),
    restored: sum(({ restored }) => restored),
    entries: checker.last,
    noticedLoss: false,
    votedAgain: false,
    proven: manifests.flatMap(({ nodes, engineChecker }) =>
      [...engineChecker.proven].map((index) => nodes[index]!),
    ),
    strategies: [...new Set(scenario.byzantine.flatMap(({ adversaries }) => adversaries))],
    acted,
    joined: members.filter(([node]) => node >= scenario.replicas).length,
    overtaken: sum(({ overtaken }) => overtaken),
  };
}
