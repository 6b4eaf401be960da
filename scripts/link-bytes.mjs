// What links add to an epoch: four nodes in this process over each transport, every byte of TCP's payload counted by relays,
// beside the simulator with the same manifest and books. After a build: node scripts/link-bytes.mjs [records]
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bls } from '../dist/crypto/index.js';
import { Relay } from '../dist/node/conformance/relay.js';
import { Node, tlsTransport } from '../dist/node/index.js';
import { libp2pTransport } from '../dist/node/libp2p/index.js';
import { defaultSuite } from '../dist/protocol/index.js';
import { generate, networkPreset, Random, Simulation } from '../dist/sim/index.js';

const records = Number(process.argv[2] ?? 10_000);
const suite = defaultSuite(await bls.loadBls());
const { schema, datasets } = generate({
  banks: 4,
  records,
  divergence: 0.01,
  honest: [0, 1, 2, 3],
  random: new Random(1),
});
const banks = datasets.map((dataset, i) => ({ id: `bank-${i}`, dataset }));
// Four banks share one thread here: no timeout of the protocol shall pass for that.
const simulation = new Simulation({
  schema,
  banks,
  faults: 1,
  suite,
  seed: 1,
  adversaries: new Map(),
  network: networkPreset('synchronous', { banks: 4 }),
  parameters: { delta: 20_000 },
});
const simulated = simulation.runEpoch().traffic.total;
const { manifest, secrets } = simulation.consortium;
const rows = { simulator: simulated };

for (const [name, create] of Object.entries({ tls: tlsTransport, libp2p: libp2pTransport })) {
  const folder = mkdtempSync(join(tmpdir(), 'concordat-links-'));
  const [peers, hosts] = [{}, []];
  let wire = 0;
  for (const [i, { id: bank }] of banks.entries()) {
    const transport = create({ manifest, bank, identity: secrets[i], listen: '127.0.0.1:0', peers });
    const node = await Node.open({
      manifest,
      bank,
      secrets: secrets[i],
      transport,
      directory: join(folder, bank),
      log: 'new',
    });
    const relay = await Relay.open();
    relay.target = transport.status().listening;
    relay.tap = ({ length }) => {
      wire += length;
    };
    peers[bank] = relay.address;
    hosts.push({ transport, node, relay });
  }
  const links = () => hosts.flatMap(({ transport }) => transport.status().peers);
  const whenQuiet = async () => {
    do await sleep(300);
    while (links().some(({ state, queuedMessages }) => state !== 'up' || queuedMessages > 0));
    const sum = (what) => links().reduce((total, { sent }) => total + sent[what], 0);
    return { messages: sum('messages'), bytes: sum('bytes'), framed: sum('framedBytes'), wire };
  };
  const before = await whenQuiet();
  await Promise.all(hosts.map(({ node }, i) => node.reconcile(datasets[i])));
  const row = Object.fromEntries(
    Object.entries(await whenQuiet()).map(([what, count]) => [what, count - before[what]]),
  );
  rows[name] = {
    ...row,
    'wire / simulator': (row.wire / simulated.bytes).toFixed(3),
    'to connect': before.wire,
  };
  await Promise.all(hosts.map(({ node, relay }) => node.close().then(() => relay.close())));
  rmSync(folder, { recursive: true });
}
console.table(rows);
