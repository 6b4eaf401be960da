import { expect, it } from 'vitest';
import { loseFiles } from '../../campaign/nodes/files.js';
import { MACHINE, ReplicationClient } from '../../campaign/nodes/replication-client.js';
import { BANKS, TableCluster } from '../bank/table-cluster.js';

it.each([
  { loss: 'is lost', content: null },
  { loss: 'has only zeros', content: '\0'.repeat(20) },
  { loss: 'is damaged, and then moved away,', content: '{', isMovedAway: true },
])('a bank whose old keystore $loss rejoins the replicated log', async ({ content, isMovedAway }) => {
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
  if (content) cluster.node('a').write('keystore.json', content);
  else loseFiles(cluster.node('a'), /^keystore\.json/);
  await submit('b', 2, 'bcd');
  const successor = cluster.prepareSuccessor({ rotate: ['a'] });
  for (const bank of 'bcd') cluster.node(bank).consentTo(successor);
  await cluster.until(
    'bcd',
    () => cluster.events.filter((event) => event === 'manifest changed').length === 3,
  );
  cluster.node('a').copyReconfigurations(cluster.node('b'));
  if (isMovedAway) {
    await expect(cluster.start('a')).rejects.toThrow('/a/keystore.json');
    loseFiles(cluster.node('a'), /^keystore\.json/);
  }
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

it('a bank whose replicated log has switched starts without reading its old keystore', async () => {
  const cluster = new TableCluster({ machine: MACHINE });
  await cluster.start();
  await cluster.seal(0);
  const successor = cluster.prepareSuccessor({ rotate: ['a'] });
  for (const bank of BANKS) cluster.node(bank).consentTo(successor);
  await cluster.until(
    BANKS,
    () => cluster.events.filter((event) => event === 'manifest changed').length === 4,
  );
  await cluster.seal(1);

  cluster.kill('a');
  loseFiles(cluster.node('a'), /^keystore\.json/);
  // A folder in the keystore's place cannot be read.
  cluster.node('a').write('keystore.json/placeholder', '');
  await cluster.start('a');
  await cluster.seal(2);
});
