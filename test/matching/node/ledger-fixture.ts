/** Two banks that run the real pair protocol on their books, each with the folders of a node. */

import { generateKeyPairSync } from 'node:crypto';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { Book } from '../../../src/matching/core/book/book.js';
import { markReported } from '../../../src/matching/core/pair/chain.js';
import type { BookRow } from '../../../src/matching/core/types.js';
import { periodLedgerFiles } from '../../../src/matching/node/period-breaks.js';
import { PeriodLedger } from '../../../src/matching/node/period-ledger.js';
import { openBookStore } from '../../../src/matching/node/store.js';
import type { LedgerAction } from '../../../src/node/ledger/contract.js';
import { epochFolder } from '../../../src/node/ledger/files.js';
import { loadPersonKey, publicKeyHex } from '../../../src/node/ledger/person-keys.js';
import { manifestDocument } from '../../../src/protocol/index.js';
import { createTestManifest } from '../../../src/sim/simulate/test-manifest.js';
import { Folder } from '../../cli/folder.js';
import { matchBooks } from '../sim/simulate-matching.js';
import { facing, rules, schema, TODAY } from './ledger-rows.js';

const MEMBERS = ['north', 'south'];
const suite = defaultSuite(await loadBls());
const consortium = await createTestManifest({ banks: MEMBERS, schema, seed: 1 });
const { manifest, secrets } = consortium;

/** Registers a function to run when the test has ended. */
type OnEnd = (cleanUp: () => void) => void;

/** One bank. Its people are `maker` and `checker`, with the keys `maker.pem` and `checker.pem`. */
export class Desk {
  readonly folder = new Folder();
  readonly book: Book;
  readonly ledger: PeriodLedger;

  constructor(
    readonly index: number,
    onEnd: OnEnd,
  ) {
    const { folder } = this;
    const bank = MEMBERS[index]!;
    const folders = {
      directory: folder.at('state'),
      results: folder.at('results'),
      ledger: folder.at('ledger'),
    };
    const store = openBookStore(folders.directory);
    onEnd(() => {
      store.close();
      folder.remove();
    });
    this.book = new Book(rules, bank, store);
    this.ledger = new PeriodLedger({ bank, ...folders, suite, manifestAt: () => manifest });
    const keys = { keystore: 'keystore.json' };
    folder.write('manifest.json', manifestDocument(manifest));
    folder.write('node.json', {
      bank,
      keys,
      listen: '127.0.0.1:7400',
      peers: {},
      data: { source: 'a.csv', export: 'full' },
    });
  }

  signPolicy(names = ['maker', 'checker']): void {
    const people = names.map((name) => {
      const { privateKey } = generateKeyPairSync('ed25519');
      const pem = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
      chmodSync(this.folder.write(`${name}.pem`, pem), 0o600);
      return { name, key: publicKeyHex(privateKey), may: ['propose', 'approve'] };
    });
    const sign = (message: Uint8Array) => suite.identity.sign(secrets[this.index]!.identity, message);
    this.ledger.act({ type: 'policy', people }, sign);
  }

  /** Returns the id of the first break, or else match, with this reference. An id stands for itself. */
  id(reference: string): string {
    const hasIt = ({ value }: { value: string | null }) => value!.includes(`reference ${reference},`);
    const open = this.ledger
      .breaks()
      .find((each) => each.status !== 'cleared' && each.class !== 'proposal' && each.sides.some(hasIt));
    return open?.id ?? this.ledger.search(reference, 1).found[0]?.id ?? reference;
  }

  /** The ids of the proposed matches. */
  get proposals(): string[] {
    return this.ledger
      .breaks()
      .flatMap((each) => (each.class === 'proposal' && each.status !== 'cleared' ? each.id : []));
  }

  act(person: string, action: Omit<LedgerAction, 'by'>): void {
    const { by, sign } = loadPersonKey(this.ledger, this.folder.at(`${person}.pem`));
    this.ledger.act({ ...action, by }, sign);
  }

  /** Lets the maker propose an effect for the breaks with these references, and returns the first one's id. */
  propose(effect: NonNullable<LedgerAction['effect']>, ...references: string[]): string {
    const [id, ...others] = references.map((reference) => this.id(reference));
    this.act('maker', { type: 'propose', break: id!, reason: 'other', effect, with: others });
    return id!;
  }

  approve(...proposal: Parameters<Desk['propose']>): string {
    const id = this.propose(...proposal);
    this.act('checker', { type: 'approve', break: id });
    return id;
  }
}

export const atNorth = facing('south');
export const atSouth = facing('north');

/**
 * Runs the first period, and signs the policies. North has booked one payment (`BATCH`) where South has two invoices,
 * they differ on the amount of `TYPO`, and only North has a `FEE` and a `DOLLAR` row.
 */
export async function twoDesks(onEnd: OnEnd) {
  const desks = [new Desk(0, onEnd), new Desk(1, onEnd)] as const;
  let period = 0;
  /** Runs a period on these additions, two days after the last, and returns North's result. */
  const run = async (...exports: (readonly BookRow[])[]) => {
    period++;
    const day = Number(TODAY) + 2 * period;
    for (const { index, book, ledger } of desks) {
      book.approve((await ledger.refresh()).approvals(), day);
      book.import({
        kind: 'additions',
        rows: exports[index] ?? [],
        digest: `${period}`,
        day,
        isConfirmed: true,
      });
    }
    const { parties } = await matchBooks(
      desks.map(({ book }) => book),
      day,
      { schema, consortium, seed: period },
    );
    for (const { index, book, ledger } of desks) {
      const results = parties[index]!.coSigned;
      const folder = epochFolder(ledger.options.results, period);
      mkdirSync(folder, { recursive: true });
      for (const [name, text] of periodLedgerFiles({ book, manifest, period, day, results }))
        writeFileSync(join(folder, name), text);
      markReported(book, results);
      await ledger.refresh();
    }
    return parties[0]!.coSigned[0]!.outcome;
  };
  await run(
    [
      atNorth('N-1', 'SAME', -1000),
      atNorth('N-2', 'BATCH', -30_000),
      atNorth('N-3', 'TYPO', -5400),
      atNorth('N-4', 'FEE', -250),
      atNorth('N-5', 'DOLLAR', -10_000, { currency: 'USD' }),
      facing('elsewhere')('N-6', 'OUTSIDE', 900),
    ],
    [
      atSouth('S-1', 'SAME', 1000),
      atSouth('S-2', 'INV-1', 10_000),
      atSouth('S-3', 'INV-2', 20_000),
      atSouth('S-4', 'TYPO', 4500),
    ],
  );
  for (const desk of desks) desk.signPolicy();
  return { north: desks[0], south: desks[1], run };
}
