/**
 * Runs four nodes with an epoch every two seconds, a raised OPRF allowance and a limit on kept epochs. It prints one
 * line of JSON each minute with every node's memory, open files and disk use, and needs Linux.
 *
 * Usage: node tools/harness/long-run.mjs FOLDER [MINUTES]
 */

import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { createKeys } from 'concordat/node';

const [folder, minutes = '120'] = process.argv.slice(2);
if (!folder) throw new Error('Usage: node tools/harness/long-run.mjs FOLDER [MINUTES]');

const COMMAND = join(import.meta.dirname, '../../dist/cli/main.js');
const BANKS = ['north', 'south', 'east', 'west'];
const ROWS = 1000;
const CHANGES_PER_MINUTE = 6;
const password = 'only for this long run';
const options = { cwd: folder, env: { ...process.env, CONCORDAT_PASSWORD: password } };

function write(name, text) {
  writeFileSync(join(folder, `${name}.new`), text);
  renameSync(join(folder, `${name}.new`), join(folder, name));
}

const balances = Array.from({ length: ROWS }, (_, account) => account);

/** Changes one balance at every bank. West always has one wrong balance, in a different row each time. */
function writeExports(step) {
  balances[(step * 7) % ROWS] += ROWS;
  for (const bank of BANKS) {
    const wrong = bank === 'west' ? (step * 13) % ROWS : -1;
    const lines = balances.map((balance, account) => `${account},${account === wrong ? -1 : balance}.00\n`);
    write(`${bank}.csv`, `account,balance\n${lines.join('')}`);
  }
}

/** Returns the disk use of a folder. `du` fails if a node prunes a result meanwhile, but still prints the total. */
const kilobytes = (path) => Number.parseInt(spawnSync('du', ['-sk', path], { encoding: 'utf8' }).stdout, 10);

function usageOf(bank, pid) {
  const results = readdirSync(join(folder, bank, 'results')).filter((name) => /^\d+$/.test(name));
  return {
    epoch: Math.max(...results.map(Number)),
    results: results.length,
    residentKb: Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]),
    openFiles: readdirSync(`/proc/${pid}/fd`).length,
    stateKb: kilobytes(join(folder, bank, 'state')),
    resultsKb: kilobytes(join(folder, bank, 'results')),
  };
}

mkdirSync(folder);
const fields = { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } };
write(
  'schema.json',
  JSON.stringify({ name: 'accounts', version: 1, absence: 'vote', key: ['account'], fields }),
);
const banks = Object.fromEntries(BANKS.map((bank, index) => [bank, `127.0.0.1:${7611 + index}`]));
// The default allowance suits a table of which a small part changes in a day. Here it would run out within two hours.
const oprfAllowances = Object.fromEntries(BANKS.map((bank) => [bank, 50 * ROWS]));
const epochs = { cron: '*/2 * * * * *' };
const fingerprints = {};
for (const bank of BANKS)
  fingerprints[bank] = await createKeys({ bank, folder: join(folder, bank), password });
write(
  'consortium.json',
  JSON.stringify({
    schema: 'schema.json',
    profile: 'private',
    banks,
    fingerprints,
    delta: 1000,
    oprfAllowances,
    epochs,
  }),
);
writeExports(0);

const init = (bank) => [COMMAND, 'node', 'init', 'consortium.json', '--bank', bank, '--data', `${bank}.csv`];
await Promise.all(BANKS.map((bank) => promisify(execFile)(process.execPath, init(bank), options)));
for (const bank of BANKS) {
  const config = JSON.parse(readFileSync(join(folder, bank, 'node.json'), 'utf8'));
  write(`${bank}/node.json`, JSON.stringify({ ...config, keepResults: 1000, keepEpochs: 1000 }));
}

const nodes = BANKS.map((bank) => {
  const log = openSync(join(folder, `${bank}.log`), 'a');
  const stdio = ['ignore', log, log];
  return spawn(process.execPath, [COMMAND, 'node', '--config', `${bank}/node.json`], { ...options, stdio });
});

try {
  while (!BANKS.every((bank) => existsSync(join(folder, bank, 'results', '000000')))) {
    if (nodes.some((node) => node.exitCode !== null))
      throw new Error(`A node has stopped: see its log in ${folder}.`);
    await sleep(1000);
  }
  for (let minute = 1; minute <= Number(minutes); minute++) {
    for (let change = 0; change < CHANGES_PER_MINUTE; change++) {
      await sleep(60_000 / CHANGES_PER_MINUTE);
      writeExports(minute * CHANGES_PER_MINUTE + change);
    }
    const usage = BANKS.map((bank, index) => [bank, usageOf(bank, nodes[index].pid)]);
    console.log(JSON.stringify({ minute, ...Object.fromEntries(usage) }));
  }
} finally {
  await Promise.all(nodes.filter((node) => node.kill('SIGTERM')).map((node) => once(node, 'close')));
}
