/** Derives the bank names, manifest parameters and datasets of a scenario. */

import {
  MAX_UNREADABLE_ROWS,
  MIN_DIFFERENCES,
  type ProtocolParameters,
} from '../../../src/consortium/manifest/parameters.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { type GeneratedDatasets, generate, generateEpochs } from '../../../src/sim/datasets/generate.js';
import { Random } from '../../../src/virtual/random.js';
import { spoilRows } from './bad-rows.js';
import { applyHistory } from './history.js';
import { renewAccounts } from './newer-values.js';
import { giveToOwners, ownerTermsOf } from './owners.js';
import { honestOf, profileIn, type Scenario } from './scenario.js';

/** The number of records that only an outlier has. It is more than a sketch within `maxDifferences` can decode. */
const OUTLIER_RECORDS = 400;

/** Returns the names of the banks of the genesis manifest. */
export const idsOf = (banks: number): string[] => Array.from({ length: banks }, (_, i) => `bank-${i}`);

/** Returns the manifest parameters in which a scenario, whose banks have these names, differs from the defaults. */
export const parametersOf = (
  scenario: Scenario,
  ids: readonly string[] = idsOf(scenario.banks),
): Partial<ProtocolParameters> => ({
  ...ownerTermsOf(scenario, ids),
  // Outside `shared`, 'none' is the default. It is left to the protocol so that the invariant checker tests
  // that.
  ...((profileIn(scenario) === 'shared' || scenario.statistics !== 'none') && {
    statistics: scenario.statistics,
  }),
  ...(scenario.reconcileFunction && {
    reconcileFunction: { name: 'campaign', version: 1, timeLimitMs: scenario.reconcileFunction.timeLimitMs },
  }),
  ...(scenario.badRows ? { maxUnreadableRows: MAX_UNREADABLE_ROWS } : {}),
  ...(scenario.rateLimit === null ? {} : { disclosureRateLimit: scenario.rateLimit }),
  ...(scenario.differenceMargin === undefined
    ? {}
    : { maxDifferences: boundOf(scenario, scenario.differenceMargin) }),
});

/** Returns the largest number of keys in which honest datasets differ in any epoch, plus a margin. */
function boundOf({ outlier: _, ...scenario }: Scenario, room: number): number {
  const { epochs, banks, byzantine } = scenario;
  const honest = honestOf(banks, byzantine);
  // Under `private`, all runs of an epoch have the same datasets.
  const runsWithNewData = scenario.oprf ? [] : (scenario.runs ?? []).slice(1);
  // A draft may be decided in place of a stop, which adds an epoch.
  const counts = Array.from({ length: epochs + (scenario.reconfiguration?.stop ? 2 : 1) }, (_, epoch) => {
    const { datasets } = datasetsOf(scenario, epoch);
    const later = runsWithNewData.map((_, i) => runDatasetsOf(scenario, epoch, i + 1));
    return Math.max(
      ...[datasets, ...later].map((each) => countDifferingKeys(honest.map((bank) => each[bank]!))),
    );
  });
  // Two owners may use half of the limit for changes against the base, on which all datasets agree.
  const factor = scenario.owners ? 2 : 1;
  return Math.max(MIN_DIFFERENCES, ...counts.map((count) => factor * count + room));
}

/** Counts the keys on which these datasets are not all equal. */
function countDifferingKeys(datasets: readonly Dataset[]): number {
  const versions = new Map<string, Set<string>>();
  const holders = new Map<string, number>();
  for (const { entries } of datasets)
    for (const { keyDigest, digest } of entries) {
      const key = toHex(keyDigest);
      versions.set(key, (versions.get(key) ?? new Set()).add(toHex(digest)));
      holders.set(key, (holders.get(key) ?? 0) + 1);
    }
  return [...versions].filter(([key, seen]) => seen.size > 1 || holders.get(key)! < datasets.length).length;
}

/** Generates the datasets of an epoch. */
export function datasetsOf(scenario: Scenario, epoch: number): GeneratedDatasets {
  const generated = readableDatasetsOf(scenario, epoch);
  return { ...generated, datasets: spoilRows(generated.datasets, scenario, epoch) };
}

/** Generates the datasets of an epoch as they would be if every row could be read. */
function readableDatasetsOf(scenario: Scenario, epoch: number): GeneratedDatasets {
  const { banks, faults, records, divergence, disputed, noise, seed, absence = 'vote', authority } = scenario;
  const random = new Random(seed).fork(`data/${epoch}`);
  // The generator gives errors only to the banks that it takes for honest.
  const honest = honestOf(banks, scenario.byzantineErrors ? [] : scenario.byzantine);
  const options = { banks, faults, records, divergence, disputed, noise, absence, authority, random, honest };
  const { history, oprf } = scenario;
  const untilNow = (churn: number) =>
    generateEpochs({ ...options, random: new Random(seed), epochs: epoch + 1, churn });
  let generated: GeneratedDatasets;
  if (history) generated = applyHistory(history, untilNow(history.changed), seed);
  else generated = oprf ? untilNow(0.3)[epoch]! : generate(options);
  if (scenario.mixed) generated = mixCurrencies(generated, scenario, random.fork('mixed'));
  if (scenario.newer) generated = renewAccounts(generated, scenario, random.fork('newer'));
  if (scenario.scattered) generated = scatter(generated, scenario.scattered, random.fork('scattered'));
  if (scenario.falseAuthority) generated = falsifyAuthorities(generated, scenario);
  if (scenario.owners) generated = giveToOwners(generated, scenario, epoch);
  if (scenario.outlier === undefined) return generated;
  const { truth } = generate({ ...options, records: OUTLIER_RECORDS, divergence: 0, disputed: 0, noise: 0 });
  const own = generated.datasets[scenario.outlier]!.update({
    records: truth.entries.map(({ values }) => values),
  });
  return { ...generated, datasets: generated.datasets.with(scenario.outlier, own) };
}

/**
 * Converts some payments into another currency at every second honest bank. The Byzantine banks take the amount from one
 * side and the currency from the other.
 */
function mixCurrencies(generated: GeneratedDatasets, scenario: Scenario, random: Random): GeneratedDatasets {
  const { schema, truth } = generated;
  const amount = schema.fields.findIndex(({ name }) => name === 'amount');
  const currency = schema.fields.findIndex(({ name }) => name === 'currency');
  const honest = honestOf(scenario.banks, scenario.byzantine);
  const chosen = truth.entries.filter(() => random.chance(scenario.mixed!));
  const datasets = generated.datasets.map((dataset, bank) => {
    const records = chosen.flatMap(({ keyDigest, values }) => {
      if (!dataset.get(keyDigest)) return [];
      const relabelled = values.with(currency, values[currency] === 'JPY' ? 'SEK' : 'JPY');
      if (!honest.includes(bank)) return [relabelled];
      const converted = relabelled.with(amount, 150n * (values[amount] as bigint));
      return [honest.indexOf(bank) % 2 === 0 ? converted : values];
    });
    return dataset.update({ records });
  });
  return { ...generated, datasets };
}

/** Gives each Byzantine authority a false beneficiary, which is the field that it decides, in every fourth record. */
function falsifyAuthorities(generated: GeneratedDatasets, scenario: Scenario): GeneratedDatasets {
  const ids = idsOf(scenario.banks);
  const field = generated.schema.fields.findIndex(({ name }) => name === 'beneficiary');
  const datasets = [...generated.datasets];
  for (const { bank } of scenario.byzantine) {
    if (!scenario.authority?.includes(ids[bank]!)) continue;
    const chosen = datasets[bank]!.entries.filter((_, i) => i % 4 === 0);
    const records = chosen.map(({ values }) => values.with(field, `Nominee of ${ids[bank]}`));
    datasets[bank] = datasets[bank]!.update({ records });
  }
  return { ...generated, datasets };
}

/**
 * Generates the datasets of a later run of an epoch. Every bank replaces some of its records by those that it
 * would hold in another epoch, and drops others.
 */
export function runDatasetsOf(scenario: Scenario, epoch: number, place: number): Dataset[] {
  const other = readableDatasetsOf(scenario, epoch + (scenario.history ? 1 : 1000) * place);
  const { truth, datasets } = readableDatasetsOf(scenario, epoch);
  const dropped = truth.entries.filter((_, i) => i % 5 === place);
  const changed = other.truth.entries.filter((_, i) => i % 3 === 0);
  const later = datasets.map((dataset, bank) =>
    dataset
      .update({ removed: dropped.flatMap(({ keyDigest }) => dataset.get(keyDigest)?.keyDigest ?? []) })
      .update({
        records: changed.flatMap(({ keyDigest }) => {
          const entry = other.datasets[bank]!.get(keyDigest);
          return entry ? [entry.values] : [];
        }),
      }),
  );
  return spoilRows(later, scenario, epoch, place);
}

/** Leaves each of this share of the keys with only some banks, so that keys have every number of holders. */
function scatter(generated: GeneratedDatasets, share: number, random: Random): GeneratedDatasets {
  const { truth, datasets } = generated;
  const removed = datasets.map((): Uint8Array[] => []);
  for (const { keyDigest } of truth.entries) {
    if (!random.chance(share)) continue;
    const holders = 1 + random.int(datasets.length);
    for (const bank of random.shuffle([...datasets.keys()]).slice(holders))
      if (datasets[bank]!.get(keyDigest)) removed[bank]!.push(keyDigest);
  }
  return {
    ...generated,
    datasets: datasets.map((dataset, bank) => dataset.update({ removed: removed[bank]! })),
  };
}
