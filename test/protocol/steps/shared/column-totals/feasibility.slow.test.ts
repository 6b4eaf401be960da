import { afterEach, describe, expect, it, vi } from 'vitest';
import { genesisChain } from '../../../../../src/consortium/manifest/chain.js';
import { loadSuite } from '../../../../../src/consortium/manifest/load-suite.js';
import { defineSchema } from '../../../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../../../src/data/records/dataset.js';
import { statisticsToScalars } from '../../../../../src/data/records/statistics.js';
import { OwnData } from '../../../../../src/protocol/model/commitment/own-data.js';
import { epochReport } from '../../../../../src/report/model/epoch-report.js';
import { defineAdversary } from '../../../../../src/sim/adversaries/adversary.js';
import { SimulatedConsortium } from '../../../../../src/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../../../../src/sim/network/presets.js';
import { createConsortium } from '../../../../../src/virtual/consortium.js';
import { Random } from '../../../../../src/virtual/random.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer', min: '0', max: '2000' } },
});
const IDS = ['north', 'south', 'east', 'west'];
const COMMON = Array<bigint>(10).fill(1000n);
const suite = await loadSuite({ profile: 'private' });

const datasetOf = (balances: readonly bigint[]): Dataset =>
  Dataset.fromRecords(
    schema,
    balances.map((balance, account) => [BigInt(account), balance]),
  );

afterEach(() => vi.restoreAllMocks());

/**
 * Runs an epoch whose first leader commits to these figures, whatever its records are. The others hold ten balances
 * of 1,000, which is a count of 30, a sum of 30,000 and a sum of squares of 30,000,000.
 */
function sealWithFigures(route: string, balances: readonly bigint[], figures: readonly bigint[]) {
  const oprf = route === 'sharing' ? { allowances: [100, 100, 100, 100] } : undefined;
  const terms = { schema, faults: 1, suite, oprf, parameters: { statistics: 'on' } } as const;
  const consortium = createConsortium({ ...terms, name: 'test', ids: IDS, random: new Random(1) });
  const leader = genesisChain(consortium.manifest).schedule[0]!;
  const own = datasetOf(balances);
  const { statistics } = OwnData.prototype;
  vi.spyOn(OwnData.prototype, 'statistics').mockImplementation(function (this: OwnData, mode) {
    const { records } = this.claims;
    const truth = statistics.call(this, mode);
    return (records.oprf?.plain ?? records) === own
      ? { ...truth, values: statisticsToScalars(figures) }
      : truth;
  });
  const adversary = defineAdversary({ name: 'false-figures', description: 'lies', records: () => own });
  const simulation = new SimulatedConsortium({
    ...terms,
    consortium,
    seed: 1,
    banks: IDS.map((id) => ({ id, dataset: datasetOf(COMMON) })),
    adversaries: new Map([[leader, adversary]]),
    network: networkPreset('synchronous', { banks: 4 }),
  });
  const honest = [0, 1, 2, 3].filter((bank) => bank !== leader);
  const record = simulation.runEpoch();
  const report = epochReport(record, consortium.manifest, honest);
  expect(consortium.manifest.totalsRoute).toBe(route);
  expect(simulation.checker.violations).toEqual([]);
  expect(report).toMatchObject({ agreement: true, views: 1 });
  for (const { seal, outcome } of honest.map((bank) => record.sealed[bank]!))
    expect(outcome!.root).toEqual(seal.root);
  return report;
}

describe.each(['leader', 'sharing'])('on the route "%s"', (route) => {
  it.each<[string, readonly bigint[], bigint[]]>([
    ['a sum of −5 and a sum of squares of −1', COMMON, [10n, -30_005n, -30_000_001n]],
    ['a plausible sum that the common records contradict', COMMON, [10n, 10_002n, 10_004_004n]],
    ['more values than the table has versions', [...COMMON, 5n], [12n, 10_010n, 10_000_050n]],
    ['a hidden value beyond the bounds', [...COMMON, 5n], [11n, 13_000n, 19_000_000n]],
  ])('totals with %s are left out, and the report says why', (_, balances, figures) => {
    const { statistics, statisticsWithheld } = sealWithFigures(route, balances, figures);
    expect(statistics).toBeNull();
    expect(statisticsWithheld).toMatch(/as declared by the banks, they were impossible/);
  });

  it('false figures that an undisclosed record could explain are sealed, and labelled as declared by the banks', () => {
    const { statistics } = sealWithFigures(route, [...COMMON, 5n], [11n, 10_007n, 10_000_049n]);
    expect(statistics).toMatchObject({
      basis: 'as declared by the banks',
      fields: [{ count: '41', sum: '40007' }],
    });
  });
});
