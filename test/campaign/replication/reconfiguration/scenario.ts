import { membershipFault } from '../../../../src/extensions/replication/core/hosted/reconfiguration.js';
import type { CrashPoint } from '../../../../src/virtual/process.js';
import { Random } from '../../../../src/virtual/random.js';
import type { CampaignEngine, ReplicationScenario } from '../scenario.js';

/** A manifest that follows the first one. */
export interface PlannedManifest {
  /** The banks in the order of their indexes. A bank is named by its node in the simulated world. */
  readonly banks: readonly number[];
  /** The time from which the operators consent to it. */
  readonly atMs: number;
}

/**
 * A scenario whose log may pass through several manifests. `replicas` is the size of the first, in which each
 * bank's index is its node. New members are the nodes after those.
 */
export interface ReconfiguringScenario extends ReplicationScenario {
  readonly manifests?: readonly PlannedManifest[];
  /** The crashes whose `step` counts from each time that a replica's log closes or it starts to join. */
  readonly crashesInChanges?: readonly CrashPoint[];
}

/** One seed in this many reconfigures. */
const PERIOD = 4;
const MAX_SIZE = 7;

/** Adds one to three changes of the manifest to a share of the scenarios. */
export function withManifests(scenario: ReplicationScenario, engine: CampaignEngine): ReconfiguringScenario {
  return scenario.seed % PERIOD === PERIOD - 1 ? drawManifests(scenario, engine) : scenario;
}

/** Adds one to three changes of the manifest. Each changes all keys, and may add, remove and reorder banks. */
export function drawManifests(scenario: ReplicationScenario, engine: CampaignEngine): ReconfiguringScenario {
  const random = new Random(scenario.seed).fork('manifests');
  const byzantine = scenario.byzantine.map(({ replica }) => replica);
  const isTolerated = (before: readonly number[], after: readonly number[]): boolean =>
    after.filter((bank) => byzantine.includes(bank)).length <= engine.maxByzantine(after.length) &&
    after.length <= MAX_SIZE &&
    !membershipFault(before.map(String), after.map(String), engine.maxByzantine(before.length));
  let banks = [...Array(scenario.replicas).keys()];
  let nodes = banks.length;
  const times = Array.from({ length: random.pick([1, 1, 2, 3]) }, () =>
    random.int(scenario.healsAtMs + 2000),
  );
  const manifests = times
    .sort((a, b) => a - b)
    .map((atMs) => {
      const removed = random.chance(0.4) ? random.pick(banks) : null;
      const added = random.chance(0.6) ? [nodes] : [];
      const changed = [...banks.filter((bank) => bank !== removed), ...added];
      if (isTolerated(banks, changed)) {
        banks = changed;
        nodes += added.length;
      }
      if (random.chance(0.6)) banks = random.shuffle(banks);
      return { banks, atMs };
    });
  const crashesInChanges = Array.from({ length: random.pick([0, 2, 6, 12]) }, () => ({
    bank: random.int(nodes),
    step: random.int(random.pick([3, 10, 40])),
    during: random.pick(['persist', 'send'] as const),
    share: random.next(),
    downMs: random.int(random.pick([100, 2000, 20_000])),
  }));
  // A change needs one honest holder of the final state, so a loss on top of f Byzantine banks is too much.
  const staying = banks.filter((bank) => bank < scenario.replicas);
  const mayLose = byzantine.length === 0 && staying.length >= 3 && staying.length === scenario.replicas;
  const crashes = scenario.crashes.filter(({ disk }) => disk === undefined || (mayLose && disk === 'lost'));
  return { ...scenario, crashes, manifests, crashesInChanges };
}
