import { expect, it } from 'vitest';
import { rmSync } from '../../../src/system/files.js';
import { TableCluster } from './table-cluster.js';

/** Returns banks that have sealed an epoch before and after a rotation, and the warnings of bank a about lost rows. */
async function afterRotation() {
  const warnings: unknown[] = [];
  const cluster = new TableCluster({
    onLog: (bank, _, event, { reason }) =>
      bank === 'a' && event === 'stored rows lost' && warnings.push(reason),
  });
  await cluster.start();
  await cluster.seal(0);
  await cluster.change('abcd', { rotate: ['a'] });
  await cluster.seal(1);
  return { cluster, warnings };
}

it.each(['stopped', 'running'])(
  'a %s node whose first store is deleted after a rotation says what it has lost, and fetches the table',
  async (state) => {
    const { cluster, warnings } = await afterRotation();
    const node = cluster.node('a');
    if (state === 'stopped') cluster.kill('a');
    node.computer.operate(() => rmSync(node.path('state/from-0'), { recursive: true }));
    if (state === 'stopped') await cluster.start('a');

    await cluster.until('a', () => cluster.events.includes('sealed table fetched'));
    await cluster.seal(2);
    expect(cluster.about('a', 2).state).toBe('complete');
    expect(warnings).toEqual([expect.stringMatching(/from-0.bases is missing.* up to epoch 1\./)]);
  },
);

it('neither a restart nor a lost disk after a rotation is taken for such a deletion', async () => {
  const { cluster, warnings } = await afterRotation();
  const node = cluster.node('a');
  await cluster.start('a');

  cluster.kill('a');
  node.computer.operate(() => rmSync(node.path('state'), { recursive: true }));
  node.statedLog = 'lost';
  await cluster.start('a');
  expect(warnings).toEqual([]);
});
