import { expectKnownOptions } from '../../data/option-error.js';
import type { Dataset } from '../../data/records/dataset.js';
import { Random } from '../../protocol/local/random.js';
import { generate, type PaymentsSchema } from '../datasets/generate.js';
import { checkDataOptions, type DataOptions } from './generated-plan.js';
import { expectBankNames } from './test-manifest.js';

/**
 * The options of {@link generateDatasets}.
 * @category Test data
 * @experimental
 */
export interface GenerateDatasetsOptions<Name extends string = string> extends DataOptions {
  /** The names of the banks. */
  readonly banks: readonly Name[];
  /** Determines the records and the errors: a whole number or a text; 1 by default. */
  readonly seed?: number | string;
}

/**
 * Generates a table of interbank payments, and a copy with random errors for each bank. A record has 8 fields and
 * about 100 bytes. Of every four errors, two change a field, one drops the record, and one adds a record.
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
 * @experimental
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
