// One bank's process, through all its lives.

import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

const MAIN = resolve(import.meta.dirname, '../../dist/cli/main.js');
const PROBE = new URL('./probe.mjs', import.meta.url).href;
/** Bytes of a disk that can be filled. */
export const DISK = 1 << 26;

export class Member {
  /** Its log, of all lives. */
  lines = [];
  /** The first epoch that it has not written. */
  next = 0;
  lives = 0;
  serves = false;
  /** Crash points to come; each counts inputs from when the one before is over. */
  crashes = [];
  child = null;
  #asked = new Map();
  #orders = 0;
  #restart;

  /** @param liar the arguments of `concordat attack`; none for an honest bank */
  constructor(stage, index, place, liar) {
    const id = `bank-${index}`;
    Object.assign(this, { stage, index, id, place, liar, folder: join(stage.root, id) });
    this.store = join(this.folder, 'disk/state/from-0');
  }

  start() {
    clearTimeout(this.#restart);
    const log = existsSync(join(this.store, 'log')) ? [] : ['--log', this.lives === 0 ? 'new' : 'lost'];
    const words = this.liar
      ? [MAIN, 'attack', ...this.liar]
      : ['--expose-gc', '--import', PROBE, MAIN, 'node', ...log];
    const [command, ...args] = [...this.stage.network.at(this.index), process.execPath, ...words];
    const child = spawn(command, args, {
      cwd: this.folder,
      stdio: ['ignore', 'pipe', 'pipe', 'ipc', 'pipe'],
    });
    this.child = child;
    this.lives++;
    let crash;
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => this.#onLine(line));
    createInterface({ input: child.stdio[4] }).on('line', (line) => {
      if (line === 'crash') crash = this.crashes.shift() ?? { downMs: 0, during: 'its work' };
      else this.stage.onSent(this.index, new Uint8Array(Buffer.from(line.slice(1), 'base64')));
    });
    child.on('message', ({ id, answer }) => this.#asked.get(id)(answer));
    child.on('close', (code, signal) => {
      [this.child, this.serves] = [null, false];
      for (const answer of this.#asked.values()) answer(null);
      if (child.killed) return;
      if (!crash)
        return this.stage.faults.add(
          `${this.id} ended by itself (${code ?? signal}): ${this.lines.at(-1)?.msg}`,
        );
      this.stage.note(
        `${this.id} killed in epoch ${this.next}, during ${crash.during}${crash.disk ? '; its store is lost' : ''}`,
      );
      if (crash.disk) rmSync(join(this.store, '..'), { recursive: true });
      this.#restart = setTimeout(() => this.start(), crash.downMs);
    });
  }

  /** @returns its exit code */
  async stop(signal = 'SIGKILL') {
    clearTimeout(this.#restart);
    return this.child?.kill(signal) ? (await once(this.child, 'close'))[0] : null;
  }

  /** An order to its probe; null if it dies first. */
  ask(order, argument) {
    const id = this.#orders++;
    return new Promise((answer) => {
      this.#asked.set(id, answer);
      if (this.child?.connected) this.child.send({ id, order, argument }, () => {});
      else answer(null);
    }).finally(() => this.#asked.delete(id));
  }

  http(method, path) {
    return this.ask('http', { method, url: `http://127.0.0.1:${this.place.http}${path}` });
  }

  crashAt(...points) {
    this.crashes = points;
    return this.ask('crash', points[0] ?? null);
  }

  /** Fills or frees its disk: a file system of its own with namespaces, else by the process's limit on the size of files. */
  fill(isFull) {
    const ballast = join(this.folder, 'disk/ballast');
    if (!this.hasDisk)
      execFileSync('prlimit', [`--pid=${this.child.pid}`, `--fsize=${isFull ? 0 : 'unlimited'}:`]);
    else if (!isFull) rmSync(ballast);
    else
      try {
        writeFileSync(ballast, Buffer.alloc(DISK));
      } catch (error) {
        if (error.code !== 'ENOSPC') throw error;
      }
  }

  /** Runs another command in its folder. @returns what that prints */
  async command(...words) {
    const [command, ...args] = [...this.stage.network.at(this.index), process.execPath, MAIN, ...words];
    return (await promisify(execFile)(command, args, { cwd: this.folder })).stdout;
  }

  said(msg) {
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
    if (line.msg === 'out of service') this.serves = false;
    if (line.msg !== 'in service') return;
    this.serves = true;
    if (this.crashes.length > 0) this.crashAt(...this.crashes);
  }
}
