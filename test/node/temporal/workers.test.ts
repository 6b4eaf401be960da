// Four banks run eight partitions on a real Temporal server. TEMPORAL_BIN names its command, `temporal`.
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { DefaultLogger, Runtime } from '@temporalio/worker';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { LogFields } from '../../../src/node/service/logger.js';
import { readPartitionedBank } from '../../../src/node/setup/partitions.js';
import { runEpoch, runWorker } from '../../../src/node/temporal/index.js';
import { taskQueueOf } from '../../../src/node/temporal/sdk.js';
import { verifyPartitions } from '../../../src/verify.js';
import { build, concurrently, ROOT } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { textOf } from '../../package/documents.js';
import { reservePort } from '../../ports.js';

const { TEMPORAL_BIN } = process.env;
const BANKS = ['north', 'south', 'east', 'west'];
const TIMEOUT_MS = 600_000;
const run = promisify(execFile);
const until = <T>(find: () => T) => vi.waitUntil(find, { timeout: TIMEOUT_MS, interval: 20 });

/** Returns the first of eight consecutive reserved ports. */
async function reserveRange(): Promise<number> {
  let first = await reservePort();
  for (let last = first; last < first + 7; ) {
    const port = await reservePort();
    if (port !== last + 1) first = port;
    last = port;
  }
  return first;
}

/** Returns 800 payments. Every twentieth amount is multiplied by `factor`. */
const payments = (factor: number): string =>
  `id,amount\n${Array.from({ length: 800 }, (_, id) => `${id},${(id + 1) * (id % 20 ? 1 : factor)}.00\n`).join('')}`;

describe.skipIf(!TEMPORAL_BIN)('partitions on Temporal', { timeout: TIMEOUT_MS }, () => {
  let folder: Folder;
  let address: string;
  const lines: LogFields[] = [];
  const processes: ChildProcess[] = [];
  const workers: Promise<void>[] = [];
  const stop = new AbortController();

  /** Starts a process in a group of its own, so that a signal also reaches its children. */
  function start(program: string, ...args: string[]): ChildProcess {
    const child = spawn(program, args, {
      cwd: folder.path,
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    processes.push(child);
    return child;
  }

  async function kill(child: ChildProcess): Promise<void> {
    if (child.exitCode !== null || child.signalCode !== null) return;
    process.kill(-child.pid!, 'SIGKILL');
    await once(child, 'exit');
  }

  function startWorkerCommand(bank: string): ChildProcess {
    const main = join(ROOT, 'dist/cli/main.js');
    const child = start(
      process.execPath,
      main,
      'partitions',
      'worker',
      '--folder',
      bank,
      '--address',
      address,
    );
    createInterface(child.stdout!).on('line', (line) => lines.push(JSON.parse(line)));
    return child;
  }

  function startWorker(bank: string): void {
    const write = (fields: LogFields, msg: string) => lines.push({ bank, msg, ...fields });
    const logger = { debug: write, info: write, warn: write, error: write };
    workers.push(runWorker({ folder: folder.at(bank), address, logger, signal: stop.signal }));
  }

  const logged = (msg: string, fields: LogFields = {}): LogFields[] =>
    lines.filter((line) => Object.entries({ msg, ...fields }).every(([name, value]) => line[name] === value));

  beforeAll(async () => {
    build();
    Runtime.install({ logger: new DefaultLogger('ERROR') });
    folder = new Folder();
    const port = await reservePort();
    address = `127.0.0.1:${port}`;
    start(
      TEMPORAL_BIN!,
      ...`server start-dev --headless --ip 127.0.0.1 --port ${port}`.split(' '),
    ).stdout!.resume();
    const banks: Record<string, string> = {};
    for (const bank of BANKS) {
      banks[bank] = `127.0.0.1:${await reserveRange()}`;
      folder.write(`${bank}.csv`, payments(bank === 'west' ? 100 : 1));
    }
    folder.write('schema.json', textOf('examples/partitions/schema.json'));
    const terms = JSON.parse(textOf('examples/partitions/consortium.json'));
    folder.write('consortium.json', { ...terms, banks, delta: 1500 });
    chmodSync(folder.write('password', 'correct horse battery'), 0o600);
    const init = 'node init consortium.json --password-file password --kdf-cost 10'.split(' ');
    await Promise.all(
      BANKS.map((bank) => concurrently(folder.path, ...init, '--bank', bank, '--data', `${bank}.csv`)),
    );
    cpSync(folder.at('north'), folder.at('copy'), { recursive: true });
    for (let partition = 0; partition < 8; partition++)
      chmodSync(folder.at(`copy/partitions/${partition}/state`), 0o700);
    await vi.waitFor(() => run(TEMPORAL_BIN!, ['workflow', 'count', '--address', address]), {
      timeout: TIMEOUT_MS,
      interval: 500,
    });
  }, TIMEOUT_MS);

  afterAll(async () => {
    stop.abort();
    await Promise.allSettled(workers);
    await Promise.all(processes.map(kill));
    folder.remove();
  }, TIMEOUT_MS);

  it('eight partitions on two workers a bank give one verified seal, although a worker hangs and is killed', async () => {
    const northWorkers = [startWorkerCommand('north'), startWorkerCommand('north')];
    for (const bank of ['south', 'south', 'east', 'east']) startWorker(bank);
    await until(() => logged('worker started').length === 6);
    const example = start(process.execPath, join(ROOT, 'examples/partitions/bank.mjs'), 'west', '0', address);
    const epochs = Promise.all([
      runEpoch({ folder: folder.at('north'), address, epoch: 0, parallel: 4, heartbeatTimeoutMs: 5000 }),
      runEpoch({ folder: folder.at('south'), address, epoch: 0, parallel: 4 }),
      concurrently(
        folder.path,
        ...`partitions run --folder east --epoch 0 --parallel 4 --json --address ${address}`.split(' '),
      ),
      example.stdout!.toArray(),
    ]);

    // The worker hangs in the middle of an epoch. Temporal takes it for dead, but its nodes still hold their locks.
    const { pid, partition } = await until(() => logged('epoch begun', { bank: 'north' })[0]);
    const victim = northWorkers.find((worker) => worker.pid === pid)!;
    process.kill(-victim.pid!, 'SIGSTOP');
    await until(() => logged('activity failed', { bank: 'north', partition, code: 'LOG_LOCKED' })[0]);
    await kill(victim);

    const [north, south, east, west] = await epochs;
    const { root } = north;
    expect([south.root, JSON.parse(east.stdout).root]).toEqual([root, root]);
    expect(west.join('')).toContain(`has the root ${root}`);
    const manifest = folder.json('south/partitions/3/manifest.json');
    const verified = await verifyPartitions(manifest, folder.json('north/seals/000000.json'));
    expect(verified).toMatchObject({ root, dryRun: false });
    // A partition may be sealed without a slow bank. Only with west among its inputs do five of its keys differ.
    expect(verified.seals.map(({ totals }) => totals.unanimous)).toEqual(
      verified.seals.map(({ inputs }) => (inputs.includes('west') ? 95 : 100)),
    );
    const stateOf = (index: number) =>
      folder.json(`north/partitions/${index}/results/000000/epoch.json`).state;
    expect(north.incomplete).toEqual(
      [...verified.seals.keys()].filter((index) => stateOf(index) !== 'complete'),
    );
    const resumed = logged('in service', { bank: 'north', partition });
    expect([resumed[0]!.pid === pid, resumed.at(-1)!.pid === pid]).toEqual([true, false]);
    for (const alarm of ['evidence', 'second copy', 'amnesia']) expect(logged(alarm)).toEqual([]);
    await Promise.all(northWorkers.map(kill));
  });

  it('a worker with an old copy of the folder starts no node', async () => {
    startWorker('copy');
    const failure = runEpoch({ folder: folder.at('copy'), address, epoch: 0 }).catch((error) => error);
    await until(() => new Set(logged('folder is a copy').map(({ partition }) => partition)).size === 8);
    const id = `${taskQueueOf(readPartitionedBank(folder.at('copy')))}-epoch-0`;
    await run(TEMPORAL_BIN!, ['workflow', 'terminate', '--address', address, '--workflow-id', id]);
    expect(await failure).toMatchObject({ code: 'TEMPORAL_EPOCH_FAILED' });
    expect(logged('partition started', { bank: 'copy' })).toEqual([]);
    expect(existsSync(folder.at('copy/seals'))).toBe(false);
  });
});
