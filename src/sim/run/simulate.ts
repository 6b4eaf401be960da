import { choiceOption, expectKnownOptions, integerOption, optionError } from '../../data/option-error.js';
import { MAX_BANKS } from '../../protocol/config/manifest.js';
import { expectTolerance, maxFaults } from '../../protocol/config/quorum.js';
import { DRY_RUN_OPTIONS, type DryRunOptions, setUpDryRun } from '../../protocol/local/options.js';
import { Random } from '../../protocol/local/random.js';
import { dryRunDetails } from '../../report/model/dry-run-report.js';
import type { OutcomeDetails } from '../../report/model/outcome-details.js';
import type { SimulationReport } from '../../report/model/report.js';
import { resolveAdversary } from '../adversaries/adversaries.js';
import type { Adversary } from '../adversaries/adversary.js';
import { generateEpochs } from '../datasets/generate.js';
import { NETWORK_PRESETS, type NetworkPreset, networkPreset } from '../network/presets.js';
import { naiveReport } from './naive-report.js';
import { type BaselineOptions, booleanOption, type RunOptions, runConsortium } from './run.js';

/** The options of {@link simulate}. All have defaults. There is no `functions`, because the generated schema names none. */
export interface SimulateOptions extends Omit<DryRunOptions, 'functions'>, BaselineOptions {
  /** The number n of banks, from 1 to 256; 7 by default. */
  readonly banks?: number;
  /** The number of banks that are Byzantine: by default f if adversaries are named, and 0 otherwise. Above f no guarantee holds. */
  readonly actualFaults?: number;
  /** The number of records in the generated table; 1000 by default. */
  readonly records?: number;
  /** The share of keys on which one honest bank has an error; 0.01 by default. */
  readonly divergence?: number;
  /**
   * The share of keys on which so many honest banks have different errors that no version settles; 0 by default.
   * This and `divergence` add up to at most 1.
   */
  readonly disputed?: number;
  /** The share of keys on which every honest bank's amount is off by up to five cents; 0 by default. */
  readonly noise?: number;
  /** The strategies of the Byzantine banks, assigned in turn: names of built-in ones, or your own. */
  readonly adversaries?: readonly (string | Adversary)[];
  /** Determines the data, the keys, the network and the adversaries' choices; 1 by default. */
  readonly seed?: number;
  /** The number of consecutive epochs; 1 by default. */
  readonly epochs?: number;
  /**
   * The share of records that change from one epoch to the next. Banks make new errors in each epoch. By default every epoch has
   * entirely new records.
   */
  readonly change?: number;
  /** The name of a built-in network; `synchronous` by default. */
  readonly network?: NetworkPreset;
  /** The longest one-way latency of the network, in milliseconds. */
  readonly latencyMs?: number;
  /** The protocol to run; `naive` runs only the baseline. */
  readonly protocol?: 'concordat' | 'naive';
  /** Called at the end with the rows, breaks and explanations of the last epoch. Not called for naive broadcast. */
  readonly onDetails?: (details: OutcomeDetails) => void;
}

const OPTIONS: Readonly<Record<keyof SimulateOptions, true>> = {
  banks: true,
  actualFaults: true,
  records: true,
  divergence: true,
  disputed: true,
  noise: true,
  adversaries: true,
  seed: true,
  epochs: true,
  change: true,
  network: true,
  latencyMs: true,
  protocol: true,
  compress: true,
  onDetails: true,
  ...DRY_RUN_OPTIONS,
};

/**
 * Simulates a consortium on generated payment data. The real protocol and cryptography run on a deterministic network under the named
 * adversaries. An invariant checker watches the guarantees, and naive broadcast is measured for comparison.
 *
 * The same options give the same report, except for `durationMs`.
 *
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`, `ADVERSARY_UNKNOWN`
 * @example
 * ```ts
 * import { simulate } from 'concordat/sim';
 *
 * const report = await simulate({ banks: 4, records: 50, adversaries: ['equivocate'], seed: 7 });
 * console.log(report.agreement, report.violations.length); // true 0
 * console.log(report.perBank.filter(({ adversary }) => adversary).length); // 1
 * ```
 */
export async function simulate(options: SimulateOptions = {}): Promise<SimulationReport> {
  expectKnownOptions(options, OPTIONS);
  const banks = integerOption('banks', options.banks ?? 7, 1, MAX_BANKS);
  const faults = integerOption('faults', options.faults ?? maxFaults(banks), 0, banks);
  expectTolerance(banks, faults);
  const named = (options.adversaries ?? []).map(resolveAdversary);
  const byzantine = integerOption(
    'actualFaults',
    options.actualFaults ?? (named.length > 0 ? faults : 0),
    0,
    banks - 1,
  );
  if (byzantine > 0 && named.length === 0)
    optionError('actualFaults', 'is above 0, but no adversary is named');
  const records = integerOption('records', options.records ?? 1000, 1, 10_000_000);
  const epochs = integerOption('epochs', options.epochs ?? 1, 1, 10_000);
  const seed = integerOption('seed', options.seed ?? 1, 0, Number.MAX_SAFE_INTEGER);
  const divergence = share('divergence', options.divergence ?? 0.01);
  const disputed = share('disputed', options.disputed ?? 0);
  const noise = share('noise', options.noise ?? 0);
  const changing = options.change === undefined ? {} : { change: share('change', options.change) };
  if (divergence + disputed > 1) optionError('disputed', 'and divergence are above 1 together');
  if (disputed > 0 && banks === 1) optionError('disputed', 'needs two banks that can differ');
  const preset = choiceOption('network', options.network ?? 'synchronous', NETWORK_PRESETS);
  const protocol = options.protocol ?? 'concordat';
  if (protocol !== 'concordat' && protocol !== 'naive')
    optionError('protocol', 'is neither concordat nor naive');
  const latency = options.latencyMs;
  if (latency !== undefined) integerOption('latencyMs', latency, 0, 60_000);

  const random = new Random(seed);
  const places = random.fork('byzantine').shuffle(Array.from({ length: banks }, (_, i) => i));
  const chosen = places.slice(0, byzantine).sort((a, b) => a - b);
  const adversaries = new Map(chosen.map((bank, i) => [bank, named[i % named.length]!]));
  const honest = places.filter((bank) => !adversaries.has(bank)).sort((a, b) => a - b);
  const data = generateEpochs({
    banks,
    faults,
    records,
    divergence,
    disputed,
    noise,
    random,
    honest,
    epochs,
    ...changing,
  });
  const network = networkPreset(preset, { banks, ...(latency === undefined ? {} : { latencyMs: latency }) });
  const epochDatasets = data.map(({ datasets }) => datasets);
  const setup = await setUpDryRun(options, { schema: data[0]!.schema, faults, seed, epochs: epochDatasets });
  const run: RunOptions = {
    ...setup,
    epochs: epochDatasets.map((datasets) =>
      datasets.map((dataset, i) => ({ id: bankName(i, banks), dataset })),
    ),
    truths: data.map(({ truth }) => truth),
    adversaries,
    network,
    honestKnown: true,
    parameters: {
      ...setup.parameters,
      adversaries: named.map(({ name }) => name).join(',') || 'none',
      actualFaults: byzantine,
      records,
      divergence,
      ...(options.disputed === undefined ? {} : { disputed }),
      ...(options.noise === undefined ? {} : { noise }),
      epochs,
      ...changing,
    },
    compress: booleanOption('compress', options.compress),
  };
  if (protocol === 'naive') {
    if (run.prover) optionError('proofs', 'cannot go with naive broadcast');
    if (run.oprfLimits)
      optionError('profile', 'cannot be private in naive broadcast, which sends every record to all');
    return naiveReport(run);
  }
  const finished = runConsortium(run);
  options.onDetails?.(dryRunDetails(finished, finished.timeline));
  // The baseline is measured unless a run turns it off, so none of its figures is null.
  return finished.report as SimulationReport;
}

function bankName(index: number, banks: number): string {
  return `bank-${String(index + 1).padStart(String(banks).length, '0')}`;
}

function share(option: string, value: number): number {
  if (!(value >= 0 && value <= 1)) optionError(option, `is ${value}, not a share from 0 to 1`);
  return value;
}
