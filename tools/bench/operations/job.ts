import { mkdtempSync, rmSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { type Clock, nodeClock } from '../../../src/node/host/clock.js';
import { localTransports, ReplicaHost } from '../../../src/node/index.js';
import { SqliteStore } from '../../../src/node/sqlite/index.js';
import { defaultSuite } from '../../../src/protocol/signing/suite.js';
import { BATCH_SIZE, type EngineName, MemoryStore, replicaSetup } from '../../../src/replication/index.js';
import { dryRunConsortium, paymentsOf } from '../../../src/sim/comparison/workload.js';
import { PAYMENT_MACHINE } from '../../../src/sim/replication/payments.js';

// Runs one measurement in its own process and prints it as JSON: node --expose-gc job.js memory|sqlite|heap
// ENGINE
const [job, engine] = process.argv.slice(2) as [string, EngineName];
const BATCHES_IN_FLIGHT = 16;

const suite = defaultSuite(await loadBls());
const { manifest, secrets } = dryRunConsortium(job === 'heap' ? 7 : 4, suite);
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
      store: job === 'memory' ? new MemoryStore() : await SqliteStore.open(join(folder, `${index}.db`)),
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

/**
 * Profiles a run. Returns the share of samples by the folder of the innermost function in `src/`, which
 * includes its calls to other packages.
 */
async function profile(): Promise<Record<string, number>> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.start');
  await flow(10_000);
  const { nodes } = (await session.post('Profiler.stop')).profile;
  const busy = nodes.filter(({ callFrame }) => callFrame.functionName !== '(idle)');
  const all = busy.reduce((sum, { hitCount = 0 }) => sum + hitCount, 0);
  const callers = new Map<number, string>();
  const shares: Record<string, number> = {};
  for (const { id, callFrame, children = [], hitCount = 0 } of busy) {
    const own = /(?<!node_modules.*)\/src\/(\w+\/\w+)\//.exec(callFrame.url)?.[1];
    const source = own ?? callers.get(id) ?? 'runtime and collection';
    for (const child of children) callers.set(child, source);
    shares[source] = (shares[source] ?? 0) + hitCount / all;
  }
  return shares;
}

async function speed(): Promise<object> {
  const operations = 20_000;
  await flow(10_000);
  const usage = process.cpuUsage();
  const start = performance.now();
  await flow(operations);
  const { user, system } = process.cpuUsage(usage);
  return {
    perCore: (1e6 * operations) / (user + system),
    perSecond: (1e3 * operations) / (performance.now() - start),
    profile: job === 'memory' ? await profile() : {},
  };
}

while (hosts.some(({ status }) => status.leader === null)) await setTimeout(5);
slowness = 30;
console.log(
  JSON.stringify(job === 'heap' ? [await memoryAfter(20_000), await memoryAfter(80_000)] : await speed()),
);
for (const host of hosts) await host.close();
