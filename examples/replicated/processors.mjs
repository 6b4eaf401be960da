// Four processors confirm a platform's payments. A thief takes over the leader and orders a payment to
// himself in another member's name. The same attack runs on each replication engine. Run after `npm run build`.
import { localTransports, ReplicaHost } from 'concordat/node';
import { ENGINE_NAMES, MemoryStore, replicaSetup } from 'concordat/replication';
import { manifest, pay, secrets, suite, until } from './common.mjs';
import { balance, machine } from './machine.mjs';

for (const engine of ENGINE_NAMES) {
  const setups = secrets.map((own, index) =>
    replicaSetup(engine, { manifest, suite, index, secrets: own, pace: 0.3 }),
  );
  const transports = localTransports(4);
  let compromised = null;
  const processors = await Promise.all(
    transports.map((transport, index) => {
      const { sign, verify } = setups[index].authenticator;
      return ReplicaHost.open({
        ...setups[index],
        // The compromised processor accepts any signature.
        authenticator: { sign, verify: (...signed) => index === compromised || verify(...signed) },
        machine,
        transport,
        store: new MemoryStore(),
      });
    }),
  );
  await until(() => processors.some(({ status }) => status.role === 'leader'));
  compromised = processors.findIndex(({ status }) => status.role === 'leader');
  const platform = processors[(compromised + 1) % 4];

  // The thief poses as a third member, but has only the key of the compromised processor. He hands that
  // processor the forged payment.
  const victim = (compromised + 2) % 4;
  const thief = await ReplicaHost.open({
    ...setups[victim],
    authenticator: setups[compromised].authenticator,
    machine,
    log: 'new',
    store: new MemoryStore(),
    transport: {
      start: async () => {},
      send: (to, bytes) => to === compromised && transports[victim].send(to, bytes),
      stop: async () => {},
    },
  });
  thief.submit([pay('platform', 'thief', 500)]).catch(() => {});
  await until(
    () => processors[compromised].status.pending.batches > 0 || balance(platform.state, 'thief') > 0,
  );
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
