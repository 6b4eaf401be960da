/**
 * The folder of `concordat match --state`. It has the books of all parties in one file, so that a run changes all of
 * them or none, and a break ledger for each party. The books take decisions from those ledgers only. It has no keys.
 */

import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { loadSuite } from '../../consortium/manifest/load-suite.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import { type Schema, schemaCodec } from '../../data/schema/schema.js';
import { nodeFileSystem } from '../../host/storage/file-system.js';
import { FileLock } from '../../host/storage/lock.js';
import { epochFolder, epochFolders } from '../../node/ledger/files.js';
import type { LedgerTerms } from '../../node/ledger/journal.js';
import { asOutput, usageError } from '../../system/errors.js';
import { expectDirectory, makeDirectory, replaceDirectory } from '../../system/output.js';
import { Book } from '../core/book/book.js';
import type { BookStore } from '../core/book/store.js';
import { SqliteBookStore } from '../node/book-store.js';
import { periodLedgerFiles } from '../node/period-breaks.js';
import { PeriodLedger } from '../node/period-ledger.js';
import { bookFile } from '../node/store.js';

const BOOKS_FILE = 'books.sqlite';
const LOCK_FILE = 'state.lock';

const isStateFolder = (folder: string): boolean => existsSync(join(folder, BOOKS_FILE));

/** Returns the table with the parties and the encoded schema of the `last` run. */
const runsIn = (store: BookStore) => store.table<{ parties: readonly string[]; schema: Uint8Array }>('runs');

const termsOf = (schema: Schema, parties: readonly string[]): LedgerTerms => ({
  consortiumId: new Uint8Array(32),
  schema,
  banks: parties.map((id) => ({ id })),
  dryRun: true,
  hasNoKeys: true,
});

/** Returns a party's book in the common store. A party is named after a file, so its name has no slash. */
const bookIn = (store: BookStore, schema: Schema, party: string): Book =>
  new Book(matchingRules(schema), party, {
    table: (name, use) => store.table(`${party}/${name}`, use),
    transaction: (write) => store.transaction(write),
  });

/** Refuses a folder with other contents. In a node's folder, one person could otherwise decide what takes two. */
function expectOwnFolder(folder: string): void {
  expectDirectory(folder);
  if (isStateFolder(dirname(resolve(folder))))
    usageError(`--state: ${folder} is inside a state folder; give that one`);
  if ([join(folder, 'node.json'), bookFile(folder)].some(existsSync))
    usageError(
      `--state: ${folder} is a node’s folder, where decisions take two people: use \`concordat breaks\``,
    );
  if (existsSync(folder) && !isStateFolder(folder) && readdirSync(folder).some((name) => name !== LOCK_FILE))
    usageError(`--state: ${folder} has other files; give a new folder, or that of an earlier run`);
}

async function readLedger(folder: string, terms: LedgerTerms, book: Book): Promise<PeriodLedger> {
  const options = {
    bank: book.bank,
    results: join(folder, book.bank, 'results'),
    ledger: join(folder, book.bank, 'ledger'),
    suite: await loadSuite(),
    manifestAt: () => terms,
  };
  return new PeriodLedger(options, () => book).refresh();
}

/**
 * Opens a party's ledger for `concordat breaks`. Its book is open for reading until the process ends.
 * @param path a party's folder, or the state folder for its first party
 * @throws `USAGE_INVALID`, `INPUT_UNREADABLE`, `LEDGER_REFUSED`
 */
export async function openPartyLedger(path: string): Promise<PeriodLedger> {
  const folder =
    [path, dirname(resolve(path))].find(isStateFolder) ??
    usageError(`--state: ${path} is not a folder of \`concordat match --state\``);
  const store = new SqliteBookStore(join(folder, BOOKS_FILE), { readOnly: true });
  const last = runsIn(store).get('last') ?? usageError(`--state: nothing has been matched in ${folder} yet`);
  const party = folder === path ? last.parties[0]! : basename(resolve(path));
  if (!last.parties.includes(party))
    usageError(`--state: no party is called "${party}"; there are ${listedNames(last.parties)}`);
  const schema = decode(schemaCodec, last.schema);
  return readLedger(folder, termsOf(schema, last.parties), bookIn(store, schema, party));
}

/** An open state folder. It is locked against other runs until it is closed. */
export class StateFolder {
  /** The parties' books, in the order of their names as they were given. */
  readonly books: readonly Book[];
  readonly #terms: LedgerTerms;

  private constructor(
    private readonly folder: string,
    readonly schema: Schema,
    private readonly names: readonly string[],
    private readonly store: SqliteBookStore,
    private readonly lock: FileLock,
  ) {
    this.#terms = termsOf(schema, names);
    // A file with a date in its name would otherwise begin an empty book each day.
    const { parties = [] } = runsIn(store).get('last') ?? {};
    const missing = parties.filter((party) => !names.includes(party));
    if (missing.length > 0)
      usageError(`--state: no file is named after ${listedNames(missing)}, as in the earlier runs`);
    this.books = names.map((name) => bookIn(store, schema, name));
    if (this.books.some(({ isOutdated }) => isOutdated))
      usageError(`--state: the rows in ${folder} have other fields than the schema; give a new folder`);
  }

  /**
   * Opens a state folder, or creates one.
   * @throws `USAGE_INVALID`, `LOG_LOCKED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
   */
  static async open(folder: string, schema: Schema, names: readonly string[]): Promise<StateFolder> {
    expectOwnFolder(folder);
    asOutput(folder, () => makeDirectory(folder, 0o700));
    const lock = await FileLock.acquire(nodeFileSystem, join(folder, LOCK_FILE));
    let store: SqliteBookStore | undefined;
    try {
      store = new SqliteBookStore(join(folder, BOOKS_FILE));
      return new StateFolder(folder, schema, names, store, lock);
    } catch (error) {
      store?.close();
      await lock.release();
      throw error;
    }
  }

  ledgerOf(book: Book): Promise<PeriodLedger> {
    return readLedger(this.folder, this.#terms, book);
  }

  /** Returns the ledgers in which people have recorded anything. */
  usedLedgers(): Promise<PeriodLedger[]> {
    const used = this.books.filter(({ bank }) => existsSync(join(this.folder, bank, 'ledger', 'journal')));
    return Promise.all(used.map((book) => this.ledgerOf(book)));
  }

  /**
   * Carries out the decisions in the ledgers, runs a function that changes the books, and passes the breaks that remain
   * to the ledgers. If the function throws, no book changes.
   */
  async update(day: number, change: () => void): Promise<void> {
    const { store, books, names, schema } = this;
    const ledgers = await this.usedLedgers();
    // A decision binds the counterparty too, so one person could get around its policy.
    const informal = ledgers.find((ledger) => !ledger.journal.hasPolicy && ledger.approvals().length > 0);
    if (informal && ledgers.some(({ journal }) => journal.hasPolicy))
      usageError(
        `--state: this folder has a policy, but one person has decided for ${informal.options.bank}: undo that with \`concordat breaks reopen\``,
      );
    store.transaction(() => {
      for (const ledger of ledgers) this.#takeDecisions(ledger, day);
      runsIn(store).set('last', { parties: names, schema: encode(schemaCodec, schema) });
      change();
    });
    for (const book of books) {
      const results = join(this.folder, book.bank, 'results');
      const period = Number(basename(epochFolders(results).at(-1) ?? '0')) + 1;
      const files = periodLedgerFiles({ book, manifest: this.#terms, period, day, results: [] });
      replaceDirectory(epochFolder(results, period), files, 0o700);
    }
  }

  /** The counterparty has no people here, so it agrees to each decision that concerns both books. */
  #takeDecisions(ledger: PeriodLedger, day: number): void {
    const { bank } = ledger.options;
    for (const approval of ledger.approvals())
      for (const book of this.books) {
        if (book.bank === bank || approval.type === 'revoke') book.approve([approval], day);
        else if (book.bank === approval.counterparty && !['write-off', 'reopen'].includes(approval.type))
          book.approve([{ ...approval, counterparty: bank }], day);
      }
  }

  async close(): Promise<void> {
    this.store.close();
    await this.lock.release();
  }
}
