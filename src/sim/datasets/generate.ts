import { ConcordatError } from '../../crypto/encoding/error.js';
import { Dataset, type DatasetChanges } from '../../data/records/dataset.js';
import { keyDigest } from '../../data/records/record.js';
import { DAY_MS, daysFromCivil } from '../../data/schema/date.js';
import type { Schema } from '../../data/schema/schema.js';
import { defineSchema } from '../../data/schema/schema-json.js';
import type { Value } from '../../data/schema/value.js';
import { maxFaults } from '../../protocol/config/quorum.js';
import type { Random } from '../../protocol/local/random.js';
import { misstateField } from './falsify.js';
import {
  addDisputes,
  addNoise,
  type BankErrors,
  dissentersNeeded,
  drawErrors,
  type ErrorSource,
  MAX_NOISE,
} from './slips.js';

/** What {@link generate} throws. */
export type GenerateError = {
  readonly code: 'GENERATE_INVALID';
  /** Name of the option. */
  readonly option: string;
  /** What is wrong with it, in words. */
  readonly reason: string;
};

/** What {@link generate} is told. */
export interface GenerateOptions {
  /** The number of banks, 1 or more. */
  readonly banks: number;
  /** Records of the truth, 1 or more. */
  readonly records: number;
  /** The share of keys, 0 to 1, on which one honest bank errs. */
  readonly divergence: number;
  /**
   * The share of keys, other ones, on which so many honest banks err that no version settles, each in its own way: with
   * `divergence` at most 1. 0 when left out. Of fewer honest banks than that takes, all err.
   */
  readonly disputed?: number;
  /** The share of keys, any, on which every honest bank's amount is off by up to five cents. 0 when left out. */
  readonly noise?: number;
  /** f, which decides how many banks settle a key; ⌊(n − 1)/3⌋ when left out. */
  readonly faults?: number;
  /** What it means that a bank lacks a record; a vote when left out. */
  readonly absence?: Schema['absence'];
  /** Decides all that is drawn. */
  readonly random: Random;
  /** Honest banks by index, at least one unless `divergence` is 0. */
  readonly honest: readonly number[];
}

/** A consortium's books, and what should be in them. */
export interface GeneratedDatasets {
  /** The schema of a book of payments. */
  readonly schema: Schema;
  /** One for each bank; a bank that does not err, Byzantine ones included, has `truth` itself. */
  readonly datasets: readonly Dataset[];
  /** The records as they are before anybody errs. */
  readonly truth: Dataset;
}

const CURRENCIES = ['EUR', 'USD', 'GBP', 'CHF', 'JPY', 'SEK', 'PLN'];

/**
 * Payments between banks: a replicated table of 8 fields, about 100 canonical bytes a record. Disputed amounts come out as
 * the median, where amounts support one another that are a few cents apart; all else goes by majority.
 */
export const PAYMENTS: Schema = paymentsWith('vote');
/** The same where a bank that lacks a record abstains. */
const ABSTAINING: Schema = paymentsWith('abstain');

function paymentsWith(absence: Schema['absence']): Schema {
  return defineSchema({
    name: 'interbank-payments',
    version: 1,
    absence,
    key: ['payment'],
    fields: {
      payment: { type: 'integer' },
      beneficiary: { type: 'string', maxLength: 70 },
      account: { type: 'string', maxLength: 34 },
      amount: { type: 'decimal', scale: 2, resolve: 'median', tolerance: `0.0${MAX_NOISE}` },
      currency: { type: 'enum', values: CURRENCIES },
      valueDate: { type: 'date' },
      bookedAt: { type: 'timestamp' },
      cleared: { type: 'boolean' },
    },
  });
}

/**
 * Generated payments for `banks` banks, decided by `random` alone.
 *
 * On `divergence` of the keys one honest bank, drawn for each, errs: of every four such keys two are altered (one field
 * that is not of the key), one is missing and one is extra (a record that the truth lacks, under a key of its own). What
 * `disputed` and `noise` add leaves all of that as it is.
 *
 * @throws {@link GenerateError}
 */
export function generate(options: GenerateOptions): GeneratedDatasets {
  checkOptions(options);
  return datasetsOf(drawTruth(options), options);
}

/** What {@link generateEpochs} is told. */
export interface GenerateEpochsOptions extends GenerateOptions {
  /** The number of epochs, 1 or more. */
  readonly epochs: number;
  /** The share of records, 0 to 1, that change from one epoch to the next. Left out, every epoch has records of its own. */
  readonly change?: number;
}

/**
 * The books of epochs in sequence, each as {@link generate} makes them.
 *
 * With `change`, the truth of a later epoch is the one before with that share of its records altered in one field that is
 * not of the key. Banks have mended their errors by then and make as many new ones, so that an epoch tells how many
 * differences the next has, but not whose or where. The first epoch is the same with and without `change`.
 *
 * @throws {@link GenerateError}
 */
export function generateEpochs(options: GenerateEpochsOptions): GeneratedDatasets[] {
  const { epochs, change } = options;
  checkOptions(options);
  checkCount('epochs', epochs);
  checkShare('change', change ?? 0);
  let last: Truth | undefined;
  return Array.from({ length: epochs }, (_, epoch) => {
    const own = { ...options, random: options.random.fork(`data/${epoch}`) };
    last =
      last && change !== undefined ? changeTruth(last, change, own.random.fork('changes')) : drawTruth(own);
    return datasetsOf(last, own);
  });
}

/** The true records, in the order in which they were drawn and as a data set. */
interface Truth {
  readonly rows: readonly Value[][];
  readonly truth: Dataset;
}

function drawTruth(options: GenerateOptions): Truth {
  const rows = payments(options.records, options.random.fork('payments'));
  const schema = options.absence === 'abstain' ? ABSTAINING : PAYMENTS;
  return { rows, truth: Dataset.fromRecords(schema, rows) };
}

function changeTruth({ rows: earlier, truth }: Truth, share: number, random: Random): Truth {
  const rows = [...earlier];
  const places = random.shuffle([...rows.keys()]).slice(0, Math.round(rows.length * share));
  for (const place of places) rows[place] = misstateField(truth.schema, rows[place]!, random);
  return { rows, truth: truth.update({ records: places.map((place) => rows[place]!) }) };
}

function datasetsOf({ rows, truth }: Truth, options: GenerateOptions): GeneratedDatasets {
  const { banks, honest } = options;
  const { schema } = truth;
  const slips = drawAllErrors({ schema, rows, honest }, options);
  const datasets = Array.from({ length: banks }, (_, bank) => {
    const own = slips.get(bank);
    return own ? truth.update(toChanges(schema, rows, own)) : truth;
  });
  return { schema, datasets, truth };
}

function drawAllErrors(source: ErrorSource, options: GenerateOptions): BankErrors {
  const { banks, records, random, divergence, disputed = 0, noise = 0 } = options;
  const draw = random.fork('slips');
  const extra = (place: number): Value[] => payment(place, draw);
  const { slips, places } = drawErrors(source, Math.round(records * divergence), extra, draw);
  const others = random
    .fork('disputes')
    .shuffle([...source.rows.keys()].filter((place) => !places.has(place)));
  const dissenters = dissentersNeeded(banks, options.faults ?? maxFaults(banks));
  const split = others.slice(0, Math.round(records * disputed));
  addDisputes(slips, source, split, dissenters, random.fork('dissenters'));
  const noisy = random
    .fork('noise')
    .shuffle([...source.rows.keys()])
    .slice(0, Math.round(records * noise));
  addNoise(slips, source, noisy, AMOUNT, random.fork('offsets'));
  return slips;
}

/** What a bank's slips change of the truth: records altered or added, and, where one is null, missing. */
function toChanges(
  schema: Schema,
  rows: readonly Value[][],
  slips: ReadonlyMap<number, readonly Value[] | null>,
): DatasetChanges {
  const missing = [...slips].flatMap(([place, row]) => (row === null && rows[place] ? [rows[place]] : []));
  return {
    records: [...slips.values()].filter((row) => row !== null),
    removed: missing.map((row) => keyDigest(schema, row)),
  };
}

function payments(count: number, random: Random): Value[][] {
  return Array.from({ length: count }, (_, i) => payment(i, random));
}

const AMOUNT = PAYMENTS.fields.findIndex(({ name }) => name === 'amount');

/** Payment numbers grow by 1 to 97 a payment: unlike at every place, and not to be guessed by counting. */
const FIRST_PAYMENT = 740_000_000_000;
const PAYMENT_GAP = 97;
const FIRST_DAY = daysFromCivil(2026, 1, 5)!;

const FAMILIES = ['Adeyemi', 'Bergström', 'Castellanos', 'Dąbrowska', 'Fitzgerald', 'Grünwald', 'Haddad'];
const PARTNERS = [
  'Iglesias',
  'Jovanović',
  'Kowalski',
  'Lindqvist',
  'Moreau',
  'Nakamura',
  'Okonkwo',
  'Petrov',
];
const TRADES = [
  'Shipping',
  'Textiles',
  'Foods',
  'Timber',
  'Instruments',
  'Reinsurance',
  'Steel',
  'Chemicals',
];
const FORMS = ['AG', 'GmbH', 'Ltd', 'NV', 'SA', 'SpA', 'AB', 'Inc'];
const CITIES = ['Rotterdam', 'Genève', 'Gdańsk', 'Antwerpen', 'Liverpool', 'Valparaíso', 'Osaka', 'Malmö'];
const BANK_CODES = ['ALPB', 'BRCK', 'CNCD', 'DLTA', 'ECHO', 'FJRD', 'GRNT', 'HRBR'];

function payment(place: number, random: Random): Value[] {
  const [family, partner] = [random.pick(FAMILIES), random.pick(PARTNERS)];
  const name = `${family} & ${partner} ${random.pick(TRADES)} ${random.pick(FORMS)}`;
  const day = FIRST_DAY + BigInt(random.int(90));
  return [
    BigInt(FIRST_PAYMENT + place * PAYMENT_GAP + random.int(PAYMENT_GAP)),
    `${name}, ${random.pick(CITIES)}`,
    account(random),
    amount(random),
    random.pick(CURRENCIES),
    day,
    day * DAY_MS - BigInt(random.int(Number(DAY_MS))),
    random.chance(0.9),
  ];
}

/** Shaped like the longest IBAN, of the country XX, which ISO 3166 assigns to nobody: it is no one's account. */
function account(random: Random): string {
  const digits = Array.from({ length: 28 }, () => random.int(10)).join('');
  return `XX${digits.slice(0, 2)}${random.pick(BANK_CODES)}${digits.slice(2)}`;
}

/** From 1.00 to 9 999 999.99, small amounts as frequent as large ones are: each order of magnitude alike. */
function amount(random: Random): bigint {
  const magnitude = 10 ** (2 + random.int(7));
  return BigInt(magnitude + random.int(9 * magnitude));
}

function checkOptions(options: GenerateOptions): void {
  const { banks, records, divergence, disputed = 0, noise = 0, honest } = options;
  checkCount('banks', banks);
  checkCount('records', records);
  for (const [option, share] of Object.entries({ divergence, disputed, noise })) checkShare(option, share);
  if (divergence + disputed > 1) generateError('disputed', 'and divergence are above 1 together');
  if (disputed > 0 && banks === 1) generateError('disputed', 'needs two banks that can differ');
  if (honest.some((bank) => !Number.isInteger(bank) || bank < 0 || bank >= banks))
    generateError('honest', `names a bank that is not among ${banks}`);
  if (honest.length === 0 && divergence + disputed + noise > 0)
    generateError('honest', 'is empty, so that nobody can err');
}

function checkCount(option: string, count: number): void {
  if (!Number.isSafeInteger(count) || count < 1)
    generateError(option, `is ${count}, not a whole number of 1 or more`);
}

function checkShare(option: string, share: number): void {
  if (!(share >= 0 && share <= 1)) generateError(option, `is ${share}, not from 0 to 1`);
}

function generateError(option: string, reason: string): never {
  throw new ConcordatError<GenerateError>(
    { code: 'GENERATE_INVALID', option, reason },
    `generated data: ${option} ${reason}`,
  );
}
