import { expect, it } from 'vitest';
import { sealedEpochs } from '../../../src/node/storage/result-folders.js';
import { TableCluster } from '../bank/table-cluster.js';

function epochsAt(cluster: TableCluster, bank: string): number[] {
  const node = cluster.node(bank);
  return node.computer.operate(() => sealedEpochs(node.path('results')));
}

/** Returns four banks that have sealed epoch 0, of which d is down. */
async function withoutD(): Promise<TableCluster> {
  const cluster = new TableCluster({ config: { epochs: { gatherMs: 1000 } } });
  await cluster.start();
  await cluster.seal(0);
  cluster.kill('d');
  return cluster;
}

it.each([
  [1, [0, 1]],
  [3, [0, 3]],
])('a bank that is down up to epoch %i and during a change gets the last seal', async (last, epochs) => {
  const cluster = await withoutD();
  for (let epoch = 1; epoch <= last; epoch++) await cluster.seal(epoch, 'abc');
  await cluster.change('abc', { rotate: ['a'] });
  await cluster.scheduler.advance(20_000);

  await cluster.start('d');
  await cluster.until('d', () => cluster.about('d', last));
  expect(epochsAt(cluster, 'd')).toEqual(epochs);
  expect(cluster.about('d', last)).toMatchObject({
    state: 'seal-only',
    notCompared: [{ bank: 'd', cause: 'left-out' }],
  });
  const seal = `results/00000${last}/seal.json`;
  expect(cluster.json('d', seal)).toEqual(cluster.json('a', seal));
});

it('a member gets the last seal before each of two changes, and a new bank gets neither', async () => {
  const cluster = await withoutD();
  await cluster.seal(1, 'abc');
  await cluster.change('abc', {});
  await cluster.seal(2, 'abc');
  await cluster.change('abc', { add: ['e'] });

  for (const bank of 'de') cluster.node(bank).copyReconfigurations(cluster.node('a'));
  await cluster.start('de');
  await cluster.seal(3, 'abcde');
  expect(epochsAt(cluster, 'd')).toEqual([0, 1, 2, 3]);
  expect(epochsAt(cluster, 'e')).toEqual([3]);
});
