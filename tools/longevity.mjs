// Four nodes in one process, on real files, for many epochs: heap and stores must not grow. One bank is away for three times as
// many epochs as the others keep, and must start from a checkpoint. Timers fire only when nothing else is left to do.
//
//   node --expose-gc tools/longevity.mjs [EPOCHS=1000] [KEPT=20]
import { deepEqual, ok } from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { bls } from '../dist/crypto/index.js';
import { Node, verifyStore } from '../dist/node/index.js';
import { defaultSuite } from '../dist/protocol/index.js';
import { createConsortium, Random } from '../dist/sim/index.js';
import { datasetsOf } from '../test/campaign/epochs/inputs.js';

const [epochs = 1000, keepEpochs = 20] = process.argv.slice(2).map(Number);
const books = (epoch) =>
  datasetsOf(
    { seed: 1, banks: 4, faults: 1, byzantine: [], records: 8, divergence: 0.1, disputed: 0, noise: 0 },
    epoch,
  );
const suite = defaultSuite(await bls.loadBls());
const ids = ['north', 'south', 'east', 'west'];
const { manifest, secrets } = createConsortium({
  name: 'longevity',
  ids,
  faults: 1,
  schema: books(0).schema,
  suite,
  random: new Random(1),
  parameters: { statistics: 'none' },
});
const root = mkdtempSync(join(tmpdir(), 'concordat-longevity-'));
const storeOf = (bank) => ({ directory: join(root, bank), manifest, bank, keepEpochs });
const [nodes, receivers, timers, skips] = [[], [], new Set(), []];
let [now, sent] = [0, 0];

const open = (index) =>
  Node.open({
    ...storeOf(ids[index]),
    secrets: secrets[index],
    suite,
    log: 'init',
    onOutput: ({ type, since, chain }) => type === 'skipped' && skips.push(`${since} to ${chain.epoch}`),
    transport: {
      start(receive) {
        receivers[index] = receive;
      },
      send(to, bytes) {
        sent++;
        receivers[to]?.(index, bytes);
      },
      stop() {
        receivers[index] = null;
      },
    },
    clock: {
      after(milliseconds, callback) {
        const timer = { at: now + milliseconds, callback };
        timers.add(timer);
        return () => timers.delete(timer);
      },
    },
  });

async function until(holds) {
  for (const end = now + 10_000 * manifest.parameters.delta; ; ) {
    const before = sent;
    for (const node of nodes) await node.settled();
    await setImmediate();
    if (sent > before) continue;
    if (holds()) return;
    const [next] = [...timers].sort((a, b) => a.at - b.at);
    ok(next && next.at < end, 'the banks are stuck');
    timers.delete(next);
    now = next.at;
    next.callback();
  }
}

try {
  for (const index of ids.keys()) nodes.push(await open(index));
  const quarters = [0, 1, 2, 3].map(() => ({ heap: 0, store: 0 }));
  for (let epoch = 0; epoch < epochs; epoch++) {
    if (epoch === 5) await nodes.pop().close();
    if (epoch === 5 + 3 * keepEpochs) nodes.push(await open(3));
    await until(() => nodes.every((node) => node.next.epoch === epoch));
    const [{ datasets }, roots] = [books(epoch), []];
    for (const [i, node] of nodes.entries())
      node.reconcile(datasets[i]).then(({ seal }) => roots.push(seal.root));
    await until(() => roots.length === nodes.length);
    for (const each of roots) deepEqual(each, roots[0]);
    const end = now + 100 * manifest.parameters.delta;
    await until(() => [...timers].every(({ at }) => at > end));
    const most = quarters[Math.floor((4 * epoch) / epochs)];
    for (const { directory } of ids.map(storeOf))
      most.store = Math.max(
        most.store,
        readdirSync(directory).reduce((sum, name) => sum + statSync(join(directory, name)).size, 0),
      );
    if (epoch % 25 !== 24) continue;
    globalThis.gc();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    most.heap = Math.max(most.heap, heapUsed + arrayBuffers);
    console.error(`epoch ${epoch}: heap and buffers ${heapUsed + arrayBuffers}, largest store ${most.store}`);
  }
  console.table(quarters);
  console.log(`skipped: ${skips.join(', ')}`);
  ok(skips.length > 0, 'no checkpoint was needed');
  for (const bank of ids) deepEqual((await verifyStore(storeOf(bank), suite)).faults, []);
  for (const what of ['heap', 'store']) ok(quarters[3][what] <= 1.1 * quarters[1][what], `the ${what} grows`);
} finally {
  for (const node of nodes) await node.close();
  rmSync(root, { recursive: true });
}
