import { closeSync, openSync, renameSync, writeFileSync } from 'node:fs';
import type { ExportedTable } from '../nodes/consortium.js';
import { WRONG_ROWS } from '../nodes/payments.js';

const HEADER = 'account,balance,currency\n';
const CURRENCIES = ['EUR', 'USD', 'GBP'];
const FIRST_ACCOUNT = 1e9;
/** The bytes of a line such as "1000000000,123456.78,EUR". */
const LINE_BYTES = 25;
/** The positions in a line of the digit that changes between epochs, and of the digit that a bank may have wrong. */
const CHANGED_DIGIT = 16;
const WRONG_DIGIT = 19;

function lineOf(row: number): string {
  const mixed = Math.imul(row + 1, 0x9e3779b1) >>> 2;
  return `${FIRST_ACCOUNT + row},${100_000 + (mixed % 900_000)}.${10 + (mixed % 90)},${CURRENCIES[mixed % 3]}\n`;
}

/**
 * A table of accounts, of which each bank has the same few wrong throughout. All lines have one length, so that the table is
 * formatted once, and every export is a slice of it with a few digits changed.
 */
export class Accounts implements ExportedTable {
  readonly schema = {
    name: 'accounts',
    version: 1,
    absence: 'vote',
    key: ['account'],
    fields: {
      account: { type: 'integer' },
      balance: { type: 'decimal', scale: 2 },
      currency: { type: 'enum', values: CURRENCIES },
    },
  };
  readonly #lines: Buffer;

  constructor(readonly size: number) {
    this.#lines = Buffer.allocUnsafe(size * LINE_BYTES);
    for (let row = 0; row < size; row++) this.#lines.write(lineOf(row), row * LINE_BYTES, 'latin1');
  }

  /** Returns the key of a row. */
  keyOf(row: number): string {
    return String(FIRST_ACCOUNT + row);
  }

  /** Returns the rows that a bank has wrong. They are spread over the table, and no other bank has them wrong. */
  wrongRows(bank: number): number[] {
    return this.#spread(WRONG_ROWS).map((row) => row + bank);
  }

  /** Changes the balances of `count` rows all over the table. */
  change(count: number): void {
    this.#toggle(this.#spread(count), CHANGED_DIGIT);
  }

  /** Writes each bank's export of the rows from `from` up to, and not including, `to`. */
  write(files: readonly string[], from = 0, to = this.size): void {
    for (const [bank, file] of files.entries()) {
      const descriptor = openSync(`${file}.part`, 'w');
      this.#toggle(this.wrongRows(bank), WRONG_DIGIT);
      writeFileSync(descriptor, HEADER);
      writeFileSync(descriptor, this.#lines.subarray(from * LINE_BYTES, to * LINE_BYTES));
      this.#toggle(this.wrongRows(bank), WRONG_DIGIT);
      closeSync(descriptor);
      renameSync(`${file}.part`, file);
    }
  }

  /** Returns whether a CSV file's text is the right table, whichever line ends it has. */
  equals(csv: string): boolean {
    return csv.replaceAll('\r\n', '\n') === HEADER + this.#lines.toString('latin1');
  }

  #spread(count: number): number[] {
    return Array.from({ length: count }, (_, i) => Math.floor((i * this.size) / count));
  }

  /** Turns an even digit of each row into the next odd one, and an odd one back. */
  #toggle(rows: readonly number[], position: number): void {
    for (const row of rows) this.#lines[row * LINE_BYTES + position]! ^= 1;
  }
}
