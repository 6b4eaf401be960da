import { expect, it } from 'vitest';
import { parseSchema } from '../../../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../../../src/data/records/dataset.js';
import { proofsTable } from '../../../../../src/report/html/dry-run-tables.js';
import { proofFacts, uncheckedInWords } from '../../../../../src/report/text/proof-words.js';
import { datasetsOutcome } from '../../../../../src/sim/simulate/datasets-plan.js';
import { simulationReport } from '../../../../../src/sim/simulate/generated-plan.js';
import { LEDGER, sampleDataset } from '../../../fixtures/network.js';

const run = (adversary: string) =>
  simulationReport({
    banks: 5,
    records: 10,
    divergence: 0.2,
    adversaries: [adversary],
    proofs: 'required',
    prover: 'stand-in',
  });

it.each([
  ['forge-proof', [{ kind: 'false-proof', verified: true }], []],
  ['false-row-commitment', [], ['a false row commitment']],
  ['withhold-proof', [], []],
])('%s is named and not summed, and all others are', async (adversary, evidence, reasons) => {
  const report = await run(adversary);
  const byzantine = report.perBank.find(({ honest }) => !honest)!;
  expect(report.violations).toEqual([]);
  expect(report.proofs!.filter(({ summed }) => !summed)).toMatchObject([
    { bank: byzantine.id, state: 'unproven' },
  ]);
  expect([byzantine.evidence, report.suspicions.map(({ reason }) => reason)]).toEqual([evidence, reasons]);
  expect(proofFacts(report).join()).toContain(`${byzantine.id}: no true proof, not summed`);
  expect(proofsTable(report).markup).toContain('no true proof, not summed');
});

it.each(['shared', 'guarded', 'private'] as const)(
  'statistics are proven against a base under the %s profile',
  async (profile) => {
    const report = await simulationReport({
      banks: 4,
      actualFaults: 0,
      records: 12,
      divergence: 0.2,
      disputed: 0.2,
      epochs: 2,
      churn: 0.3,
      profile,
      proofs: 'required',
      prover: 'stand-in',
    });
    expect([report.epochs, report.violations]).toEqual([2, []]);
    expect(report.proofs!.map(({ state }) => state)).toEqual(Array(4).fill('proven'));
  },
);

it('totals are withheld if a false row is found that too few banks could detect before agreement', async () => {
  const datasets = {
    a: sampleDataset(),
    b: sampleDataset(),
    c: sampleDataset({ 1: 7 }),
    d: sampleDataset({ 1: 8 }),
    e: sampleDataset({ 1: 9 }),
    f: sampleDataset({ 1: 6 }),
  };
  const adversaries = { b: 'false-row-commitment' };
  const { report } = await datasetsOutcome({
    schema: LEDGER,
    datasets,
    adversaries,
    seed: 1,
    proofs: 'required',
    prover: 'stand-in',
  });
  expect(report.proofs![1]!.state).toBe('false-rows');
  expect([report.violations, report.statistics]).toEqual([[], null]);
  expect(report.statisticsWithheld).toContain('rows of b,');
});

it('the reported range of unchecked rows is their number times the bounds of each field', async () => {
  const fields = {
    id: { type: 'integer' },
    amount: { type: 'decimal', scale: 2, min: '-1.50', max: '100' },
    fee: { type: 'integer', optional: true, min: '3', max: '5' },
    units: { type: 'integer' },
  };
  const schema = parseSchema({ name: 't', version: 1, absence: 'vote', key: ['id'], fields });
  const dataset = (length: number) =>
    Dataset.fromRecords(
      schema,
      Array.from({ length }, (_, i) => [BigInt(i), -150n, null, 1n]),
    );
  const datasets = { a: dataset(41), b: dataset(1), c: dataset(1), d: dataset(1) };
  const { report } = await datasetsOutcome({
    schema,
    datasets,
    seed: 1,
    proofs: 'required',
    prover: 'stand-in',
  });
  expect(report.violations).toEqual([]);
  expect(report.proofs![0]).toMatchObject({ summed: true, unchecked: 40, proofs: 4 });
  expect(uncheckedInWords(report.proofs![0]!)).toBe(
    'amount from -60.00 to 4,000.00, fee from 0 to 200, units from any (no min) to any (no max)',
  );
});
