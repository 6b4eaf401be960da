import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Api, COUNTING_MACHINE } from '../../extensions/replication/node/ledger-api.js';
import { BUNDLED_CLI } from '../../runner/bundled-cli.js';
import { BANKS, freeAddresses, World } from './world.js';

const TOKEN = 'a-token-of-more-than-32-characters';

/** The banks of a {@link World}, each as a process of `concordat node` that runs the replicated log. */
export class NodeProcesses extends World {
  readonly apis = new Map<string, Api>();
  readonly #children = new Map<string, ChildProcess>();

  override async configure(changes: object = {}): Promise<void> {
    await super.configure(changes);
    this.write('machine.mjs', COUNTING_MACHINE);
    this.secret('token', TOKEN);
    for (const bank of BANKS) await this.enableLog(bank);
  }

  /** Adds the replicated log and the API to a bank's configuration. */
  async enableLog(bank: string): Promise<void> {
    const [listen] = await freeAddresses(1);
    const http = { listen, tokenFile: '../token' };
    this.alter(`${bank}/node.json`, {
      replication: { machine: '../machine.mjs' },
      http,
    });
    this.apis.set(bank, new Api(`http://${listen}`, TOKEN));
  }

  /** Starts the banks' nodes with these arguments, and waits until they are in service. */
  async spawn(banks: Iterable<string>, ...args: string[]): Promise<void> {
    const from = this.lines.length;
    for (const bank of banks) {
      const command = [BUNDLED_CLI, 'node', '--config', `${bank}/node.json`, ...args];
      const child = spawn(process.execPath, command, {
        cwd: this.path,
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      createInterface(child.stdout).on('line', (line) => this.lines.push(JSON.parse(line)));
      this.#children.set(bank, child);
    }
    await this.said(banks, 'in service', from);
  }

  /** Kills the banks' nodes without warning, and waits until they are gone. */
  async kill(banks: Iterable<string> = [...this.#children.keys()]): Promise<void> {
    for (const bank of banks) {
      const child = this.#children.get(bank)!;
      if (child.kill('SIGKILL')) await once(child, 'close');
    }
  }
}

/**
 * Submits operations at each bank one after another, as a careful caller would: an operation without a clear answer
 * is repeated under the same idempotency key.
 */
export class Submitters {
  /** The position in the order that each acknowledged operation was given, by id. */
  readonly acknowledged = new Map<string, number>();
  /** The ids of the operations that were sent more than once. */
  readonly retried = new Set<string>();
  /** The answers that no careful caller should get. */
  readonly unexpected: string[] = [];
  readonly #loops: Promise<void>[] = [];
  #isStopping = false;
  #isAborted = false;
  #pauses = new AbortController();

  /** @param pauseMs the time between an answer and that bank's next operation */
  constructor(private readonly pauseMs = 20) {}

  add(bank: string, api: Api): void {
    this.#loops.push(this.#run(bank, api));
  }

  /** Returns the number of acknowledged operations that were submitted at this bank. */
  countAt(bank: string): number {
    return [...this.acknowledged.keys()].filter((id) => id.startsWith(`${bank}-`)).length;
  }

  /** Ends the current pauses, so that every bank has an operation under way. */
  submitNow(): void {
    this.#pauses.abort();
    this.#pauses = new AbortController();
  }

  /** Starts no more operations, and waits until those under way are acknowledged. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#pauses.abort();
    await Promise.all(this.#loops);
  }

  /** Gives up the operations under way, after a failed test. */
  abort(): void {
    this.#isStopping = true;
    this.#pauses.abort();
    this.#isAborted = true;
  }

  async #run(bank: string, api: Api): Promise<void> {
    for (let number = 0; !this.#isStopping; number++) {
      const id = `${bank}-${number}`;
      while (!this.#isAborted && !(await this.#submit(api, id))) {
        this.retried.add(id);
        await sleep(100);
      }
      await sleep(this.pauseMs, undefined, { signal: this.#pauses.signal }).catch(() => {});
    }
  }

  /** Returns whether the answer is final. A node that is down, starting or slow gives no final answer. */
  async #submit(api: Api, id: string): Promise<boolean> {
    const response = await api.count(id, '?waitMs=2000').catch(() => null);
    if (!response || response.status === 503 || response.status === 504) return false;
    const [outcome] = response.body.outcomes ?? [];
    if (outcome?.type === 'done') this.acknowledged.set(id, outcome.value);
    else this.unexpected.push(`${id}: ${response.status} ${JSON.stringify(response.body)}`);
    return true;
  }
}
