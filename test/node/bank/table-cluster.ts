/** Four nodes on simulated computers that reconcile a small CSV file, for tests of the stored table. */

import { onTestFinished } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { BankConfig } from '../../../src/node/bank/bank-config.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import { successorDialect } from '../../../src/node/service/node-dialect.js';
import { Cluster, type ClusterOptions, type SimulatedNode } from '../../../src/testing/cluster.js';
import { findEntry } from '../../../src/testing/disk.js';
import { Random } from '../../../src/virtual/random.js';
import { loadCryptography } from '../../campaign/nodes/cryptography.js';

export const BANKS = 'abcd';
export const SIZE = 40;
export const BASES = 'state/from-0/bases';

const fields = { k: { type: 'integer' }, v: { type: 'string' } } as const;
export const SCHEMA = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['k'], fields });
const simulatedSignatures = await loadCryptography();
const POLL_MS = 20;
const PATIENCE_MS = 60_000;

interface Options
  extends Pick<ClusterOptions['terms'], 'profile' | 'oprf' | 'schema' | 'parameters'>,
    Partial<
      Pick<
        ClusterOptions,
        'suite' | 'deal' | 'machine' | 'onLog' | 'onError' | 'records' | 'schemas' | 'functionOf'
      >
    > {
  readonly banks?: string;
  readonly delta?: number;
  readonly protocol?: number | undefined;
  readonly config?: Partial<BankConfig>;
}

/** A cluster that ends with its test. Each bank's name is one letter, and `records` replaces its file. Without a `suite`, signatures are simulated. */
export class TableCluster extends Cluster {
  /** The log events of all banks. */
  readonly events: string[] = [];
  readonly errors: Error[] = [];
  #epochsOfRows = 0;

  constructor({
    banks = BANKS,
    delta = 200,
    protocol,
    schema = SCHEMA,
    parameters,
    config,
    profile,
    oprf,
    suite,
    deal,
    machine,
    onLog,
    onError,
    ...program
  }: Options = {}) {
    super({
      ...(suite ? { suite } : simulatedSignatures()),
      banks: [...banks],
      deal,
      machine,
      ...program,
      terms: {
        schema,
        profile,
        oprf,
        ...(protocol && { protocol }),
        parameters: { delta, statistics: 'none', ...parameters },
      },
      random: new Random(1),
      startTime: Date.UTC(2026, 0, 1),
      configOf: () => ({
        ...(!program.records && { data: { source: 'data.csv' } }),
        epochs: { gatherMs: 5000 },
        ...config,
      }),
      onLog: (bank, level, event, fields) => {
        this.events.push(event);
        onLog?.(bank, level, event, fields);
      },
      onError: (bank, error) => {
        this.errors.push(error);
        onError?.(bank, error);
      },
    });
    onTestFinished(() => this.close());
  }

  node(bank: string): SimulatedNode {
    return this.nodes.get(bank)!;
  }

  has(bank: string, name: string): boolean {
    const node = this.node(bank);
    return Boolean(findEntry(node.computer.disk, node.path(name)));
  }

  json(bank: string, name: string) {
    return JSON.parse(this.node(bank).read(name) ?? 'null');
  }

  /** Returns an epoch's `epoch.json`, or null. */
  about(bank: string, epoch: number) {
    return this.json(bank, `${epochFolder('results', epoch)}/epoch.json`);
  }

  problems(bank: string): string {
    return this.node(bank).handle?.status().problems.join('; ') ?? '';
  }

  async start(banks = BANKS): Promise<void> {
    for (const bank of banks) await this.node(bank).start();
  }

  kill(banks = BANKS): void {
    for (const bank of banks) this.node(bank).computer.crash('kill');
  }

  /** Lets time pass until a condition holds at all these banks. */
  async until(banks: string, holds: (bank: string) => unknown): Promise<void> {
    for (let waited = 0; ![...banks].every(holds); waited += POLL_MS) {
      if (waited > PATIENCE_MS)
        throw new Error([holds, ...[...banks].map((bank) => `${bank}: ${this.problems(bank)}`)].join('\n'));
      await this.scheduler.advance(POLL_MS);
    }
  }

  /** Requests an epoch, in which the row with the epoch's number changes. Bank b always differs in row 20. */
  async request(epoch: number, banks = BANKS): Promise<void> {
    const rows = Array.from({ length: SIZE }, (_, k) => `${k},${k <= epoch ? 'new' : 'old'}\n`);
    for (const bank of banks) {
      const own = bank === 'b' ? rows.with(20, '20,wrong\n') : rows;
      this.node(bank).write('data.csv', `k,v\n${own.join('')}`);
    }
    await this.until(banks, (bank) => this.node(bank).handle!.status().epoch === epoch);
    for (const bank of banks) await this.node(bank).handle!.requestEpoch();
  }

  async seal(epoch: number, banks = BANKS): Promise<void> {
    await this.request(epoch, banks);
    await this.until(banks, (bank) => this.about(bank, epoch));
  }

  /** Seals the next epoch, in which each bank exports the given rows, or is down for null. Returns its number. */
  async sealRows(rows: readonly (string | null)[]): Promise<number> {
    const epoch = this.#epochsOfRows++;
    const banks = [...this.nodes.keys()];
    for (const [i, bank] of banks.entries()) {
      this.node(bank).write('data.csv', `k,v\n${rows[i] ?? ''}\n`);
      if (rows[i] === null) this.kill(bank);
      else if (!this.node(bank).isRunning) await this.start(bank);
    }
    const running = banks.filter((_, i) => rows[i] !== null).join('');
    await this.until(running, (bank) => this.node(bank).handle!.status().epoch === epoch);
    for (const bank of running) await this.node(bank).handle!.requestEpoch();
    await this.until(running, (bank) => this.about(bank, epoch));
    return epoch;
  }

  /** Makes a successor, to which these banks consent. */
  propose(banks: string, ...successor: Parameters<Cluster['prepareSuccessor']>): void {
    const next = this.prepareSuccessor(...successor);
    const [, terms] = successor;
    for (const bank of banks) {
      if (terms?.schema)
        this.node(bank).write(successorDialect('successors', next.manifest.consortiumId), {});
      this.node(bank).consentTo(next);
    }
  }

  /** Waits until these banks run under the manifest with this first epoch. */
  switched(banks: string, epoch: number): Promise<void> {
    return this.until(
      banks,
      (bank) => this.has(bank, `state/from-${epoch}`) && !this.problems(bank).includes('starting'),
    );
  }

  async change(banks: string, ...successor: Parameters<Cluster['prepareSuccessor']>): Promise<void> {
    this.propose(banks, ...successor);
    await this.until(banks, () => this.firstEpochs.length === this.generations.length);
    await this.switched(banks, this.firstEpochs.at(-1)!);
  }
}
