// Four processors confirm a platform's payments. A thief takes over the leader and orders a payment to
// himself in the platform's name. The same attack runs on each replication engine. Run after `npm run build`.
import { localTransports, ReplicaHost } from 'concordat/node';
import { Client, ENGINE_NAMES, MemoryStore, replicaSetup } from 'concordat/replication';
import { balance, machine, manifest, pay, secrets, suite, until } from './common.mjs';

for (const engine of ENGINE_NAMES) {
  const setups = secrets.map((own, index) =>
    replicaSetup(engine, { manifest, suite, index, secrets: own, pace: 0.3 }),
  );
  let compromised = null;
  let platform;
  const processors = await Promise.all(
    localTransports(4).map((transport, index) => {
      const { sign, verify } = setups[index].authenticator;
      return ReplicaHost.open({
        ...setups[index],
        // The compromised processor accepts any signature.
        authenticator: { sign, verify: (...signed) => index === compromised || verify(...signed) },
        machine,
        transport,
        store: new MemoryStore(),
        onOutput(output) {
          for (const { type, client, bytes } of output)
            if (type === 'reply' && client === 'platform')
              platform.step({ type: 'reply', from: index, bytes });
        },
      });
    }),
  );
  await until(() => processors.some(({ status }) => status.role === 'leader'));
  compromised = processors.findIndex(({ status }) => status.role === 'leader');

  // The platform signs with one member's key. It accepts a result once `maxByzantine` + 1 processors report
  // it.
  const bank = (compromised + 1) % 4;
  const options = { bank, replicas: 4, maxByzantine: processors[0].maxByzantine, log: [], retry: 300 };
  platform = connect(
    new Client({ ...options, home: null, authenticator: setups[bank].authenticator }),
    processors,
  );

  // The thief has only the key of the compromised processor.
  const thief = new Client({
    ...options,
    home: compromised,
    after: 50,
    authenticator: setups[compromised].authenticator,
  });
  const forged = thief.step({
    type: 'submit',
    ticket: 1,
    operations: [pay('platform', 'thief', 500)],
    atomic: true,
  });
  for (const { to, bytes } of forged.send) processors[to].request('thief', bytes);

  for (const [ticket, amount] of [120, 80, 40].entries())
    platform.step({
      type: 'submit',
      ticket,
      operations: [pay('platform', 'merchant', amount)],
      atomic: true,
    });
  const honest = processors.filter((_, index) => index !== compromised);
  await until(
    () => platform.results.length === 3 && honest.every(({ state }) => balance(state, 'merchant') === 240),
  );

  const confirmed = platform.results.filter(({ outcomes }) => outcomes?.[0].type === 'done').length;
  const stolen = Math.max(...honest.map(({ state }) => balance(state, 'thief')));
  console.log(
    `${engine}: ${confirmed} payments confirmed, each by ${options.maxByzantine + 1} of 4; the thief has ${stolen}`,
  );
  for (const processor of processors) await processor.close();
}

/**
 * Connects a client to the processors and performs its effects. To survive a crash, a client would first make
 * `persist` durable.
 */
function connect(client, processors) {
  const running = new Map();
  const results = [];
  function step(input) {
    const { send, timers, output } = client.step(input);
    for (const { to, bytes } of send) processors[to].request('platform', bytes);
    for (const { id, after } of timers) {
      clearTimeout(running.get(id));
      if (after !== null) running.set(id, setTimeout(step, after, { type: 'timer', id }));
    }
    results.push(...output);
  }
  step({ type: 'start' });
  return { step, results };
}
