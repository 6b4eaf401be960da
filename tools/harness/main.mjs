// Real node processes under faults: see docs/harness.md. Exits 1 when a check fails, and then keeps the logs.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { system } from './network.mjs';

const RUNS = ['faults', 'soak', 'wire', 'intruders', 'replay', 'tags'];
const NUMBERS = ['seed', 'rows', 'divergence', 'epochs', 'delta', 'patience'];
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'];

function readOptions() {
  try {
    const named = (type, names) => names.map((name) => [name, { type }]);
    const {
      values,
      positionals: [run, ...more],
    } = parseArgs({
      allowPositionals: true,
      options: Object.fromEntries([
        ...named('string', [...NUMBERS, 'transport', 'scenario']),
        ...named('boolean', ['namespaces', 'keep']),
      ]),
    });
    if (!RUNS.includes(run) || more.length > 0) throw new Error('name one run');
    for (const name of NUMBERS.filter((each) => each in values)) {
      values[name] = Number(values[name]);
      if (!(values[name] >= 0)) throw new Error(`--${name} is no number from 0`);
    }
    return { run, transport: 'tls', seed: 1, delta: 1000, patience: 300, ...values };
  } catch (error) {
    console.error(`harness: ${error.message}
usage: node tools/harness/main.mjs ${RUNS.join('|')} [--transport tls|libp2p] [--namespaces] [--keep]
       [--seed N] [--scenario JSON] [--rows N] [--divergence SHARE] [--epochs N] [--delta MS] [--patience SECONDS]`);
    process.exit(2);
  }
}

const options = readOptions();
if (options.namespaces) {
  // It runs itself again in namespaces of its own: links, rules, mounts and processes go with them, however it ends.
  const [outside, here] = [process.env.HARNESS_OUTSIDE, readlinkSync('/proc/self/ns/net')];
  if (!outside || outside === here) {
    const words = [
      '--net',
      '--mount',
      '--pid',
      '--mount-proc',
      '--kill-child',
      process.execPath,
      ...process.argv.slice(1),
    ];
    const child = spawn('unshare', words, {
      stdio: 'inherit',
      env: { ...process.env, HARNESS_OUTSIDE: here },
    });
    for (const signal of SIGNALS)
      process.on(signal, () => {
        console.error(`FAILED: stopped by ${signal} before a verdict`);
        child.kill('SIGKILL');
      });
    process.exit((await once(child, 'exit'))[0] ?? 1);
  }
  system('mount -t tmpfs run /run');
  system('ip link set lo up');
}

const [{ Stage }, runs] = [await import('./stage.mjs'), await import('./runs.mjs')];
const stage = new Stage(mkdtempSync(join(tmpdir(), 'concordat-harness-')), options);
const interrupted = new Promise((_, reject) => {
  for (const event of [...SIGNALS, 'uncaughtException']) process.on(event, reject);
});
stage.note(`logs and files are in ${stage.root}`);
await Promise.race([runs[options.run](stage, options), interrupted]).catch((error) =>
  stage.faults.add(error.stack ?? error),
);
await stage.close();
for (const fault of stage.faults) console.error(`FAILED: ${fault}`);
if (stage.faults.size === 0 && !options.keep) rmSync(stage.root, { recursive: true });
stage.note(`${options.run} ${stage.faults.size === 0 ? 'passed' : 'failed'}`);
process.exit(stage.faults.size === 0 ? 0 : 1);
