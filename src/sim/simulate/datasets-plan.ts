// Turns the options of a simulation on given datasets into a plan.
import { bankIndexOf, expectKnownOptions, expectSchema, throwOptionError } from '../../data/option-error.js';
import { dryRunOutcome, type ReconcileOutcome } from '../../report/model/dry-run-report.js';
import { DATASETS_OPTIONS, type DatasetsOptions, setUpReconcile } from '../../virtual/options.js';
import { withRaisedLimits } from '../../virtual/raise-limits.js';
import { resolveAdversary } from '../adversaries/adversaries.js';
import type { Adversary } from '../adversaries/adversary.js';
import { shareRecords } from '../datasets/share-records.js';
import {
  booleanOption,
  NETWORK_OPTIONS,
  type NetworkOptions,
  networkOf,
  runConsortium,
  type SimulationPlan,
} from './measured-consortium.js';

/** The options of a simulation on given datasets. */
export interface DatasetsPlanOptions extends DatasetsOptions, NetworkOptions {
  /**
   * The adversary that controls each Byzantine bank, by the bank's name: the name of a built-in one, or your
   * own.
   */
  readonly adversaries?: Readonly<Record<string, string | Adversary>>;
  /**
   * Selects whether naive broadcast and the lower bound are measured; true by default. If false, the report
   * has null for both.
   */
  readonly baseline?: boolean;
}

/**
 * Validates the options of a simulation on given datasets.
 * @param raisesLimits whether the limits follow the datasets, as in `reconcile`, or are a real consortium's
 * defaults
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`, `ADVERSARY_UNKNOWN`, `ADVERSARY_INVALID`
 */
export async function planOnDatasets(
  options: DatasetsPlanOptions,
  raisesLimits = false,
): Promise<SimulationPlan> {
  expectKnownOptions(options, {
    ...DATASETS_OPTIONS,
    ...NETWORK_OPTIONS,
    adversaries: true,
    baseline: 'internal',
  });
  expectSchema(options.schema);
  if (options.datasets === undefined) throwOptionError('datasets', 'is needed together with a schema');
  if (Array.isArray(options.adversaries) || typeof (options.adversaries ?? {}) !== 'object') {
    throwOptionError(
      'adversaries',
      "must be given by bank together with datasets, as in { west: 'falsify' }",
    );
  }
  const given = await setUpReconcile(options);
  const { banks, ...setup } = raisesLimits ? withRaisedLimits(given) : given;
  const adversaries = new Map<number, Adversary>();
  for (const [id, adversary] of Object.entries(options.adversaries ?? {})) {
    adversaries.set(bankIndexOf(banks, id, 'adversaries'), resolveAdversary(adversary));
    if (id === setup.reportOf) throwOptionError('reportOf', `names "${id}", which an adversary controls`);
  }
  if (adversaries.size === banks.length) throwOptionError('adversaries', 'leaves no honest bank');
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
    parameters: { ...setup.parameters, adversaries: assignments.join(',') || 'none' },
    baseline: booleanOption('baseline', options.baseline) ?? true,
    compress: booleanOption('compress', options.compress),
  };
}

/** Simulates one epoch on given datasets, and returns all that the files of `concordat reconcile` need. */
export async function datasetsOutcome(options: DatasetsPlanOptions): Promise<ReconcileOutcome> {
  const finished = await runConsortium(await planOnDatasets(options, true));
  return dryRunOutcome(finished, finished.report, finished.timeline);
}
