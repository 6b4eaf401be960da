/** Scripted losses of a store, on four whole replicas in the simulator. */
import { decode, u53 } from '../../src/crypto/encoding/encoding.js';
import { isConcordatError } from '../../src/errors/error.js';
import { ReplicationChecker } from '../../src/extensions/replication/sim/log/checker.js';
import { tally } from '../../src/extensions/replication/sim/log/payments.js';
import { networkPreset } from '../../src/sim/network/presets.js';
import { Random } from '../../src/virtual/random.js';
import { World } from '../../src/virtual/world.js';
import { simulatedAuthenticators } from '../campaign/replication/authenticators.js';
import { CrashingReplica, type StoreBackup } from '../campaign/replication/crashing-replica.js';
import { ENGINES } from '../campaign/replication/engines.js';
import { drawReplicationScenario } from '../campaign/replication/scenario.js';
import type { Attacks } from './attack.js';

/** The replica whose store is lost. */
const VICTIM = 1;

/** Four replicas that start without the option `log`. */
class Consortium {
  readonly checker = new ReplicationChecker();
  readonly nodes: CrashingReplica[];
  readonly world: World;
  /** The error with which the victim last stopped. */
  failure: unknown = null;
  /** The number of submissions that were answered. */
  answered = 0;

  constructor(engine: string) {
    const random = new Random(1);
    const scenario = drawReplicationScenario(1, { replicas: 4, pace: 1, interval: 3, kept: 0, window: 256 });
    this.nodes = simulatedAuthenticators(4).map(
      (authenticator, index) =>
        new CrashingReplica({
          index,
          replicas: 4,
          authenticator,
          engine: ENGINES[engine]!.create(scenario, index, authenticator),
          interval: scenario.interval,
          random: () => random.next(),
          checker: this.checker,
          taskMs: 0,
          crashes: [],
          mayCrash: () => false,
          asksPeers: true,
        }),
    );
    this.victim.onFailure = (failure) => {
      this.failure = failure;
      return true;
    };
    const network = networkPreset('synchronous', { banks: 4, latencyMs: 5 });
    this.world = new World({ nodes: this.nodes, network, random, label: () => 'message' });
  }

  get victim(): CrashingReplica {
    return this.nodes[VICTIM]!;
  }

  run(ms: number, until = () => false): void {
    let isOver = false;
    this.world.after(ms, () => {
      isOver = true;
    });
    this.world.run({
      until: () => isOver || until(),
      maxTimeMs: this.world.now + ms + 1,
      maxEvents: 100_000,
    });
  }

  /** Has the victim's bank pay its rent three times, one after another. */
  payRent(): void {
    for (let i = 0; i < 3; i++) {
      let isOver = false;
      const effects = this.victim.submit({ operations: [tally('rent')] }, ({ type }) => {
        isOver = true;
        if (type === 'answered') this.answered++;
      });
      this.world.inject(VICTIM, effects);
      this.run(60_000, () => isOver);
    }
  }

  /** Restarts the victim on a backup or an empty store. */
  replaceStore(backup: StoreBackup | null, log?: 'lost'): void {
    this.world.stop(VICTIM);
    this.victim.replaceStore(backup, log);
    this.world.restart(VICTIM, 0);
    this.run(1);
  }
}

function loseStore(engine: string, store: 'backup' | 'empty', log?: 'lost'): string[] {
  const consortium = new Consortium(engine);
  const { world, victim, checker } = consortium;
  consortium.run(20_000);
  consortium.payRent();
  const backup = store === 'backup' ? victim.backUp() : null;
  consortium.payRent();
  consortium.run(3000);
  consortium.replaceStore(backup, log);
  if (backup && !log) {
    consortium.run(20_000);
    const { failure } = consortium;
    if (!isConcordatError(failure) || !failure.message.includes("log: 'lost'"))
      return ['rollback: the replica does not say what to do'];
    if (engine === 'raft' && failure.code !== 'REPLICA_ROLLED_BACK')
      return ['rollback: the leader is ignored'];
    consortium.failure = null;
    consortium.replaceStore(victim.backUp(), 'lost');
  }
  if (!victim.replica.status.abstains) return ['abstention: the replica votes at once'];
  // The abstention outlasts a restart without the option.
  consortium.run(20);
  consortium.replaceStore(victim.backUp());
  if (!victim.replica.status.abstains) return ['abstention: a restart ends it'];
  consortium.run(120_000, () => !victim.replica.status.abstains);
  if (victim.replica.status.abstains) return ['termination: the replica never rejoins a quiet log'];
  world.stop(3);
  consortium.payRent();
  const paid = decode(u53, victim.executor.get('tally/rent')!);
  if (consortium.failure) return [`error: ${consortium.failure}`];
  if (consortium.answered !== 9 || paid !== 9)
    return [`termination: of 9 payments ${consortium.answered} were answered and ${paid} made`];
  return checker.violations;
}

/** Returns the attacks by title, for each engine. */
export function rejoiningAttacks(): Attacks {
  const attacks = Object.keys(ENGINES).flatMap((engine) =>
    Object.entries({
      'a declared backup': () => loseStore(engine, 'backup', 'lost'),
      'a declared empty store': () => loseStore(engine, 'empty', 'lost'),
      'an undeclared backup': () => loseStore(engine, 'backup'),
      'an undeclared empty store': () => loseStore(engine, 'empty'),
      'a new replica that starts late and is needed at once': () => {
        const consortium = new Consortium(engine);
        consortium.world.stop(2);
        consortium.run(20_000);
        consortium.payRent();
        consortium.world.stop(3);
        consortium.world.restart(2, 0);
        consortium.payRent();
        return consortium.answered === 6 ? [] : ['termination: it is taken for a replica that lost its disk'];
      },
    }).map(([title, attack]) => [`${engine}: ${title}`, attack] as const),
  );
  return Object.fromEntries(attacks);
}
