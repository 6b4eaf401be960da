/**
 * Generates the books of banks that pay each other, with the errors of real nostro accounts and a known truth.
 *
 * Some features are there to mislead a matcher: a quarter of the amounts are round and recur, references are
 * consecutive numbers so that a typo can hit another payment, some payments have no reference or share one, and
 * some are booked later than the rules allow.
 */

import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { BusinessCalendar, holidaysOf } from '../../../src/data/matching-rules/calendars.js';
import { NOSTRO_RULES } from '../../../src/data/matching-rules/ready-rules.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import type { BookRow } from '../../../src/matching/core/types.js';
import type { Random } from '../../../src/protocol/local/random.js';

/** The errors that a payment can have, each with its share of all errors in per cent. */
const ERROR_SHARES = {
  late: 40,
  typo: 12,
  unreferenced: 10,
  split: 10,
  batch: 5,
  fee: 5,
  missing: 10,
  duplicate: 4,
  tie: 4,
};

/**
 * The way in which one of the two parties has booked a payment differently.
 *
 * - `late`: mostly by one or two business days, and sometimes by up to ten.
 * - `typo`: a wrong digit or two exchanged digits in the reference.
 * - `unreferenced`: without the reference.
 * - `split`: as two to four parts under the reference, over up to two days.
 * - `batch`: as two to four invoices with references of their own, which name the payment as their batch.
 * - `fee`: with a charge deducted.
 * - `missing`: not at all.
 * - `duplicate`: twice.
 * - `tie`: without the reference, and the other party has a second payment of that amount and day.
 */
export type BookingError = keyof typeof ERROR_SHARES;

/** The options of {@link generateBooks}. */
export interface GenerateBooksOptions {
  /** The names of at least two banks. Each payment is between two of them, drawn uniformly. */
  readonly banks: readonly string[];
  /** The number of payments. */
  readonly payments: number;
  /** The share of payments with an error. The default is 0.2. */
  readonly errorRate?: number;
  /** The number of the period, from 0. Each has 20 business days, and ids and references of its own. */
  readonly period?: number;
  /** The share of payments with one of fifteen round amounts. The default is 0.25. */
  readonly roundShare?: number;
  /** The place where the first bank has its references: in their `field` (the default), in its free `text`, or `nowhere`. */
  readonly references?: 'field' | 'text' | 'nowhere';
  readonly random: Random;
}

/** Generated books, and the truth about them. */
export interface GeneratedBooks {
  /** The ready nostro rules with the field `counterparty`. */
  readonly schema: Schema;
  /** The rows of each bank, by its name. */
  readonly books: Map<string, BookRow[]>;
  /** The payment that each row records and that payment's error, by the row's id. */
  readonly truth: Map<string, { readonly payment: number; readonly error: BookingError | null }>;
}

/** One row, before it is given to a party. The amount is in cents, and the day counts business days. */
interface Entry {
  readonly day: number;
  readonly cents: number;
  readonly reference: string | null;
  readonly batch?: string;
}

const DAYS_PER_PERIOD = 20;
/** 2025-01-02. */
const FIRST_DAY = 20_090;
const ROUND_EUROS = [
  1000, 500, 100, 5000, 10_000, 250, 2000, 50, 2500, 1500, 200, 25_000, 750, 50_000, 100_000,
];
const RECURRING_REFERENCES = ['FEES', 'INTEREST', 'SALARY', 'RENT', 'SWEEP'];
const ERRORS = Object.entries(ERROR_SHARES).flatMap(([error, share]) =>
  Array<BookingError>(share).fill(error as BookingError),
);

const { id: ID_FIELD, ...OTHER_FIELDS } = NOSTRO_RULES.fields;

/** Returns the schema of generated books. */
export const booksSchema = (): Schema =>
  parseSchema({
    name: 'books',
    version: 1,
    fields: { id: ID_FIELD, counterparty: { type: 'string' }, ...OTHER_FIELDS },
    matching: { ...NOSTRO_RULES.matching, counterparty: 'counterparty' },
  });

/** Generates one period's books. The same options give the same books. */
export function generateBooks(options: GenerateBooksOptions): GeneratedBooks {
  const {
    banks,
    payments,
    errorRate = 0.2,
    period = 0,
    roundShare = 0.25,
    references = 'field',
    random,
  } = options;
  const days = businessDays((period + 2) * DAYS_PER_PERIOD);
  const books: GeneratedBooks['books'] = new Map(banks.map((bank) => [bank, []]));
  const truth: GeneratedBooks['truth'] = new Map();
  for (let number = 0; number < payments; number++) {
    const one = random.int(banks.length);
    const pair = [banks[one]!, banks[(one + 1 + random.int(banks.length - 1)) % banks.length]!] as const;
    const account = pair.toSorted().join('/');
    const currency = random.chance(0.8) ? 'EUR' : 'USD';
    const payer = random.pick(pair);
    const error = random.chance(errorRate) ? random.pick(ERRORS) : null;
    const book = (side: 0 | 1, payment: number, { day, cents, reference, batch }: Entry): void => {
      const bank = pair[side];
      const counterparty = pair[1 - side]!;
      const id = `row-${period}-${truth.size}`;
      const amount = BigInt(bank === payer ? -cents : cents) * 10n;
      const place = bank === banks[0] ? references : 'field';
      const values = [
        id,
        counterparty,
        account,
        currency,
        days[day]!,
        amount,
        place === 'field' ? reference : null,
        batch ?? null,
        place === 'text' ? textAround(reference ?? '', number) : null,
      ];
      books.get(bank)!.push({ id, counterparty, values });
      truth.set(id, { payment, error });
    };
    const reference = `P${period}-${100_000 + number}`;
    const entry = drawEntry(
      random,
      period * DAYS_PER_PERIOD + random.int(DAYS_PER_PERIOD),
      reference,
      roundShare,
    );
    book(0, number, entry);
    for (const each of misbook(random, entry, error, reference)) book(1, number, each);
    if (error === 'tie') book(0, payments + number, { ...entry, reference: `T${reference}` });
  }
  return { schema: booksSchema(), books, truth };
}

/** Returns a free text with a reference. One in twenty also names the payment before, which is there to mislead. */
function textAround(reference: string, number: number): string {
  if (number % 20 === 0)
    return `${reference.replace(/\d+$/, (digits) => `${Number(digits) - 1}`)} was paid, now ${reference}`;
  const texts = [`Invoice ${reference}, thank you`, `REF${reference}CUSTOMER 4711`, reference.toLowerCase()];
  return texts[number % texts.length]!;
}

/** Returns the first business days of TARGET from {@link FIRST_DAY} on. */
function businessDays(count: number): bigint[] {
  const calendar = new BusinessCalendar([6, 7], holidaysOf('TARGET'));
  const days: bigint[] = [];
  for (let day = FIRST_DAY; days.length < count; day++)
    if (calendar.businessDayNumber(day + 1) > calendar.businessDayNumber(day)) days.push(BigInt(day));
  return days;
}

function drawEntry(random: Random, day: number, ownReference: string, roundShare: number): Entry {
  // The earlier round amounts are the more frequent ones. The others have four to eight digits.
  const round = ROUND_EUROS[random.int(1 + random.int(ROUND_EUROS.length))]! * 100;
  const magnitude = random.pick([1e3, 1e4, 1e5, 1e6, 1e7]);
  const cents = random.chance(roundShare) ? round : magnitude + random.int(9 * magnitude);
  const kind = random.next();
  const reference = kind < 0.05 ? null : kind < 0.08 ? random.pick(RECURRING_REFERENCES) : ownReference;
  return { day, cents, reference };
}

/** Returns the rows with which the erring party records a payment. */
function misbook(random: Random, entry: Entry, error: BookingError | null, name: string): Entry[] {
  const { day, cents, reference } = entry;
  switch (error) {
    case null:
      return [entry];
    case 'late':
      return [{ ...entry, day: day + 1 + random.int(random.chance(0.85) ? 2 : 10) }];
    case 'typo':
      return [{ ...entry, reference: reference && mistype(random, reference) }];
    case 'unreferenced':
    case 'tie':
      return [{ ...entry, reference: null }];
    case 'split':
      return divide(random, cents).map((part) => ({ day: day + random.int(2), cents: part, reference }));
    case 'batch':
      return divide(random, cents).map((part, i) => ({
        day,
        cents: part,
        reference: `I${i}${name}`,
        batch: name,
      }));
    case 'fee':
      return [{ ...entry, cents: cents - random.pick([150, 500, 750]) }];
    case 'missing':
      return [];
    case 'duplicate':
      return [entry, entry];
  }
}

/** Changes one of the last five characters, or exchanges it with the one before. */
function mistype(random: Random, text: string): string {
  const characters = [...text];
  const at = text.length - 1 - random.int(Math.min(5, text.length - 1));
  if (random.chance(0.5)) characters[at] = `${random.int(10)}`;
  else characters.splice(at - 1, 2, text[at]!, text[at - 1]!);
  return characters.join('');
}

/** Divides an amount into two to four parts, which are equal in one case of three. */
function divide(random: Random, cents: number): number[] {
  const count = 2 + random.int(3);
  const share = Math.floor(cents / count);
  const isEven = random.chance(1 / 3);
  const parts = Array.from({ length: count - 1 }, () => (isEven ? share : 1 + random.int(share)));
  return [...parts, parts.reduce((rest, part) => rest - part, cents)];
}
