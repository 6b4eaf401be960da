// Seventeen real processes, the fewest whose statuses go through a relay.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { partition } from '../../../src/data/schema/partition.js';
import type { LogLine } from '../../../src/extensions/temporal/job-process.js';
import type { Schema } from '../../../src/index.js';
import { genesisConfiguration } from '../../../src/node/jobs/registry.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import { createNodeState } from '../../../src/node/setup/node-folder.js';
import { Api } from '../../extensions/replication/node/ledger-api.js';
import { BUNDLED_CLI } from '../../runner/bundled-cli.js';
import { founded, freeAddresses, MANIFEST, newKeys, PASSWORD, World } from './world.js';

const BANKS = Array.from({ length: 17 }, (_, i) => `bank-${String(i).padStart(2, '0')}`);
const TOKEN = 'a-token-of-more-than-32-characters';
/** The default Δ. The processes share few cores, so they must be allowed to take their steps seconds apart. */
const DELTA = 10_000;
const TIMEOUT_MS = 600_000;
/** The program that a worker starts for each partition when `partitions run` asks for an epoch. */
const PARTITION_PROGRAM = join(BUNDLED_CLI, '../partition.mjs');

const until = (holds: () => unknown) => vi.waitUntil(holds, { timeout: TIMEOUT_MS, interval: 500 });

/** The folders and processes of the banks. */
class LargeWorld extends World {
  readonly apis: Api[] = [];
  #children: ChildProcess[] = [];

  static async create(schema: Schema): Promise<LargeWorld> {
    const world = new LargeWorld();
    onTestFinished(() => world.#close());
    await world.#createFolders(schema);
    return world;
  }

  async #createFolders(schema: Schema): Promise<void> {
    const keys = BANKS.map((bank) => newKeys(bank));
    const manifest = founded(keys, schema, DELTA);
    const addresses = await freeAddresses(BANKS.length);
    const peers = Object.fromEntries(BANKS.map((bank, i) => [bank, addresses[i]]));
    this.secret('password', PASSWORD);
    this.secret('token', TOKEN);
    for (const [i, bank] of BANKS.entries()) {
      const [listen] = await freeAddresses(1);
      mkdirSync(this.at(`${bank}/successors`), { recursive: true, mode: 0o700 });
      this.secret(`${bank}/keystore.json`, keys[i]!.keystore);
      this.write(`${bank}/manifest.json`, manifestDocument(manifest));
      this.write(`${bank}/data.csv`, 'k,v\n1,x\n');
      this.write(`${bank}/node.json`, {
        bank,
        keys: { keystore: 'keystore.json', passwordFile: '../password' },
        listen: peers[bank],
        peers,
        data: { source: 'data.csv' },
        epochs: { gatherMs: TIMEOUT_MS },
        http: { listen, tokenFile: '../token' },
      });
      await createNodeState(this.at(`${bank}/state`), bank, genesisConfiguration(manifest), {}, []);
      this.apis.push(new Api(`http://${listen}`, TOKEN));
    }
  }

  /** Starts a process for each bank, with the arguments for its configuration file. */
  spawn(argumentsFor: (config: string) => string[]): void {
    this.#children = BANKS.map((bank) => {
      const child = spawn(process.execPath, argumentsFor(`${bank}/node.json`), {
        cwd: this.path,
        stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
      });
      createInterface(child.stdout!).on('line', (line) => this.lines.push(JSON.parse(line)));
      child.on('message', ({ event, fields }: LogLine) => this.lines.push({ ...fields, bank, msg: event }));
      return child;
    });
  }

  /** Waits until all processes have ended, and returns their exit codes. */
  async exitCodes(): Promise<(number | null)[]> {
    await until(() => this.#children.every((child) => child.exitCode !== null));
    return this.#children.map((child) => child.exitCode);
  }

  /** Waits until all banks have written an epoch's result, and expects one root and all banks as inputs. */
  async expectSealed(epoch: number): Promise<void> {
    const linesOf = (msg: string) => this.lines.filter((line) => line.msg === msg && line.epoch === epoch);
    await until(() => linesOf('results written').length === BANKS.length);
    const roots = BANKS.map(
      (bank) => this.json(`${epochFolder(`${bank}/results`, epoch)}/seal.json`).resultRoot,
    );
    expect(new Set(roots).size).toBe(1);
    expect((linesOf('epoch sealed')[0]!.inputs as string[]).toSorted()).toEqual(BANKS);
  }

  /** Returns a metric's value for each ordered pair of banks. */
  async byLink(metric: string): Promise<number[]> {
    const pages = await Promise.all(this.apis.map((api) => api.request('/metrics')));
    const lines = pages.flatMap(({ body }) => (body as string).split('\n'));
    return lines
      .filter((line) => line.startsWith(`${metric}{`))
      .map((line) => Number(line.split(' ').at(-1)));
  }

  /** Asks all services for an epoch within one minute, because a request names its minute. */
  async runEpoch(epoch: number): Promise<void> {
    await until(() => new Date().getSeconds() < 40);
    await Promise.all(this.apis.map((api) => api.post('/epochs', {})));
    await this.expectSealed(epoch);
  }

  async #close(): Promise<void> {
    await Promise.all(this.#children.map((child) => child.kill('SIGKILL') && once(child, 'exit')));
    this.remove();
  }
}

describe('seventeen processes', { tags: 'long', timeout: TIMEOUT_MS }, () => {
  it('seal as services, while most of their links carry no message', async () => {
    const world = await LargeWorld.create(MANIFEST.schema);
    world.spawn((config) => [BUNDLED_CLI, 'node', '--config', config]);
    await until(() => world.lines.filter(({ msg }) => msg === 'in service').length === BANKS.length);
    await until(async () => (await world.byLink('concordat_peer_up')).every((isUp) => isUp === 1));
    // The statuses and requests for history that follow a start end with the first epoch.
    await world.runEpoch(0);

    const before = await world.byLink('concordat_peer_sent_bytes_total');
    await world.runEpoch(1);
    const after = await world.byLink('concordat_peer_sent_bytes_total');
    const used = after.filter((bytes, link) => bytes > before[link]!);
    expect(after).toHaveLength(17 * 16);
    // Only the links to and from three banks are needed: this epoch's leader, the next one's, and the seal's collector.
    expect(used.length).toBeGreaterThanOrEqual(2 * 16);
    expect(used.length).toBeLessThanOrEqual(3 * 2 * 16);
  });

  it('seal and end under --once', async () => {
    const world = await LargeWorld.create(MANIFEST.schema);
    world.spawn((config) => [BUNDLED_CLI, 'node', '--config', config, '--once']);
    expect(await world.exitCodes()).toEqual(BANKS.map(() => 0));
    await world.expectSealed(0);
  });

  it('seal a partition and end, as under `partitions run`', async () => {
    const world = await LargeWorld.create(partition(MANIFEST.schema, 2, ['10'])[0]!);
    const cut = 1000 * Math.ceil(Date.now() / 1000);
    world.spawn((config) => [PARTITION_PROGRAM, config, '0', `${cut}`]);
    expect(await world.exitCodes()).toEqual(BANKS.map(() => 0));
    await world.expectSealed(0);
  });
});
