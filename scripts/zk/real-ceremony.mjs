// Holds a whole ceremony for the real circuit through the `concordat` command: four banks, two contributors in each phase.
// It takes about half an hour of processor time, so no test runs it.
//
//   npm run build && node scripts/zk/real-ceremony.mjs FOLDER
//
// FOLDER gets the banks' keystores, the ceremony in `setup/`, and `steps.json` with the processor time of each step. A step that
// `steps.json` lists is not repeated, so an interrupted run resumes. The keystores' password is public and the beacons are fixed:
// the keys are for tests only.

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const CLI = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const BANKS = ['bank-a', 'bank-b', 'bank-c', 'bank-d'];
const PUBLIC_KEYS = BANKS.map((id) => `${id}.pub.json`);
const PASSWORD = 'for tests only, and public';

const [folder] = process.argv.slice(2);
if (folder === undefined) {
  console.error('usage: node scripts/zk/real-ceremony.mjs FOLDER');
  process.exit(2);
}
mkdirSync(folder, { recursive: true });
const stepsFile = join(folder, 'steps.json');
const steps = existsSync(stepsFile) ? JSON.parse(readFileSync(stepsFile, 'utf8')) : {};

/** Runs one command unless it is done, and records the processor time that getrusage reports for it and its children. */
function step(name, ...args) {
  if (!steps[name]) {
    const measured = '"$@" >&2 && times';
    const { status, stdout } = spawnSync('sh', ['-c', measured, 'sh', process.execPath, CLI, ...args], {
      cwd: folder,
      env: { ...process.env, CONCORDAT_PASSWORD: PASSWORD },
      stdio: ['ignore', 'pipe', 'inherit'],
      encoding: 'utf8',
    });
    if (status !== 0) throw new Error(`"${name}" ended with exit code ${status}`);
    // The last two figures that `times` prints are the children's user and system time.
    const [user, system] = [...stdout.matchAll(/(\d+)m([\d.]+)s/g)]
      .slice(-2)
      .map(([, minutes, seconds]) => 60 * Number(minutes) + Number(seconds));
    steps[name] = { command: args.join(' '), processorSeconds: Number((user + system).toFixed(1)) };
    writeFileSync(stepsFile, `${JSON.stringify(steps, null, 2)}\n`);
  }
  console.log(`${name}: ${steps[name].processorSeconds} s of processor`);
}

function holdPhase(phase, contributors, beacon) {
  for (const id of contributors)
    step(`phase ${phase}, ${id}`, 'ceremony', 'contribute', 'setup', '--keystore', `${id}.keystore.json`);
  step(`close phase ${phase}`, 'ceremony', 'finish', 'setup', '--beacon', beacon);
}

for (const id of BANKS) step(`keys of ${id}`, 'keygen', '--id', id, '--kdf-cost', '10');
step('start', 'ceremony', 'start', 'setup', ...PUBLIC_KEYS, '--beacon-source', 'fixed values, for tests only');
holdPhase(1, ['bank-a', 'bank-b'], '5f1c0a7be2d94486a3b07c19d8e6f2514c9b3a70e1d5286f9a4c7e03b6d1f825');
holdPhase(2, ['bank-c', 'bank-b'], 'c47e91d03a6b58f2e0194d7cb38a65f1027d9e4b6c8315a0f9e2d74b1c60a583');
step('verify', 'ceremony', 'verify', 'setup', ...PUBLIC_KEYS);
