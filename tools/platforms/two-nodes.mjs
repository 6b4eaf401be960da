// Two real nodes seal epochs, are killed, and go on. One then exports its table, which must verify.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const MAIN = resolve(import.meta.dirname, '../../dist/cli/main.js');
const BANKS = ['north', 'south'];
const TIMEOUT_MS = 600_000;

const cwd = mkdtempSync(join(tmpdir(), 'two nodes-'));
const started = [];

function writeInputs(fingerprints) {
  const firstPort = 20_000 + Math.floor(Math.random() * 9000);
  const fields = { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } };
  const schema = { name: 'accounts', version: 1, absence: 'vote', key: ['account'], fields };
  const consortium = {
    schema: 'schema.json',
    profile: 'shared',
    banks: Object.fromEntries(BANKS.map((bank, i) => [bank, `127.0.0.1:${firstPort + i}`])),
    fingerprints,
    epochs: { cron: '*/5 * * * * *', gatherMs: 60_000 },
  };
  writeFileSync(join(cwd, 'schema.json'), JSON.stringify(schema));
  writeFileSync(join(cwd, 'consortium.json'), JSON.stringify(consortium));
  writeFileSync(join(cwd, 'export.csv'), 'account,balance\r\n1,12.50\r\n2,7.00\r\n');
}

/** Starts a command, and collects its output in `text`. */
function start(line) {
  const env = { ...process.env, CONCORDAT_PASSWORD: 'a password for this check only' };
  const stdio = ['ignore', 'pipe', 'pipe'];
  const child = spawn(process.execPath, [MAIN, ...line.split(' ')], { cwd, env, stdio });
  const command = { child, text: '', closed: once(child, 'close') };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (command.text += chunk));
  started.push(command);
  return command;
}

async function run(line) {
  const command = start(line);
  const [code] = await command.closed;
  if (code !== 0) throw new Error(`${line}\n${command.text}`);
  console.log('ok', line);
  return command.text;
}

function killAll() {
  for (const { child } of started) child.kill('SIGKILL');
  return Promise.all(started.map(({ closed }) => closed));
}

function sealedEpochs(bank) {
  const folder = join(cwd, bank, 'results');
  return existsSync(folder) ? readdirSync(folder).filter((name) => /^\d+$/.test(name)).length : 0;
}

/** Starts the nodes, and waits until each has this many results. The nodes keep running. */
async function runNodesUntil(epochs) {
  const nodes = BANKS.map((bank) => start(`node --config ${bank}/node.json`));
  const deadline = Date.now() + TIMEOUT_MS;
  while (BANKS.some((bank) => sealedEpochs(bank) < epochs)) {
    const hasFailed = nodes.some(({ child, text }) => child.exitCode !== null || /out of service/.test(text));
    if (hasFailed || Date.now() > deadline)
      throw new Error(
        [`The nodes did not seal ${epochs} epochs.`, ...nodes.map(({ text }) => text)].join('\n'),
      );
    await sleep(1000);
  }
  console.log('ok', epochs, 'epochs');
}

try {
  const fingerprints = {};
  for (const bank of BANKS) {
    const printed = await run(`node keygen --bank ${bank} --kdf-cost 10`);
    fingerprints[bank] = /Fingerprint\s+(\w{64})/.exec(printed)[1];
  }
  writeInputs(fingerprints);
  await Promise.all(BANKS.map((bank) => run(`node init consortium.json --bank ${bank} --data export.csv`)));
  await runNodesUntil(2);
  await killAll();

  await runNodesUntil(sealedEpochs('north') + 2);
  await run('export --config north/node.json --out table');
  await killAll();
  await run('verify --manifest north/manifest.json table/seal.json --result table/reconciled.csv');
} finally {
  await killAll();
  rmSync(cwd, { recursive: true, force: true });
}
