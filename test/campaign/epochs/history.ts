/**
 * Gives a scenario a history: several epochs on one table, whose keys change, leave and return.
 * Without one, the epochs of the shared profile have unrelated tables and make little use of their bases.
 */

import type { Dataset } from '../../../src/data/records/dataset.js';
import type { GeneratedDatasets } from '../../../src/sim/datasets/generate.js';
import { Random } from '../../../src/virtual/random.js';
import { type History, honestOf, type Scenario } from './scenario.js';

/** The strategies that lie to a bank that fetches a base, or ask for too much, but take part in epochs honestly. */
const TRANSFER_STRATEGIES = ['false-base', 'slow-base', 'base-beggar'];
/** The strategies that are drawn only for scenarios with a history. */
export const BASE_STRATEGIES: readonly string[] = [
  ...TRANSFER_STRATEGIES,
  'restated-base',
  'misplaced-claims',
  'false-new-keys',
  'dead-row',
  'mass-removal',
  'other-base',
  'withheld-result',
];

/** The share of the scenarios without other recoveries in which a bank is made to fetch a base. */
const TRANSFER_SHARE = 0.3;
/** The share of the keys that a purge removes, which leaves more tombstones than rows. */
const PURGED_SHARE = 0.75;
/** About the number of steps that a bank takes in an epoch, for each bank of the consortium. */
const STEPS_PER_BANK = 8;

/** Adds a history and attacks on the base, and spreads the crashes over all epochs. */
export function withHistory(drawn: Scenario, delta: number, random: Random): Scenario {
  const scenario = withChanges(drawn, delta, random);
  const { faults, outages, reconfiguration, crashes } = scenario;
  if (faults === 0 || outages || reconfiguration || crashes.some(({ disk }) => disk)) return scenario;
  const transfer = random.fork('transfer');
  return transfer.chance(TRANSFER_SHARE) ? withTransfer(scenario, delta, transfer) : scenario;
}

/**
 * Makes an honest bank need a base from the others. Either it is down for an epoch and a Byzantine bank answers it
 * falsely, or the Byzantine banks make the seal depend on its signature although it is no input.
 */
function withTransfer({ compared: _, ...scenario }: Scenario, delta: number, random: Random): Scenario {
  const { banks, faults, epochs } = scenario;
  const places = random.shuffle([...Array(banks).keys()]);
  const bank = places.at(-1)!;
  const attackedBy = (count: number, strategy: string) => {
    const members = places.slice(0, count).sort((a, b) => a - b);
    const byzantine = members.map((each) => ({
      bank: each,
      strategies: [strategy],
      trigger: { kind: 'always' } as const,
    }));
    const others = honestOf(banks, byzantine).filter((each) => each !== bank);
    const crashes = scenario.crashes.filter((crash) => others.includes(crash.bank));
    // Hosts that crash in OPRF rounds, and banks that sit out, were drawn for other Byzantine banks.
    const oprf = scenario.oprf && { ...scenario.oprf, crashes: [], maySitOut: false };
    return { ...scenario, byzantine, crashes, ...(oprf && { oprf }) };
  };
  if (random.chance(0.5)) {
    const from = random.int(epochs - 2);
    const outages = [{ bank, from, afterMs: 0, until: from + 2 }];
    return { ...attackedBy(1, random.pick(['false-base', 'false-base', 'slow-base'])), outages };
  }
  const withheld = { ...attackedBy(faults, 'withheld-result'), records: 8 };
  // An outlier never gets the data. Under `private` its many records would take too long to evaluate.
  if (!scenario.oprf && !scenario.provenRows) return { ...withheld, outlier: bank, differenceMargin: 3 };
  const fromMs = random.pick([0, random.int(20 * delta)]);
  const cut = { fromMs, untilMs: fromMs + 40 * delta, groups: [places.slice(0, -1), [bank]] };
  return {
    ...withheld,
    partitions: [cut],
    healsAtMs: Math.max(scenario.healsAtMs, cut.untilMs),
  };
}

function withChanges(scenario: Scenario, delta: number, random: Random): Scenario {
  const epochs = Math.max(scenario.epochs, 3 + random.int(scenario.oprf ? 2 : 3));
  const history: History = {
    changed: random.pick([0, 0.1, 0.3]),
    removed: random.pick([0, 0.1, 0.1, 0.25]),
    lagging: random.pick([0, 0.3, 0.6]),
    ...(random.chance(0.25) && { purgedIn: 1 + random.int(epochs - 2) }),
  };
  const byzantine = scenario.byzantine.map((member) => {
    // While an honest bank is down, an extra Byzantine bank must not withhold anything from the epochs.
    const added = random.pick(scenario.outages?.length ? TRANSFER_STRATEGIES.slice(0, 2) : BASE_STRATEGIES);
    // Under `private` the drawn strategies stay, because they attack the OPRF.
    const isKept = scenario.outages?.length || random.chance(0.4) || scenario.oprf;
    return { ...member, strategies: [added, ...(isKept ? member.strategies : [])] };
  });
  const crashes = scenario.crashes.map((crash) => ({
    ...crash,
    step: crash.step + STEPS_PER_BANK * scenario.banks * random.int(epochs - 1),
  }));
  return {
    ...scenario,
    epochs,
    records: Math.max(scenario.records, 8),
    history,
    byzantine,
    crashes,
    ...(crashes.length > 0 && { healsAtMs: Math.max(scenario.healsAtMs, 100 * delta * epochs) }),
  };
}

/**
 * Returns the datasets of the last of these epochs under a history. All banks drop some keys, which return in the
 * next epoch. For other keys, some banks still have what they had in the previous epoch.
 */
export function applyHistory(
  { removed, lagging, purgedIn }: History,
  epochs: readonly GeneratedDatasets[],
  seed: number,
): GeneratedDatasets {
  let previous: readonly Dataset[] | null = null;
  for (const [epoch, { truth, datasets }] of epochs.entries()) {
    const random = new Random(seed).fork(`history/${epoch}`);
    const keys = truth.entries.map(({ keyDigest }) => keyDigest);
    const dropped = keys.filter(() => random.chance(epoch === purgedIn ? PURGED_SHARE : removed));
    const late = keys.filter(() => random.chance(lagging));
    const before: readonly Dataset[] | null = previous;
    previous = datasets.map((dataset, bank): Dataset => {
      const current = dataset.update({ removed: dropped.filter((key) => dataset.get(key)) });
      const old = before?.[bank];
      if (!old) return current;
      const kept = late.filter(() => random.chance(0.4));
      return current.update({
        records: kept.flatMap((key) => (old.get(key) ? [old.get(key)!.values] : [])),
        removed: kept.filter((key) => !old.get(key) && current.get(key)),
      });
    });
  }
  return { ...epochs.at(-1)!, datasets: [...previous!] };
}
