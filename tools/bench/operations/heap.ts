import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { BATCH_SIZE } from '../../../src/extensions/replication/core/operations/operation.js';
import { type EngineName, replicaSetup } from '../../../src/extensions/replication/core/setup.js';
import { localTransports } from '../../../src/extensions/replication/node/local-transports.js';
import { ReplicaHost } from '../../../src/extensions/replication/node/replica-host.js';
import { SqliteStore } from '../../../src/extensions/replication/node/sqlite/index.js';
import { dryRunConsortium, paymentsOf } from '../../../src/extensions/replication/sim/comparison/workload.js';
import { PAYMENT_MACHINE } from '../../../src/extensions/replication/sim/log/payments.js';
import { type Clock, nodeClock } from '../../../src/host/clock.js';

// Measures the heap of seven banks in this process, and prints it as JSON: node --expose-gc heap.js ENGINE
const engine = process.argv[2] as EngineName;
const BATCHES_IN_FLIGHT = 16;

const suite = defaultSuite(await loadBls());
const { manifest, secrets } = dryRunConsortium(7, suite);
const folder = mkdtempSync(join(tmpdir(), 'concordat-bench-'));
process.on('exit', () => rmSync(folder, { recursive: true }));
const transports = localTransports(manifest.size);
/**
 * The factor by which timers are stretched. It is raised once there is a leader, so that a busy machine
 * causes no retries or view changes.
 */
let slowness = 1;
const clock: Clock = { after: (ms, callback) => nodeClock.after(ms * slowness, callback) };
const hosts = await Promise.all(
  secrets.map(async (own, index) =>
    ReplicaHost.open({
      ...replicaSetup(engine, { manifest, suite, index, secrets: own }),
      machine: PAYMENT_MACHINE,
      clock,
      store: await SqliteStore.open(join(folder, `${index}.db`)),
      transport: transports[index]!,
      onFailure: (failure) => {
        throw failure;
      },
    }),
  ),
);

let batches = 0;
/** Submits this many operations from all banks, and waits until every bank has executed them. */
async function flow(operations: number): Promise<void> {
  const end = batches + operations / BATCH_SIZE;
  const submit = async (host: ReplicaHost): Promise<void> => {
    while (batches < end) await host.submit(paymentsOf(batches++, BATCH_SIZE), { atomic: false });
  };
  await Promise.all(hosts.flatMap((host) => Array.from({ length: BATCHES_IN_FLIGHT }, () => submit(host))));
  while (hosts.some(({ status }) => status.applied !== hosts[0]!.status.applied)) await setTimeout(5);
}

async function memoryAfter(operations: number): Promise<NodeJS.MemoryUsage> {
  await flow(operations);
  // Buffers are freed only some time after the garbage collection that finds them unreachable.
  for (let i = 0; i < 3; i++) {
    await setTimeout(200);
    globalThis.gc!();
  }
  return process.memoryUsage();
}

while (hosts.some(({ status }) => status.leader === null)) await setTimeout(5);
slowness = 30;
console.log(JSON.stringify([await memoryAfter(20_000), await memoryAfter(80_000)]));
for (const host of hosts) await host.close();
