import { MAX_BANKS } from '../../protocol/config/manifest.js';
import { STATISTICS_MODES, type StatisticsMode } from '../../protocol/config/parameters.js';
import { expectTolerance, maxFaults } from '../../protocol/config/quorum.js';
import { expectKnownOptions, integerOption, optionError } from '../../protocol/local/option-error.js';
import {
  dryRunStatistics,
  loadSuite,
  oprfLimitsOf,
  type ProfileOptions,
} from '../../protocol/local/options.js';
import { Random } from '../../protocol/local/random.js';
import { describeRules, type ResultRules, resultRulesOf } from '../../protocol/local/result-rules.js';
import { type OutcomeDetails, outcomeDetails } from '../../report/model/outcome-details.js';
import type { Report } from '../../report/model/report.js';
import { resolveAdversary } from '../adversaries/adversaries.js';
import type { Adversary } from '../adversaries/strategy/adversary.js';
import { generateEpochs } from '../datasets/generate.js';
import { NETWORK_PRESETS, type NetworkPreset, networkPreset } from '../network/presets.js';
import { naiveReport } from './naive-report.js';
import { type ProofOptions, proverOf } from './proof-options.js';
import { compressOption, type RunOptions, rateLimitParameter, runConsortium } from './run.js';

/**
 * Options of {@link simulate}; every one has a default. `decide` and `reconcile` are as in {@link ResultRules}; the
 * generated schema names no function, so there are none to give.
 */
export interface SimulateOptions extends Omit<ResultRules, 'functions'>, ProofOptions, ProfileOptions {
  /** n, 1 to 256; 7 by default. */
  readonly banks?: number;
  /** f, the faults to bear; ⌊(n − 1)/3⌋ by default. */
  readonly faults?: number;
  /** How many banks really are Byzantine; f by default when adversaries are named, else 0. More than f breaks things. */
  readonly actualFaults?: number;
  /** Records of the generated table; 1000 by default. */
  readonly records?: number;
  /** Share of the keys on which one honest bank errs; 0.01 by default. */
  readonly divergence?: number;
  /**
   * Share of the keys on which so many honest banks err, each in its own way, that no version settles; 0 by default.
   * Together with `divergence` at most 1.
   */
  readonly disputed?: number;
  /** Share of the keys on which every honest bank's amount is off by up to five cents; 0 by default. */
  readonly noise?: number;
  /**
   * The most records of disputed or narrowly settled keys that one bank can be made to disclose in an epoch. Keys beyond it stay
   * unresolved. The default is that of a real node: as many records as always fit into one payload.
   */
  readonly disclosureRateLimit?: number;
  /** Strategies of the Byzantine banks, in turn: names of built-in ones, or your own. */
  readonly adversaries?: readonly (string | Adversary)[];
  /** Decides everything; 1 by default. */
  readonly seed?: number;
  /** Epochs in sequence; 1 by default. */
  readonly epochs?: number;
  /**
   * Share of the records that change from one epoch to the next; banks err anew in each, on as many keys. Left out, every
   * epoch has records of its own.
   */
  readonly change?: number;
  /** The name of a built-in network; `synchronous` by default. */
  readonly network?: NetworkPreset;
  /** Longest one-way latency of the network, in milliseconds. */
  readonly latencyMs?: number;
  /** What becomes of the column statistics; `aggregate` by default, but `none` under the `private` profile unless proofs are required. */
  readonly statistics?: StatisticsMode;
  /** What to run; `naive` is the baseline alone. */
  readonly protocol?: 'concordat' | 'naive';
  /**
   * Whether naive broadcast is measured compressed too, for `naive.compressedBytes` of the report. That takes about a second
   * for 3 MB, so by default it is done where the books that differ have 2 MiB together at most.
   */
  readonly compress?: boolean;
  /** Told what is going on. */
  readonly onProgress?: (text: string) => void;
  /** Told at the end what became of the last epoch, record by record; naive broadcast has nothing to tell. */
  readonly onDetails?: (details: OutcomeDetails) => void;
}

const OPTIONS: Readonly<Record<keyof SimulateOptions, true>> = {
  banks: true,
  faults: true,
  actualFaults: true,
  records: true,
  divergence: true,
  disputed: true,
  noise: true,
  disclosureRateLimit: true,
  adversaries: true,
  seed: true,
  epochs: true,
  change: true,
  network: true,
  latencyMs: true,
  statistics: true,
  proofs: true,
  prover: true,
  profile: true,
  oprfBudget: true,
  oprfAllowance: true,
  protocol: true,
  decide: true,
  reconcile: true,
  compress: true,
  onProgress: true,
  onDetails: true,
};

/**
 * Simulates a consortium on generated payment data: real protocol and cryptography, deterministic network, the named
 * adversaries, an oracle that checks the guarantees, and naive broadcast measured beside it.
 *
 * The same options give the same report, `durationMs` aside.
 *
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`, `ADVERSARY_UNKNOWN`
 * @example
 * ```ts
 * import { simulate } from 'concordat';
 *
 * const report = await simulate({ banks: 4, records: 50, adversaries: ['equivocate'], seed: 7 });
 * console.log(report.agreement, report.violations.length); // true 0
 * console.log(report.perBank.filter(({ adversary }) => adversary).length); // 1
 * ```
 */
export async function simulate(options: SimulateOptions = {}): Promise<Report> {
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
  const statistics = oneOf('statistics', options.statistics ?? dryRunStatistics(options), STATISTICS_MODES);
  const manifestParameters = {
    statistics,
    ...rateLimitParameter(options.disclosureRateLimit),
  };
  const preset = oneOf('network', options.network ?? 'synchronous', NETWORK_PRESETS);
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
  const suite = await loadSuite(options);
  const run: RunOptions = {
    schema: data[0]!.schema,
    epochs: data.map(({ datasets }) => datasets.map((dataset, i) => ({ id: bankName(i, banks), dataset }))),
    truths: data.map(({ truth }) => truth),
    faults,
    adversaries,
    network,
    manifestParameters,
    prover: proverOf(options, data[0]!.schema, manifestParameters),
    guessing: oprfLimitsOf(
      options,
      faults,
      data.map(({ datasets }) => datasets),
    ),
    rules: resultRulesOf(options),
    suite,
    seed,
    honestKnown: true,
    parameters: {
      banks,
      faults,
      actualFaults: byzantine,
      records,
      divergence,
      ...(options.disputed === undefined ? {} : { disputed }),
      ...(options.noise === undefined ? {} : { noise }),
      adversaries: named.map(({ name }) => name).join(',') || 'none',
      statistics,
      ...(options.disclosureRateLimit === undefined ? {} : { quota: options.disclosureRateLimit }),
      ...describeRules(options),
      seed,
      epochs,
      ...changing,
    },
    compress: compressOption(options.compress),
    onProgress: options.onProgress,
  };
  if (protocol === 'naive' && run.prover) optionError('proofs', 'cannot go with naive broadcast');
  if (protocol === 'naive' && run.guessing)
    optionError('profile', 'cannot be private in naive broadcast, which sends every record to all');
  if (protocol === 'naive') return naiveReport(run);
  const finished = runConsortium(run);
  options.onDetails?.(outcomeDetails(finished, run));
  return finished.report;
}

function bankName(index: number, banks: number): string {
  return `bank-${String(index + 1).padStart(String(banks).length, '0')}`;
}

function share(option: string, value: number): number {
  if (!(value >= 0 && value <= 1)) optionError(option, `is ${value}, not a share from 0 to 1`);
  return value;
}

function oneOf<T extends string>(option: string, value: T, known: readonly T[]): T {
  if (!known.includes(value))
    optionError(option, `is ${JSON.stringify(value)}, not one of ${known.join(', ')}`);
  return value;
}
