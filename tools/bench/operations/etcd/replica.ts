// One replica of the benchmark, with its bank's client: node replica.js ENGINE INDEX FOLDER PORT,PORT,PORT,PORT
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { defaultSuite } from '../../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../../src/crypto/bls/load.js';
import type { StateMachine } from '../../../../src/extensions/replication/core/operations/state-machine.js';
import { type EngineName, replicaSetup } from '../../../../src/extensions/replication/core/setup.js';
import { ReplicaHost } from '../../../../src/extensions/replication/node/replica-host.js';
import { SqliteStore } from '../../../../src/extensions/replication/node/sqlite/index.js';
import { dryRunConsortium } from '../../../../src/extensions/replication/sim/comparison/workload.js';
import { type Clock, nodeClock } from '../../../../src/host/clock.js';
import { tlsTransport } from '../../../../src/host/transport/tls.js';
import { type Counts, driver, KEY_LENGTH, type Load, SERVERS } from './cluster.js';

/** Asks for a report, after running the load if there is one. */
export interface ReplicaRequest {
  readonly load?: Load;
}

export interface ReplicaReport extends Counts {
  readonly leader: number | null;
  readonly applied: number;
}

const [engine, position, folder, ports] = process.argv.slice(2) as [EngineName, string, string, string];
const index = Number(position);
const suite = defaultSuite(await loadBls());
const { manifest, secrets } = dryRunConsortium(SERVERS.length, suite);
const addresses = ports.split(',').map((port) => `127.0.0.1:${port}`);
const transport = tlsTransport({
  peers: Object.fromEntries(manifest.banks.map(({ id }, i) => [id, addresses[i]!])),
  listen: addresses[index]!,
}).links({ manifest, bank: manifest.banks[index]!.id, identity: secrets[index]! });

let syncs = 0;
const store = await SqliteStore.open(join(folder, `${index}.db`));
const sync = store.sync.bind(store);
store.sync = () => {
  syncs++;
  sync();
};

let timers = 0;
/**
 * The factor by which timeouts are stretched once there is a leader, so that a busy machine causes no retries
 * or view changes. Timers under 100 ms are not timeouts, and keep their length.
 */
let slowness = 1;
const clock: Clock = {
  after: (ms, callback) =>
    nodeClock.after(ms < 100 ? ms : ms * slowness, () => {
      timers++;
      callback();
    }),
};

const text = new TextDecoder();
const machine: StateMachine = {
  kinds: { put: [1] },
  execute: ({ payload }, state) =>
    void state.set(text.decode(payload.slice(0, KEY_LENGTH)), payload.slice(KEY_LENGTH)),
};

const host = await ReplicaHost.open({
  ...replicaSetup(engine, { manifest, suite, index, secrets: secrets[index]! }),
  machine,
  store,
  transport,
  clock,
  onFailure: (failure) => {
    throw failure;
  },
});

async function submit(writes: Buffer[]): Promise<void> {
  const operations = writes.map((payload) => ({ kind: 'put', payload }));
  const outcomes = await host.submit(operations, { atomic: false });
  if (outcomes.some(({ type }) => type !== 'done')) throw new Error('an operation failed');
}

const drive = driver();
process.on('disconnect', () => process.exit());
process.on('message', async ({ load }: ReplicaRequest) => {
  if (load) await drive(load, submit);
  const { leader, applied } = host.status;
  process.send!({ leader, applied, syncs, timers } satisfies ReplicaReport);
});
while (host.status.leader === null || transport.status().peers.some(({ state }) => state !== 'up'))
  await setTimeout(20);
slowness = 30;
process.send!('ready');
