import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { addFingerprints } from '../../../test/cli/fingerprints.js';
import type { Built } from '../epochs/build.js';
import type { Cost } from '../epochs/cost.js';
import { CHANGES, Payments, WRONG_ROWS } from './payments.js';
import { costOf, median, processorMs, residentBytes } from './usage.js';

export const NAMES = ['north', 'south', 'east', 'west'];
export const ENVIRONMENT = { ...process.env, CONCORDAT_PASSWORD: 'a password for a benchmark' };

/** Epochs begin only on request, and no timer expires while four nodes share few cores. */
export const PATIENT = { delta: 600_000, epochs: { cron: '0 0 29 2 *', gatherMs: 3_600_000 } };

/** A table that the banks export, and of which each has {@link WRONG_ROWS} rows wrong. */
export interface ExportedTable {
  readonly schema: object;
  /** The number of rows. */
  readonly size: number;
  /** The number of wrong rows at each bank, if it is another. */
  readonly wrongRowsEach?: number;
  /** Changes so many rows at all banks. */
  change(count: number, bank: number): unknown;
  /** Writes each bank's copy as a CSV file. */
  write(files: readonly string[]): void;
}

/** What a consortium runs. */
export interface Setup {
  readonly build: Built;
  readonly records: number;
  /** The number of banks, at most four, which is the default. */
  readonly banks?: number;
  /** Whether the last bank is a job, which runs `concordat node --once` for each epoch. The others keep running. */
  readonly hasJob?: boolean;
  /** Whether the banks are `concordat node` on CSV exports, programs that read those, or programs that call `bank.apply`. */
  readonly input: 'export' | 'program' | 'feed';
  /** The table to export in place of the payments. `node init` does not read it, and so derives no limits from it. */
  readonly table?: ExportedTable;
  /** Whether some of the exported payments are unreadable at all banks throughout. */
  readonly hasUnreadableRows?: boolean;
  /** Further members of `consortium.json`. */
  readonly terms: object;
}

/** The cost of an epoch of real nodes. */
export interface EpochCost extends Cost {
  /** The time from the request, or for the first epoch from the nodes' start, until all results are written. */
  readonly wallMs: number;
  /** The cost of the job, if there is one. The other figures leave it out. */
  readonly job?: Cost | undefined;
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

/** Up to four banks, each in its own process, linked by TLS on the loopback interface. */
export class Consortium {
  readonly payments: Payments;
  readonly processes: ChildProcess[] = [];
  readonly #banks: readonly string[];
  /** The banks that keep running. */
  readonly #services: readonly string[];
  readonly #logs = NAMES.map(() => '');
  readonly #killAll = (): void => {
    for (const child of this.processes) child.kill('SIGKILL');
  };
  #httpPorts: number[] = [];
  #startedAt = 0;

  constructor(
    readonly folder: string,
    private readonly setup: Setup,
  ) {
    this.#banks = NAMES.slice(0, setup.banks);
    this.#services = setup.hasJob ? this.#banks.slice(0, -1) : this.#banks;
    this.payments = new Payments(setup.records, WRONG_ROWS);
    if (setup.hasUnreadableRows) this.payments.addUnknownCurrencies();
  }

  get #table(): ExportedTable {
    return this.setup.table ?? this.payments;
  }

  get #command(): string {
    return join(this.setup.build.folder, 'dist/cli/main.js');
  }

  /** Creates the consortium with `concordat node init`. */
  async create(): Promise<void> {
    const { input, terms, table } = this.setup;
    const ports = await freePorts(2 * this.#banks.length);
    const banks = Object.fromEntries(this.#banks.map((bank, index) => [bank, `127.0.0.1:${ports[index]}`]));
    this.#httpPorts = ports.slice(this.#banks.length);
    mkdirSync(this.folder);
    writeFileSync(join(this.folder, 'schema.json'), JSON.stringify(this.#table.schema));
    writeFileSync(
      join(this.folder, 'consortium.json'),
      JSON.stringify({ schema: 'schema.json', banks, delta: 1000, ...terms }),
    );
    await addFingerprints(join(this.folder, 'consortium.json'), ENVIRONMENT.CONCORDAT_PASSWORD);
    if (input === 'export' && !table) this.#writeExports();
    const initialise = (bank: string, index: number) => {
      const data = input === 'export' ? ['--data', `${bank}.csv`] : [];
      const options = ['--bank', bank, '--kdf-cost', '10', '--http', `127.0.0.1:${this.#httpPorts[index]}`];
      const args = [this.#command, 'node', 'init', 'consortium.json', ...options, ...data];
      return promisify(execFile)(process.execPath, args, { cwd: this.folder, env: ENVIRONMENT });
    };
    await Promise.all(this.#banks.map(initialise));
    if (table) this.#writeExports();
  }

  /** Starts the banks that keep running, and waits until they are linked. */
  async start(): Promise<void> {
    process.prependListener('exit', this.#killAll);
    this.#startedAt = performance.now();
    for (const index of this.#services.keys()) this.startBank(index);
    await this.#until(() =>
      this.#services.every((_, index) => {
        const log = this.#logs[index]!;
        return log.includes('in service') && log.split('link up').length >= this.#services.length;
      }),
    );
  }

  startBank(index: number): void {
    const { build, input, records } = this.setup;
    const config = `${this.#banks[index]}/node.json`;
    const programBank = fileURLToPath(new URL('./program-bank.js', import.meta.url));
    const feedBank = fileURLToPath(new URL('./feed-bank.js', import.meta.url));
    const args = {
      export: [this.#command, 'node', '--config', config],
      program: [programBank, build.folder, config, `${this.#banks[index]}.csv`],
      feed: [feedBank, build.folder, config, String(index), String(records)],
    }[input];
    const profiling =
      index === 0 && process.env.PROFILE ? ['--cpu-prof', `--cpu-prof-dir=${process.env.PROFILE}`] : [];
    const stdio = ['ignore', 'pipe', 'pipe', ...(input === 'feed' ? (['ipc'] as const) : [])] as const;
    const child = spawn(process.execPath, [...profiling, ...args], {
      cwd: this.folder,
      env: ENVIRONMENT,
      stdio: [...stdio],
    });
    for (const stream of [child.stdout!, child.stderr!])
      stream.on('data', (data) => {
        this.#logs[index] += data;
      });
    this.processes[index] = child;
  }

  /** Changes rows at every bank, in its export or through its feed. */
  async change(): Promise<void> {
    this.#table.change(CHANGES, 0);
    if (this.setup.input !== 'feed') this.#writeExports();
    else await Promise.all(this.processes.map((child) => child.send('change') && once(child, 'message')));
  }

  /**
   * Runs an epoch, and returns the median of the nodes' processor time with the highest peak of memory. The time
   * runs from before the rows change until all results are written and the nodes are idle.
   * @param updates the number of payments to update in the exports, in place of the usual {@link change}
   */
  async measureEpoch(epoch: number, updates?: number): Promise<EpochCost> {
    const pids = this.processes.map(({ pid }) => pid!);
    // A bank may read its first records as soon as it starts, so the first epoch includes the start.
    const before = pids.map((pid) => (epoch === 0 ? 0 : processorMs(pid)));
    if (updates !== undefined) {
      this.payments.update(updates);
      this.#writeExports();
    } else if (epoch > 0) await this.change();

    const since = epoch === 0 ? this.#startedAt : performance.now();
    for (const index of this.#banks.slice(0, 2).keys()) await this.#requestEpoch(index);
    const [job] = await Promise.all([
      this.setup.hasJob ? this.#runJob() : undefined,
      this.#until(() => this.#banks.every((_, index) => this.result(index, epoch) !== null)),
    ]);
    const wallMs = performance.now() - since;
    await this.#untilIdle(pids);
    this.#expectWhole(epoch);
    return {
      wallMs,
      job,
      ms: median(pids.map((pid, index) => processorMs(pid) - before[index]!)),
      peakBytes: Math.max(...pids.map((pid) => residentBytes(pid, 'VmHWM'))),
    };
  }

  /** Returns the bytes of all messages that the running nodes have sent since their start, on every channel. */
  async sentBytes(): Promise<number> {
    let total = 0;
    for (const port of this.#httpPorts.slice(0, this.#services.length)) {
      const response = await fetch(`http://127.0.0.1:${port}/metrics`, { headers: { connection: 'close' } });
      const samples = [...(await response.text()).matchAll(/^concordat_peer_sent_bytes_total\S* (\d+)$/gm)];
      if (samples.length !== this.#banks.length - 1)
        throw new Error(`a node reports the bytes sent to ${samples.length} peers`);
      for (const [, bytes] of samples) total += Number(bytes);
    }
    return total;
  }

  /** Returns a bank's `epoch.json`, `seal.json` and number of breaks, or null if it has not written them. */
  result(index: number, epoch: number) {
    const folder = join(this.folder, this.#banks[index]!, 'results', String(epoch).padStart(6, '0'));
    if (!existsSync(folder)) return null;
    const read = (name: string) => JSON.parse(readFileSync(join(folder, name), 'utf8'));
    const info: { state: string; written: string; scheduled: string | null } = read('epoch.json');
    const seal: { root: string; totals: Record<string, number> } = read('seal.json');
    return { ...info, seal };
  }

  /** Stops the banks, and writes their logs into the consortium's folder. */
  async stop(): Promise<void> {
    const running = this.processes.filter(({ exitCode, signalCode }) => exitCode === null && !signalCode);
    const timeout = setTimeout(this.#killAll, 10_000);
    await Promise.all(running.map((child) => child.kill() && once(child, 'close')));
    clearTimeout(timeout);
    process.off('exit', this.#killAll);
    for (const [index, bank] of this.#banks.entries())
      writeFileSync(join(this.folder, `${bank}.log`), this.#logs[index]!);
  }

  /** A failed or partial epoch could look cheap, so every bank's wrong rows must have been found and outvoted. */
  #expectWhole(epoch: number): void {
    for (const index of this.#banks.keys()) {
      const { state, seal } = this.result(index, epoch)!;
      const { unanimous, settled } = seal.totals;
      const isWhole =
        unanimous! + settled! + this.payments.unreadableRows === this.#table.size &&
        settled! >= (this.#banks.length - 1) * (this.#table.wrongRowsEach ?? WRONG_ROWS);
      if (state !== 'complete' || !isWhole)
        throw new Error(
          `epoch ${epoch} is ${state} at ${this.#banks[index]}, with ${JSON.stringify(seal.totals)}`,
        );
    }
  }

  #writeExports(): void {
    this.#table.write(this.#banks.map((bank) => join(this.folder, `${bank}.csv`)));
  }

  #runJob(): Promise<Cost> {
    const args = [this.#command, 'node', '--once', '--config', `${this.#banks.at(-1)}/node.json`];
    return costOf(args, this.folder, ENVIRONMENT);
  }

  async #requestEpoch(index: number): Promise<void> {
    const token = readFileSync(join(this.folder, this.#banks[index]!, 'token'), 'utf8').trim();
    const request = { method: 'POST', headers: { authorization: `Bearer ${token}`, connection: 'close' } };
    const { ok, status } = await fetch(`http://127.0.0.1:${this.#httpPorts[index]}/epochs`, request);
    if (!ok) throw new Error(`the request for an epoch was answered with ${status}`);
  }

  async #until(isDone: () => boolean): Promise<void> {
    while (!isDone()) {
      const ended = this.processes.findIndex(({ exitCode, signalCode }) => exitCode !== null || signalCode);
      if (ended >= 0) throw new Error(`${this.#banks[ended]} has ended: ${this.#logs[ended]!.slice(-2000)}`);
      await sleep(50);
    }
  }

  /** Waits for a second in which the nodes together use at most a tenth of a processor. */
  async #untilIdle(pids: readonly number[]): Promise<void> {
    const used = (): number => pids.reduce((sum, pid) => sum + processorMs(pid), 0);
    for (let before = Number.NEGATIVE_INFINITY; used() - before > 100; await sleep(1000)) before = used();
  }
}
