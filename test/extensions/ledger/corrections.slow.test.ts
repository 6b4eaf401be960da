import { expect, it } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { auditLedger } from '../../campaign/nodes/recovery-checker.js';
import { TableCluster } from '../../node/bank/table-cluster.js';

/** Seals an epoch in which each bank has the given row, and returns the statuses in bank a's ledger. */
async function statusesAfter(cluster: TableCluster, rows: readonly string[]): Promise<string[]> {
  await cluster.sealRows(rows.map((own) => `0,0\n${own}`));
  const { breaks } = await auditLedger(cluster, cluster.node('a'));
  return breaks.map(({ status }) => status);
}

it('a correction clears its break under the private profile', async () => {
  const cluster = new TableCluster({ oprf: {} });
  expect(await statusesAfter(cluster, ['1,y', '1,x', '1,x', '1,x'])).toEqual(['open']);
  expect(await statusesAfter(cluster, ['1,x', '1,x', '1,x', '1,x'])).toEqual(['cleared']);
});

it('outvoted banks correct nothing by agreeing with each other once the others lack the row', async () => {
  const fields = { k: { type: 'integer' }, v: { type: 'string' } } as const;
  const schema = defineSchema({ name: 'x', version: 1, absence: 'abstain', key: ['k'], fields });
  const cluster = new TableCluster({ banks: 'abcde', schema, config: { minRows: 0 } });
  expect(await statusesAfter(cluster, ['1,y', '1,y', '1,x', '1,x', '1,x'])).toEqual(['open']);
  expect(await statusesAfter(cluster, ['1,y', '1,y', '', '', ''])).toEqual(['lapsed']);
});
