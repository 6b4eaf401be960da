// Four processors confirm a platform's payments. A thief takes over the leader and forges a payment
// in another member's name. The same attack runs on each replication engine. Run after `npm run build`.
import { localTransport, openReplica } from 'concordat/node';
import { MemoryStore } from 'concordat/replication';
import { createMember, names, pay, until } from './common.mjs';
import { balance, machine } from './machine.mjs';

const victimOf = (leader) => (leader + 2) % 4;

// For each possible leader, the thief prepares a manifest that has this leader's keys in the victim's place.
const impostors = await Promise.all(
  names.map((bank, i) => createMember(bank, names.with(victimOf(i), bank).with(i, names[victimOf(i)]))),
);

for (const engine of ['linear', 'pbft', 'raft']) {
  const network = localTransport();
  const open = (member) =>
    openReplica({ transport: network, ...member, engine, machine, store: new MemoryStore() });
  const members = await Promise.all(names.map((bank) => createMember(bank)));
  const processors = await Promise.all(members.map(open));
  await until(() => processors.some(({ status }) => status.role === 'leader'));
  const leader = processors.findIndex(({ status }) => status.role === 'leader');
  const platform = processors[(leader + 1) % 4];
  const victim = victimOf(leader);

  // In the leader's memory, the thief overwrites the victim's public key with the leader's own.
  const { manifest } = members[leader];
  manifest.banks[victim].identity.set(manifest.banks[leader].identity);

  // The thief poses as the victim, and hands the leader a forged payment.
  const impostor = impostors[leader];
  impostor.manifest.consortiumId.set(manifest.consortiumId);
  const toLeader = (membership) => ({
    start() {},
    send: (to, bytes) => to === leader && network.links(membership).send(to, bytes),
    stop() {},
  });
  const thief = await open({
    ...impostor,
    log: 'new',
    transport: { links: toLeader },
  });
  thief.submit([pay('platform', 'thief', 500)]).catch(() => {});
  await until(() => processors[leader].status.pending.batches > 0 || balance(platform.state, 'thief') > 0);
  await thief.close();

  let confirmed = 0;
  for (const [i, amount] of [120, 80, 40].entries()) {
    const payment = pay('platform', 'merchant', amount);
    const [outcome] = await platform.submit([payment], { idempotencyKey: `order-${i}` });
    if (outcome.type === 'done') confirmed++;
  }
  console.log(
    `${engine}: ${confirmed} payments confirmed; the thief has ${balance(platform.state, 'thief')}`,
  );
  for (const processor of processors) await processor.close();
}
