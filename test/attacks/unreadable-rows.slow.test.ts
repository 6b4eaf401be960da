import { expect, it } from 'vitest';
import { defineSchema, perKey, reconcile } from '../../src/index.js';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import { datasetsOutcome, planOnDatasets } from '../../src/sim/simulate/datasets-plan.js';
import { MeasuredConsortium } from '../../src/sim/simulate/measured-consortium.js';
import { createTestConsortium } from '../../src/testing/index.js';
import { verifyReceipt, verifyTable } from '../../src/verify.js';
import { attack, UNREADABLE_ROW_ATTACKS } from './unreadable-rows.js';

it.each(Object.keys(UNREADABLE_ROW_ATTACKS))('no placeholder does harm if %s', (title) => attack(title));

const schema = defineSchema({
  name: 'rows',
  version: 1,
  absence: 'abstain',
  key: ['k'],
  fields: { k: { type: 'integer' }, name: { type: 'string', optional: true }, v: { type: 'integer' } },
});
const rowsOf = (...values: (number | string)[]) => values.map((v, k) => ({ k, name: null, v }));

it.each(['shared', 'guarded', 'private'] as const)(
  'under %s, the banks send the same bytes whatever an unreadable row holds besides its key',
  async (profile) => {
    const traceWith = async (row: object): Promise<string> => {
      const datasets = { a: [{ k: 0, ...row }], b: rowsOf(1), c: rowsOf(1), d: rowsOf(2) };
      const plan = await planOnDatasets({ schema, datasets, profile, seed: 1, maxUnreadableRows: 1 });
      const measured = new MeasuredConsortium(plan);
      measured.startEpoch(plan.epochs[0]!)();
      expect(measured.last!.complete).toBe(true);
      return measured.consortium.traceDigest;
    };
    const trace = await traceWith({ name: 'short', v: 'x' });
    expect(await traceWith({ name: 'x'.repeat(100_000), v: 5 })).toBe(trace);
    if (profile === 'shared') expect(await traceWith({ name: 'short', v: 5 })).not.toBe(trace);
  },
);

it('a reconcile function sees a placeholder as withheld, and no key that only f banks can read', async () => {
  const calls: unknown[] = [];
  const run = perKey<typeof schema>(
    ({ key, withheld, sorted }) => void calls.push([key.k, withheld, sorted.v]),
  );
  await reconcile({
    schema,
    datasets: { a: rowsOf('x', 'x', 'x'), b: rowsOf(5, 'x', 'x'), c: rowsOf(6, 6, 'x'), d: rowsOf(7, 7, 7) },
    seed: 1,
    maxUnreadableRows: 3,
    reconcileFunction: { name: 'observer', version: 1, run },
  });
  expect(calls).toEqual([
    [0n, ['a'], [5n, 6n, 7n]],
    [1n, ['a', 'b'], [6n, 7n]],
  ]);
});

it.each([
  ['split-brain', 'shared'],
  ['key-lister', 'guarded'],
  ['false-placeholders', 'guarded'],
] as const)('%s violates nothing under %s if every bank has unreadable rows', async (strategy, profile) => {
  const rowsWith = (bad: number) => rowsOf(...Array.from({ length: 12 }, (_, k) => (k < bad ? 'x' : k)));
  const plan = await planOnDatasets({
    schema,
    datasets: { a: rowsWith(10), b: rowsWith(1), c: rowsWith(2), d: rowsWith(3) },
    profile,
    seed: 1,
    maxUnreadableRows: 12,
    adversaries: { a: adversaries[strategy] },
  });
  const measured = new MeasuredConsortium(plan);
  measured.startEpoch(plan.epochs[0]!)();
  expect([measured.last!.complete, measured.consortium.checker.violations]).toEqual([true, []]);
});

it('a key that a placeholder settles is undecided in every table and receipt, also in a fetched result', async () => {
  await using consortium = await createTestConsortium({
    schema,
    banks: [...'abc'],
    profile: 'shared',
    seed: 1,
    parameters: { maxUnreadableRows: 1 },
    // Three banks tolerate no fault, so the only holder of a key settles it.
    records: { a: rowsOf(1, 'x'), b: rowsOf(1), c: rowsOf(1) },
  });
  consortium.crash('c');
  await consortium.runEpoch();
  await consortium.restart('c');
  await consortium.runEpoch();
  await consortium.clock.advance(60_000);

  for (const bank of Object.values(consortium.banks)) {
    const result = await bank.result(0);
    if (result.state !== 'complete') throw new Error(`the result is ${result.state}`);
    const rows = [];
    for await (const row of result.rows) rows.push(row);
    expect([rows.map(({ k }) => k), result.partialRows, result.isClean]).toEqual([[0n], [], false]);
    await verifyTable(result.manifest, result.seal, { ...result, rows });
    const receipt = await bank.receipt({ epoch: 0, key: { k: 1 }, absent: true });
    expect((await verifyReceipt(result.manifest, receipt)).claim.state).toBe('undecided');
  }
  expect(await consortium.banks.c!.result(0)).toMatchObject({ isFetched: true });
});

it("under proofs, the reported bounds on a bank's unchecked rows allow for a placeholder", async () => {
  const bounded = defineSchema({
    name: 'rows',
    version: 1,
    absence: 'vote',
    key: ['k'],
    fields: { k: { type: 'integer' }, v: { type: 'integer', min: '100', max: '999' } },
  });
  const good = [{ k: 1, v: 500 }];
  const { report } = await datasetsOutcome({
    schema: bounded,
    datasets: { a: [{ k: 1, v: 'x' }], b: good, c: good, d: good },
    seed: 1,
    maxUnreadableRows: 1,
    statistics: 'on',
    proofs: 'required',
    prover: 'stand-in',
  });
  expect(report.statistics).toMatchObject({ basis: 'proven', fields: [{ sum: '1500' }] });
  expect(report.proofs![0]!.uncheckedSums).toEqual([{ field: 'v', least: '0', most: '999' }]);
});
