import { expect, it } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { auditLedger } from '../../campaign/nodes/recovery-checker.js';
import { TableCluster } from '../../node/bank/table-cluster.js';

/** Seals an epoch in which each bank has the given row, and returns the statuses in bank a's ledger. */
async function statusesAfter(cluster: TableCluster, rows: readonly (string | null)[]): Promise<string[]> {
  await cluster.sealRows(rows.map((own) => (own === null ? null : `0,0\n${own}`)));
  const { breaks } = await auditLedger(cluster, cluster.node('a'));
  return breaks.map(({ status }) => status);
}

it('a correction clears its break under the private profile', async () => {
  const cluster = new TableCluster({ oprf: {} });
  expect(await statusesAfter(cluster, ['1,y', '1,x', '1,x', '1,x'])).toEqual(['open']);
  expect(await statusesAfter(cluster, ['1,x', '1,x', '1,x', '1,x'])).toEqual(['cleared']);
});

it.each([
  ['a wrong value', '1,y', ['open', 'cleared']],
  ['no mistake', '1,x', ['open']],
])(
  'after an outage has left a private row undecided, %s beside a missing row is listed once',
  async (_, own, statuses) => {
    const cluster = new TableCluster({ oprf: {} });
    await statusesAfter(cluster, [own, '', '1,x', '1,x']);
    expect(await statusesAfter(cluster, [own, '', null, '1,x'])).toEqual(['open']);
    expect(await statusesAfter(cluster, ['1,x', '', '1,x', '1,x'])).toEqual(statuses);
    expect(await statusesAfter(cluster, ['1,x', '1,x', '1,x', '1,x'])).toEqual(statuses.map(() => 'cleared'));
  },
);

it('a bank that drops its wrong record during an outage has corrected nothing', async () => {
  const cluster = new TableCluster({ oprf: {} });
  await statusesAfter(cluster, ['1,y', '1,x', '1,x', '1,x']);
  await statusesAfter(cluster, ['', '1,x', null, '1,z']);
  expect(await statusesAfter(cluster, ['', '1,x', '1,x', '1,x'])).toEqual(['open']);
});

it('outvoted banks correct nothing by agreeing with each other once the others lack the row', async () => {
  const fields = { k: { type: 'integer' }, v: { type: 'string' } } as const;
  const schema = defineSchema({ name: 'x', version: 1, absence: 'abstain', key: ['k'], fields });
  const cluster = new TableCluster({ banks: 'abcde', schema, config: { minRows: 0 } });
  expect(await statusesAfter(cluster, ['1,y', '1,y', '1,x', '1,x', '1,x'])).toEqual(['open']);
  expect(await statusesAfter(cluster, ['1,y', '1,y', '', '', ''])).toEqual(['lapsed']);
});
