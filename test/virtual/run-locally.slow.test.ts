import { describe, expect, it } from 'vitest';
import { dryRun } from '../../src/cli/dry-run.js';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import type { ReconcileOutcome } from '../../src/report/model/dry-run-report.js';
import { networkPreset } from '../../src/sim/network/presets.js';
import { datasetsOutcome } from '../../src/sim/simulate/datasets-plan.js';
import { runConsortium } from '../../src/sim/simulate/measured-consortium.js';
import { type DatasetsOptions, setUpReconcile } from '../../src/virtual/options.js';
import { runLocally } from '../../src/virtual/run-locally.js';
import { alterResults } from '../sim/altered-results.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2, resolve: 'median' } },
});

/** Returns datasets with unanimous keys, a settled one, a disputed one, and one more that only its own bank holds. */
const datasetsOf = (banks: number, unanimous = 12) =>
  Array.from({ length: banks }, (_, bank) => ({
    id: `bank-${bank}`,
    dataset: Dataset.fromObjects(schema, [
      ...Array.from({ length: unanimous }, (_, account) => ({ account, balance: `${account}.50` })),
      { account: 1000, balance: bank === 0 ? '9.99' : '1.00' },
      { account: 1001, balance: `${bank}.00` },
      { account: 2000 + bank, balance: '0.01' },
    ]),
  }));

/** Returns all of an outcome that does not depend on the simulator or on the wall clock. */
function comparable({ report, timeline: _, ...outcome }: ReconcileOutcome): unknown {
  const ignored = [
    'honest',
    'invariantsChecked',
    'violations',
    'network',
    'durationMs',
    'processorTime',
    'provingMs',
    'verifyingMs',
  ];
  const figures = JSON.stringify(report, (name, value) => (ignored.includes(name) ? undefined : value));
  return { ...outcome, report: JSON.parse(figures) };
}

async function runBoth(options: Partial<DatasetsOptions>) {
  const all = { schema, datasets: datasetsOf(4), seed: 1, ...options };
  const local = await dryRun(all);
  const simulated = await datasetsOutcome({ ...all, baseline: false });
  expect(comparable(local)).toEqual(comparable(simulated));
  expect(new Set(local.report.perBank.map(({ honest }) => honest))).toEqual(new Set([null]));
  return { local, simulated };
}

describe('a local run', () => {
  it.each<[string, Partial<DatasetsOptions>]>([
    ['four banks', {}],
    ['another seed', { seed: 2, statistics: 'on' }],
    ['seven banks', { datasets: datasetsOf(7), seed: 3 }],
    ['one bank', { datasets: datasetsOf(1) }],
    ['the view of one bank', { reportOf: 'bank-2' }],
    ['the private profile', { profile: 'private' }],
    [
      'unequal banks under the private profile',
      { profile: 'private', datasets: datasetsOf(4, 4).with(0, datasetsOf(4, 12)[0]!) },
    ],
    ['proofs', { proofs: 'required', prover: 'stand-in' }],
    ['a disclosure rate limit', { disclosureRateLimit: 0 }],
    ['a reconcile function', { reconcileFunction: { name: 'none', version: 1, run: () => [] } }],
  ])('has the simulator’s result, seal and figures with %s', async (_, options) => {
    const { local, simulated } = await runBoth(options);
    expect(local.seal).not.toBeNull();
    expect(simulated.report.violations).toEqual([]);
  });

  it('gives up like the simulator if the banks compute different results', async () => {
    alterResults((computation) => computation % 4);
    const options = { schema, datasets: datasetsOf(4), seed: 1 };
    const local = await dryRun(options);
    const simulated = await datasetsOutcome({ ...options, baseline: false });
    expect([local.report.agreement, local.seal, local.rowCounts.all]).toEqual([false, null, 0]);
    expect(comparable(local)).toEqual(comparable(simulated));
  });

  it.each([0, 1, 2, 3])('treats bank %i like the simulator if it differs on too many keys', async (odd) => {
    const datasets = datasetsOf(4).map((bank, i) => (i === odd ? datasetsOf(4, 400)[i]! : bank));
    const { banks, ...options } = await setUpReconcile({ schema, datasets, seed: 1, statistics: 'none' });
    const setup = { ...options, manifestParameters: { ...options.manifestParameters, maxDifferences: 64 } };
    const { record } = await runLocally(setup, banks, { clock: () => 0 });
    const network = networkPreset('synchronous', { banks: 4 });
    const { last } = await runConsortium({
      ...setup,
      epochs: [banks],
      truths: [],
      adversaries: new Map(),
      network,
      baseline: false,
    });
    expect(record.tooDifferent).not.toEqual([]);
    expect([record.complete, record.roots, record.traffic]).toEqual([true, last.roots, last.traffic]);
  });

  it('claims no check and no measurement that it did not make', async () => {
    const { report, timeline } = await dryRun({ schema, datasets: datasetsOf(4) });
    expect(report).toMatchObject({
      agreement: true,
      seed: null,
      parameters: { seed: 'random' },
      invariantsChecked: false,
      naive: null,
      lowerBoundBytes: null,
    });
    expect(report.perBank[0]).toMatchObject({ honest: null, naiveBytes: null, lowerBoundBytes: null });
    expect(timeline).toBeNull();
  });
});
