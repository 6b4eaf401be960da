// Turns the options of a simulation on given datasets into a run.
import { expectKnownOptions, expectSchema, optionError } from '../../data/option-error.js';
import {
  bankIndexOf,
  LOCAL_RUN_OPTIONS,
  type LocalRunOptions,
  setUpReconcile,
} from '../../protocol/local/options.js';
import { dryRunOutcome, type ReconcileOutcome } from '../../report/model/dry-run-report.js';
import { resolveAdversary } from '../adversaries/adversaries.js';
import type { Adversary } from '../adversaries/adversary.js';
import { shareRecords } from '../datasets/share-records.js';
import {
  booleanOption,
  NETWORK_OPTIONS,
  type NetworkOptions,
  networkOf,
  type RunOptions,
  runConsortium,
} from './run.js';

/** The options of a run on given datasets. */
export interface DatasetsRunOptions extends LocalRunOptions, NetworkOptions {
  /** The adversary that controls each Byzantine bank, by the bank's name: the name of a built-in one, or your own. */
  readonly adversaries?: Readonly<Record<string, string | Adversary>>;
  /** Selects whether naive broadcast and the lower bound are measured; true by default. If false, the report has null for both. */
  readonly baseline?: boolean;
}

/**
 * Validates the options of a run on given datasets.
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`, `ADVERSARY_UNKNOWN`, `ADVERSARY_INVALID`
 */
export async function planDatasetsRun(options: DatasetsRunOptions): Promise<RunOptions> {
  expectKnownOptions(options, {
    ...LOCAL_RUN_OPTIONS,
    ...NETWORK_OPTIONS,
    adversaries: true,
    baseline: 'internal',
  });
  expectSchema(options.schema);
  if (options.datasets === undefined) optionError('datasets', 'is needed together with a schema');
  if (Array.isArray(options.adversaries) || typeof (options.adversaries ?? {}) !== 'object')
    optionError('adversaries', "must be given by bank together with datasets, as in { west: 'falsify' }");
  const { banks, ...setup } = await setUpReconcile(options);
  const adversaries = new Map<number, Adversary>();
  for (const [id, adversary] of Object.entries(options.adversaries ?? {})) {
    adversaries.set(bankIndexOf(banks, id, 'adversaries'), resolveAdversary(adversary));
    if (id === setup.reportOf) optionError('reportOf', `names "${id}", which an adversary controls`);
  }
  if (adversaries.size === banks.length) optionError('adversaries', 'leaves no honest bank');
  const assignments = [...adversaries].map(([bank, { name }]) => `${banks[bank]!.id}=${name}`);
  const datasets = shareRecords(
    setup.schema,
    banks.map(({ dataset }) => dataset),
  );
  return {
    ...setup,
    epochs: [banks.map((bank, i) => ({ ...bank, dataset: datasets[i]! }))],
    truths: [null],
    adversaries,
    network: networkOf(options, banks.length),
    honestKnown: false,
    parameters: { ...setup.parameters, adversaries: assignments.join(',') || 'none' },
    baseline: booleanOption('baseline', options.baseline) ?? true,
    compress: booleanOption('compress', options.compress),
  };
}

/** Simulates one epoch on given datasets, and returns all that the files of `concordat reconcile` need. */
export async function datasetsOutcome(options: DatasetsRunOptions): Promise<ReconcileOutcome> {
  const run = runConsortium(await planDatasetsRun(options));
  return dryRunOutcome(run, run.report, run.timeline);
}
