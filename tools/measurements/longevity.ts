// Runs four nodes in one process on real files for many epochs, and checks that the heap and the stores do not
// grow. One bank is offline for three times as many epochs as the others keep, so it must resume from a
// checkpoint. Time is simulated: a timer fires only when the nodes are idle.
//
//   node tools/run.mjs tools/measurements/longevity.ts [EPOCHS=1000] [KEPT=20]
import { deepEqual, ok } from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { defaultSuite } from '../../src/consortium/signing/suite.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { verifyStore } from '../../src/node/storage/verify-store.js';
import { createConsortium } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';
import { calm } from '../../test/campaign/epochs/calm-scenario.js';
import { datasetsOf } from '../../test/campaign/epochs/inputs.js';
import { CalledNode } from '../../test/node/called-node.js';
import { memoryAfterGc } from './memory.js';

const [epochs = 1000, keepEpochs = 20] = process.argv.slice(2).map(Number);
const generated = (epoch: number) => datasetsOf({ ...calm, seed: 1, records: 8, divergence: 0.1 }, epoch);
const suite = defaultSuite(await loadBls());
const ids = ['north', 'south', 'east', 'west'];
const { manifest, secrets } = createConsortium({
  name: 'longevity',
  ids,
  faults: 1,
  schema: generated(0).schema,
  suite,
  random: new Random(1),
  parameters: { statistics: 'none' },
});
const root = mkdtempSync(join(tmpdir(), 'concordat-longevity-'));
const storeOf = (bank: string) => ({ directory: join(root, bank), manifest, bank, keepEpochs });
const nodes: CalledNode[] = [];
const receivers: (((from: number, bytes: Uint8Array) => void) | null)[] = [];
const timers = new Set<{ at: number; callback: () => void }>();
/** The ranges of epochs that a bank skipped by resuming from a checkpoint. */
const skips: string[] = [];
let now = 0;
let sent = 0;

const open = (index: number) =>
  CalledNode.open({
    ...storeOf(ids[index]!),
    secrets: secrets[index]!,
    suite,
    log: 'init',
    onOutput: (output) => {
      if (output.type === 'skipped') skips.push(`${output.since} to ${output.chain.epoch}`);
    },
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

/** Lets the nodes work, and fires the next timer whenever they are idle, until the condition holds. */
async function until(holds: () => boolean): Promise<void> {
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
    if (epoch === 5) await nodes.pop()!.close();
    if (epoch === 5 + 3 * keepEpochs) nodes.push(await open(3));
    await until(() => nodes.every((node) => node.next.epoch === epoch));
    const { datasets } = generated(epoch);
    const roots: Uint8Array[] = [];
    for (const [i, node] of nodes.entries())
      node.reconcile(datasets[i]!).then(({ seal }) => roots.push(seal.root));
    await until(() => roots.length === nodes.length);
    for (const each of roots) deepEqual(each, roots[0]);
    const end = now + 100 * manifest.parameters.delta;
    await until(() => [...timers].every(({ at }) => at > end));
    const peak = quarters[Math.floor((4 * epoch) / epochs)]!;
    for (const { directory } of ids.map(storeOf))
      peak.store = Math.max(
        peak.store,
        readdirSync(directory).reduce((sum, name) => sum + statSync(join(directory, name)).size, 0),
      );
    if (epoch % 25 !== 24) continue;
    const { heapUsed, arrayBuffers } = memoryAfterGc();
    peak.heap = Math.max(peak.heap, heapUsed + arrayBuffers);
    console.error(`epoch ${epoch}: heap and buffers ${heapUsed + arrayBuffers}, largest store ${peak.store}`);
  }
  console.table(quarters);
  console.log(`skipped: ${skips.join(', ')}`);
  ok(skips.length > 0, 'no checkpoint was needed');
  for (const bank of ids) deepEqual((await verifyStore(storeOf(bank), suite)).faults, []);
  for (const what of ['heap', 'store'] as const)
    ok(quarters[3]![what] <= 1.1 * quarters[1]![what], `the ${what} grows`);
} finally {
  for (const node of nodes) await node.close();
  rmSync(root, { recursive: true });
}
