import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { genesisChain } from '../../src/consortium/manifest/chain.js';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { openBaseStore } from '../../src/host/storage/base-store.js';
import { decodeFrame } from '../../src/host/transport/channels.js';
import { basesPath } from '../../src/node/storage/store.js';
import { statementDetector } from '../../src/protocol/model/evidence/evidence.js';
import { Random } from '../../src/virtual/random.js';
import type { Fixture } from '../protocol/fixtures/network.js';
import { signedIn } from '../protocol/fixtures/signed.js';
import { booksOf, founded, type Said, type Told } from './bank-process.js';
import { CalledNode } from './called-node.js';

const ROOT = resolve(import.meta.dirname, '../..');
/** Epochs, and kills in each; more by `KILLED_EPOCHS=50`. */
const EPOCHS = Number(process.env.KILLED_EPOCHS ?? 1);
const KILLS = 3;
/** Messages that an epoch has of one bank, about. */
const LETTERS = 12;

let fixture: Fixture;
let folder: string;
beforeAll(async () => {
  fixture = await founded();
  folder = await mkdtemp(join(tmpdir(), 'concordat-'));
  await symlink(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  await build({
    entryPoints: [join(ROOT, 'test/node/bank-process.ts')],
    outfile: join(folder, 'bank.mjs'),
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'es2023',
    packages: 'external',
    logLevel: 'error',
  });
  const start = `import { main } from './bank.mjs'; const [, , directory, bank, log] = process.argv;
    await main(directory, Number(bank), log);`;
  await writeFile(join(folder, 'start.mjs'), start);
});
afterAll(() => rm(folder, { recursive: true }));

/** Three banks in this process, and one in processes of its own that are killed. */
class Consortium {
  readonly nodes = new Map<number, CalledNode>();
  /** What must not have happened. */
  readonly failures: string[] = [];
  /** Signatures of the bank in its own process, so far. */
  signatures = 0;
  readonly #detector = statementDetector(fixture.manifest, fixture.suite);
  readonly #receivers = new Map<number, (from: number, bytes: Uint8Array) => void>();
  /** Bodies of what that bank signed in the epoch under way. */
  readonly #signed: Buffer[] = [];
  #epoch = 0;
  readonly #sealed = new Map<number, string>();
  #process: ChildProcess | null = null;

  readonly directory = mkdtempSync(join(folder, 'banks-'));

  constructor(
    readonly apart: number,
    private readonly records?: number,
  ) {}

  async open(diesInPause = false): Promise<this> {
    const { manifest, secrets, suite } = fixture;
    for (const [bank, { id }] of manifest.banks.entries()) {
      if (bank === this.apart) continue;
      const node = await CalledNode.open({
        directory: join(this.directory, id),
        manifest,
        bank: id,
        secrets: secrets[bank]!,
        suite,
        log: 'new',
        transport: {
          start: (receive) => {
            this.#receivers.set(bank, receive);
          },
          send: (to, bytes) => this.#carry(bank, to, bytes),
          stop: () => {
            this.#receivers.delete(bank);
          },
        },
        onFailure: (error) => this.failures.push(String(error)),
      });
      this.nodes.set(bank, node);
    }
    await this.start('new', diesInPause);
    return this;
  }

  /** Starts the process, and waits until its node is open. */
  async start(log: 'new' | 'existing', diesInPause = false): Promise<void> {
    const directory = join(this.directory, 'apart');
    const child = fork(join(folder, 'start.mjs'), [directory, `${this.apart}`, log], {
      serialization: 'advanced',
      execArgv: [],
    });
    this.#process = child;
    this.#sealed.clear(); // it begins the epoch again, and gives its result again
    await new Promise<void>((ready, reject) => {
      child.on('message', (said: Said) => {
        if (said.type === 'ready') ready();
        if (said.type === 'letter') this.#carry(this.apart, said.to, said.bytes);
        if (said.type === 'sealed' && this.#process === child) this.#sealed.set(said.epoch, toHex(said.root));
        if (said.type === 'failed') this.failures.push(said.what);
      });
      child.on('exit', (code, signal) => reject(new Error(`ended with ${code ?? signal}`)));
    });
    this.#tell({ type: 'start', records: this.records, diesInPause });
  }

  /** Waits until the process has ended by itself, and returns the signal that ended it. */
  async ended(): Promise<string> {
    const [, signal] = await once(this.#process!, 'exit');
    this.#process = null;
    return signal;
  }

  /**
   * Kills the process when it has sent so many more messages, or after `patience` milliseconds, and waits until it is gone.
   * Messages and time count only from the bank's first signature, because an earlier kill would leave nothing to contradict.
   */
  async kill(letters: number, patience = 300): Promise<void> {
    const child = this.#process!;
    expect([child.exitCode, child.signalCode], 'it ended by itself').toEqual([null, null]);
    const gone = once(child, 'exit');
    const end = (): boolean => child.kill('SIGKILL');
    child.on('message', () => {
      if (this.signatures > 0 && --letters < 0) end();
    });
    await vi.waitUntil(() => this.signatures > 0, { timeout: 60_000, interval: 5 });
    const late = setTimeout(end, patience);
    await gone;
    clearTimeout(late);
    this.#process = null;
  }

  /** How many statements it sent in this epoch that its log does not have. */
  async unlogged(): Promise<number> {
    const log = await readFile(join(this.directory, 'apart', 'log'));
    return this.#signed.filter((body) => !log.includes(body)).length;
  }

  /** Begins the epoch in this process; resolves with the roots that its banks sealed. */
  begin(epoch: number): Promise<string[]> {
    this.#signed.length = 0;
    this.#epoch = epoch;
    const runs = [...this.nodes].map(([bank, node]) => node.reconcile(booksOf(bank, epoch, this.records)));
    return Promise.all(runs.map(async (run) => toHex((await run).seal.root)));
  }

  /** The root that the bank in its own process sealed in this epoch. */
  async sealedApart(epoch: number): Promise<string> {
    while (!this.#sealed.has(epoch)) {
      expect(this.failures).toEqual([]);
      await pause(5);
    }
    return this.#sealed.get(epoch)!;
  }

  next(): void {
    this.#tell({ type: 'start' });
  }

  proven(): number[] {
    return [...fixture.manifest.banks.keys()].filter((bank) => this.#detector.isProven(bank));
  }

  async close(): Promise<void> {
    if (this.#process) await this.kill(0);
    for (const node of this.nodes.values()) await node.close();
  }

  #carry(from: number, to: number, bytes: Uint8Array): void {
    for (const testimony of signedIn(
      fixture,
      from,
      fixture.decode(decodeFrame(bytes).message),
      () => undefined,
    )) {
      this.#detector.observe(from, testimony, false);
      if (from !== this.apart || testimony.statement.epoch !== this.#epoch) continue;
      this.signatures++;
      this.#signed.push(Buffer.from(testimony.statement.body));
    }
    if (to === this.apart) this.#tell({ type: 'letter', from, bytes });
    else setImmediate(() => this.#receivers.get(to)?.(from, bytes));
  }

  #tell(told: Told): void {
    if (this.#process?.connected) this.#process.send(told, () => {}); // who is killed hears nothing more
  }
}

const pause = (milliseconds: number): Promise<void> => new Promise((done) => setTimeout(done, milliseconds));

it('a node that is killed between two transactions of its first base seals after its restart', async () => {
  const records = 17_000;
  const all = await new Consortium(0, records).open(true);
  const storedRows = (): number => {
    const bases = openBaseStore(basesPath(join(all.directory, 'apart')), fixture.manifest, {
      readOnly: true,
    });
    const { length } = [...bases.latest.rows()];
    bases.close();
    return length;
  };
  try {
    // With one bank down, the others can neither leave the killed one out nor seal without it.
    await all.nodes.get(3)!.close();
    all.nodes.delete(3);
    const roots = all.begin(0);
    expect(await all.ended()).toBe('SIGKILL');
    expect(storedRows()).toBe(0);
    await all.start('existing');
    expect(new Set([...(await roots), await all.sealedApart(0)]).size).toBe(1);
    expect([storedRows(), all.failures, all.proven()]).toEqual([records, [], []]);
  } finally {
    await all.close();
  }
});

describe('a process that is killed at any moment', () => {
  it(
    'and started again finishes the epoch, and signs nothing that contradicts what it sent',
    async () => {
      const random = new Random('killed');
      const { schedule } = genesisChain(fixture.manifest);
      const all = await new Consortium(schedule[0]!).open();
      try {
        for (let epoch = 0; epoch < EPOCHS; epoch++) {
          if (epoch > 0) all.next();
          const roots = all.begin(epoch);
          for (let kill = 0; kill < KILLS; kill++) {
            // The first process gets more time, so that it can reach the drawn message on a busy machine.
            await all.kill(random.int(LETTERS), kill === 0 ? 3000 : 300);
            expect(await all.unlogged(), `epoch ${epoch}, kill ${kill}`).toBe(0);
            await all.start('existing');
          }
          expect(new Set([...(await roots), await all.sealedApart(epoch)]).size).toBe(1);
        }
        expect(all.signatures).toBeGreaterThan(3 * EPOCHS);
        expect(all.failures).toEqual([]);
        expect(all.proven()).toEqual([]);
      } finally {
        await all.close();
      }
    },
    60_000 + 30_000 * EPOCHS,
  );
});
