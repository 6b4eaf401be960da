/** Simulated nodes that reconcile each day's payments. Idle hours are skipped by moving the wall clocks. */

import { vi } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { LedgerBreak } from '../../../src/extensions/ledger/contract.js';
import { openLedger } from '../../../src/extensions/ledger/open-ledger.js';
import type { BankConfig } from '../../../src/node/bank/bank-config.js';
import { RunningBank } from '../../../src/node/bank/running-bank.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import { TableCluster } from '../bank/table-cluster.js';

export const HOUR_MS = 3_600_000;
/** The settings that select the previous day's rows. */
export const PREVIOUS_DAY = { asOf: 1, where: ['booked = {asOf}'] };

const fields = {
  id: { type: 'string' },
  booked: { type: 'date' },
  amount: { type: 'decimal', scale: 2 },
} as const;
const PAYMENTS = defineSchema({
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['id'],
  asOf: 'booked',
  fields,
});
const { start } = RunningBank;

export const addDays = (day: string, count: number): string =>
  new Date(Date.parse(day) + count * 24 * HOUR_MS).toJSON().slice(0, 10);

export interface DailySettings extends Omit<Partial<BankConfig>, 'data'> {
  readonly data?: Omit<NonNullable<BankConfig['data']>, 'source'>;
}

export class DailyCluster extends TableCluster {
  /** The warnings and errors of all banks, without those about links and the moved clocks. */
  readonly warnings: { readonly bank: string; readonly event: string; readonly reason: unknown }[] = [];
  /** Whether the latest job of each bank has succeeded, once it has ended. */
  readonly outcomes = new Map<string, boolean>();
  readonly #urls = new Map<string, unknown>();

  constructor(
    readonly banks: string,
    private readonly settings: DailySettings,
  ) {
    super({
      banks,
      schema: PAYMENTS,
      config: { minRows: 0, ...settings, data: { source: 'data.csv', ...settings.data } },
      onLog: (bank, level, event, { reason, url }) => {
        if (event === 'page served') this.#urls.set(bank, url);
        const isWarning = ['warn', 'error'].includes(level) && !/^(link|clock jumped)/.test(event);
        if (isWarning) this.warnings.push({ bank, event, reason });
      },
    });
  }

  /** Sets all wall clocks to a time in Unix milliseconds. */
  setClocks(time: number): void {
    for (const { computer } of this.nodes.values()) computer.clockOffset = time - this.scheduler.now;
  }

  /**
   * Writes an export with one payment for each of these days, whose key is that day. No field reads the last column.
   * @param isWrong whether the bank has a wrong amount on a day
   */
  deliver(bank: string, days: readonly string[], isWrong = (_day: string) => false): void {
    const rows = days.map((day) => `${day},${day},${isWrong(day) ? '9000.00' : '7.00'},\n`);
    this.node(bank).write('data.csv', `id,booked,amount,memo\n${rows.join('')}`);
  }

  /** Starts these banks' nodes with `--once`. */
  async startJobs(banks: string): Promise<void> {
    for (const name of banks) {
      this.outcomes.delete(name);
      const starting = vi.spyOn(RunningBank, 'start').mockImplementation(async (options) => {
        const bank = await start.call(RunningBank, options, { once: true });
        void bank.outcome.then((isDone) => this.outcomes.set(name, isDone));
        return bank;
      });
      await this.start(name).finally(() => starting.mockRestore());
    }
  }

  /** Returns the answer of a bank's HTTP server. */
  async get(bank: string, path: string): Promise<string> {
    const headers = { authorization: `Bearer ${this.node(bank).read('token')!.trim()}`, connection: 'close' };
    let body: string | undefined;
    void fetch(`${this.#urls.get(bank)}${path}`, { headers }).then(async (response) => {
      body = await response.text();
    });
    return vi.waitUntil(async () => {
      await this.scheduler.advance(20);
      return body;
    }, 60_000);
  }

  /** Returns the days whose payments an epoch has added, at any bank that has its rows. */
  daysAddedIn(epoch: number): string[] {
    const files = [...this.banks].map((bank) =>
      this.node(bank).read(`${epochFolder('results', epoch)}/changes.csv`),
    );
    return files.join('\n').match(/(?<=^added,)[^,]+/gm) ?? [];
  }

  /** Returns the entries that `concordat breaks list` shows. */
  async listOf(bank: string): Promise<LedgerBreak[]> {
    const node = this.node(bank);
    const options = {
      bank,
      results: node.path('results'),
      ledger: node.path('ledger'),
      masterTable: this.settings.masterTable,
      suite: this.options.suite,
      manifestAt: () => this.generations[0]!.manifest,
    };
    let isOpen = false;
    const opening = node.computer.operate(() =>
      openLedger(options).finally(() => {
        isOpen = true;
      }),
    );
    await this.until(bank, () => isOpen);
    return (await opening).breaks().filter(({ isCurrent }) => isCurrent);
  }
}
