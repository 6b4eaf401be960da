/** Gives a scenario of whole epochs a field with the rule `latest`, and newer values at a few honest banks. */

import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { DAY_MS } from '../../../src/data/schema/date.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import { settledBound } from '../../../src/protocol/model/conflict/key-class.js';
import type { GeneratedDatasets } from '../../../src/sim/datasets/generate.js';
import { Random } from '../../../src/virtual/random.js';
import { honestOf, type Scenario } from './scenario.js';

/** The strategy that is drawn only here. */
export const STALE_VALUES = 'stale-values';
/** The share of the seeds that get six banks, the fewest with a Byzantine one among which protocol 15 differs. */
const SIX_BANKS_SHARE = 0.12;
/** The share of the scenarios with fewer than 3f + 3 banks that have the rule. All others have it. */
const LATEST_SHARE = 0.15;
/** The share of the scenarios with the rule in which the Byzantine banks attack it. */
const ATTACK_SHARE = 0.6;

/** The share of the runs in which each situation must occur. */
export const MIN_NEWER_VALUE_COVERAGE = {
  'the rule latest': 0.15,
  'a clear majority that f + 1 banks dispute': 0.01,
} as const;

/** Returns the number of banks that a seed must have, if any. */
export const banksForLatest = (seed: number): number | undefined =>
  new Random(seed).fork('six banks').chance(SIX_BANKS_SHARE) ? 6 : undefined;

/** Adds the rule to some scenarios. */
export function withNewerValues(scenario: Scenario): Scenario {
  const { seed, banks, faults } = scenario;
  const random = new Random(seed).fork('newer values');
  if (banks < 3 * faults + 3 && !random.chance(LATEST_SHARE)) return scenario;
  const attacks = random.chance(ATTACK_SHARE);
  const byzantine = scenario.byzantine.map((member) =>
    attacks ? { ...member, strategies: [STALE_VALUES, ...member.strategies] } : member,
  );
  return { ...scenario, newer: random.pick([0.3, 0.6]), byzantine };
}

/**
 * Lets `bookedAt` date the account of each payment. For some payments, f to f + 2 honest banks get another
 * account, which they have booked at one time or at several.
 */
export function renewAccounts(
  generated: GeneratedDatasets,
  scenario: Scenario,
  random: Random,
): GeneratedDatasets {
  const json = JSON.parse(JSON.stringify(generated.schema));
  json.fields.account.resolve = { latest: 'bookedAt' };
  const schema = parseSchema(json);
  const account = schema.fields.findIndex(({ name }) => name === 'account');
  const bookedAt = schema.fields.findIndex(({ name }) => name === 'bookedAt');
  const convert = ({ entries }: Dataset): Dataset =>
    Dataset.fromRecords(
      schema,
      entries.map(({ values }) => values),
    );

  const truth = convert(generated.truth);
  const datasets = generated.datasets.map(convert);
  for (const { keyDigest } of truth.entries.filter(() => random.chance(scenario.newer!))) {
    const count = scenario.faults + random.pick([0, 1, 1, 1, 2]);
    const isOneTime = random.chance(0.6);
    const renewed = `NEW${random.int(1000)}`;
    for (const bank of random.shuffle(honestOf(scenario.banks, scenario.byzantine)).slice(0, count)) {
      const values = datasets[bank]!.get(keyDigest)?.values;
      if (!values) continue;
      const time = (values[bookedAt] as bigint) + DAY_MS * BigInt(isOneTime ? 1 : 1 + bank);
      datasets[bank] = datasets[bank]!.update({
        records: [values.with(account, renewed).with(bookedAt, time)],
      });
    }
  }
  return { schema, truth, datasets };
}

/** Returns whether an honest bank resolves a key on which more than f banks oppose a clear majority. */
export function disputesClearMajority(output: Output): boolean {
  if (output.type !== 'reconcile-by-rules') return false;
  const { table, faults } = output.request;
  return table.rows.some(({ classification: { class: keyClass, support, voterCount, holderCount } }) => {
    const isClear = support >= settledBound(voterCount, faults);
    return keyClass === 'disputed' && isClear && holderCount - support > faults;
  });
}

/** Returns for each situation whether it has occurred. */
export const newerValueCoverage = (
  { newer }: Scenario,
  { disputedClearMajority }: { readonly disputedClearMajority: boolean },
): Record<keyof typeof MIN_NEWER_VALUE_COVERAGE, boolean> => ({
  'the rule latest': Boolean(newer),
  'a clear majority that f + 1 banks dispute': disputedClearMajority,
});
