/**
 * The folder of `concordat match --state`. Each party has a folder in it with what a node has: a book, a break ledger,
 * and the results that the ledger reads. `state.json` has the seed of all keys, so they stay the same from run to run,
 * and the manifests of the dry run, one for each change of the rules or the parties.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import * as v from 'valibot';
import { loadSuite } from '../../consortium/manifest/load-suite.js';
import { Manifest } from '../../consortium/manifest/manifest.js';
import { maxFaults } from '../../consortium/manifest/quorum.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { fromHex, toHex, utf8 } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import type { Schema } from '../../data/schema/schema.js';
import { nodeFileSystem } from '../../host/storage/file-system.js';
import { FileLock } from '../../host/storage/lock.js';
import type { SignFunction } from '../../node/ledger/contract.js';
import { epochFolder, epochFolders, readChecksummed, withChecksum } from '../../node/ledger/files.js';
import { hex32 } from '../../node/ledger/observations.js';
import { type Consortium, createConsortium, freshBytes, keysFrom } from '../../protocol/local/consortium.js';
import { dryRunSecrets } from '../../protocol/local/dry-run-secrets.js';
import { Random } from '../../protocol/local/random.js';
import { jsonText } from '../../report/text/formats.js';
import { networkPreset } from '../../sim/network/presets.js';
import { asOutput, usageError } from '../../system/errors.js';
import {
  expectDirectory,
  type FileContent,
  makeDirectory,
  replaceDirectory,
  replaceFile,
  SECRET_FILE,
} from '../../system/output.js';
import { Book } from '../core/book/book.js';
import type { Approval, Revocation } from '../core/book/types.js';
import { markReported } from '../core/pair/chain.js';
import type { SqliteBookStore } from '../node/book-store.js';
import { periodLedgerFiles } from '../node/period-breaks.js';
import { PeriodLedger } from '../node/period-ledger.js';
import { bookFile, openBookStore } from '../node/store.js';
import { PROOFS_FILE } from '../report/proofs-file.js';
import { type MatchBooksOptions, matchBooks } from '../sim/simulate-matching.js';
import type { SimulatedMatching } from '../sim/types.js';

const STATE_FILE = 'state.json';
const LOCK_FILE = 'state.lock';
const FORMAT = 'concordat-match-state';

const stateShape = v.object({
  format: v.literal(FORMAT),
  version: v.literal(1),
  seed: hex32,
  parties: v.array(v.string()),
  /** The encoded manifests in hexadecimal, oldest first. */
  manifests: v.array(v.string()),
});
type State = v.InferOutput<typeof stateShape>;

const isStateFolder = (folder: string): boolean => existsSync(join(folder, STATE_FILE));
const readState = (folder: string): State => readChecksummed(stateShape, join(folder, STATE_FILE));
const secretsOf = ({ seed }: State, party: string) =>
  dryRunSecrets(hash('simulation', fromHex(seed), utf8(party)));

function writeState(folder: string, state: State): State {
  replaceFile(join(folder, STATE_FILE), withChecksum(jsonText(state)), { mode: SECRET_FILE });
  return state;
}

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

function readLedger(
  folder: string,
  state: State,
  bank: string,
  suite: Suite,
  book?: Book,
): Promise<PeriodLedger> {
  const directory = join(folder, bank);
  const manifests = state.manifests.map((each) => Manifest.decode(fromHex(each), suite));
  const options = {
    bank,
    directory,
    results: join(directory, 'results'),
    ledger: join(directory, 'ledger'),
    suite,
    manifestAt: (index: number) => manifests[index] ?? manifests.at(-1)!,
  };
  return new PeriodLedger(options, book && (() => book)).refresh();
}

/**
 * Opens a party's ledger for `concordat breaks`, with a function that signs as that party.
 * @param path a party's folder, or the state folder for its first party
 * @throws `USAGE_INVALID`, `INPUT_UNREADABLE`, `LEDGER_REFUSED`
 */
export async function openPartyLedger(path: string): Promise<{ ledger: PeriodLedger; sign: SignFunction }> {
  const folder =
    [path, dirname(resolve(path))].find(isStateFolder) ??
    usageError(`--state: ${path} is not a folder of \`concordat match --state\``);
  const state = readState(folder);
  if (state.parties.length === 0) usageError(`--state: nothing has been matched in ${folder} yet`);
  const party = folder === path ? state.parties[0]! : basename(resolve(path));
  if (!state.parties.includes(party))
    usageError(`--state: no party is called "${party}"; there are ${listedNames(state.parties)}`);
  const suite = await loadSuite();
  return {
    ledger: await readLedger(folder, state, party, suite),
    sign: (message) => secretsOf(state, party).sign(message, suite.identity),
  };
}

/** An open state folder. It is locked against other runs until it is closed. */
export class StateFolder {
  /** The parties' books, in the order of their names as they were given. */
  readonly books: Book[] = [];
  readonly consortium: Consortium;
  /** Whether a ledger has a policy, under which each decision takes two people. {@link takeApprovals} sets it. */
  hasPolicy = false;
  readonly #stores: SqliteBookStore[] = [];
  #state: State;

  private constructor(
    private readonly folder: string,
    readonly schema: Schema,
    names: readonly string[],
    private readonly suite: Suite,
    private readonly lock: FileLock,
  ) {
    this.#state = isStateFolder(folder)
      ? readState(folder)
      : writeState(folder, {
          format: FORMAT,
          version: 1,
          seed: toHex(freshBytes()),
          parties: [],
          manifests: [],
        });
    // A file with a date in its name would otherwise begin an empty book each day.
    const missing = this.#state.parties.filter((party) => !names.includes(party));
    if (missing.length > 0)
      usageError(`--state: no file is named after ${listedNames(missing)}, as in the earlier runs`);
    this.consortium = createConsortium({
      name: schema.name,
      ids: names,
      faults: maxFaults(names.length),
      schema,
      suite,
      // It draws only the genesis seed, which matching does not use.
      random: new Random(0),
      parameters: { delta: networkPreset('synchronous', { banks: names.length }).deltaMs },
      keys: names.map((name) => keysFrom(suite.bls, secretsOf(this.#state, name))),
    });
  }

  /**
   * Opens a state folder, or creates one.
   * @throws `USAGE_INVALID`, `LOG_LOCKED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
   */
  static async open(folder: string, schema: Schema, names: readonly string[]): Promise<StateFolder> {
    expectOwnFolder(folder);
    const suite = await loadSuite();
    asOutput(folder, () => makeDirectory(folder, 0o700));
    const lock = await FileLock.acquire(nodeFileSystem, join(folder, LOCK_FILE));
    let state: StateFolder | undefined;
    try {
      state = new StateFolder(folder, schema, names, suite, lock);
      for (const name of names) state.#openBook(name);
      return state;
    } catch (error) {
      await (state ? state.close() : lock.release());
      throw error;
    }
  }

  #openBook(party: string): void {
    const store = openBookStore(join(this.folder, party));
    this.#stores.push(store);
    const book = new Book(matchingRules(this.schema), party, store);
    if (book.isOutdated)
      usageError(
        `--state: the rows in ${this.folder} have other fields than the schema, or another version wrote them; give a new folder`,
      );
    this.books.push(book);
  }

  /** Runs a function that changes the books. If it throws, none of them changes. */
  transaction<T>(write: () => T): T {
    return this.#stores.reduce((inner, store) => () => store.transaction(inner), write)();
  }

  /** Carries out a decision in one book. The counterparty has no people here, so it agrees to what concerns both. */
  approve(book: Book, approval: Approval | Revocation, day: number): void {
    book.approve([approval], day);
    if (approval.type === 'write-off' || approval.type === 'reopen') return;
    for (const other of this.books.filter((each) => each !== book)) {
      if (approval.type === 'revoke') other.approve([approval], day);
      else if (approval.counterparty === other.bank)
        other.approve([{ ...approval, counterparty: book.bank }], day);
    }
  }

  /** Carries out what people have approved with `concordat breaks`. Call it before the imports. */
  async takeApprovals(day: number): Promise<void> {
    for (const book of this.books) {
      if (!existsSync(join(this.folder, book.bank, 'ledger', 'journal'))) continue;
      const ledger = await readLedger(this.folder, this.#state, book.bank, this.suite, book);
      this.hasPolicy ||= ledger.journal.people.length > 0;
      this.transaction(() => {
        for (const approval of ledger.approvals()) this.approve(book, approval, day);
      });
    }
  }

  /** Runs the next period of each pair. */
  match(day: number, options: Omit<MatchBooksOptions, 'schema'> = {}): Promise<SimulatedMatching> {
    const { schema, consortium, books } = this;
    const manifest = toHex(consortium.manifest.encode());
    const { parties, manifests } = this.#state;
    if (manifests.at(-1) !== manifest)
      this.#state = writeState(this.folder, {
        ...this.#state,
        parties: [...new Set([...parties, ...books.map(({ bank }) => bank)])],
        manifests: [...manifests, manifest],
      });
    return matchBooks(books, day, { ...options, schema, consortium });
  }

  /**
   * Passes the breaks to the ledgers, and forgets the details of the results. Call it once their files are in `out`.
   * The next run replaces those, so the files that receipts need are copied.
   */
  record({ manifest, parties }: SimulatedMatching, day: number, out: string): void {
    for (const { name, book, coSigned } of parties) {
      const results = join(this.folder, name, 'results');
      const period = Number(basename(epochFolders(results).at(-1) ?? '0')) + 1;
      const files = periodLedgerFiles({ book, manifest, period, day, results: coSigned });
      const copies = [
        join(out, 'manifest.json'),
        join(out, name, 'matched.csv'),
        join(out, name, PROOFS_FILE),
      ].map((file) => [basename(file), [asOutput(file, () => readFileSync(file))]] as const);
      replaceDirectory(
        epochFolder(results, period),
        new Map<string, FileContent>([...files, ...copies]),
        0o700,
      );
      markReported(book, coSigned);
    }
  }

  async close(): Promise<void> {
    for (const store of this.#stores) store.close();
    await this.lock.release();
  }
}
