import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { addFingerprints } from '../../../test/cli/fingerprints.js';
import { reservePorts } from '../../../test/ports.js';
import type { Built } from '../epochs/build.js';
import { ENVIRONMENT, type EpochCost, NAMES } from '../nodes/consortium.js';
import { WRONG_ROWS } from '../nodes/payments.js';
import { median } from '../nodes/usage.js';
import type { Accounts } from './accounts.js';
import { Program } from './program.js';

export const PARTITIONS = 8;
/** The bank that has two workers, and the partition of the first epoch in which one of them is killed. */
const VICTIM = { bank: 'north', partition: 3 };

/** The cost of an epoch of all partitions. `peakBytes` is the peak of the largest node. */
export interface PartitionedCost extends EpochCost {
  /** The longest time from the first start of a partition at a bank until that bank has written its result. */
  readonly longestMs: number;
  /** The peak memory of a worker together with its node. */
  readonly workerPeakBytes: number;
  /** The processor time of the Temporal server, which all banks share. */
  readonly serverMs: number;
}

/** The members of a worker's log line that the benchmark reads. */
interface LogLine {
  readonly msg: string;
  readonly level: string;
  readonly partition?: number;
  readonly epoch?: number;
}

/** Four banks that run the partitions of a table one after the other, on one Temporal server. */
export class PartitionedConsortium {
  readonly #workers: { readonly bank: string; readonly program: Program }[] = [];
  /** The time of each partition's first start in the running epoch, by bank and partition. */
  readonly #startedAt = new Map<string, number>();
  #server!: Program;
  #address = '';
  #longestMs = 0;
  #hasKilled = false;

  constructor(
    readonly folder: string,
    private readonly build: Built,
    private readonly table: Accounts,
  ) {}

  /**
   * Creates the consortium, and starts the server and the workers.
   * @param temporal the path of Temporal's command line
   * @param terms further members of `consortium.json`
   */
  async start(temporal: string, terms: object): Promise<void> {
    mkdirSync(this.folder);
    const port = await reservePorts(1);
    this.#address = `127.0.0.1:${port}`;
    const serve = `server start-dev --headless --ip 127.0.0.1 --port ${port}`;
    this.#server = new Program(this.folder, temporal, serve.split(' '));

    const banks: Record<string, string> = {};
    for (const bank of NAMES) banks[bank] = `127.0.0.1:${await reservePorts(PARTITIONS)}`;
    const partitions = Array.from({ length: PARTITIONS - 1 }, (_, i) =>
      this.table.keyOf(this.#firstRow(i + 1)),
    );
    const consortium = { schema: 'schema.json', banks, partitions, ...terms };
    writeFileSync(join(this.folder, 'schema.json'), JSON.stringify(this.table.schema));
    writeFileSync(join(this.folder, 'consortium.json'), JSON.stringify(consortium));
    await addFingerprints(join(this.folder, 'consortium.json'), ENVIRONMENT.CONCORDAT_PASSWORD);
    const initialise = (bank: string) =>
      this.#run(
        `node init consortium.json --bank ${bank} --data ${bank}-{epoch}-{partition}.csv --kdf-cost 10`,
      ).ended;
    await Promise.all(NAMES.map(initialise));

    const probe = ['workflow', 'count', '--address', this.#address];
    const isServing = () => new Program(this.folder, temporal, probe).ended.then(Boolean, () => false);
    while (!(await isServing())) await sleep(200);
    await Promise.all([VICTIM.bank, ...NAMES].map((bank) => this.#startWorker(bank)));
  }

  /** Writes the exports, runs an epoch, and checks its verdict. Processor time is the median of the banks that lose no worker. */
  async measureEpoch(epoch: number): Promise<PartitionedCost> {
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const files = NAMES.map((bank) => join(this.folder, `${bank}-${epoch}-${partition}.csv`));
      this.table.write(files, this.#firstRow(partition), this.#firstRow(partition + 1));
    }
    const cut = new Date(1000 * Math.ceil(Date.now() / 1000)).toJSON();

    this.#startedAt.clear();
    this.#longestMs = 0;
    const workers = this.#workers.map(({ program }) => program);
    for (const worker of workers) worker.childPeakBytes = 0;
    const workerOf = (bank: string): Program => this.#workers.find((each) => each.bank === bank)!.program;
    const before = NAMES.map((bank) => workerOf(bank).ms);
    const serverBefore = this.#server.ms;
    const since = performance.now();

    const options = `--address ${this.#address} --epoch ${epoch} --cut ${cut} --parallel 1 --json`;
    const runs = NAMES.map((bank) => this.#run(`partitions run --folder ${bank} ${options}`));
    const outputs = await Promise.all(runs.map(({ ended }) => ended));
    const wallMs = performance.now() - since;
    this.#expectVerdict(outputs);

    const times = NAMES.flatMap((bank, i) =>
      bank === VICTIM.bank ? [] : workerOf(bank).ms - before[i]! + runs[i]!.ms,
    );
    return {
      wallMs,
      ms: median(times),
      longestMs: this.#longestMs,
      peakBytes: Math.max(...workers.map(({ childPeakBytes }) => childPeakBytes)),
      workerPeakBytes: Math.max(...workers.map(({ peakBytes }) => peakBytes)),
      serverMs: this.#server.ms - serverBefore,
    };
  }

  /** Stops the workers and the server. */
  stop(): void {
    for (const { program } of this.#workers) program.kill();
    this.#server.kill();
  }

  /**
   * Exports the table at the bank that has lost a worker, verifies it with another bank's manifest, and compares it and its
   * breaks with those that were planted. Returns the two commands, for their costs.
   */
  async checkTable(epoch: number): Promise<{ exporting: Program; verifying: Program }> {
    const exporting = this.#run(`export --config ${VICTIM.bank}/partitions.json --epoch ${epoch} --out out`);
    await exporting.ended;
    const trusted = '--manifest south/partitions/0/manifest.json';
    const verifying = this.#run(`verify --partitions ${trusted} out/seal.json --result out/reconciled.csv`);

    const read = (name: string): string => readFileSync(join(this.folder, 'out', name), 'latin1');
    assert.ok(this.table.equals(read('reconciled.csv')), 'reconciled.csv is not the right table');
    const breaks = read('breaks.csv');
    const planted = this.table.wrongRows(NAMES.indexOf(VICTIM.bank)).map((row) => this.table.keyOf(row));
    const unlisted = planted.filter((key) => !breaks.includes(key));
    assert.deepEqual(unlisted, [], 'breaks.csv lacks wrong rows of its bank');
    await verifying.ended;
    return { exporting, verifying };
  }

  #firstRow(partition: number): number {
    return Math.floor((partition * this.table.size) / PARTITIONS);
  }

  #run(command: string, onLine?: (line: string) => void): Program {
    const args = [join(this.build.folder, 'dist/cli/main.js'), ...command.split(' ')];
    return new Program(this.folder, process.execPath, args, onLine);
  }

  /** Resolves once the worker polls for partitions. */
  #startWorker(bank: string): Promise<void> {
    return new Promise((resolve) => {
      const program = this.#run(`partitions worker --folder ${bank} --address ${this.#address}`, (text) => {
        const line: LogLine = JSON.parse(text);
        if (line.msg === 'worker started') resolve();
        if (line.level === 'error') console.error(text);
        this.#onLogLine(bank, program, line);
      });
      this.#workers.push({ bank, program });
    });
  }

  #onLogLine(bank: string, worker: Program, { msg, partition, epoch }: LogLine): void {
    const node = `${bank} ${partition}`;
    const isAtVictim = bank === VICTIM.bank;
    if (msg === 'partition started' && !this.#startedAt.has(node))
      this.#startedAt.set(node, performance.now());

    if (msg === 'results written') {
      const ms = performance.now() - this.#startedAt.get(node)!;
      this.#longestMs = Math.max(this.#longestMs, ms);
      if (isAtVictim) console.error(`epoch ${epoch}, partition ${partition}: ${Math.round(ms / 1000)} s`);
    }

    // The node has begun to read. A later kill could cost a view, whose length shows only the benchmark's large Δ.
    if (msg === 'in service' && isAtVictim && partition === VICTIM.partition && !this.#hasKilled) {
      this.#hasKilled = true;
      worker.kill();
      console.error(`killed the worker of ${bank} that runs partition ${partition}`);
    }
  }

  /** A partial epoch could look cheap, so all banks must have one seal, in which just the planted rows are outvoted. */
  #expectVerdict(outputs: readonly string[]): void {
    assert.ok(this.#hasKilled, 'no worker was killed');
    const verdicts = outputs.map((output) => JSON.parse(output));
    const planted = NAMES.length * WRONG_ROWS;
    for (const { root, keys, leftOut, incomplete, notCompared } of verdicts) {
      assert.equal(root, verdicts[0].root);
      assert.deepEqual([leftOut, incomplete, notCompared], [[], [], []]);
      assert.deepEqual([keys.unanimous, keys.settled], [this.table.size - planted, planted]);
    }
  }
}
