/**
 * A simulated computer: a disk, a wall clock, and one process at a time, which has substitutes for all
 * facilities.
 */

import { resolve } from 'node:path';
import { nodeProcesses } from '../host/storage/processes.js';
import { loadSqlite, sqliteLoader } from '../host/storage/sqlite.js';
import { debugSignalGuard } from '../system/debug-signal.js';
import { fileCalls, temporaryFolderFinder } from '../system/files.js';
import type { Facility } from '../system/platform.js';
import { randomSource } from '../system/random.js';
import { timeSource } from '../system/time.js';
import type { Random } from '../virtual/random.js';
import { copyEntry, DiskDirectory, throwSystemError } from './disk.js';
import { type DiskDevice, type DiskOperation, FileCalls } from './file-calls.js';
import { outside, type Scheduler, withSubstitutes } from './scheduler.js';
import { simulatedSqlite } from './sqlite.js';

/** The longest time that a sync takes, in milliseconds. */
const MAX_SYNC_MS = 4;

/**
 * The environment of one process. After a crash its code may run on, but nothing that it does has any effect.
 */
export class SimulatedProcess {
  isAlive = true;
  /** The functions that are called when the process crashes. */
  readonly onCrash = new Set<() => void>();
  readonly #substitutes = new Map<Facility<unknown>, unknown>();

  constructor(readonly scheduler: Scheduler) {}

  substitute<T>(facility: Facility<T>, implementation: NoInfer<T>): void {
    this.#substitutes.set(facility, implementation);
  }

  /** Runs code inside the process. */
  enter<T>(work: () => T): T {
    return withSubstitutes(this.#substitutes, work);
  }

  /** Schedules code inside the process, unless it has crashed by then. Returns a function that cancels it. */
  after(milliseconds: number, work: () => void): () => void {
    return this.scheduler.after(milliseconds, () => this.isAlive && this.enter(work));
  }
}

export class SimulatedComputer {
  disk = new DiskDirectory(0o755);
  isDiskFull = false;
  process!: SimulatedProcess;
  /**
   * Called before each change to the disk and each sync. It may crash the computer at that very point, or
   * throw the error with which the operation fails.
   */
  onDiskChange: (path: string, operation: DiskOperation) => void = () => {};
  readonly #realSqlite = loadSqlite();
  readonly #databases: { close(): void }[] = [];
  #lastPid = 0;
  #lastFileNumber = 0;

  /** @param clockOffset the wall clock's time at the start of the simulation, in Unix milliseconds */
  constructor(
    readonly name: string,
    private readonly scheduler: Scheduler,
    private readonly random: Random,
    public clockOffset: number,
  ) {
    this.#boot();
  }

  get wallTime(): number {
    return Math.floor(this.clockOffset + this.scheduler.now);
  }

  /** Ends the process at once, and prepares the next one. A power failure also loses unsynced writes. */
  crash(cause: 'kill' | 'power'): void {
    const { process } = this;
    process.isAlive = false;
    // The old process keeps the old disk, which nobody else sees.
    this.disk = copyEntry(this.disk, cause === 'power' ? this.random : undefined);
    this.#boot();
    for (const listener of process.onCrash) outside(listener);
  }

  /** Runs an operator's synchronous work on the files, which meets no faults. */
  operate<T>(work: () => T): T {
    const { isDiskFull, onDiskChange } = this;
    this.isDiskFull = false;
    this.onDiskChange = () => {};
    try {
      return this.process.enter(work);
    } finally {
      this.isDiskFull = isDiskFull;
      this.onDiskChange = onDiskChange;
    }
  }

  /** Frees the memory of all databases, once no process runs any more. */
  close(): void {
    for (const databases of this.#databases) databases.close();
  }

  /** Draws the time that one sync takes, in milliseconds. */
  syncMs(random: Random): number {
    return random.int(MAX_SYNC_MS + 1);
  }

  #boot(): void {
    const { scheduler } = this;
    const process = new SimulatedProcess(scheduler);
    const pid = ++this.#lastPid;
    const random = this.random.fork(`process ${pid}`);
    const startedAt = scheduler.now;
    const device: DiskDevice = {
      root: this.disk,
      wallTime: () => this.wallTime,
      nextFileNumber: () => ++this.#lastFileNumber,
      beforeChange: (path, operation) => {
        if (process.isAlive) outside(() => this.onDiskChange(path, operation));
        const needsSpace = operation === 'create' || operation === 'write';
        if (needsSpace && this.isDiskFull) throwSystemError('ENOSPC', path);
      },
      awaitSync: () => new Promise((done) => process.after(this.syncMs(random), done)),
    };
    const calls = new FileCalls(device);
    const sqlite = simulatedSqlite(this.#realSqlite, device);
    this.#databases.push(sqlite);
    process.substitute(fileCalls, calls);
    // The root serves as the temporary folder. A path from the real computer would make runs depend on it.
    process.substitute(temporaryFolderFinder, () => resolve('/'));
    process.substitute(debugSignalGuard, () => {});
    process.substitute(sqliteLoader, () => sqlite);
    process.substitute(randomSource, (length) => Buffer.from(random.bytes(length)));
    process.substitute(timeSource, {
      wallTime: () => this.wallTime,
      monotonicTime: () => scheduler.now - startedAt,
      // As in Node.js, no timer is shorter than a millisecond.
      startTimer: (milliseconds, callback) => process.after(Math.max(1, milliseconds), callback),
      defer: (callback) => process.after(0, callback),
    });
    process.substitute(nodeProcesses, {
      self: { host: this.name, pid, started: '' },
      isRunning: (other) => other.pid === pid,
    });
    this.process = process;
  }
}
