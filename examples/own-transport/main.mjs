// Runs four banks over byte streams of your own, such as a proxy, a tunnel or a relay. Here the streams are pipes in
// memory. `secureTransport` runs TLS over them, and the banks are ordinary nodes, with every profile and feature.
// Run after `npm run build`. Before Node 22.13, first install `@photostructure/sqlite@1.2.1`.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { duplexPair } from 'node:stream';
import { parseSchema } from 'concordat';
import { createConsortium, createKeys, openBank, secureTransport } from 'concordat/node';
import { verifySeal } from 'concordat/verify';

const names = ['east', 'north', 'south', 'west'];
const password = 'only for this trial';
// A real bank needs a durable local disk for its folder, because it logs each vote before it sends it. A temporary
// folder is good only for a trial.
const folder = mkdtempSync(join(tmpdir(), 'concordat-own-transport-'));

/** Creates the consortium, as ../embedded/setup.mjs does. Banks without addresses bring their own transport. */
async function setUp() {
  const schema = parseSchema(JSON.parse(readFileSync(new URL('schema.json', import.meta.url), 'utf8')));
  const own = (bank) => ({ bank, folder: join(folder, bank), password });
  const banks = await Promise.all(
    names.map(async (bank) => ({ bank, fingerprint: await createKeys(own(bank)) })),
  );
  const documents = new Map();
  const exchange = { put: (name, text) => documents.set(name, text), get: (name) => documents.get(name) };
  const terms = { profile: 'private', delta: 1000, maxUnreadableRows: 20 };
  const agreed = { exchange, attempt: 'first', banks, schema, terms };
  await Promise.all(names.map((bank) => createConsortium({ ...agreed, ...own(bank), rows: 2 })));
}

/** Opens a stream to a bank, which accepts the other end. Replace this function by your own network. */
function connect(peer) {
  const [near, far] = duplexPair();
  // Like a socket, a stream must close when its other end does.
  near.once('close', () => far.destroy());
  far.once('close', () => near.destroy());
  transports.get(peer).accept(far);
  return near;
}
const transports = new Map(names.map((name) => [name, secureTransport({ connect })]));

const open = (name) =>
  openBank({
    config: join(folder, name, 'node.json'),
    password,
    transport: transports.get(name),
    records: () => [
      { loan: 1, borrower: 'Ada', principal: '1200.00' },
      { loan: 2, borrower: 'Grace', principal: name === 'west' ? '8850.00' : '88.50' },
    ],
    onError: console.error,
  });

await setUp();
const banks = await Promise.all(names.map(open));
// These banks are new, so none is behind. A program that ends after one epoch every night calls `runOnce`.
const [epoch] = await Promise.all(banks.map((bank) => bank.requestEpoch()));
const results = await Promise.all(banks.map((bank) => bank.result(epoch)));

const roots = new Set();
for (const { manifest, seal } of results) roots.add((await verifySeal(manifest, seal)).resultRoot);
console.log(`profile: ${results[0].manifest.profile}`);
console.log(`${roots.size} result among ${results.length} banks`);
const lines = [];
for await (const row of results[0].rows) lines.push(Object.values(row).join('  '));
console.log(lines.sort().join('\n'));

await Promise.all(banks.map((bank) => bank.close()));
rmSync(folder, { recursive: true });
