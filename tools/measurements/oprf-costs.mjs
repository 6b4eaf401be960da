// Measures what OPRF outputs cost a node, and prints a table.
//
//   npm run build && node tools/measurements/oprf-costs.mjs [--records N] [--threads N]
//
// Four processes run a node's OPRF host, with its threads and real files. The client has no key share, so its time
// includes no server work. The other three are servers. They are connected by pipes, so TLS is not counted, and
// neither is reading the dataset.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { defaultSuite } from '../../dist/consortium/signing/suite.js';
import { loadBls } from '../../dist/crypto/bls/load.js';
import { loadRistretto } from '../../dist/crypto/oprf/ristretto-load.js';
import { channelTransport, decodeFrame } from '../../dist/host/transport/channels.js';
import { Node } from '../../dist/node/epochs/node.js';
import { SimulatedConsortium } from '../../dist/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../dist/sim/network/presets.js';
import { createConsortium } from '../../dist/virtual/consortium.js';
import { Random } from '../../dist/virtual/random.js';
import { importTestModule } from '../import-test-module.mjs';

const { datasetsOf, idsOf } = await importTestModule('campaign/epochs/inputs.ts');

const option = (fallback) => ({ type: 'string', default: String(fallback) });
const { values } = parseArgs({
  options: { records: option(2000), threads: option(availableParallelism()), bank: option(0) },
});
const records = Number(values.records);
const threads = Number(values.threads);
/** This process's bank. Bank 0 is the client, and starts the others with `--bank`. */
const index = Number(values.bank);
const suite = defaultSuite(await loadBls(), await loadRistretto());
const ids = idsOf(4);
const scenario = { banks: 4, faults: 1, divergence: 0.01, disputed: 0, noise: 0, seed: 1, byzantine: [] };
const { schema, datasets } = datasetsOf({ ...scenario, records: index === 0 ? records : 1 }, 0);
const { manifest, secrets, shares } = createConsortium({
  name: 'costs',
  ids,
  faults: 1,
  schema,
  suite,
  oprf: { allowances: Array(256).fill(2 * records) },
  random: new Random(1),
});
const directory = mkdtempSync(join(tmpdir(), 'concordat-oprf-'));
process.on('exit', () => rmSync(directory, { recursive: true }));
const processorSeconds = () => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;

async function openHost(send, onEvent) {
  const oprf = {
    share: index === 0 ? null : shares[index],
    directory: join(directory, 'oprf'),
    threads,
    onEvent,
  };
  const host = { receive: null, node: null };
  const transport = {
    start(receive) {
      host.receive = receive;
    },
    // The other banks never start an epoch, so only the OPRF is on the links.
    send: (to, frame) => decodeFrame(frame).channel === 'oprf' && send(to, frame),
    stop() {},
  };
  host.node = await Node.open({
    manifest,
    suite,
    directory,
    oprf,
    transport: channelTransport(transport),
    bank: ids[index],
    secrets: secrets[index],
    log: 'init',
    onFailure(failure) {
      console.error(failure);
      process.exit(1);
    },
  });
  await host.node.start();
  return host;
}

/** Runs a server. It reports its processor time once when it is ready, and then on request. */
async function serve() {
  const host = await openHost((_, bytes) => process.send(bytes));
  process.on('message', (message) =>
    message === 'time' ? process.send(processorSeconds()) : host.receive(0, message),
  );
  process.on('disconnect', () => process.exit());
  process.send(0);
}

/** Runs the client, and prints the table. */
async function measure() {
  let host = null;
  let dataset = datasets[0];
  let bytes = 0;
  let nextProgressAt = 0;
  const servers = [1, 2, 3].map((bank) =>
    fork(import.meta.filename, [...process.argv.slice(2), `--bank=${bank}`], {
      serialization: 'advanced',
    }).on('message', function (message) {
      if (typeof message === 'number') return this.emit('time', message);
      bytes += message.length;
      host.receive(bank, message);
    }),
  );
  const serverSeconds = async () =>
    (await Promise.all(servers.map((server) => once(server, 'time')))).reduce((sum, [each]) => sum + each, 0);
  const snapshot = async () => {
    for (const server of servers) server.send('time');
    return [processorSeconds(), await serverSeconds(), performance.now() / 1000, bytes];
  };
  const send = (to, message) => {
    bytes += message.length;
    servers[to - 1].send(message);
  };
  let onComplete = null;
  const onEvent = ({ type, done, total, obtained }) => {
    if (type === 'complete') onComplete(obtained);
    if (type !== 'progress' || performance.now() < nextProgressAt) return;
    nextProgressAt = performance.now() + 10_000;
    console.error(`OPRF outputs: ${done} of ${total}`);
  };
  const measureRow = async (name) => {
    const before = await snapshot();
    host ??= await openHost(send, onEvent);
    const participant = host.node.machine.parts.oprf;
    const obtained = await new Promise((resolve) => {
      onComplete = resolve;
      if (participant.withOutputs(dataset)) resolve(0);
      host.node.add({ type: 'decide' });
    });
    if (obtained > 0) participant.withOutputs(dataset);
    const [client, served, wall, sent] = (await snapshot()).map((now, i) => now - before[i]);
    const cells = [client, served / 3, wall, (client + served) / wall].map((each) => each.toFixed(2));
    console.log(`| ${[records, name, obtained, ...cells, sent].join(' | ')} |`);
  };
  const changeOnePercent = () => {
    const balance = schema.fields.findIndex(({ type }) => type === 'decimal');
    const selected = Array.from(
      dataset.rows.filter((_, i) => i % 100 === 0),
      (at) => dataset.store.entry(at).values,
    );
    dataset = dataset.update({ records: selected.map((cells) => cells.with(balance, cells[balance] + 1n)) });
  };
  const [load] = loadavg();
  await serverSeconds();
  console.log(
    '| records | run | OPRF outputs | client, s | each server, s | wall, s | cores busy | bytes, both ways |',
  );
  console.log('|--:|---|--:|--:|--:|--:|--:|--:|');
  await measureRow('the first time');
  const { backend, threads: used } = host.node.oprf.pool;
  const { size } = statSync(join(directory, 'oprf/witnesses'));
  changeOnePercent();
  await measureRow('1 % changed');
  await host.node.close();
  host = null;
  changeOnePercent();
  await measureRow('1 % changed, after a restart');
  await host.node.close();
  for (const server of servers) server.disconnect();
  console.log(
    `\n${backend}, ${used} threads at the client, ${availableParallelism()} cores, load ${load} before; the client's file has ${size} bytes.`,
  );
  const { traffic } = new SimulatedConsortium({
    schema,
    suite,
    faults: 1,
    seed: 1,
    startBarrier: true,
    adversaries: new Map(),
    banks: ids.map((id, i) => ({ id, dataset: datasets[i] })),
    network: networkPreset('synchronous', { banks: 4, latencyMs: 1 }),
  }).runEpoch();
  console.log(
    `Under the shared profile, an epoch of these datasets, which differ by 1 %, has ${Math.round(traffic.total.bytes / 4)} bytes for each bank.`,
  );
}

await (index === 0 ? measure() : serve());
