// A directory whose rows have owners, on whole nodes. Each bank's code is its name.

import { type Correction, parseSchema } from '../../src/index.js';
import type { EpochResult } from '../../src/node/index.js';
import {
  createTestConsortium,
  type TestConsortium,
  type TestConsortiumOptions,
} from '../../src/testing/index.js';
import { ensure } from './attack.js';

export const BANKS = ['a', 'b', 'c', 'd'];

export type Account = { readonly home: string; readonly id: string } & Readonly<Record<string, unknown>>;

export const accountsOf = (home: string, count: number, values: object = {}): Account[] =>
  Array.from({ length: count }, (_, i) => ({ home, id: `${i}`, state: 'open', ...values }));

const nameOf = ({ home, id }: Readonly<Record<string, unknown>>): string => `${home}/${id}`;

interface Setting
  extends Partial<Pick<TestConsortiumOptions, 'profile' | 'config' | 'parameters' | 'owners'>> {
  /** The rows with which every bank starts. */
  readonly rows: readonly Account[];
  /** The fields beside the key and `state`. */
  readonly fields?: object;
}

/** The tables of four banks, and their consortium. */
export class Directory {
  consortium!: TestConsortium;
  #afterExport: (() => void) | undefined;
  readonly #tables: Readonly<Record<string, Map<string, Account>>>;

  private constructor(rows: readonly Account[]) {
    const table = () => new Map(rows.map((row) => [nameOf(row), row]));
    this.#tables = Object.fromEntries(BANKS.map((bank) => [bank, table()]));
  }

  /** Runs a story, and closes the consortium afterwards. */
  static async run({ rows, fields, ...options }: Setting, story: (directory: Directory) => Promise<void>) {
    const text = { type: 'string' };
    const definition = { name: 'directory', version: 1, absence: 'vote', key: ['home', 'id'], owner: 'home' };
    const directory = new Directory(rows);
    directory.consortium = await createTestConsortium({
      schema: parseSchema({ ...definition, fields: { home: text, id: text, state: text, ...fields } }),
      banks: BANKS,
      profile: 'shared',
      owners: Object.fromEntries(BANKS.map((bank) => [bank, [bank]])),
      records: (bank) => directory.#export(bank) as never,
      ...options,
    });
    try {
      await story(directory);
    } finally {
      await directory.consortium.close();
    }
  }

  #export(bank: string): Account[] {
    const rows = [...this.#tables[bank]!.values()];
    if (bank === 'a') this.#afterExport?.();
    return rows;
  }

  put(bank: string, rows: readonly Account[]): void {
    for (const row of rows) this.#tables[bank]!.set(nameOf(row), row);
  }

  drop(bank: string, rows: readonly Account[]): void {
    for (const row of rows) this.#tables[bank]!.delete(nameOf(row));
  }

  /**
   * Runs an epoch, and returns the result of bank a.
   * @param afterExport is called just after the table of bank a has been read
   */
  async night(afterExport?: () => void): Promise<EpochResult> {
    this.#afterExport = afterExport;
    const { epoch } = await this.consortium.runEpoch();
    return this.consortium.banks.a!.result(epoch);
  }

  /** Runs an epoch while bank a is down. */
  async missedNight(): Promise<void> {
    await this.consortium.crash('a');
    await this.consortium.runEpoch();
    await this.consortium.restart('a');
  }
}

/** Returns the entries of both lists, and rejects unless each is in the list that its `heldBack` says. */
export async function entriesOf(result: EpochResult): Promise<Correction[]> {
  const entries: Correction[] = [];
  for (const name of ['corrections', 'overwrites'] as const) {
    ensure(result[name] !== null, `the ${name} are unknown`);
    for await (const entry of result[name]!) {
      ensure((entry.heldBack === null) === (name === 'corrections'), `${nameOf(entry.key)} is in ${name}`);
      entries.push(entry);
    }
  }
  return entries;
}

/**
 * Rejects unless a result has exactly these numbers of entries.
 * @param expected the numbers by texts such as `b delete pending`, or `b update applied` for a correction
 */
export async function ensureEntries(result: EpochResult, expected: Readonly<Record<string, number>>) {
  const found: Record<string, number> = {};
  for (const { key, type, heldBack } of await entriesOf(result)) {
    const kind = `${key.home} ${type} ${heldBack ?? 'applied'}`;
    found[kind] = (found[kind] ?? 0) + 1;
  }
  const inWords = (counts: object) => Object.entries(counts).sort().join('; ');
  ensure(inWords(found) === inWords(expected), `the entries are ${inWords(found)}`);
}
