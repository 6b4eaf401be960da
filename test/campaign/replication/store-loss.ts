/** The faults "restored backup" and "lost disk" of the replication campaigns, and the operator who handles them. */

import { quorum } from '../../../src/consortium/manifest/quorum.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { tally } from '../../../src/extensions/replication/sim/log/payments.js';
import { Random } from '../../../src/virtual/random.js';
import type { World } from '../../../src/virtual/world.js';
import type { CrashingReplica, StoreBackup } from './crashing-replica.js';
import type { ReconfiguringScenario } from './reconfiguration/scenario.js';
import type { CampaignEngine, ReplicationScenario, StoreLoss } from './scenario.js';

/** The time after healing by which the other replicas have agreed on a leader and a log. */
const SETTLED_MS = 60_000;

/**
 * Adds the loss of one honest replica's store to some scenarios, and makes the replicas of some others start
 * without being told that they are new.
 */
export function withStoreLoss(
  scenario: ReconfiguringScenario,
  engine: CampaignEngine,
): ReconfiguringScenario {
  const random = new Random(scenario.seed).fork('store-loss');
  const { replicas, healsAtMs, manifests } = scenario;
  const maxByzantine = engine.maxByzantine(replicas);
  // A bank that leaves may take the last copy of a state along, so only changes that keep all banks meet a loss.
  const keepsBanks = (manifests ?? []).every(
    ({ banks }) => banks.filter((bank) => bank < replicas).length === replicas,
  );
  if (replicas < 3 || !keepsBanks || !random.chance(0.35))
    return { ...scenario, asksPeers: !manifests && scenario.byzantine.length === 0 && random.chance(0.5) };
  const declared = manifests !== undefined || random.chance(0.6);
  // The replica counts among the faulty ones. A declared loss needs that only for progress, so some scenarios
  // keep all their Byzantine replicas.
  const keepsAll = !manifests && declared && random.chance(0.3);
  const byzantine = scenario.byzantine.slice(0, keepsAll ? undefined : Math.max(0, maxByzantine - 1));
  const honest = [...Array(replicas).keys()].filter((i) => byzantine.every(({ replica }) => replica !== i));
  const atMs = 2 + random.int(healsAtMs + 2000);
  // An engine that tolerates no Byzantine replica survives an undeclared loss only once the others have settled.
  const mustWait = !declared && maxByzantine === 0;
  const storeLoss: StoreLoss = {
    // The first honest replicas submit operations and lead first.
    replica: random.pick(random.chance(0.7) ? honest.slice(0, 2) : honest),
    backupAtMs: random.chance(0.55) ? 1 + random.int(atMs - 1) : null,
    atMs,
    downMs: mustWait ? healsAtMs + SETTLED_MS : random.int(random.pick([100, 1000, 10_000])),
    declared,
  };
  // A second replica without its state could leave nobody to fetch it from.
  const crashes = scenario.crashes.map(({ disk: _, ...crash }) => crash);
  return { ...scenario, byzantine, crashes, storeLoss };
}

/** Destroys a replica's store as planned, and restarts the replica with `lost` if it stops and asks for that. */
export class StoreOperator {
  /** Whether the store is gone. */
  hasStruck = false;
  /** Whether the replica has stopped because it noticed an undeclared loss. */
  wasNoticed = false;
  #backup: StoreBackup | null = null;

  constructor(
    private readonly loss: StoreLoss,
    private readonly node: CrashingReplica,
    private readonly world: World,
    onLoss: () => void,
  ) {
    if (loss.backupAtMs !== null)
      world.after(loss.backupAtMs, () => {
        this.#backup = node.backUp();
      });
    world.after(loss.atMs, () => {
      this.hasStruck = true;
      onLoss();
      this.#restart(this.#backup, loss.declared ? 'lost' : undefined, loss.downMs);
    });
    node.onFailure = (failure) => {
      const asksForLost = isConcordatError(failure, 'REPLICA_ROLLED_BACK');
      if (!asksForLost || !this.hasStruck || loss.declared || this.wasNoticed) return false;
      this.wasNoticed = true;
      world.after(1, () => this.#restart(node.backUp(), 'lost', 1000));
      return true;
    };
  }

  #restart(store: StoreBackup | null, log: 'lost' | undefined, downMs: number): void {
    this.world.stop(this.loss.replica);
    this.node.replaceStore(store, log);
    this.world.restart(this.loss.replica, downMs);
  }

  /**
   * Stops as many other replicas as a quorum can spare, and submits an operation, which needs the returned
   * replica's vote unless a Byzantine one helps. Returns a function that tells whether it was executed.
   */
  requireVote(
    { replicas, byzantine }: ReplicationScenario,
    maxByzantine: number,
    honest: number[],
  ): () => boolean {
    const { replica } = this.loss;
    const spare = replicas - quorum(replicas, maxByzantine) - byzantine.length;
    for (const other of honest.filter((each) => each !== replica).slice(0, spare)) this.world.stop(other);
    let isAnswered = false;
    const effects = this.node.submit({ operations: [tally('rejoined')] }, ({ type }) => {
      isAnswered = type === 'answered';
    });
    this.world.inject(replica, effects);
    return () => isAnswered;
  }
}
