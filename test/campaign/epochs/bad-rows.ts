/** Adds unreadable rows to a scenario of whole epochs, and attacks with placeholders. */

import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import { claimingPlaceholders } from '../../../src/sim/datasets/placeholders.js';
import { Random } from '../../../src/virtual/random.js';
import type { Scenario } from './scenario.js';

/** The strategy that is drawn only here. */
export const FALSE_PLACEHOLDERS = 'false-placeholders';
/** The share of the manifests under which banks have unreadable rows. */
const BAD_ROWS_SHARE = 0.6;
/** The share of those scenarios in which the Byzantine banks claim false placeholders. */
const ATTACK_SHARE = 0.6;
/** The share of the other scenarios in which they do, although the manifest allows none. */
const FORBIDDEN_ATTACK_SHARE = 0.1;

/** The share of the runs in which each situation must occur. */
export const MIN_PLACEHOLDER_COVERAGE = {
  'an unreadable row': 0.2,
  'an opened placeholder': 0.15,
  'a placeholder on a row of the base': 0.05,
  'an attack with placeholders': 0.06,
} as const;

export type PlaceholderSituation = keyof typeof MIN_PLACEHOLDER_COVERAGE;

/** Gives most manifests unreadable rows. A successor draws anew, so it may add or remove the term. */
export function withBadRows(scenario: Scenario): Scenario {
  const random = new Random(scenario.seed).fork('bad rows');
  const drawShare = (): number => (random.chance(BAD_ROWS_SHARE) ? random.pick([0.15, 0.3, 0.6]) : 0);
  const { reconfiguration: plan, outages, outlier } = scenario;
  const badRows = drawShare();
  const nextBadRows = drawShare();

  // While an honest bank is down or differs too much, the epochs need the Byzantine banks as inputs.
  const mayAttack = !outages?.length && outlier === undefined;
  const attacks = mayAttack && random.chance(badRows > 0 ? ATTACK_SHARE : FORBIDDEN_ATTACK_SHARE);
  // The strategy comes last, because the others alter the values of records.
  const byzantine = scenario.byzantine.map((member) =>
    attacks ? { ...member, strategies: [...member.strategies, FALSE_PLACEHOLDERS] } : member,
  );
  return {
    ...scenario,
    badRows,
    byzantine,
    ...(plan && { reconfiguration: { ...plan, badRows: nextBadRows } }),
  };
}

/**
 * Replaces the records that banks cannot read by their placeholders. A key stays bad for two epochs, at a few banks or at all.
 * @param place the place of a run in its epoch. Other keys are bad in each.
 */
export function spoilRows(
  datasets: readonly Dataset[],
  { seed, badRows }: Scenario,
  epoch: number,
  place = 0,
): Dataset[] {
  if (!badRows) return [...datasets];
  return datasets.map((dataset, bank) => {
    const bad = dataset.entries.filter(({ keyDigest }) => {
      const random = new Random(seed).fork(`bad row/${epoch >> 1}/${place}/${toHex(keyDigest)}`);
      const share = random.pick([0.25, 0.25, 0.5, 1]);
      return random.chance(badRows) && random.fork(`${bank}`).chance(share);
    });
    return claimingPlaceholders(
      dataset,
      bad.map(({ values }) => ({ values, bank })),
    );
  });
}

/** Returns the situations that an output of an honest bank shows. */
export function placeholderSituations(output: Output, isAttacked: boolean): PlaceholderSituation[] {
  if (output.type !== 'reconcile-by-rules') return [];
  const { local, placeholders, baseRows } = output.request;
  const own = [...local].filter(([, entry]) => entry.isPlaceholder);
  const occurred: Record<PlaceholderSituation, boolean> = {
    'an unreadable row': own.length > 0,
    'an opened placeholder': placeholders !== undefined,
    'a placeholder on a row of the base': own.some(([row]) => baseRows.has(row)),
    'an attack with placeholders': isAttacked && placeholders !== undefined,
  };
  return (Object.keys(occurred) as PlaceholderSituation[]).filter((name) => occurred[name]);
}

/** Returns for each situation whether it has occurred. */
export const placeholderCoverage = (seen: ReadonlySet<string>): Record<string, boolean> =>
  Object.fromEntries(Object.keys(MIN_PLACEHOLDER_COVERAGE).map((name) => [name, seen.has(name)]));
