import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';

const MAIN = resolve(import.meta.dirname, '../../dist/cli/main.js');
const RUN = resolve(import.meta.dirname, '../run.mjs');
const ATTACKER = resolve(import.meta.dirname, 'attacker/main.ts');
const PROBE = new URL('./probe.mjs', import.meta.url).href;
/** The size in bytes of a disk that a run may fill. */
export const DISK_BYTES = 1 << 26;

/** One bank's process, across all its restarts. */
export class NodeProcess {
  /** The parsed log lines since the first start. */
  lines = [];
  /** The first epoch whose results the bank has not written. */
  next = 0;
  /** The number of times that the process was started. */
  starts = 0;
  isInService = false;
  /** The pending crash points. Each counts its steps from the restart after the previous one. */
  crashes = [];
  /** Whether the bank has its own small file system. */
  hasDisk = false;
  child = null;
  #pending = new Map();
  #nextId = 0;
  #restart;

  /**
   * @param place the bank's host and ports, and the addresses at which it reaches its peers
   * @param attack the settings of attacker/main.ts, or undefined for an honest bank
   */
  constructor(testbed, index, place, attack) {
    this.testbed = testbed;
    this.index = index;
    this.id = `bank-${index}`;
    this.place = place;
    this.attack = attack;
    this.folder = join(testbed.root, this.id);
    this.store = join(this.folder, 'disk/state/from-0');
  }

  start() {
    clearTimeout(this.#restart);
    const log = this.starts === 0 ? ['--log', 'new'] : [];
    const argv = this.attack
      ? [RUN, ATTACKER, JSON.stringify(this.attack)]
      : ['--expose-gc', '--import', PROBE, MAIN, 'node', ...log];
    const [command, ...args] = [...this.testbed.network.at(this.index), process.execPath, ...argv];
    const child = spawn(command, args, {
      cwd: this.folder,
      stdio: ['ignore', 'pipe', 'pipe', 'ipc', 'pipe'],
    });
    this.child = child;
    this.starts++;
    let crash;
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => this.#onLine(line));
    createInterface({ input: child.stdio[4] }).on('line', (line) => {
      if (line === 'crash') crash = this.crashes.shift() ?? { downMs: 0, during: 'its work' };
      else this.testbed.onSent(this.index, new Uint8Array(Buffer.from(line.slice(1), 'base64')));
    });
    child.on('message', ({ id, answer }) => this.#pending.get(id)(answer));
    child.on('close', (code, signal) => {
      this.child = null;
      this.isInService = false;
      for (const answer of this.#pending.values()) answer(null);
      if (child.killed) return;
      if (!crash)
        return this.testbed.failures.add(
          `${this.id} exited unexpectedly (${code ?? signal}): ${this.lines.at(-1)?.msg}`,
        );
      this.testbed.log(`${this.id} killed in epoch ${this.next}, during ${crash.during}`);
      this.#restart = setTimeout(() => this.start(), crash.downMs);
    });
  }

  /** Stops the process without restarting it, and returns its exit code. */
  async stop(signal = 'SIGKILL') {
    clearTimeout(this.#restart);
    return this.child?.kill(signal) ? (await once(this.child, 'close'))[0] : null;
  }

  /** Calls a command of the probe. Resolves to its answer, or to null if the process dies first. */
  callProbe(command, argument) {
    const id = this.#nextId++;
    return new Promise((answer) => {
      this.#pending.set(id, answer);
      if (this.child?.connected) this.child.send({ id, command, argument }, () => {});
      else answer(null);
    }).finally(() => this.#pending.delete(id));
  }

  http(method, path) {
    return this.callProbe('http', { method, url: `http://127.0.0.1:${this.place.http}${path}` });
  }

  crashAt(...points) {
    this.crashes = points;
    return this.callProbe('crash', points[0] ?? null);
  }

  /**
   * Fills or frees the bank's disk. Without its own file system, a limit on the process's file size simulates
   * a full disk.
   */
  fill(isFull) {
    const ballast = join(this.folder, 'disk/ballast');
    if (!this.hasDisk)
      execFileSync('prlimit', [`--pid=${this.child.pid}`, `--fsize=${isFull ? 0 : 'unlimited'}:`]);
    else if (!isFull) rmSync(ballast);
    else
      try {
        writeFileSync(ballast, Buffer.alloc(DISK_BYTES));
      } catch (error) {
        if (error.code !== 'ENOSPC') throw error;
      }
  }

  /** Returns the log lines with this message. */
  logged(msg) {
    return this.lines.filter((line) => line.msg === msg);
  }

  get storeBytes() {
    return readdirSync(this.store).reduce(
      (sum, name) => sum + (statSync(join(this.store, name), { throwIfNoEntry: false })?.size ?? 0),
      0,
    );
  }

  #onLine(text) {
    appendFileSync(`${this.folder}.log`, `${text}\n`);
    const line = /^\{".*\}$/.test(text) ? JSON.parse(text) : { msg: text };
    this.lines.push(line);
    if (line.msg === 'results written') this.next = Math.max(this.next, line.epoch + 1);
    if (line.msg === 'out of service') this.isInService = false;
    if (line.msg !== 'in service') return;
    this.isInService = true;
    if (this.crashes.length > 0) this.crashAt(...this.crashes);
  }
}
