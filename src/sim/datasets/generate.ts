/**
 * Generates the banks' datasets for a simulation: a true table, and a copy for each bank with random errors.
 * The table has generated payments, or rows of a real table. `bank-errors.ts` decides which bank has which
 * error. `falsify.ts` changes individual payments, and `table-errors.ts` the rows of a real table.
 */

import { maxFaults } from '../../consortium/manifest/quorum.js';
import { defineSchema } from '../../data/definition/schema-json.js';
import { Dataset, type DatasetChanges } from '../../data/records/dataset.js';
import { DAY_MS, daysFromCivil } from '../../data/schema/date.js';
import { keyDigest } from '../../data/schema/record.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import type { Random } from '../../virtual/random.js';
import {
  addDisputes,
  addNoise,
  type BankErrors,
  dissentersNeeded,
  drawErrors,
  type ErrorModel,
  type ErrorSource,
  MAX_NOISE,
  type Values,
} from './bank-errors.js';
import { changeableFields, misstateField, restateField } from './falsify.js';
import { TableErrors } from './table-errors.js';

/** The rows of a real table, in a random order. */
export interface SourceTable {
  readonly schema: Schema;
  readonly rows: readonly Values[];
}

/** The options of {@link generate}. */
export interface GenerateOptions {
  /** The number of banks, 1 or more. */
  readonly banks: number;
  /** The number of true records, 1 or more. */
  readonly records: number;
  /** The fraction of keys, from 0 to 1, on which one honest bank has an error. */
  readonly divergence: number;
  /**
   * The fraction of further keys on which so many honest banks have different errors that no version is
   * settled. If there are too few honest banks for that, all of them have an error. `disputed + divergence`
   * must not exceed 1. The default is 0.
   */
  readonly disputed?: number;
  /**
   * The fraction of keys on which every honest bank's amount is off by up to five cents. These keys may
   * overlap with the others. The default is 0.
   */
  readonly noise?: number;
  /**
   * The number of tolerated faults, f, which determines how many banks settle a key. The default is
   * ⌊(n − 1)/3⌋.
   */
  readonly faults?: number;
  /** The meaning of a missing record. The default is `vote`. */
  readonly absence?: Schema['absence'];
  /** The banks that the schema trusts for the beneficiary. By default the majority decides it. */
  readonly authority?: readonly string[] | undefined;
  /** The source of all random choices. */
  readonly random: Random;
  /** The indices of the honest banks. There must be at least one if any errors are requested. */
  readonly honest: readonly number[];
  /**
   * The table whose first `records` rows are the true ones, in place of payments. It excludes `noise`,
   * `absence` and `authority`.
   */
  readonly table?: SourceTable | undefined;
}

/** The generated dataset of each bank, and the true dataset. */
export interface GeneratedDatasets {
  /** The schema of the table. */
  readonly schema: Schema;
  /** The dataset of each bank. Banks without errors, including Byzantine banks, share the `truth` object. */
  readonly datasets: readonly Dataset[];
  /** The records without any errors. */
  readonly truth: Dataset;
}

const CURRENCIES = ['EUR', 'USD', 'GBP', 'CHF', 'JPY', 'SEK', 'PLN'] as const;

/**
 * The schema of interbank payments: 8 fields and about 100 canonical bytes per record. A disputed amount is
 * resolved to the median, with a tolerance of five cents. All other fields are resolved by majority.
 */
export const PAYMENTS: Schema = paymentsWith('vote');
// An alias of `ReturnType` alone loses its name, so the reference would print all fields in each signature.
/**
 * The schema of the generated payments. Its key is `payment`, and its other fields are `beneficiary`,
 * `account`, `amount`, `currency`, `valueDate`, `bookedAt` and `cleared`.
 * @category Test data
 * @stable
 */
export type PaymentsSchema = Schema<ReturnType<typeof paymentsWith> extends Schema<infer T> ? T : never>;
/** The payments schema in which a bank that lacks a record abstains. */
const ABSTAINING: Schema = paymentsWith('abstain');

/** Defines the schema of the generated payments, with a policy for records that a bank lacks. */
function paymentsWith(absence: Schema['absence'], authority?: readonly string[]) {
  return defineSchema({
    name: 'interbank-payments',
    version: 1,
    absence,
    key: ['payment'],
    fields: {
      payment: { type: 'integer' },
      beneficiary: { type: 'string', maxLength: 70, resolve: authority ? { authority } : 'majority' },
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
 * Generates a table of payments for each bank. The result depends only on the options and `random`.
 *
 * On a `divergence` fraction of the keys, one randomly chosen honest bank has an error. Of every four such
 * errors, two change one field outside the key, one drops the record, and one adds a record under a new key.
 * `disputed` and `noise` do not affect which of these errors are drawn.
 * The caller must have checked the options, as `checkDataOptions` does.
 */
export function generate(options: GenerateOptions): GeneratedDatasets {
  return datasetsOf(drawTruth(options), options);
}

/** The options of {@link generateEpochs}. */
export interface GenerateEpochsOptions extends GenerateOptions {
  /** The number of epochs, 1 or more. */
  readonly epochs: number;
  /** The fraction of records, from 0 to 1, that change between epochs. */
  readonly churn: number;
  /**
   * Supplies the true table of the first epoch. All calls that share a cache must have the same seed,
   * schema and `table`.
   */
  readonly truths?: TruthCache | undefined;
}

/** The share of records that change between epochs, unless `simulate` or `sweep` is given another. */
export const DEFAULT_CHURN = 0.01;

/**
 * Generates the datasets of consecutive epochs, each like {@link generate}.
 *
 * The true table of each later epoch is the previous one with the fraction `churn` of its records
 * changed in one field outside the key. The banks have fixed their old errors and make the same number of new
 * ones, so one epoch predicts the number of differences in the next, but not their location. The first epoch
 * does not depend on `churn`.
 * The caller must have checked the options, as `checkDataOptions` does.
 */
export function generateEpochs(options: GenerateEpochsOptions): GeneratedDatasets[] {
  const { epochs, churn } = options;

  let last: Truth | undefined;
  return Array.from({ length: epochs }, (_, epoch) => {
    const own = { ...options, random: options.random.fork(`data/${epoch}`) };
    if (last === undefined) last = options.truths?.get(own) ?? drawTruth(own);
    else last = changeTruth(last, churn, own.random.fork('changes'));
    return datasetsOf(last, own);
  });
}

/** The true records, both in the order in which they were drawn and as a dataset. */
interface Truth {
  readonly rows: readonly Values[];
  readonly truth: Dataset;
  readonly model: ErrorModel;
}

/**
 * Keeps the latest true table for further runs with the same seed. The table depends only on the seed and the
 * number of records, not on the banks or their errors.
 */
export class TruthCache {
  #latest: Truth | undefined;

  /** Returns the table for these options, and draws it unless the latest one has as many records. */
  get(options: GenerateOptions): Truth {
    if (this.#latest?.rows.length !== options.records) this.#latest = drawTruth(options);
    return this.#latest;
  }
}

function drawTruth(options: GenerateOptions): Truth {
  return options.table ? firstRowsOf(options.table, options.records) : drawPayments(options);
}

function firstRowsOf(table: SourceTable, records: number): Truth {
  const rows = table.rows.slice(0, records);
  const truth = Dataset.fromRecords(table.schema, rows);
  return { rows, truth, model: new TableErrors(rows, truth) };
}

function drawPayments(options: GenerateOptions): Truth {
  const random = options.random.fork('payments');
  const rows = Array.from({ length: options.records }, (_, place) => payment(place, random));
  const usual = options.absence === 'abstain' ? ABSTAINING : PAYMENTS;
  const schema = options.authority ? paymentsWith(usual.absence, options.authority) : usual;
  const model: ErrorModel = {
    fields: changeableFields(schema),
    misstate: (row, random) => misstateField(schema, row, random),
    restate: (row, field, random) => restateField(schema, row, field, random),
    extraRows: (random) => (place) => payment(place, random),
  };
  return { rows, truth: Dataset.fromRecords(schema, rows), model };
}

function changeTruth({ rows: earlier, truth, model }: Truth, share: number, random: Random): Truth {
  const rows = [...earlier];
  const places = random.shuffle([...rows.keys()]).slice(0, Math.round(rows.length * share));
  for (const place of places) rows[place] = model.misstate(rows[place]!, random) ?? rows[place]!;
  return { rows, truth: truth.update({ records: places.map((place) => rows[place]!) }), model };
}

function datasetsOf({ rows, truth, model }: Truth, options: GenerateOptions): GeneratedDatasets {
  const { banks, honest } = options;
  const { schema } = truth;
  const errors = drawAllErrors({ model, rows, honest }, options);
  const datasets = Array.from({ length: banks }, (_, bank) => {
    const own = errors.get(bank);
    return own ? truth.update(toChanges(schema, rows, own)) : truth;
  });
  return { schema, datasets, truth };
}

function drawAllErrors(source: ErrorSource, options: GenerateOptions): BankErrors {
  const { banks, records, random, divergence, disputed = 0, noise = 0 } = options;
  const { errors, places } = drawErrors(source, Math.round(records * divergence), random.fork('slips'));
  const others = random
    .fork('disputes')
    .shuffle([...source.rows.keys()].filter((place) => !places.has(place)));
  const dissenters = dissentersNeeded(banks, options.faults ?? maxFaults(banks));
  const split = others.slice(0, Math.round(records * disputed));
  addDisputes(errors, source, split, dissenters, random.fork('dissenters'));
  const noisy = random
    .fork('noise')
    .shuffle([...source.rows.keys()])
    .slice(0, Math.round(records * noise));
  addNoise(errors, source, noisy, AMOUNT, random.fork('offsets'));
  return errors;
}

/** Converts one bank's errors to changes of the true dataset. A null row is a missing record. */
function toChanges(
  schema: Schema,
  rows: readonly Values[],
  errors: ReadonlyMap<number, Values | null>,
): DatasetChanges {
  const missing = [...errors].flatMap(([place, row]) => (row === null && rows[place] ? [rows[place]] : []));
  return {
    records: [...errors.values()].filter((row) => row !== null),
    removed: missing.map((row) => keyDigest(schema, row)),
  };
}

const AMOUNT = PAYMENTS.fields.findIndex(({ name }) => name === 'amount');

/**
 * The first payment number. Each payment draws its number from its own block of `PAYMENT_GAP` numbers, so
 * numbers are unique but cannot be guessed by counting.
 */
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
  const name = `${random.pick(FAMILIES)} & ${random.pick(PARTNERS)} ${random.pick(TRADES)} ${random.pick(FORMS)}`;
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

/**
 * Draws an account number shaped like the longest IBAN. ISO 3166 assigns the country code XX to nobody, so it
 * cannot be a real account.
 */
function account(random: Random): string {
  const digits = Array.from({ length: 28 }, () => random.int(10)).join('');
  return `XX${digits.slice(0, 2)}${random.pick(BANK_CODES)}${digits.slice(2)}`;
}

/** Draws an amount in cents from 1.00 to 9,999,999.99. Each order of magnitude is equally likely. */
function amount(random: Random): bigint {
  const magnitude = 10 ** (2 + random.int(7));
  return BigInt(magnitude + random.int(9 * magnitude));
}
