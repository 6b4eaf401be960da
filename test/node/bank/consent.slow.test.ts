// A bank consents only to a manifest whose schema and reconcile function it has.

import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { Schema } from '../../../src/data/schema/schema-types.js';
import { BANKS, TableCluster } from './table-cluster.js';

const table = { name: 'x', absence: 'vote', key: ['k'] } as const;
const fields = { k: { type: 'integer' }, v: { type: 'string' } } as const;
const first = defineSchema({ ...table, version: 1, fields });
const second = defineSchema({ ...table, version: 2, fields });
const PROGRAM = { schema: first, records: () => [{ k: 1, v: 'one' }] };
const NEW_FUNCTION = {
  parameters: { delta: 200, reconcileFunction: { name: 'prices', version: 2, timeLimitMs: 1000 } },
};
const prices = (version: number) => ({ name: 'prices', version, run: () => [] });

/** Proposes a successor to all banks, and checks that they say why they refuse it, and seal another epoch without it. */
async function expectRefusal(cluster: TableCluster, terms: object, reason: RegExp): Promise<void> {
  await cluster.start();
  await cluster.seal(0);
  cluster.propose(BANKS, {}, terms);
  await cluster.until(BANKS, (bank) => reason.test(cluster.problems(bank)));
  expect(cluster.problems('a')).not.toContain('--');
  expect(cluster.errors[0]!.message).toMatch(reason);
  await cluster.seal(1);
  expect(cluster.firstEpochs).toEqual([0]);
}

/** Checks that the banks switch without another consent, and seal an epoch. */
async function expectSwitch(cluster: TableCluster): Promise<void> {
  await cluster.switched(BANKS, 2);
  await cluster.seal(2);
  expect(cluster.about('a', 2).state).toBe('complete');
  expect(cluster.problems('a')).toBe('');
}

describe('banks that lack the new schema', () => {
  it.each<[Schema[], RegExp]>([
    [[], /lacks "x" version 2/],
    [
      [defineSchema({ ...table, version: 2, absence: 'abstain', fields })],
      /another definition of "x" version 2/,
    ],
  ])('do not consent until they are opened with it: %#', async (others, reason) => {
    const schemas: Schema[] = [first, ...others];
    const cluster = new TableCluster({ ...PROGRAM, schemas });
    await expectRefusal(cluster, { schema: second }, reason);

    schemas.push(second);
    await cluster.start();
    await expectSwitch(cluster);
  });

  it('consent if they read a file, and can still read only the results of their schema', async () => {
    const cluster = new TableCluster({ schema: first, schemas: [first] });
    await cluster.start();
    await cluster.seal(0);
    await cluster.change(BANKS, {}, { schema: second });
    await cluster.seal(1);

    const bank = cluster.node('a').handle!;
    expect(await bank.result(0)).toMatchObject({ schemaVersion: 1 });
    await expect(bank.result(1)).rejects.toMatchObject({ detail: { code: 'SCHEMA_MISMATCH', epoch: 1 } });
  });
});

describe('banks that lack the new reconcile function', () => {
  it('do not consent until they are opened with it', async () => {
    const functions = [prices(1)];
    const cluster = new TableCluster({ ...PROGRAM, functionOf: () => functions });
    await expectRefusal(cluster, NEW_FUNCTION, /has prices@1, but the manifest names prices@2/);

    functions.push(prices(2));
    await cluster.start();
    await expectSwitch(cluster);
  });

  it('do not consent if they have no module either', async () => {
    const cluster = new TableCluster();
    await expectRefusal(cluster, NEW_FUNCTION, /reconcile-function\.mjs.*is not there.*prices@2/);
  });

  it('follow a quorum that has it, and take part in the next epoch', async () => {
    const cluster = new TableCluster({ ...PROGRAM, functionOf: (bank) => prices(bank === 'd' ? 1 : 2) });
    await cluster.start();
    await cluster.seal(0);
    await cluster.change(BANKS, {}, NEW_FUNCTION);
    await cluster.seal(1);
    expect(await cluster.node('d').handle!.result(1)).toMatchObject({ state: 'complete', notCompared: [] });
    expect(cluster.problems('d')).toBe('');
  });

  it('report a failed call once they are outvoted, and keep running', async () => {
    const cluster = new TableCluster({
      ...PROGRAM,
      records: (bank) => [{ k: 1, v: bank }],
      functionOf: (bank) => prices(bank === 'd' ? 1 : 2),
    });
    await cluster.start();
    await cluster.seal(0);
    await cluster.change(BANKS, {}, NEW_FUNCTION);
    await cluster.seal(1);
    expect(cluster.errors.at(-1)).toMatchObject({ code: 'FUNCTION_FAILED' });
    expect(cluster.node('d').handle!.status().state).toBe('open');
  });

  it('consent to a change that removes them', async () => {
    const cluster = new TableCluster({ ...PROGRAM, functionOf: (bank) => prices(bank === 'd' ? 1 : 2) });
    await cluster.start();
    await cluster.seal(0);
    // The quorum needs the consent of d.
    cluster.propose('abd', { remove: ['d'] }, NEW_FUNCTION);
    await cluster.switched('ab', 1);
    expect(cluster.errors).toEqual([]);
  });
});
