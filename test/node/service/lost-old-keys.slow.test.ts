import { expect, it } from 'vitest';
import type { SimulatedNode } from '../../../src/testing/cluster.js';
import { loseFiles } from '../../campaign/nodes/files.js';
import { MACHINE, ReplicationClient } from '../../campaign/nodes/replication-client.js';
import { BANKS, TableCluster } from '../bank/table-cluster.js';

it.each([
  ['is lost', (node: SimulatedNode) => loseFiles(node, /^keystore\.json/)],
  ['has only zeros', (node: SimulatedNode) => node.write('keystore.json', '\0'.repeat(20))],
])('a bank whose old keystore %s rejoins the replicated log with its new keys', async (_, loseKeys) => {
  const cluster = new TableCluster({ machine: MACHINE });
  const violations: string[] = [];
  const clients = [...BANKS].map(
    (bank) => new ReplicationClient(cluster.node(bank), (text) => violations.push(text)),
  );
  const submit = async (bank: string, byte: number, readers: string) => {
    clients[BANKS.indexOf(bank)]!.submit(byte);
    await cluster.until(readers, (reader) => {
      for (const client of clients) client.poll();
      return clients[BANKS.indexOf(reader)]!.list.includes(byte);
    });
  };
  await cluster.start();
  await cluster.seal(0);
  await submit('a', 1, BANKS);

  cluster.kill('a');
  loseKeys(cluster.node('a'));
  await submit('b', 2, 'bcd');
  const successor = cluster.prepareSuccessor({ rotate: ['a'] });
  for (const bank of 'bcd') cluster.node(bank).consentTo(successor);
  await cluster.until(
    'bcd',
    () => cluster.events.filter((event) => event === 'manifest changed').length === 3,
  );
  cluster.node('a').copyReconfigurations(cluster.node('b'));
  await cluster.start('a');

  // Without bank d, the others need bank a for a quorum.
  await submit('a', 3, BANKS);
  cluster.kill('d');
  await submit('a', 4, 'abc');
  await cluster.seal(1, 'abc');
  expect(clients[0]!.list).toEqual([1, 2, 3, 4]);
  expect(violations).toEqual([]);
  expect(cluster.events).not.toContain('evidence');
});
