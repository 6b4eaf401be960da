// Holds a whole ceremony for the real circuit through the `concordat` command: four banks, two contributors in each phase. Then it
// creates their consortium with the resulting keys, and has four real nodes prove under them and seal an epoch with totals.
// It takes over half an hour of processor time, so no test runs it.
//
//   npm run build && node tools/zk/real-ceremony.mjs FOLDER
//
// FOLDER gets the banks' keystores, the ceremony in `setup/`, the nodes in `consortium/`, and `steps.json` with the processor time of
// each step. A step that `steps.json` lists is not repeated, so an interrupted run resumes. To repeat only the second part, delete
// `consortium/`. The nodes listen on ports 47401 to 47404 of 127.0.0.1. The keystores' password is public and the beacons are fixed:
// the keys are for tests only.

import { deepStrictEqual } from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { readSetupFile } from '../../dist/node/setup/bank-files.js';
import { fingerprintOf } from '../../dist/node/setup/membership.js';

const CLI = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const BANKS = ['bank-a', 'bank-b', 'bank-c', 'bank-d'];
const PASSWORD = 'for tests only, and public';
const RECORDS = 100;
const FIRST_PORT = 47401;

const readJson = (file) => JSON.parse(readFileSync(file, 'utf8'));
const writeJson = (file, value) => writeFileSync(file, `${JSON.stringify(value, null, 2)}\n`);
const filesOfAll = (kind) => BANKS.map((id) => `${id}.${kind}.json`);

/** Returns a function that runs a command in this folder unless it is done, and records its processor time in `steps.json`. */
function stepsIn(folder) {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, 'steps.json');
  const steps = existsSync(file) ? readJson(file) : {};
  return async (name, ...args) => {
    if (!steps[name]) {
      steps[name] = { command: args.join(' '), processorSeconds: await measure(folder, args) };
      writeJson(file, steps);
    }
    console.log(`${name}: ${steps[name].processorSeconds} s of processor`);
  };
}

/** Runs `concordat`, and returns the user and system time that getrusage reports for it and its child processes. */
async function measure(cwd, args) {
  const child = spawn('sh', ['-c', '"$@" >&2 && times', 'sh', process.execPath, CLI, ...args], {
    cwd,
    env: { ...process.env, CONCORDAT_PASSWORD: PASSWORD },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [times, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  if (code !== 0) throw new Error(`concordat ${args.join(' ')} ended with exit code ${code}`);
  // The last two figures that the shell's `times` prints are those of its children.
  const [user, system] = [...times.matchAll(/(\d+)m([\d.]+)s/g)]
    .slice(-2)
    .map(([, minutes, seconds]) => 60 * Number(minutes) + Number(seconds));
  return Number((user + system).toFixed(1));
}

async function holdCeremony(folder) {
  const step = stepsIn(folder);
  const holdPhase = async (phase, contributors, beacon) => {
    for (const id of contributors)
      await step(
        `phase ${phase}, ${id}`,
        'ceremony',
        'contribute',
        'setup',
        '--keystore',
        `${id}.keystore.json`,
      );
    await step(`close phase ${phase}`, 'ceremony', 'finish', 'setup', '--beacon', beacon);
  };
  for (const id of BANKS)
    await step(`keys of ${id}`, 'keygen', '--id', id, '--profile', 'shared', '--kdf-cost', '10');
  const source = ['--beacon-source', 'fixed values, for tests only'];
  await step('start', 'ceremony', 'start', 'setup', ...filesOfAll('pub'), ...source);
  await holdPhase(
    1,
    ['bank-a', 'bank-b'],
    '5f1c0a7be2d94486a3b07c19d8e6f2514c9b3a70e1d5286f9a4c7e03b6d1f825',
  );
  await holdPhase(
    2,
    ['bank-c', 'bank-b'],
    'c47e91d03a6b58f2e0194d7cb38a65f1027d9e4b6c8315a0f9e2d74b1c60a583',
  );
  await step('verify', 'ceremony', 'verify', 'setup', ...filesOfAll('pub'));
}

async function createConsortium(folder, step) {
  writeJson(join(folder, 'schema.json'), {
    name: 'accounts',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'string' }, balance: { type: 'integer', min: '0', max: '1000000' } },
  });
  const fingerprints = {};
  for (const id of BANKS) {
    mkdirSync(join(folder, id), { recursive: true });
    copyFileSync(join(folder, '..', `${id}.keystore.json`), join(folder, id, `${id}.keystore.json`));
    fingerprints[id] = fingerprintOf(id, readSetupFile(join(folder, '..', `${id}.pub.json`), 'keys').keys);
  }
  writeJson(join(folder, 'consortium.json'), {
    schema: 'schema.json',
    profile: 'shared',
    banks: Object.fromEntries(BANKS.map((id, bank) => [id, `127.0.0.1:${FIRST_PORT + bank}`])),
    fingerprints,
    statistics: 'on',
    proofs: 'required',
    ceremony: '../setup',
    // Four nodes and their provers share one machine, so both waits are generous.
    delta: 10_000,
    provingTime: 600_000,
  });
  const init = (id) =>
    step(`setup of ${id}`, 'node', 'init', 'consortium.json', '--bank', id, '--data', `${id}.csv`);
  await Promise.all(BANKS.map(init));
}

/** Each bank has one balance that differs from the others', so every bank has four rows to prove. */
const balancesOf = (bank) => Array.from({ length: RECORDS }, (_, i) => 10 * i + (i === bank ? 7 : 0));

async function sealEpoch(folder, step) {
  const runs = BANKS.map((id, bank) => {
    const rows = balancesOf(bank).map((balance, i) => `account-${i},${balance}\n`);
    writeFileSync(join(folder, `${id}.csv`), `id,balance\n${rows.join('')}`);
    return step(`node of ${id}`, 'node', 'run', '--config', `${id}/node.json`, '--once');
  });
  await Promise.all(runs);
  for (const id of BANKS)
    await step(`export of ${id}`, 'export', '--config', `${id}/node.json`, '--out', `${id}/out`);
  await step(
    'verify the seal',
    'verify',
    '--manifest',
    'bank-a/manifest.json',
    'bank-a/results/000000/seal.json',
  );
}

/** The manifest must have the ceremony's key, and every node the totals of all four banks, which count only with a proof. */
function checkResult(folder) {
  const setup = join(folder, '..', 'setup');
  const { proofs } = readJson(join(folder, 'bank-a', 'manifest.json'));
  deepStrictEqual(
    [proofs.keys, proofs.key],
    ['ceremony', readJson(join(setup, 'verification-key.json')).digest],
  );
  const balances = BANKS.flatMap((_, bank) => balancesOf(bank));
  const expected = [balances.length, balances.reduce((sum, balance) => sum + balance)];
  for (const id of BANKS) {
    const report = readFileSync(join(folder, id, 'out', 'report.html'), 'utf8');
    const totals = /<td>balance<\/td><td[^>]* data-value="(\d+)">[^<]*<\/td><td[^>]* data-value="(\d+)"/.exec(
      report,
    );
    deepStrictEqual(
      totals?.slice(1).map(Number),
      expected,
      `${id} does not have the totals of all four banks`,
    );
  }
  for (const name of readdirSync(setup)) console.log(`${name}: ${statSync(join(setup, name)).size} bytes`);
  console.log(
    `all nodes sealed the epoch with proven totals: ${expected[0]} balances with the sum ${expected[1]}`,
  );
}

const [folder] = process.argv.slice(2);
if (folder === undefined) {
  console.error('usage: node tools/zk/real-ceremony.mjs FOLDER');
  process.exit(2);
}
await holdCeremony(folder);
const consortium = join(folder, 'consortium');
const step = stepsIn(consortium);
await createConsortium(consortium, step);
await sealEpoch(consortium, step);
checkResult(consortium);
