/** Writes a bank's statements in each format, and reads files into a book as `concordat match` does. */

import { rmdirSync, unlinkSync } from 'node:fs';
import { refusalOf } from '../../../src/crypto/encoding/error.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import { readyRules } from '../../../src/data/matching-rules/ready-rules.js';
import { Book } from '../../../src/matching/core/book/book.js';
import { MemoryBookStore } from '../../../src/matching/core/book/store.js';
import type { BookExport } from '../../../src/matching/core/book/types.js';
import { judgeBook } from '../../../src/matching/core/book/verdict.js';
import { readBook } from '../../../src/sources/book.js';
import { defineDialect } from '../../../src/sources/dialects/dialect.js';
import { openSource } from '../../../src/sources/open.js';
import { Folder } from '../../cli/folder.js';

const schema = parseSchema(readyRules('nostro'));
const rules = matchingRules(schema);

/** An amount in euros, and its booking and value date in days after 2025-12-15, a Monday. */
export type Entry = readonly [
  amount: number,
  day: number,
  more?: { reference?: string; isReversal?: boolean; text?: string },
];

export interface Statement {
  readonly day: number;
  readonly number: number;
  readonly opening: number;
  readonly entries: readonly Entry[];
  /** The number of entries on the first of two pages. By default there is one page. */
  readonly split?: number | undefined;
}

export const sumOf = (entries: readonly Entry[]): number =>
  entries.reduce((sum, [amount]) => sum + amount, 0);
export const dateOf = (day: number): string => new Date(Date.UTC(2025, 11, 15 + day)).toJSON().slice(0, 10);
const shortDate = (day: number): string => dateOf(day).slice(2).replaceAll('-', '');

function pagesOf({ opening, entries, split }: Statement) {
  const parts = split === undefined ? [entries] : [entries.slice(0, split), entries.slice(split)];
  return parts.map((part, at) => {
    const start = opening + sumOf(parts.slice(0, at).flat());
    return { page: at + 1, isLast: at === parts.length - 1, start, end: start + sumOf(part), part };
  });
}

function mt940(statement: Statement): string {
  const mark = (amount: number) => (amount < 0 ? 'D' : 'C');
  const balance = (amount: number) => `${mark(amount)}${shortDate(statement.day)}EUR${Math.abs(amount)},\n`;
  const line = ([amount, day, { reference = 'NONREF', isReversal, text } = {}]: Entry) =>
    `:61:${shortDate(day)}${shortDate(day).slice(2)}${isReversal ? `R${mark(-amount)}` : mark(amount)}${Math.abs(amount)},NTRF${reference}\n${text ? `:86:${text}\n` : ''}`;
  const pages = pagesOf(statement).map(
    ({ page, isLast, start, end, part }) =>
      `:20:S\n:25:X\n:28C:${statement.number}/${page}\n:60${page > 1 ? 'M' : 'F'}:${balance(start)}${part.map(line).join('')}:62${isLast ? 'F' : 'M'}:${balance(end)}-\n`,
  );
  return pages.join('');
}

const camt =
  (message: string, root: string, tag: string, closing: string | null) => (statement: Statement) => {
    const money = (amount: number) =>
      `<Amt Ccy="EUR">${Math.abs(amount)}</Amt><CdtDbtInd>${amount < 0 ? 'DBIT' : 'CRDT'}</CdtDbtInd>`;
    const balance = (code: string, amount: number) =>
      `<Bal><Tp><CdOrPrtry><Cd>${code}</Cd></CdOrPrtry></Tp>${money(amount)}<Dt><Dt>${dateOf(statement.day)}</Dt></Dt></Bal>`;
    const line = ([amount, day, { reference, isReversal = false } = {}]: Entry) =>
      `<Ntry>${money(amount)}<RvslInd>${isReversal}</RvslInd><Sts>BOOK</Sts><BookgDt><Dt>${dateOf(day)}</Dt></BookgDt><ValDt><Dt>${dateOf(day)}</Dt></ValDt>${reference ? `<NtryDtls><TxDtls><Refs><EndToEndId>${reference}</EndToEndId></Refs></TxDtls></NtryDtls>` : ''}</Ntry>\n`;
    const pages = pagesOf(statement).map(
      ({ page, isLast, start, end, part }) =>
        `<${tag}><Id>S</Id><${tag}Pgntn><PgNb>${page}</PgNb><LastPgInd>${isLast}</LastPgInd></${tag}Pgntn>
<ElctrncSeqNb>${statement.number}</ElctrncSeqNb><Acct><Id><Othr><Id>X</Id></Othr></Id><Ccy>EUR</Ccy></Acct>
${closing ? balance(page > 1 ? 'ITBD' : 'OPBD', start) + balance(isLast ? closing : 'ITBD', end) : ''}${part.map(line).join('')}</${tag}>`,
    );
    return `<?xml version="1.0"?><Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.${message}.001.08"><${root}><GrpHdr><MsgId>M</MsgId></GrpHdr>${pages.join('')}</${root}></Document>\n`;
  };

const bai2 =
  (hasBalances: boolean) =>
  ({ day, opening, entries }: Statement): string => {
    const balances = hasBalances ? [opening, opening + sumOf(entries)] : [];
    const total =
      100 * [...balances, ...entries.map(([amount]) => Math.abs(amount))].reduce((a, b) => a + b, 0);
    const { length } = entries;
    return [
      `01,S,R,${shortDate(day)},1000,1,,,2/\n02,R,S,1,${shortDate(day)},,EUR,2/`,
      `03,X,EUR${balances.map((amount, at) => `,${at ? '015' : '010'},${100 * amount},,`).join('')}/`,
      ...entries.map(
        ([amount, booked]) =>
          `16,${amount < 0 ? 495 : 195},${100 * Math.abs(amount)},V,${shortDate(booked)},,,,text`,
      ),
      `49,${total},${length + 2}/\n98,${total},1,${length + 4}/\n99,${total},1,${length + 6}/\n`,
    ].join('\n');
  };

export const WRITERS = {
  mt940,
  camt053: camt('053', 'BkToCstmrStmt', 'Stmt', 'CLBD'),
  camt052: camt('052', 'BkToCstmrAcctRpt', 'Rpt', 'ITBD'),
  camt054: camt('054', 'BkToCstmrDbtCdtNtfctn', 'Ntfctn', null),
  bai2: bai2(true),
  intradayBai2: bai2(false),
};

/** A book that takes in the texts of files. */
export class FedBook {
  readonly #store = new MemoryBookStore();
  readonly book: Book;

  constructor(
    bank = 'a',
    private readonly counterparty = 'b',
  ) {
    this.book = new Book(rules, bank, this.#store);
  }

  /** Reads a file, and returns a function that imports it and returns the refusal, if there is one. */
  async read(text: string, source: Partial<BookExport> = {}, dialect: object = {}, isStateless = false) {
    const folder = new Folder();
    const path = folder.write({ '0': 'a.bai', '<': 'a.xml', ':': 'a.sta' }[text[0]!] ?? 'a.csv', text);
    const read = await openSource(path, { dialect: defineDialect(dialect) })
      .then((file) => readBook(schema, file, { counterparty: this.counterparty }))
      .finally(() => {
        unlinkSync(path);
        rmdirSync(folder.path);
      });
    const exported = {
      kind: 'additions',
      ...read,
      digest: read.digest(),
      day: 0,
      isStateless,
      ...source,
    } as const;
    return (isConfirmed = false) => refusalOf(() => this.book.import({ ...exported, isConfirmed }));
  }

  /** The live rows, in their order of arrival. */
  get entries(): Entry[] {
    const { open, clearings } = this.book.pairWith(this.counterparty);
    return [...open.values(), ...[...clearings.values()].flatMap(({ ours }) => ours)]
      .sort((a, b) => a.order - b.order)
      .map(({ values }) => [Number(values[rules.amount]) / 1000, Number(values[rules.date!]) - 20_437]);
  }

  /** A copy of everything that is stored. */
  get contents(): unknown {
    return structuredClone([...this.#store.tables.values()].flatMap((table) => [...table.values()]));
  }

  /** Whether the book would be called reconciled, if all its rows were matched. */
  get isReconciled(): boolean {
    const members = [this.book.bank, ...this.book.pairs.map(({ counterparty }) => counterparty)];
    const { reasons } = judgeBook(this.book, { members, confirmed: members });
    // No period runs here, so the rows wait for their first result.
    return reasons.every(({ kind }) => kind === 'unconfirmed');
  }
}
