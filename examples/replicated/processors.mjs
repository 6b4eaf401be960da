// Four processors confirm a platform's payments. A thief takes over the leader and rewrites the payments that it
// passes on, so that they go to him. The same attack runs on each replication engine. Run after `npm run build`.
import { localTransport, openReplica } from 'concordat/node';
import { MemoryStore } from 'concordat/replication';
import { manifest, names, pay, secrets, until } from './common.mjs';
import { balance, machine } from './machine.mjs';

/** Replaces the payee in a message by the thief, whose name has the same length. */
const rewritten = (bytes) =>
  Buffer.from(Buffer.from(bytes).toString('latin1').replaceAll('"store"', '"thief"'), 'latin1');

for (const engine of ['linear', 'pbft', 'raft']) {
  let compromised = null;
  const network = localTransport();
  const transport = {
    links(membership) {
      const links = network.links(membership);
      const send = (to, bytes) => links.send(to, membership.bank === compromised ? rewritten(bytes) : bytes);
      return { ...links, send };
    },
  };
  const processors = await Promise.all(
    names.map((bank, i) =>
      openReplica({ manifest, bank, secrets: secrets[i], engine, machine, transport, store: new MemoryStore() }),
    ),
  );
  await until(() => processors.some(({ status }) => status.role === 'leader'));
  const leader = processors.findIndex(({ status }) => status.role === 'leader');
  compromised = names[leader];

  const platform = processors[(leader + 1) % 4];
  platform.submit([pay('platform', 'store', 500)]).catch(() => {});
  await until(() => balance(platform.state, 'platform') < 1000);
  const [store, thief] = ['store', 'thief'].map((account) => balance(platform.state, account));
  console.log(`${engine}: the store has ${store}; the thief has ${thief}`);
  for (const processor of processors) await processor.close();
}
