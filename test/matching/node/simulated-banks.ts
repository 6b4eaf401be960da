/** Real matching nodes on simulated computers, with books that a test edits. */

import { generateKeyPairSync, sign } from 'node:crypto';
import { onTestFinished } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { PeriodLedger } from '../../../src/matching/node/period-ledger.js';
import type { PeriodResult } from '../../../src/matching/node/period-types.js';
import type { BankConfig } from '../../../src/node/bank/bank-config.js';
import type { BankHandle } from '../../../src/node/bank/types.js';
import { publicKeyHex } from '../../../src/node/ledger/person-keys.js';
import { type BankKeys, drawKeys } from '../../../src/protocol/local/consortium.js';
import { memoisedSuite } from '../../../src/protocol/local/memoised-suite.js';
import { Random } from '../../../src/protocol/local/random.js';
import { Cluster, type Generation, type SimulatedNode } from '../../../src/testing/cluster.js';
import { suite as realSuite } from '../../node/service/world.js';
import { schema } from './world.js';

export type Payment = { id: string; bank: string; ref: string; amount: number };
export type Result = PeriodResult<typeof schema>;

export const paid = (ref: string, amount = 5, bank = 'b'): Payment => ({
  id: `a-${ref}`,
  bank,
  ref,
  amount: -amount,
});
export const received = (ref: string, amount = 5): Payment => ({ id: `b-${ref}`, bank: 'a', ref, amount });
export const matchedRefs = ({ matches }: Result): string[] =>
  matches.flatMap(({ ours }) => ours.map(({ ref }) => ref)).sort();

export const START = Date.UTC(2026, 2, 2, 12);
const suite = memoisedSuite(realSuite);
const PEOPLE = ['maker', 'checker'].map((name) => ({ name, ...generateKeyPairSync('ed25519') }));
const keys = new Map<string, BankKeys>();

function keysOf(name: string): BankKeys {
  if (!keys.has(name)) keys.set(name, drawKeys(suite.bls, new Random(1).fork(name)));
  return keys.get(name)!;
}

export class SimulatedBanks extends Cluster {
  /** Each bank's live rows, or the error with which reading them fails. */
  books: Record<string, Payment[] | Error> = { a: [paid('A'), paid('B')], b: [received('A')] };
  readonly lines: { bank: string; event: string; [field: string]: unknown }[] = [];
  readonly errors: { bank: string; error: Error }[] = [];
  /** The `run` of each call of a's `records`. */
  readonly runs: number[] = [];
  /** Called for each line of a bank's log, before the bank goes on. */
  onLog: (bank: string, event: string) => void = () => {};

  constructor(names: string, configOf: (bank: string) => Partial<BankConfig>) {
    super({
      banks: [...names],
      terms: { schema, parameters: { delta: 200 } },
      suite,
      random: new Random(1),
      startTime: START,
      keysOf,
      configOf,
      records: (bank, { run }) => {
        const book = this.books[bank] ?? [];
        if (bank === 'a') this.runs.push(run.getTime());
        if (book instanceof Error) throw book;
        return book;
      },
      onLog: (bank, _, event, fields) => {
        this.lines.push({ bank, event, ...fields });
        this.onLog(bank, event);
      },
      onError: (bank, error) => this.errors.push({ bank, error }),
    });
  }

  /** Starts a bank for each letter, until the end of the test. */
  static async start(
    names = 'ab',
    configOf = (_: string): Partial<BankConfig> => ({}),
  ): Promise<SimulatedBanks> {
    const banks = new SimulatedBanks(names, configOf);
    onTestFinished(() => banks.close());
    for (const bank of names) await banks.node(bank).start();
    return banks;
  }

  node(bank: string): SimulatedNode {
    return this.nodes.get(bank)!;
  }

  bank(bank: string): BankHandle<typeof schema> {
    return this.node(bank).handle as unknown as BankHandle<typeof schema>;
  }

  wait(seconds: number): Promise<void> {
    return this.scheduler.advance(1000 * seconds);
  }

  /** Waits for the folder of a reading, for at most ten simulated minutes. */
  async resultOf(bank: string, period: number): Promise<Result> {
    const limit = new AbortController();
    const describe = () =>
      this.lines
        .slice(-8)
        .map((line) => JSON.stringify(line))
        .join('\n');
    const cancel = this.scheduler.after(600_000, () =>
      limit.abort(new Error(`${bank} has no folder ${period}\n${describe()}`)),
    );
    const results = this.bank(bank).periods.results({ after: period - 1, signal: limit.signal });
    return (await results.next().finally(cancel)).value!;
  }

  /** Has these banks read their rows, and returns their results. */
  read(names = 'ab'): Promise<Result[]> {
    return Promise.all(
      [...names].map(async (bank) => this.resultOf(bank, await this.bank(bank).periods.request())),
    );
  }

  /** Returns the names of the banks that run under a manifest. */
  under({ manifest }: Generation): string {
    const id = toHex(manifest.consortiumId);
    return [...this.nodes.values()]
      .filter((node) => node.isRunning && node.handle!.status().consortiumId === id)
      .map(({ name }) => name)
      .join('');
  }

  /** Has a maker and a checker approve a restart in a bank's ledger. */
  async approveRestart(bank: string, counterparty: string): Promise<void> {
    const node = this.node(bank);
    const { manifest, secrets } = this.generations.at(-1)!;
    const manifestAt = (number: number) => this.generationAt(number).manifest;
    const approving = node.computer.operate(async () => {
      const ledger = new PeriodLedger({
        bank,
        results: node.path('results'),
        ledger: node.path('ledger'),
        suite,
        manifestAt,
      });
      await ledger.refresh();
      const people = PEOPLE.map(({ name, privateKey }) => ({
        name,
        key: publicKeyHex(privateKey),
        may: ['propose', 'approve'],
      }));
      ledger.act({ type: 'policy', people }, (message) =>
        secrets[manifest.indexOf(bank)]!.sign(message, suite.identity),
      );
      const actions = [{ type: 'propose', reason: 'other', effect: 'restart' }, { type: 'approve' }] as const;
      for (const [i, { name, privateKey }] of PEOPLE.entries())
        ledger.act({ ...actions[i]!, by: name, break: `${counterparty}/pair` }, (message) =>
          sign(null, message, privateKey),
        );
    });
    await this.scheduler.until(approving);
  }
}
