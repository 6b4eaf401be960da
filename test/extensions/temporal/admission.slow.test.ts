// Two banks with two partitions admit a third, on a real Temporal server. TEMPORAL_BIN names its command, `temporal`.

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, renameSync, rmSync } from 'node:fs';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { exportWarnings } from '../../../src/extensions/temporal/cli/partition-exports.js';
import { type PartitionProgress, runEpoch } from '../../../src/extensions/temporal/index.js';
import { taskQueueOf } from '../../../src/extensions/temporal/sdk.js';
import { partitionConfigs } from '../../../src/node/service/partition-nodes.js';
import { readPartitionedBank } from '../../../src/node/setup/partitions.js';
import { missingInstall } from '../../ci-packages.js';
import { addFingerprints } from '../../cli/fingerprints.js';
import { Folder } from '../../cli/folder.js';
import { reservePort, reservePorts } from '../../ports.js';
import { BUNDLED_CLI, concurrently } from '../../runner/bundled-cli.js';

const { TEMPORAL_BIN } = process.env;
const MEMBERS = ['north', 'south'];
const PARTITIONS = [0, 1];
const KEYS = '--password-file password --kdf-cost 10';
const CHAINS = 'exchange/add-west/manifests.json';
const TIMEOUT_MS = 600_000;
const until = <T>(find: () => T) => vi.waitUntil(find, { timeout: TIMEOUT_MS, interval: 20 });

/** Returns a cut that follows all exports written so far. */
const newCut = (): Date => new Date(1000 * Math.ceil(Date.now() / 1000));

const missing = TEMPORAL_BIN ? missingInstall('@temporalio/worker') : 'TEMPORAL_BIN';
const title = `a partitioned consortium that grows${missing ? ` (needs ${missing})` : ''}`;

describe.skipIf(missing)(title, { timeout: TIMEOUT_MS, tags: 'long' }, () => {
  let folder: Folder;
  let address: string;
  const processes: ChildProcess[] = [];

  /** Starts a process in a group of its own, so that a signal also reaches its children. */
  function start(program: string, ...args: string[]) {
    const child = spawn(program, args, {
      cwd: folder.path,
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const started = { child, stderr: '' };
    child.stderr.on('data', (data) => {
      started.stderr += data;
    });
    processes.push(child);
    return started;
  }

  async function kill(child: ChildProcess): Promise<void> {
    if (child.exitCode !== null || child.signalCode !== null) return;
    process.kill(-child.pid!, 'SIGKILL');
    await once(child, 'exit');
  }

  const startCommand = (line: string) => start(process.execPath, BUNDLED_CLI, ...line.split(' '));
  const startWorker = (bank: string) =>
    startCommand(`partitions worker --folder ${bank} --address ${address}`);
  const run = async (line: string) => (await concurrently(folder.path, ...line.split(' '))).stdout;
  const temporal = (line: string) =>
    promisify(execFile)(TEMPORAL_BIN!, [...line.split(' '), '--address', address]);
  const dataOf = (bank: string): string => `--data ${bank}-{epoch}-{partition}.csv`;

  /** Writes ten accounts for each partition. West has one balance wrong in each. */
  function writeExports(bank: string, epoch: number): void {
    for (const partition of PARTITIONS) {
      const balanceOf = (i: number): number => (bank === 'west' && i === 7 ? 0 : 5);
      const rows = Array.from({ length: 10 }, (_, i) => `${100 * partition + i},${balanceOf(i)}\n`);
      folder.write(`${bank}-${epoch}-${partition}.csv`, `id,balance\n${rows.join('')}`);
    }
  }

  /** Requests an epoch at a bank. `progress` has the latest states of its partitions. */
  function request(bank: string, epoch: number, cut: Date) {
    const watched = { progress: [] as readonly PartitionProgress[] };
    const onProgress = (progress: readonly PartitionProgress[]): void => {
      watched.progress = progress;
    };
    const reaches = (state: string) =>
      until(() => PARTITIONS.every((i) => watched.progress[i]?.state === state));
    const result = runEpoch({ folder: folder.at(bank), address, epoch, cut, onProgress });
    return { watched, reaches, result };
  }

  beforeAll(async () => {
    folder = new Folder();
    const port = await reservePort();
    address = `127.0.0.1:${port}`;
    start(TEMPORAL_BIN!, ...`server start-dev --headless --ip 127.0.0.1 --port ${port}`.split(' '));
    const banks: Record<string, string> = {};
    for (const bank of MEMBERS) banks[bank] = `127.0.0.1:${await reservePorts(PARTITIONS.length)}`;
    const fields = { id: { type: 'integer' }, balance: { type: 'integer' } };
    folder.write('schema.json', { name: 'accounts', version: 1, absence: 'vote', key: ['id'], fields });
    folder.write('consortium.json', { schema: 'schema.json', profile: 'shared', banks, partitions: ['100'] });
    chmodSync(folder.write('password', 'correct horse battery'), 0o600);
    await addFingerprints(folder.at('consortium.json'), 'correct horse battery');
    await Promise.all(
      MEMBERS.map((bank) => run(`node init consortium.json --bank ${bank} ${dataOf(bank)} ${KEYS}`)),
    );
    await vi.waitFor(() => temporal('workflow count'), { timeout: TIMEOUT_MS, interval: 500 });
  }, TIMEOUT_MS);

  afterAll(async () => {
    await Promise.all(processes.map(kill));
    folder.remove();
  }, TIMEOUT_MS);

  it('admits a bank, although all three commands and a worker are killed on the way', async () => {
    for (const bank of MEMBERS) writeExports(bank, 0);
    const firstCut = newCut();
    const alone = request('north', 0, firstCut);
    await alone.reaches('queued');
    const [northWorker] = MEMBERS.map(startWorker);
    await alone.reaches('waiting');
    await Promise.all([alone.result, request('south', 0, firstCut).result]);

    // All commands are killed once the members have consented.
    const { fingerprint } = JSON.parse(await run(`node keygen --bank west ${KEYS} --json`));
    const newcomer = `--address 127.0.0.1:${await reservePorts(PARTITIONS.length)} --fingerprint ${fingerprint}`;
    const addAt = (bank: string) => `node add-bank west --config ${bank}/partitions/0/node.json ${newcomer}`;
    const { consortiumId } = folder.json('north/partitions/0/manifest.json');
    const ids = `--consortium-id ${consortiumId} --genesis-id ${consortiumId}`;
    const join = `node join --bank west ${dataOf('west')} ${KEYS} ${ids}`;
    const commands = [...MEMBERS.map(addAt), join].map(startCommand);
    const consentOf = (bank: string) => folder.at(`${bank}/partitions/0/successors/after-0.manifest.json`);
    await until(() => MEMBERS.every((bank) => existsSync(consentOf(bank))));
    await Promise.all(commands.map(({ child }) => kill(child)));

    // The partitions switch all the same, and a member that repeats its command publishes their manifests.
    for (const bank of [...MEMBERS, 'west']) writeExports(bank, 1);
    const cut = newCut();
    const members = MEMBERS.map((bank) => request(bank, 1, cut));
    expect(await run(addAt('south'))).toContain('manifests.json');
    await kill(northWorker!.child);
    startWorker('north');

    // The new bank accepts only each partition's own, whole chain.
    const chains = JSON.parse(folder.text(CHAINS));
    folder.write(CHAINS, chains.toReversed());
    const joining = startCommand(join);
    await until(() => joining.stderr.includes('partition 0 begins with another manifest'));
    folder.write(CHAINS, [chains[0], { ...chains[1], reconfigurations: [] }]);
    await until(() => joining.stderr.includes('partition 1 does not lead to the manifest'));
    expect(existsSync(folder.at('west/partitions'))).toBe(false);
    folder.write(CHAINS, chains);
    expect(await once(joining.child, 'exit')).toEqual([0, null]);

    // A command that ended between two partitions is resumed, but never gives a partition a second, empty log.
    for (const unwritten of ['partitions.json', 'partitions/1'])
      rmSync(folder.at(`west/${unwritten}`), { recursive: true });
    renameSync(folder.at('west/partitions/0/state'), folder.at('lost'));
    await expect(run(join)).rejects.toThrow('has a manifest and no log');
    renameSync(folder.at('lost'), folder.at('west/partitions/0/state'));
    expect((await run(join)).replace(/\s+/g, ' ')).toContain('concordat partitions worker --folder west');

    const configs = partitionConfigs(readPartitionedBank(folder.at('west')));
    expect(exportWarnings(configs, 1, cut)).toEqual([]);
    startWorker('west');
    const results = await Promise.all([...members, request('west', 1, cut)].map(({ result }) => result));
    const whole = { root: results[0]!.root, leftOut: [], incomplete: [], keys: { total: 20, unanimous: 18 } };
    expect(results).toMatchObject([whole, whole, whole]);

    await run('export --config west/partitions.json --out out');
    const withoutSuccessors = 'verify --partitions --manifest north/partitions/0/manifest.json out/seal.json';
    await expect(run(withoutSuccessors)).rejects.toThrow('as --successors');
    const trusted = '--manifest north/partitions/0/manifest.json --successors north/partitions/0/successors';
    const verified = await run(
      `verify --partitions ${trusted} out/seal.json --result out/reconciled.csv --json`,
    );
    expect(JSON.parse(verified)).toMatchObject({ valid: true, epoch: 1, inputs: [...MEMBERS, 'west'] });
  });

  it('says that an export is missing, and does not tell Temporal its name', async () => {
    const cut = newCut();
    const { watched, reaches, result } = request('north', 2, cut);
    const failure = result.catch((error) => error);
    await reaches('failing');
    expect(watched.progress[1]!.reason).toContain('the export is missing');

    const id = `${taskQueueOf(readPartitionedBank(folder.at('north')))}-epoch-2-cut-${cut.getTime()}`;
    const { stdout } = await temporal(`workflow describe --workflow-id ${id}`);
    expect(stdout).toContain('the export is missing');
    expect(stdout).not.toContain('.csv');
    await temporal(`workflow terminate --workflow-id ${id}`);
    expect(await failure).toMatchObject({ code: 'TEMPORAL_EPOCH_FAILED' });
  });
});
