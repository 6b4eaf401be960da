import { expect, it, onTestFinished } from 'vitest';
import { defineAdversary } from '../../../src/sim/index.js';
import { createTestConsortium } from '../../../src/testing/index.js';
import { BANKS, SCHEMA, TableCluster } from './table-cluster.js';

const ROWS = '1,a\n2,b';

it('three empty exports among four remove no row, and the epoch goes on once they are complete', async () => {
  const cluster = new TableCluster();
  await cluster.sealRows([ROWS, ROWS, ROWS, ROWS]);
  for (const bank of 'abc') cluster.node(bank).write('data.csv', 'k,v\n');
  for (const bank of BANKS) await cluster.node(bank).handle!.requestEpoch();
  await cluster.scheduler.advance(60_000);
  expect([...BANKS].map((bank) => cluster.about(bank, 1))).toEqual([null, null, null, null]);
  expect(cluster.problems('a')).toContain('half its rows');

  for (const bank of 'abc') cluster.node(bank).write('data.csv', `k,v\n${ROWS}\n`);
  await cluster.scheduler.advance(120_000);
  expect(cluster.node('d').read('results/000001/changes.csv')).toBe('#change,k,v\n');
});

it('a restored bank is left out while its export has collapsed, and returns with minRows', async () => {
  const cluster = new TableCluster();
  const all = `${ROWS}\n3,c`;
  await cluster.sealRows([all, all, all, all]);
  const restored = cluster.node('d');
  const backup = restored.backUp();
  backup.change((entries) => entries.delete('state'));
  restored.replaceDisk(backup);
  const inputsOfNext = async () => {
    const epoch = await cluster.sealRows([all, all, all, '1,a']);
    return cluster.json('a', `results/00000${epoch}/seal.json`).inputs;
  };
  for (let night = 0; night < 4; night++) expect(await inputsOfNext()).not.toContain('d');
  expect(cluster.events).toContain('export collapsed');

  restored.write('node.json', { ...cluster.json('d', 'node.json'), minRows: 1 });
  cluster.kill('d');
  await cluster.start('d');
  expect(await inputsOfNext()).toContain('d');
});

/** Returns a test consortium that has sealed three rows, and a function that empties the banks' tables. */
async function afterThreeRows(config: { minRows?: number }) {
  const rows = [1, 2, 3].map((k) => ({ k, v: 'x' }));
  const consortium = await createTestConsortium({
    schema: SCHEMA,
    banks: [...BANKS],
    records: () => rows,
    config,
  });
  onTestFinished(() => consortium.close());
  await consortium.runEpoch();
  return { consortium, empty: () => rows.splice(0) };
}

it('a test consortium with a minRows of 0 seals an empty table', async () => {
  const { consortium, empty } = await afterThreeRows({ minRows: 0 });
  empty();
  await consortium.runEpoch();
  const types = [];
  for await (const { type } of (await consortium.banks.a!.result(1)).changes!) types.push(type);
  expect(types).toEqual(['removed', 'removed', 'removed']);
});

it('a Byzantine bank of a test does not refuse its own collapse', async () => {
  const { consortium } = await afterThreeRows({});
  const deleter = defineAdversary({
    name: 'deleter',
    description: 'offers no rows',
    records: (dataset) => dataset.subset(dataset.rows.slice(0, 0)),
  });
  consortium.makeByzantine('d', deleter);
  await consortium.runEpoch();
  expect((await consortium.banks.a!.result(1)).seal.inputs).toContain('d');
});
