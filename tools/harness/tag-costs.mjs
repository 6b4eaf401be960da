// What tags cost at a host: the table of docs/private-profile.md.
//
//   npm run build && node tools/harness/tag-costs.mjs [--records N] [--threads N]
//
// Four processes run the tags of a node, with its threads and real files. The client is given no share, so that its time has none
// of a server's in it; the three others serve. Links are pipes: TLS is not counted, nor is reading the export.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { loadBls } from '../../dist/crypto/bls/load.js';
import { loadRistretto } from '../../dist/crypto/oprf/ristretto-load.js';
import { nodeClock } from '../../dist/node/host/transport.js';
import { OprfHost } from '../../dist/node/oprf/host.js';
import { createConsortium } from '../../dist/protocol/local/consortium.js';
import { Random } from '../../dist/protocol/local/random.js';
import { defaultSuite } from '../../dist/protocol/signing/suite.js';
import { Simulation } from '../../dist/sim/hosts/simulation.js';
import { networkPreset } from '../../dist/sim/network/presets.js';
import { datasetsOf, idsOf } from '../../test/campaign/epochs/inputs.js';

const number = (otherwise) => ({ type: 'string', default: String(otherwise) });
const { values } = parseArgs({
  options: { records: number(2000), threads: number(availableParallelism()), bank: number(0) },
});
const [records, threads, index] = [values.records, values.threads, values.bank].map(Number);
const [suite, ids] = [defaultSuite(await loadBls(), await loadRistretto()), idsOf(4)];
const scenario = { banks: 4, faults: 1, divergence: 0.01, disputed: 0, noise: 0, seed: 1, byzantine: [] };
const { schema, datasets } = datasetsOf({ ...scenario, records: index === 0 ? records : 1 }, 0);
const guessing = { budget: records, allowance: 3 * records };
const { manifest, secrets, shares } = createConsortium({
  name: 'costs',
  ids,
  faults: 1,
  schema,
  suite,
  oprf: guessing,
  random: new Random(1),
});
const directory = mkdtempSync(join(tmpdir(), 'concordat-tags-'));
process.on('exit', () => rmSync(directory, { recursive: true }));
const seconds = () => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;

async function open(send, onEvent) {
  const tags = {
    share: index === 0 ? null : shares[index],
    directory: join(directory, 'tags'),
    threads,
    onEvent,
  };
  const node = { manifest, suite, directory, oprf: tags, bank: ids[index], secrets: secrets[index] };
  const host = new OprfHost(
    { ...node, clock: nodeClock, transport: { send } },
    { next: { epoch: 0 } },
    (failure) => {
      console.error(failure);
      process.exit(1);
    },
  );
  await host.open();
  return host;
}

async function serve() {
  const host = await open((_, bytes) => process.send(bytes));
  process.on('message', (message) =>
    message === 'time' ? process.send(seconds()) : host.receive(0, message),
  );
  process.on('disconnect', () => process.exit());
  process.send(0);
}

async function measure() {
  let [host, book, bytes, sayAt] = [null, datasets[0], 0, 0];
  const servers = [1, 2, 3].map((bank) =>
    fork(import.meta.filename, [...process.argv.slice(2), `--bank=${bank}`], {
      serialization: 'advanced',
    }).on('message', function (message) {
      if (typeof message === 'number') return this.emit('time', message);
      bytes += message.length;
      host.receive(bank, message);
    }),
  );
  const times = async () =>
    (await Promise.all(servers.map((server) => once(server, 'time')))).reduce((sum, [each]) => sum + each, 0);
  const count = async () => {
    for (const server of servers) server.send('time');
    return [seconds(), await times(), performance.now() / 1000, bytes];
  };
  const send = (to, message) => {
    bytes += message.length;
    servers[to - 1].send(message);
  };
  const onEvent = ({ type, done, total }) => {
    if (type !== 'progress' || performance.now() < sayAt) return;
    sayAt = performance.now() + 10_000;
    console.error(`tagging: ${done} of ${total}`);
  };
  const row = async (name) => {
    const before = await count();
    host ??= await open(send, onEvent);
    // As a node does it: for the roll call, and when the epoch begins.
    const { obtained: bought } = await host.evaluate(book);
    await host.prepare(book);
    await host.withOutputs(book);
    const [client, served, wall, sent] = (await count()).map((now, i) => now - before[i]);
    const cells = [client, served / 3, wall, (client + served) / wall].map((each) => each.toFixed(2));
    console.log(`| ${[records, name, bought, ...cells, sent].join(' | ')} |`);
  };
  const change = () => {
    const balance = schema.fields.findIndex(({ type }) => type === 'decimal');
    const some = Array.from(
      book.rows.filter((_, place) => place % 100 === 0),
      (at) => book.store.entry(at).values,
    );
    book = book.update({ records: some.map((cells) => cells.with(balance, cells[balance] + 1n)) });
  };
  const [load] = loadavg();
  await times();
  console.log(
    '| records | tagging | tags | client, s | each server, s | wall, s | cores busy | bytes, both ways |',
  );
  console.log('|--:|---|--:|--:|--:|--:|--:|--:|');
  await row('the first time');
  const { backend, threads: used } = await host.status();
  const { size } = statSync(join(directory, 'tags/witnesses'));
  change();
  await row('1 % changed');
  await host.close(new Error('restart'));
  host = null;
  change();
  await row('1 % changed, file read and threads started anew');
  await host.close(new Error('end'));
  for (const server of servers) server.disconnect();
  console.log(
    `\n${backend}, ${used} threads at the client, ${availableParallelism()} cores, load ${load} before; its file has ${size} bytes.`,
  );
  const { traffic } = new Simulation({
    ...{ schema, suite, faults: 1, seed: 1, adversaries: new Map() },
    banks: ids.map((id, i) => ({ id, dataset: datasets[i] })),
    network: networkPreset('synchronous', { banks: 4, latencyMs: 1 }),
  }).runEpoch();
  console.log(
    `An open epoch of these books, which differ by 1 %, has ${Math.round(traffic.total.bytes / 4)} bytes for each bank.`,
  );
}

await (index === 0 ? measure() : serve());
