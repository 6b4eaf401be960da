import { expectKnownOptions, integerOption, throwOptionError } from '../../data/option-error.js';
import type { Dataset } from '../../data/records/dataset.js';
import { Random } from '../../virtual/random.js';
import { generate, type PaymentsSchema } from '../datasets/generate.js';
import { expectBankNames } from './test-manifest.js';

/**
 * The size of a generated table of payments, and the errors in the banks' copies of it.
 *
 * @category Test data
 * @stable
 */
export interface DataOptions {
  /** The number of records in the generated table; 1000 by default. */
  readonly records?: number;
  /** The share of keys on which one honest bank has an error; 0.01 by default. */
  readonly divergence?: number;
  /**
   * The share of keys on which so many honest banks have different errors that no version settles; 0 by
   * default. This and `divergence` add up to at most 1.
   */
  readonly disputed?: number;
  /** The share of keys on which every honest bank's amount is off by up to five cents; 0 by default. */
  readonly noise?: number;
}

/**
 * The options of {@link generateDatasets}.
 * @category Test data
 * @stable
 */
export interface GenerateDatasetsOptions<Name extends string = string> extends DataOptions {
  /** The names of the banks. */
  readonly banks: readonly Name[];
  /** Determines the records and the errors: a whole number or a text; 1 by default. */
  readonly seed?: number | string;
}

/**
 * Generates a table of interbank payments, and a copy with random errors for each bank. A record has 8 fields
 * and about 100 bytes. Of every four errors, two change a field, one drops the record, and one adds a record.
 *
 * @returns the schema, each bank's copy by name, and the table without errors
 * @throws `OPTION_INVALID`
 * @example
 * ```ts
 * import { generateDatasets } from 'concordat/sim';
 *
 * const { schema, datasets, truth } = generateDatasets({ banks: ['north', 'south'], records: 100 });
 * console.log(schema.key, Object.keys(datasets), truth.size); // [ 'payment' ] [ 'north', 'south' ] 100
 * ```
 * @category Test data
 * @stable
 */
export function generateDatasets<const Name extends string>(
  options: GenerateDatasetsOptions<Name>,
): {
  schema: PaymentsSchema;
  datasets: Record<Name, Dataset<PaymentsSchema>>;
  truth: Dataset<PaymentsSchema>;
} {
  expectKnownOptions(options, {
    banks: true,
    records: true,
    divergence: true,
    disputed: true,
    noise: true,
    seed: true,
  });
  const { banks, seed = 1 } = options;
  expectBankNames(banks);
  const { schema, datasets, truth } = generate({
    ...checkDataOptions(options, banks.length),
    banks: banks.length,
    honest: [...banks.keys()],
    random: new Random(seed),
  });
  const byName = Object.fromEntries(banks.map((bank, i) => [bank, datasets[i]!]));
  return { schema: schema as PaymentsSchema, datasets: byName as Record<Name, Dataset>, truth };
}

/**
 * Returns the options of a generated table with their defaults.
 * @throws `OPTION_INVALID`
 */
export function checkDataOptions(options: DataOptions, banks: number): Required<DataOptions> {
  const records = integerOption('records', options.records ?? 1000, 1, 10_000_000);
  const divergence = shareOption('divergence', options.divergence ?? 0.01);
  const disputed = shareOption('disputed', options.disputed ?? 0);
  const noise = shareOption('noise', options.noise ?? 0);
  if (divergence + disputed > 1) throwOptionError('disputed', 'and the divergence add up to more than 1');
  if (disputed > 0 && banks === 1) throwOptionError('disputed', 'needs two banks that can differ');
  return { records, divergence, disputed, noise };
}

/**
 * Returns the value of an option that is a share from 0 to 1.
 * @throws `OPTION_INVALID`
 */
export function shareOption(option: string, value: number): number {
  if (typeof value !== 'number' || !(value >= 0 && value <= 1)) {
    throwOptionError(option, `is ${value}, not a share from 0 to 1`);
  }
  return value;
}
