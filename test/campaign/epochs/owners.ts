/** Gives a scenario of whole epochs a table with owners, news that only they have, and attacks on their rules. */

import type { ProtocolParameters } from '../../../src/consortium/manifest/parameters.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import type { Value } from '../../../src/data/schema/value.js';
import type { Outcome } from '../../../src/protocol/model/outcome/outcome.js';
import type { ReconcileRequest } from '../../../src/protocol/model/outcome/request.js';
import { OWNER_STRATEGIES } from '../../../src/sim/adversaries/adversaries.js';
import type { GeneratedDatasets } from '../../../src/sim/datasets/generate.js';
import { codeAt, OwnedPayments } from '../../../src/sim/datasets/owned-payments.js';
import { Random } from '../../../src/virtual/random.js';
import type { OwnersPlan, Scenario } from './scenario.js';

/** The share of the scenarios that have owners, among those whose terms allow them. */
const OWNERS_SHARE = 0.8;
/** The share of those in which the Byzantine banks attack the rules on owners. */
const ATTACK_SHARE = 0.7;

/** The share of the runs with owners in which each situation must occur. */
export const MIN_OWNER_COVERAGE = {
  'a row that only its owner dealt': 0.4,
  'news for a copy': 0.3,
  'a start with only own rows': 0.1,
  'an owner with a backlog': 0.1,
  'an absent owner': 0.1,
  'an owner at its limit on rows': 0.05,
  'a compacted base': 0.05,
} as const;

export type OwnerSituation = keyof typeof MIN_OWNER_COVERAGE | 'a key under several ids';

/** Adds owners to most scenarios that allow them. An outlier would withhold the records that make it one. */
export function withOwners(scenario: Scenario): Scenario {
  const { seed, absence, provenRows, outlier, reconfiguration } = scenario;
  const random = new Random(seed).fork('owners');
  const isAllowed = absence !== 'abstain' && !provenRows && outlier === undefined;
  if (!isAllowed || !random.chance(OWNERS_SHARE)) return scenario;

  const owned: Scenario = {
    ...scenario,
    owners: drawPlan(scenario, random.fork('plan')),
    ...(scenario.rateLimit === 0 && { rateLimit: 1 }),
    // The rate limit is the only term that makes an allowance smaller than eight.
    ...(random.chance(0.25) && { rateLimit: 1 + random.int(4) }),
    ...(reconfiguration && { reconfiguration: { ...reconfiguration, passesCode: random.chance(0.4) } }),
  };
  return withAttack(owned, random.fork('attack'));
}

function drawPlan({ banks, records, epochs, byzantine, outages = [] }: Scenario, random: Random): OwnersPlan {
  const all = [...Array(banks).keys()];
  // The banks that attack or go down always own something.
  const first = [...byzantine, ...outages].map(({ bank }) => bank);
  const holders = [
    ...new Set([...first, ...random.shuffle([...all]).slice(0, 1 + random.int(banks))]),
    ...(random.chance(0.3) ? [random.pick(all)] : []),
    ...Array<null>(random.pick([0, 1, 1, 2])).fill(null),
  ];
  const ownOnlyShare = random.pick([0, 0, 0.4, 1]);
  return {
    holders,
    hasBranch: random.chance(0.5),
    news: random.pick([0, 0.2, 0.5]),
    ownOnly: all.filter(() => random.chance(ownOnlyShare)),
    ownOnlyEpochs: random.pick([1, epochs]),
    ...(random.chance(0.3) && { maxRows: 1 + random.int(Math.ceil(records / holders.length) + 2) }),
    ...(random.chance(0.3) && {
      emptied: { codes: 1 + random.int(holders.length), epoch: 1 + random.int(2) },
    }),
  };
}

function withAttack(scenario: Scenario, random: Random): Scenario {
  // While an honest bank is down, an extra Byzantine bank must not withhold anything.
  if (scenario.outages?.length || !random.chance(ATTACK_SHARE)) return scenario;
  const strategy =
    scenario.oprf && random.chance(0.4)
      ? 'second-rows'
      : random.pick(OWNER_STRATEGIES.filter((name) => name !== 'second-rows'));
  const byzantine = scenario.byzantine.map((member) => ({
    ...member,
    strategies: [strategy, ...member.strategies],
  }));
  const leader = strategy === 'claim-seen-rows' ? byzantine[0] : undefined;
  return { ...scenario, byzantine, ...(leader && { firstLeader: leader.bank }) };
}

/** Returns the terms on owners of a manifest whose banks have these names. */
export function ownerTermsOf({ owners }: Scenario, ids: readonly string[]): Partial<ProtocolParameters> {
  if (!owners) return {};
  const codesOf = (bank: number): string[] =>
    owners.holders.flatMap((holder, code) => (holder === bank ? codeAt(code) : []));
  return {
    owners: Object.fromEntries(ids.map((id, bank) => [id, codesOf(bank)])),
    ...(owners.maxRows !== undefined && { maxOwnedRows: owners.maxRows }),
  };
}

/**
 * Returns the plan under a successor. The codes of a bank that leaves pass to nobody. The first code passes to the
 * last bank if the reconfiguration says so, or if no other would be left.
 * @param staying the former index of each bank that stays
 */
export function successorPlan(
  plan: OwnersPlan,
  staying: readonly number[],
  { banks, passesCode }: { readonly banks: number; readonly passesCode: boolean | undefined },
): OwnersPlan {
  const moved = (bank: number | null): number | null =>
    bank !== null && staying.includes(bank) ? staying.indexOf(bank) : null;
  const holders = plan.holders.map(moved);
  const isPassed = passesCode || !holders.some((holder) => holder !== null);
  return {
    ...plan,
    holders: isPassed ? holders.with(0, banks - 1) : holders,
    ownOnly: plan.ownOnly.flatMap((bank) => moved(bank) ?? []),
  };
}

/** Gives the datasets of an epoch their codes, and applies the rest of the plan. */
export function giveToOwners(
  generated: GeneratedDatasets,
  scenario: Scenario,
  epoch: number,
): GeneratedDatasets {
  const { holders, hasBranch, news, ownOnly, ownOnlyEpochs, emptied } = scenario.owners!;
  const table = new OwnedPayments(generated.schema, holders.length, hasBranch);
  const beneficiary = generated.schema.fields.findIndex(({ name }) => name === 'beneficiary');

  /** Returns a payment as its owner had it in an epoch. The news of one epoch is undone in the next. */
  const asOf = (day: number, values: readonly Value[]): (readonly Value[])[] => {
    if (emptied?.epoch === day && table.codeOf(values) < emptied.codes) return [];
    const isChanged = new Random(scenario.seed).fork(`news/${day}/${values[0]}`).chance(news);
    return [isChanged ? values.with(beneficiary, `Renamed on day ${day}`) : values];
  };
  const convert = ({ entries }: Dataset, bank?: number): Dataset =>
    table.datasetOf(
      entries.flatMap(({ values }) => {
        const owner = holders[table.codeOf(values)];
        if (owner === null) return [values];
        if (bank === undefined || bank === owner) return asOf(epoch, values);
        return ownOnly.includes(bank) && epoch < ownOnlyEpochs ? [] : asOf(epoch - 1, values);
      }),
    );
  return { schema: table.schema, truth: convert(generated.truth), datasets: generated.datasets.map(convert) };
}

/** Returns the situations that an honest bank's result shows. */
export function ownerSituations(request: ReconcileRequest, outcome: Outcome): OwnerSituation[] {
  const { ownership, table, common, closed, banks } = request;
  if (!ownership) return [];
  const { rows, leaves } = common.base.summary;
  const occurred: Record<OwnerSituation, boolean> = {
    'a row that only its owner dealt': table.rows.some(
      ({ classification: key }) => key.isImposed && key.winner,
    ),
    'news for a copy': Boolean(outcome.news?.length),
    'a start with only own rows': rows === 0 && ownership.followers.length > 0,
    'an owner with a backlog': ownership.backlogged.length > 0,
    'an absent owner': ownership.owners.members.some(
      (bank) => !banks.includes(ownership.owners.banks[bank]!),
    ),
    'an owner at its limit on rows': [...closed.values()].includes('row-limit'),
    'a key under several ids': [...closed.values()].includes('second-row'),
    'a compacted base': outcome.base.summary.leaves < leaves,
  };
  return (Object.keys(occurred) as OwnerSituation[]).filter((name) => occurred[name]);
}

/** Returns for each situation whether it has occurred. Those of owners count only in a scenario that has them. */
export const ownerCoverage = ({ owners }: Scenario, seen: ReadonlySet<string>): Record<string, boolean> => ({
  owners: Boolean(owners),
  ...(owners && Object.fromEntries(Object.keys(MIN_OWNER_COVERAGE).map((name) => [name, seen.has(name)]))),
});
