// Turns the options of a simulation on generated data into a plan.

import { MAX_BANKS } from '../../consortium/manifest/manifest.js';
import { expectTolerance, maxFaults } from '../../consortium/manifest/quorum.js';
import {
  choiceOption,
  expectKnownOptions,
  integerOption,
  throwOptionError,
} from '../../data/option-error.js';
import { trustedBanks } from '../../data/schema/field.js';
import type { Schema } from '../../data/schema/schema.js';
import type { SimulationReport } from '../../report/model/report.js';
import { counted } from '../../report/text/numbers.js';
import { DRY_RUN_OPTIONS, type DryRunOptions, fittedLimit, setUpDryRun } from '../../virtual/options.js';
import { Random } from '../../virtual/random.js';
import { resolveAdversary } from '../adversaries/adversaries.js';
import type { Adversary } from '../adversaries/adversary.js';
import { DEFAULT_CHURN, generateEpochs, type SourceTable, type TruthCache } from '../datasets/generate.js';
import { oneCodeEach, withOwners } from '../datasets/owned-payments.js';
import { checkDataOptions, type DataOptions, shareOption } from './generate-datasets.js';
import {
  booleanOption,
  NETWORK_OPTIONS,
  type NetworkOptions,
  networkOf,
  runConsortium,
  type SimulationPlan,
} from './measured-consortium.js';
import { naiveReport } from './naive-report.js';

/**
 * The options that only a simulation on generated data has.
 *
 * @category Simulating
 * @stable
 */
export interface GeneratedOptions extends DataOptions {
  /** The number n of banks, from 1 to 256; 7 by default. */
  readonly banks?: number;
  /**
   * The number of banks that are Byzantine: by default f if adversaries are named, and 0 otherwise. Above f
   * no guarantee holds.
   */
  readonly actualFaults?: number;
  /** Determines the data, the keys, the network and the adversaries' choices; 1 by default. */
  readonly seed?: number;
  /** The number of consecutive epochs; 1 by default. */
  readonly epochs?: number;
  /**
   * The share of records that change from one epoch to the next, from 0 to 1; 0.01 by default, as in `sweep`.
   * Banks make new errors in each epoch.
   */
  readonly churn?: number;
  /**
   * Gives each bank an equal share of the rows, whose key then has the further field `bank`. Only the owner has a
   * change at once, and the other banks copy it an epoch later. The default of `epochs` becomes 2.
   * @experimental
   */
  readonly owned?: boolean;
}

/** The options of a simulation on generated data. */
export interface GeneratedPlanOptions extends GeneratedOptions, DryRunOptions, NetworkOptions {
  readonly adversaries?: readonly (string | Adversary)[];
}

const OPTIONS: Readonly<Record<keyof GeneratedPlanOptions, true | 'internal'>> = {
  banks: true,
  actualFaults: true,
  records: true,
  divergence: true,
  disputed: true,
  noise: true,
  adversaries: true,
  seed: true,
  epochs: true,
  churn: true,
  owned: true,
  ...NETWORK_OPTIONS,
  ...DRY_RUN_OPTIONS,
};

/**
 * Validates the options, generates the data, and draws the Byzantine banks.
 * @param truths a cache of the true table, for several simulations with the same seed
 * @param table the rows from which the data is derived, in place of generated payments
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`, `ADVERSARY_UNKNOWN`, `ADVERSARY_INVALID`
 */
export async function planOnGeneratedData(
  options: GeneratedPlanOptions,
  truths?: TruthCache,
  table?: SourceTable,
): Promise<SimulationPlan> {
  expectKnownOptions(options, OPTIONS);
  const banks = integerOption('banks', options.banks ?? 7, 1, MAX_BANKS);
  const faults = integerOption('faults', options.faults ?? maxFaults(banks), 0, banks);
  expectTolerance(banks, faults);
  if (!Array.isArray(options.adversaries ?? [])) {
    throwOptionError('adversaries', 'is not a list; they are given by bank only together with datasets');
  }
  const named = (options.adversaries ?? []).map(resolveAdversary);
  const byzantine = integerOption(
    'actualFaults',
    options.actualFaults ?? (named.length > 0 ? faults : 0),
    0,
    banks - 1,
  );
  if (byzantine > 0 && named.length === 0) {
    throwOptionError('actualFaults', 'is above 0, but no adversary is named');
  }
  expectBankForEach(named, byzantine, banks);
  const owned = booleanOption('owned', options.owned);
  if (options.owners !== undefined) {
    throwOptionError('owners', 'needs a table of your own; the option "owned" gives generated rows to banks');
  }
  const epochs = integerOption('epochs', options.epochs ?? (owned ? 2 : 1), 1, 10_000);
  const seed = integerOption('seed', options.seed ?? 1, 0, Number.MAX_SAFE_INTEGER);
  const shape = checkDataOptions(options, banks);
  const { records, divergence, disputed, noise } = shape;
  const churn = shareOption('churn', options.churn ?? DEFAULT_CHURN);
  const network = networkOf(options, banks);

  const random = new Random(seed);
  const places = random.fork('byzantine').shuffle(Array.from({ length: banks }, (_, i) => i));
  const chosen = places.slice(0, byzantine).sort((a, b) => a - b);
  const adversaries = new Map(chosen.map((bank, i) => [bank, named[i % named.length]!]));
  const honest = places.filter((bank) => !adversaries.has(bank)).sort((a, b) => a - b);
  const voted = generateEpochs({ ...shape, churn, banks, faults, random, honest, epochs, truths, table });
  const data = owned ? withOwners(voted) : voted;
  const epochDatasets = data.map(({ datasets }) => datasets);
  const { schema } = data[0]!;
  const names = bankNames(schema, banks);
  const terms = owned ? { ...options, owners: oneCodeEach(names) } : options;
  const setup = await setUpDryRun(terms, { schema, faults, seed, epochs: epochDatasets });
  return {
    ...setup,
    manifestParameters: {
      // A real table's schema often allows far longer records than it has, so the limit follows its rows.
      ...(table && { disclosureRateLimit: fittedLimit(schema, epochDatasets[0]!) }),
      ...setup.manifestParameters,
    },
    epochs: epochDatasets.map((datasets) => datasets.map((dataset, i) => ({ id: names[i]!, dataset }))),
    truths: data.map(({ truth }) => truth),
    adversaries,
    network,
    parameters: {
      ...setup.parameters,
      adversaries: named.map(({ name }) => name).join(',') || 'none',
      actualFaults: byzantine,
      records,
      divergence,
      ...(options.disputed === undefined ? {} : { disputed }),
      ...(options.noise === undefined ? {} : { noise }),
      epochs,
      ...(epochs > 1 && { churn }),
      ...(owned && { owned: 'yes' }),
    },
    compress: booleanOption('compress', options.compress),
  };
}

/**
 * Refuses strategies that no bank would run, because a reader would take them as withstood.
 * @throws `OPTION_INVALID`
 */
export function expectBankForEach({ length }: readonly unknown[], byzantine: number, banks: number): void {
  if (length <= byzantine) return;
  const given = `names ${counted(length, 'strategy', 'strategies')} for ${counted(byzantine, 'Byzantine bank')} among ${banks}`;
  const remedy =
    length <= maxFaults(banks)
      ? 'so allow more Byzantine banks'
      : `and f = ${length} needs ${3 * length + 1} banks`;
  throwOptionError('adversaries', `${given}; each needs its own, ${remedy}`);
}

/**
 * Returns only the report of a simulation on generated data: of the protocol, or of naive broadcast alone.
 */
export async function simulationReport({
  protocol = 'concordat',
  ...options
}: GeneratedPlanOptions & { readonly protocol?: 'concordat' | 'naive' } = {}): Promise<SimulationReport> {
  choiceOption('protocol', protocol, ['concordat', 'naive']);
  const plan = await planOnGeneratedData(options);
  // The baseline is measured unless a simulation turns it off, so none of its figures is null.
  return protocol === 'naive' ? naiveReport(plan) : ((await runConsortium(plan)).report as SimulationReport);
}

/** Returns the banks that any field of a schema trusts. */
export const authoritiesOf = ({ fields }: Schema): string[] => [...new Set(fields.flatMap(trustedBanks))];

/** Returns `bank-1`, `bank-2` and so on, after the schema's authorities, which must be members. */
function bankNames(schema: Schema, banks: number): string[] {
  const digits = String(banks).length;
  const numbered = Array.from({ length: banks }, (_, i) => `bank-${String(i + 1).padStart(digits, '0')}`);
  return [...new Set([...authoritiesOf(schema), ...numbered])].slice(0, banks);
}
