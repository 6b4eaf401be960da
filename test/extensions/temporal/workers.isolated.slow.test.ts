// Four banks run two partitions on a real Temporal server. TEMPORAL_BIN names its command, `temporal`.

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runEpoch, runWorker } from '../../../src/extensions/temporal/index.js';
import { taskQueueOf } from '../../../src/extensions/temporal/sdk.js';
import type { LogFields } from '../../../src/node/service/logger.js';
import { readPartitionedBank } from '../../../src/node/setup/partitions.js';
import { verifyPartitions } from '../../../src/verify.js';
import { missingInstall } from '../../ci-packages.js';
import { build, ROOT } from '../../cli/built.js';
import { addFingerprints } from '../../cli/fingerprints.js';
import { Folder } from '../../cli/folder.js';
import { textOf } from '../../package/documents.js';
import { reservePort, reservePorts } from '../../ports.js';
import { BUNDLED_CLI, concurrently, startBundledPrograms } from '../../runner/bundled-cli.js';

const { TEMPORAL_BIN } = process.env;
const BANKS = ['north', 'south', 'east', 'west'];
const PARTITIONS = 2;
const DELTA_MS = 1500;
const TIMEOUT_MS = 600_000;
const run = promisify(execFile);
const until = <T>(find: () => T) => vi.waitUntil(find, { timeout: TIMEOUT_MS, interval: 20 });

/** Returns 100 payments for each of these partitions. Every twentieth amount is multiplied by `factor`. */
function payments(factor: number, partitions = [0, 1]): string {
  const ids = partitions.flatMap((partition) => Array.from({ length: 100 }, (_, i) => 100 * partition + i));
  return `id,amount\n${ids.map((id) => `${id},${(id + 1) * (id % 20 ? 1 : factor)}.00\n`).join('')}`;
}

/** Returns a cut that follows all exports written so far. */
const newCut = (): Date => new Date(1000 * Math.ceil(Date.now() / 1000));

const pathsOf = (partition: number): string =>
  `--manifest partitions/${partition}/manifest.json --successors partitions/${partition}/successors`;

/** A program that runs a worker with Temporal's default runtime. */
const WORKER_PROGRAM = `
  import { runWorker } from ${JSON.stringify(join(ROOT, 'dist/extensions/temporal/index.js'))};
  await runWorker({ folder: process.argv[1], address: process.argv[2], logger: console });`;

const missing = TEMPORAL_BIN ? missingInstall('@temporalio/worker') : 'TEMPORAL_BIN';
const title = `partitions on Temporal${missing ? ` (needs ${missing})` : ''}`;

describe.skipIf(missing)(title, { timeout: TIMEOUT_MS }, () => {
  let folder: Folder;
  let address: string;
  const lines: LogFields[] = [];
  const processes: ChildProcess[] = [];
  const northWorkers: ChildProcess[] = [];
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
    const child = start(
      process.execPath,
      BUNDLED_CLI,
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

  const workflowIdOf = (bank: string, epoch: number, cut: Date): string =>
    `${taskQueueOf(readPartitionedBank(folder.at(bank)))}-epoch-${epoch}-cut-${cut.getTime()}`;

  function endWorkflow(how: 'cancel' | 'terminate', bank: string, epoch: number, cut: Date) {
    const id = workflowIdOf(bank, epoch, cut);
    return run(TEMPORAL_BIN!, ['workflow', how, '--address', address, '--workflow-id', id]);
  }

  const logged = (msg: string, fields: LogFields = {}): LogFields[] =>
    lines.filter((line) => Object.entries({ msg, ...fields }).every(([name, value]) => line[name] === value));

  beforeAll(async () => {
    build();
    // The example that runs west starts its partitions from dist/ as it is shipped.
    startBundledPrograms();
    const { DefaultLogger, Runtime } = await import('@temporalio/worker');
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
      banks[bank] = `127.0.0.1:${await reservePorts(PARTITIONS)}`;
      folder.write(`${bank}.csv`, payments(bank === 'west' ? 100 : 1));
    }
    folder.write('schema.json', textOf('examples/partitions/schema.json'));
    const terms = JSON.parse(textOf('examples/partitions/consortium.json'));
    // One test removes a bank, which leaves too few for the example's profile.
    folder.write('consortium.json', {
      ...terms,
      profile: 'shared',
      banks,
      partitions: ['100'],
      delta: DELTA_MS,
    });
    await addFingerprints(folder.at('consortium.json'), 'correct horse battery');
    chmodSync(folder.write('password', 'correct horse battery'), 0o600);
    const init = 'node init consortium.json --password-file password --kdf-cost 10'.split(' ');
    await Promise.all(
      BANKS.map((bank) => concurrently(folder.path, ...init, '--bank', bank, '--data', `${bank}.csv`)),
    );
    cpSync(folder.at('north'), folder.at('copy'), { recursive: true });
    for (let partition = 0; partition < PARTITIONS; partition++)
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
    vi.restoreAllMocks();
    folder.remove();
  }, TIMEOUT_MS);

  describe('the worker’s command ends with the cause', () => {
    const failureOf = (options: string, cwd = folder.path) =>
      run(process.execPath, [BUNDLED_CLI, ...`partitions worker ${options}`.split(' ')], {
        cwd,
        timeout: 120_000,
        killSignal: 'SIGKILL',
      }).catch((failure) => failure);

    it('if its nodes could not start', async () => {
      const mistaken = folder.copy();
      onTestFinished(() => mistaken.remove());
      mistaken.alter('north/partitions/0/node.json', { stopMs: 'soon' });
      const failure = await failureOf(`--folder north --address ${address}`, mistaken.path);
      expect(failure).toMatchObject({ code: 2, stderr: expect.stringContaining('stopMs') });
    });

    it('if its address is a URL', async () => {
      const failure = await failureOf(`--folder north --address http://${address}`);
      expect(failure).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('cannot be used: Invalid address'),
      });
    });

    it('if the service lacks its namespace', async () => {
      const failure = await failureOf(`--folder north --address ${address} --namespace other`);
      expect(failure).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('cannot be used: Namespace other'),
      });
    });
  });

  it('a worker names the service as the cause if that goes away during its start', async () => {
    const { Worker } = await import('@temporalio/worker');
    const failure = Object.assign(new Error('connection refused'), { name: 'TransportError' });
    vi.spyOn(Worker, 'create').mockRejectedValueOnce(failure);
    await expect(runWorker({ folder: folder.at('north'), address })).rejects.toMatchObject({
      code: 'TEMPORAL_UNAVAILABLE',
      message: expect.stringContaining('connection refused'),
    });
  });

  it('the command names another running workflow of its bank, and the command that cancels it', async () => {
    // No worker runs yet, so the workflows stay as they are started.
    const [early, late] = [new Date('2026-03-31T18:00Z'), new Date('2026-03-31T19:00Z')];
    const runs = [
      runEpoch({ folder: folder.at('north'), address, epoch: 0, cut: early }),
      runEpoch({ folder: folder.at('south'), address, epoch: 0, cut: early }),
    ].map((each) => each.catch(() => {}));
    const temporal = async (line: string) =>
      (await run(TEMPORAL_BIN!, [...line.split(' '), '--address', address])).stdout;
    await until(async () => (await temporal('workflow count')).includes('Total: 2'));
    const line = `partitions run --folder north --epoch 1 --cut ${late.toJSON()} --address ${address}`;
    const command = spawn(process.execPath, [BUNDLED_CLI, ...line.split(' ')], {
      cwd: folder.path,
      detached: true,
    });
    processes.push(command);
    let said = '';
    command.stderr.on('data', (data) => {
      said += data;
    });
    const [, cancel] = (await until(() => /`temporal (.*?)`/.exec(said)))!;

    const id = workflowIdOf('north', 0, early);
    const isCancelled = async () =>
      (await temporal(`workflow show --workflow-id ${id}`)).includes('CancelRequested');
    expect(await isCancelled()).toBe(false);
    await run(TEMPORAL_BIN!, cancel!.split(' '));
    expect(await isCancelled()).toBe(true);

    await endWorkflow('terminate', 'north', 1, late);
    for (const bank of ['north', 'south']) await endWorkflow('terminate', bank, 0, early);
    await Promise.all([...runs, until(() => command.exitCode !== null)]);
    expect(said.match(/workflow cancel/g)).toHaveLength(1);
  });

  it('an epoch fails after its time limit although no worker runs, and leaves no workflow behind', async () => {
    const cut = new Date('2026-03-31T20:00Z');
    const limits = { parallel: 1, timeoutMs: 1000, heartbeatTimeoutMs: 1000 };
    await expect(
      runEpoch({ folder: folder.at('north'), address, epoch: 0, cut, ...limits }),
    ).rejects.toMatchObject({
      code: 'TEMPORAL_EPOCH_FAILED',
      message: expect.stringContaining('Check that a worker runs'),
    });

    const id = workflowIdOf('north', 0, cut);
    const line = `workflow describe --output json --address ${address} --workflow-id ${id}`;
    expect(JSON.parse((await run(TEMPORAL_BIN!, line.split(' '))).stdout)).toMatchObject({
      // The two partitions run one after the other, so each has its whole limit.
      executionConfig: { workflowExecutionTimeout: '5s' },
      workflowExecutionInfo: { status: 'WORKFLOW_EXECUTION_STATUS_TIMED_OUT' },
    });
  });

  it.each([
    [
      'the command',
      (folder: string) => [BUNDLED_CLI, 'partitions', 'worker', '--folder', folder, '--address', address],
    ],
    ['a program', (folder: string) => ['--input-type=module', '-e', WORKER_PROGRAM, folder, address]],
  ])('a worker in %s outlives the signals of log rotation, and stops on SIGTERM', async (_, argsFor) => {
    const worker = spawn(process.execPath, argsFor(folder.at('north')), { detached: true });
    processes.push(worker);
    let said = '';
    for (const stream of [worker.stdout, worker.stderr]) stream.on('data', (chunk) => (said += chunk));
    await until(() => said.includes('worker started'));

    for (const signal of ['SIGUSR1', 'SIGUSR2'] as const) worker.kill(signal);
    // No event says that the worker goes on.
    await delay(1000);
    expect(said).not.toMatch(/STOPPING|Debugger/);
    worker.kill('SIGTERM');
    expect(await once(worker, 'close')).toEqual([0, null]);
    expect(said).toContain('STOPPING');
  });

  it('partitions on two workers a bank give one verified seal, although a bank is late and a worker hangs', {
    tags: 'long',
  }, async () => {
    const create = vi.spyOn((await import('@temporalio/worker')).Worker, 'create');
    northWorkers.push(startWorkerCommand('north'), startWorkerCommand('north'));
    for (const bank of ['south', 'south', 'east', 'east']) startWorker(bank);
    await until(() => logged('worker started').length === 6);
    // With the SDK's default, a pause of a fifth of the heartbeat timeout could move a partition.
    expect(create.mock.lastCall![0]).toHaveProperty('maxHeartbeatThrottleInterval', '1s');
    const cut = newCut();
    /** Starts west after the time for which a quorum of long-running nodes would wait. */
    async function runWestLate() {
      await until(() => logged('in service').length >= 3 * PARTITIONS);
      await delay(3 * DELTA_MS);
      expect(logged('epoch begun')).toEqual([]);
      const example = join(ROOT, 'examples/partitions/bank.mjs');
      return start(process.execPath, example, 'west', '0', cut.toJSON(), address).stdout!.toArray();
    }
    const epochs = Promise.all([
      runEpoch({ folder: folder.at('north'), address, epoch: 0, cut, heartbeatTimeoutMs: 5000 }),
      runEpoch({ folder: folder.at('south'), address, epoch: 0, cut }),
      concurrently(
        folder.path,
        ...`partitions run --folder east --epoch 0 --cut ${cut.toJSON()} --json --address ${address}`.split(
          ' ',
        ),
        // The command exits with 1 if east was too slow for a partition.
      ).catch((failure: { stdout: string }) => failure),
      runWestLate(),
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
    const manifest = folder.json('south/partitions/1/manifest.json');
    const verified = await verifyPartitions(manifest, folder.json('north/seals/000000.json'));
    expect(verified).toMatchObject({ root, cut: cut.getTime(), dryRun: false });
    // A partition may be sealed without a slow bank. Only with west among its inputs do five of its keys differ.
    expect(verified.seals.map(({ totals }) => totals.unanimous)).toEqual(
      verified.seals.map(({ inputs }) => (inputs.includes('west') ? 95 : 100)),
    );
    const stateOf = (index: number) =>
      folder.json(`north/partitions/${index}/results/000000/epoch.json`).state;
    expect(north.incomplete).toEqual(
      [...verified.seals.keys()].filter((index) => stateOf(index) !== 'complete'),
    );
    expect(north.leftOut).toEqual(
      verified.seals.flatMap(({ inputs }, index) => (inputs.includes('north') ? [] : index)),
    );
    const resumed = logged('in service', { bank: 'north', partition });
    expect([resumed[0]!.pid === pid, resumed.at(-1)!.pid === pid]).toEqual([true, false]);
    for (const alarm of ['evidence', 'second copy', 'amnesia']) expect(logged(alarm)).toEqual([]);
  });

  it('a cancelled epoch waits for its node, mixed cuts are refused, and the next epoch has one cut again', {
    tags: 'long',
  }, async () => {
    // West stays away from now on, so the others must not wait for it.
    const live = BANKS.slice(0, 3);
    const fileOf = (bank: string, index: number) => `${bank}/partitions/${index}/node.json`;
    const configure = (index: number, source: string): void => {
      for (const bank of live)
        folder.write(fileOf(bank, index), {
          ...folder.json(fileOf(bank, index)),
          data: { source: folder.at(source) },
          epochs: { gatherMs: 0 },
          stopMs: 5000,
        });
    };
    const request = (bank: string, epoch: number, cut: Date) =>
      runEpoch({ folder: folder.at(bank), address, epoch, cut, heartbeatTimeoutMs: 10_000 });

    // The export of partition 1 is written after the cut, so only partition 0 seals epoch 1.
    folder.write('timely.csv', payments(1, [0]));
    const first = newCut();
    await until(() => Date.now() > first.getTime() + 100);
    folder.write('late.csv', payments(2, [1]));
    configure(0, 'timely.csv');
    configure(1, 'late.csv');
    lines.length = 0;
    const cancelled = live.map((bank) => request(bank, 1, first).catch((error) => error));
    for (const bank of live) {
      await until(() => logged('results written', { bank, partition: 0, epoch: 1 })[0]);
      await until(() => logged('records unreadable', { bank, partition: 1, code: 'EXPORT_NOT_AT_CUT' })[0]);
    }
    await Promise.all(live.map((bank) => endWorkflow('cancel', bank, 1, first)));
    expect(await cancelled[1]).toMatchObject({ code: 'TEMPORAL_EPOCH_FAILED' });
    expect(logged('partition closed', { bank: 'south', partition: 1 })).not.toEqual([]);
    await Promise.all(cancelled);

    const second = newCut();
    const epochs = await Promise.all(live.map((bank) => request(bank, 2, second)));
    const manifest = folder.json('south/partitions/0/manifest.json');
    const verified = await verifyPartitions(manifest, folder.json('north/seals/000002.json'));
    expect(verified).toMatchObject({ epoch: 2, cut: second.getTime() });
    expect(epochs.map(({ root }) => root)).toEqual(live.map(() => verified.root));
    expect(epochs.map(({ leftOut }) => leftOut)).toEqual([[], [], []]);
    await expect(request('south', 1, second)).rejects.toThrow(/PARTITION_CUT.*partition 1 has the cut/);
    expect(existsSync(folder.at('south/seals/000001.json'))).toBe(false);
  });

  it('combined seals go on after a removal with a new schema, and after a key rotation', {
    tags: 'long',
  }, async () => {
    const live = BANKS.slice(0, 3);
    const at = async (bank: string, command: string) =>
      JSON.parse((await concurrently(folder.at(bank), ...`${command} --json`.split(' '))).stdout);
    async function expectSealUnderSuccessor(epoch: number, since: number): Promise<void> {
      const consent = (bank: string) => `${bank}/partitions/0/successors/after-${since}.manifest.json`;
      await until(() => live.every((bank) => existsSync(folder.at(consent(bank)))));
      const { consortiumId } = folder.json(consent('south'));
      const cut = newCut();
      await Promise.all(live.map((bank) => runEpoch({ folder: folder.at(bank), address, epoch, cut })));
      const seal = `seals/00000${epoch}.json`;
      expect(folder.json(`south/${seal}`).partitions![0]).toMatchObject({ manifest: { consortiumId } });
      await at('south', `verify --partitions ${pathsOf(1)} ${seal}`);
    }

    folder.alter('schema.json', { version: 2 });
    const removal =
      'node remove-bank west --schema ../schema.json --exchange ../exchange --config partitions/0/node.json';
    await Promise.all([...live.map((bank) => at(bank, removal)), expectSealUnderSuccessor(3, 0)]);

    const config = '--config partitions/0/node.json';
    const { fingerprint } = await at('east', `node next-keys --kdf-cost 10 ${config}`);
    const rotation = `node change --rotate east --fingerprint ${fingerprint} --exchange ../exchange ${config}`;
    await Promise.all([...live.map((bank) => at(bank, rotation)), expectSealUnderSuccessor(4, 3)]);
  });

  it('the command finishes all partitions, and then fails if its bank was left out of one', {
    tags: 'long',
  }, async () => {
    for (const bank of BANKS.slice(0, 3)) {
      folder.alter(`${bank}/partitions/0/node.json`, { stopMs: TIMEOUT_MS });
      folder.alter(`${bank}/partitions/1/node.json`, { epochs: { gatherMs: TIMEOUT_MS } });
    }
    folder.alter('east/partitions/0/node.json', { data: { source: folder.write('bad.csv', 'other\n1\n') } });
    const command = `partitions run --epoch 5 --cut ${newCut().toJSON()} --address ${address} --folder`.split(
      ' ',
    );
    const runAt = (bank: string) => concurrently(folder.path, ...command, bank);
    const [east] = await Promise.all([
      runAt('east').catch((failure) => failure),
      runAt('north'),
      runAt('south'),
    ]);
    expect(east).toMatchObject({ code: 1, stderr: expect.stringContaining('left out of partition 0\n') });
    expect(folder.json('east/seals/000005.json').root).toBe(folder.json('south/seals/000005.json').root);
  });

  it('a worker with an old copy of the folder starts no node', { tags: 'long' }, async () => {
    await Promise.all(northWorkers.map(kill));
    startWorker('copy');
    const cut = newCut();
    const failure = runEpoch({ folder: folder.at('copy'), address, epoch: 0, cut }).catch((error) => error);
    await until(
      () => new Set(logged('folder is a copy').map(({ partition }) => partition)).size === PARTITIONS,
    );
    await endWorkflow('terminate', 'copy', 0, cut);
    expect(await failure).toMatchObject({ code: 'TEMPORAL_EPOCH_FAILED' });
    expect(logged('partition started', { bank: 'copy' })).toEqual([]);
    expect(existsSync(folder.at('copy/seals'))).toBe(false);
  });
});
