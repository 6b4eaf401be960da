import { appendFileSync, renameSync, writeFileSync } from 'node:fs';

/** The number of rows that each bank has wrong in every epoch. */
export const WRONG_ROWS = 25;
/** The number of rows that change between two epochs. */
export const CHANGES = 1000;

const MAX_BANKS = 4;

/** Eight fields, which take about 135 bytes in a CSV file. */
export const SCHEMA = {
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['payment'],
  fields: {
    payment: { type: 'integer' },
    beneficiary: { type: 'string' },
    account: { type: 'string' },
    amount: { type: 'decimal', scale: 2 },
    currency: { type: 'enum', values: ['EUR', 'USD', 'GBP'] },
    valueDate: { type: 'date' },
    bookedAt: { type: 'timestamp' },
    cleared: { type: 'boolean' },
  },
} as const;

/** A row, with every value as text. */
export type Payment = Record<keyof typeof SCHEMA.fields, string>;

const twoDigits = (value: number): string => String(value).padStart(2, '0');
const keyOf = (index: number): string => String(5e11 + 13 * index);

/** Returns the payment with this index, with `extra` added to its amount. */
function payment(index: number, extra: number): Payment {
  const mixed = Math.imul(index + 1, 0x9e3779b1) >>> 2;
  const day = `2026-02-${twoDigits(1 + (mixed % 28))}`;
  return {
    payment: keyOf(index),
    beneficiary: `Nordhavn Trading Company ${mixed.toString(36)} Ltd`,
    account: `ZZ${10 + (mixed % 89)}TEST${1e9 + index}${2e9 + mixed}`,
    amount: `${(mixed % 900_000) + extra}.${twoDigits(mixed % 60)}`,
    currency: SCHEMA.fields.currency.values[mixed % 3]!,
    valueDate: day,
    bookedAt: `${day}T${[24, 59, 53].map((base) => twoDigits(mixed % base)).join(':')}.${100 + (mixed % 900)}Z`,
    cleared: String(mixed % 7 > 0),
  };
}

/** The number of standing rows that a bank cannot read, in the tables that have any. */
export const UNREADABLE_ROWS = 10;

/** The changes of one epoch. */
export interface PaymentChanges {
  readonly rows: Payment[];
  readonly removed: Pick<Payment, 'payment'>[];
}

/**
 * The table that all banks should have, as it changes from epoch to epoch. Each bank's copy is wrong in the same
 * few rows throughout.
 */
export class Payments {
  readonly schema = SCHEMA;
  /** The number of times that each changed row was revised, or null if it is removed. */
  readonly #revisions = new Map<number, number | null>();
  readonly #wrongEvery: number;
  /** The indices of the rows whose currency no bank can read. */
  readonly #unreadable = new Set<number>();
  #end: number;
  #draws = 0;

  /**
   * @param wrong the number of rows that each bank has wrong
   * @param spoiled the number of further wrong rows at bank 0, which are spread over the table
   */
  constructor(
    private readonly records: number,
    wrong: number,
    private readonly spoiled = 0,
  ) {
    this.#end = records;
    this.#wrongEvery = Math.floor(records / wrong);
  }

  /** The number of rows. */
  get size(): number {
    return this.#end - [...this.#revisions.values()].filter((revision) => revision === null).length;
  }

  /** The number of rows that no bank can read. */
  get unreadableRows(): number {
    return this.#unreadable.size;
  }

  /** Gives {@link UNREADABLE_ROWS} rows, which no bank has wrong, a currency that the schema lacks at all banks. */
  addUnknownCurrencies(): void {
    for (let i = 0; i < UNREADABLE_ROWS; i++) this.#unreadable.add(2 * i * this.#wrongEvery + MAX_BANKS);
  }

  /** Changes rows all over the table: 60% are updated, 10% removed and 30% appended. */
  change(count: number, bank: number): PaymentChanges {
    const indices = new Set<number>();
    while (indices.size < count) {
      const kind = indices.size % 10;
      const index = kind < 3 ? this.#end++ : (Math.imul(++this.#draws, 0x2c1b3c6d) >>> 0) % this.records;
      const revision = this.#revisions.get(index);
      if (revision === null || indices.has(index)) continue;
      this.#revisions.set(index, kind === 3 ? null : (revision ?? 0) + 1);
      indices.add(index);
    }
    const isRemoved = (index: number): boolean => this.#revisions.get(index) === null;
    return {
      rows: [...indices].filter((index) => !isRemoved(index)).map((index) => this.#row(index, bank)),
      removed: [...indices].filter(isRemoved).map((index) => ({ payment: keyOf(index) })),
    };
  }

  /** Updates the amounts of so many rows, which are spread evenly over the table. None of them may be removed. */
  update(count: number): void {
    for (let i = 0; i < count; i++) {
      const index = Math.floor((i * this.records) / count);
      this.#revisions.set(index, (this.#revisions.get(index) ?? 0) + 1);
    }
  }

  /** Returns the rows that a bank has wrong in the first epoch. */
  wrongRows(bank: number): Payment[] {
    const count = Math.ceil((this.records - bank) / this.#wrongEvery);
    return Array.from({ length: count }, (_, i) => this.#row(bank + i * this.#wrongEvery, bank));
  }

  /** Yields one bank's copy, or the right table for null. */
  *rows(bank: number | null): Generator<Payment> {
    for (let index = 0; index < this.#end; index++)
      if (this.#revisions.get(index) !== null) yield this.#row(index, bank);
  }

  /** Writes each bank's copy as a CSV file, and replaces the old files together at the end. */
  write(files: readonly string[]): void {
    const parts = files.map((file) => `${file}.part`);
    for (const part of parts) writeFileSync(part, `${Object.keys(SCHEMA.fields)}\n`);
    for (let from = 0; from < this.#end; from += 10_000) {
      const indices = Array.from({ length: Math.min(10_000, this.#end - from) }, (_, i) => from + i).filter(
        (index) => this.#revisions.get(index) !== null,
      );
      const lineOf = (index: number, bank: number | null) => `${Object.values(this.#row(index, bank))}\n`;
      const right = indices.map((index) => lineOf(index, null));
      for (const [bank, part] of parts.entries()) {
        const lines = indices.map((index, i) =>
          this.#isWrong(index, bank) ? lineOf(index, bank) : right[i],
        );
        appendFileSync(part, lines.join(''));
      }
    }
    for (const [bank, part] of parts.entries()) renameSync(part, files[bank]!);
  }

  #isWrong(index: number, bank: number | null): boolean {
    // A row that is wrong at two banks would not be outvoted.
    const isSpoiled =
      bank === 0 &&
      index % this.#wrongEvery >= MAX_BANKS &&
      (index * this.spoiled) % this.records < this.spoiled;
    return isSpoiled || index % this.#wrongEvery === bank;
  }

  #row(index: number, bank: number | null): Payment {
    const row = payment(index, (this.#revisions.get(index) ?? 0) + (this.#isWrong(index, bank) ? 5 : 0));
    return this.#unreadable.has(index) ? { ...row, currency: 'XAU' } : row;
  }
}
