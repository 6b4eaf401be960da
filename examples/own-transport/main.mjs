// Runs four banks over byte streams of your own, such as a proxy, a tunnel or a relay. Here the streams are pipes in
// memory. `secureTransport` runs TLS over them, and the banks are ordinary nodes, with every profile and feature.
// Run after `npm run build`. Before Node 22.13, first install `@photostructure/sqlite@1.2.1`.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { duplexPair } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { openBank, secureTransport } from 'concordat/node';
import { verifySeal } from 'concordat/verify';

const names = ['east', 'north', 'south', 'west'];
const password = 'only for this trial';
// A real bank needs a durable local disk for its folder, because it logs each vote before it sends it. A temporary
// folder is good only for a trial.
const folder = mkdtempSync(join(tmpdir(), 'concordat-own-transport-'));

/** Runs `concordat node init`, as each bank's operator does once. It waits for the other banks. */
function setUp(name) {
  const command = fileURLToPath(new URL('cli/main.js', import.meta.resolve('concordat')));
  const terms = fileURLToPath(new URL('consortium.json', import.meta.url));
  const options = { cwd: folder, env: { ...process.env, CONCORDAT_PASSWORD: password } };
  return promisify(execFile)(process.execPath, [command, 'node', 'init', terms, '--bank', name], options);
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

await Promise.all(names.map(setUp));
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
