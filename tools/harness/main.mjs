// Runs real node processes under faults. All honest banks must have the same chain of valid seals, and none may be accused
// or sign twice. If a check fails, it keeps the logs and exits with 1.
//
//   node tools/harness/main.mjs RUN
//
//   faults     one bank falsifies its records, another is killed, and a third is cut off
//   soak       200 epochs with kills, full disks and clock jumps, in which memory and storage must stay level
//   firewall   a firewall drops one bank's established connections, and then another's large packets
//   idle       compares an idle hour of seven banks on their interfaces with the simulated one
//   wire       compares the nodes' bytes after the start barrier with the simulator's, and prints those that TCP carried
//
// `firewall` and `idle` always run in network namespaces, which need root, iproute2 and nftables.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { system } from './network.mjs';

/** The runs whose packets the kernel routes, without relays. */
const DIRECT_RUNS = ['firewall', 'idle'];
const RUNS = ['faults', 'soak', 'wire', ...DIRECT_RUNS];
const NUMBERS = ['seed', 'rows', 'divergence', 'epochs', 'delta', 'patience', 'minutes'];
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
        ...named('string', [...NUMBERS, 'transport']),
        ...named('boolean', ['namespaces', 'keep']),
      ]),
    });
    if (!RUNS.includes(run) || more.length > 0) throw new Error('name exactly one run');
    if ((values.transport ?? 'tls') !== 'tls') throw new Error('--transport must be tls');
    for (const name of NUMBERS.filter((each) => each in values)) {
      values[name] = Number(values[name]);
      if (!(values[name] >= 0)) throw new Error(`--${name} must be a non-negative number`);
    }
    // Computing takes no time in the simulator. On a busy machine, a short Δ would make nodes repeat messages that it does not.
    const delta = run === 'wire' ? 10_000 : 1000;
    const network = DIRECT_RUNS.includes(run) && { namespaces: true, isDirect: true };
    return { run, transport: 'tls', seed: 1, delta, patience: 300, ...values, ...network };
  } catch (error) {
    console.error(`harness: ${error.message}
usage: node tools/harness/main.mjs ${RUNS.join('|')} [--transport tls] [--namespaces] [--keep]
       [--seed N] [--rows N] [--divergence SHARE] [--epochs N] [--delta MS] [--patience SECONDS]
       [--minutes N]`);
    process.exit(2);
  }
}

const options = readOptions();
if (options.namespaces) {
  // The harness restarts itself in its own namespaces, so that its links, firewall rules, mounts and
  // processes disappear however it ends.
  const outside = process.env.HARNESS_OUTSIDE;
  const here = readlinkSync('/proc/self/ns/net');
  if (!outside || outside === here) {
    const argv = [
      '--net',
      '--mount',
      '--pid',
      '--mount-proc',
      '--kill-child',
      process.execPath,
      ...process.argv.slice(1),
    ];
    const child = spawn('unshare', argv, {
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

const { Testbed } = await import('./testbed.mjs');
const runs = await import(options.isDirect ? './link-runs.mjs' : './runs.mjs');
const testbed = new Testbed(mkdtempSync(join(tmpdir(), 'concordat-harness-')), options);
const interrupted = new Promise((_, reject) => {
  for (const event of [...SIGNALS, 'uncaughtException']) process.on(event, reject);
});
testbed.log(`logs and files are in ${testbed.root}`);
await Promise.race([runs[options.run](testbed, options), interrupted]).catch((error) =>
  testbed.failures.add(error.stack ?? error),
);
await testbed.close();
for (const failure of testbed.failures) console.error(`FAILED: ${failure}`);
if (testbed.failures.size === 0 && !options.keep) rmSync(testbed.root, { recursive: true });
testbed.log(`${options.run} ${testbed.failures.size === 0 ? 'passed' : 'failed'}`);
process.exit(testbed.failures.size === 0 ? 0 : 1);
