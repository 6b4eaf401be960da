import { expectKnownOptions, optionError } from '../../data/option-error.js';
import {
  bankIndexOf,
  RECONCILE_OPTIONS,
  type ReconcileOptions,
  setUpReconcile,
} from '../../protocol/local/options.js';
import { dryRunOutcome, type ReconcileOutcome } from '../../report/model/dry-run-report.js';
import { resolveAdversary } from '../adversaries/adversaries.js';
import type { Adversary } from '../adversaries/adversary.js';
import { networkPreset } from '../network/presets.js';
import { type BaselineOptions, booleanOption, runConsortium } from './run.js';

/** The options of {@link simulateDatasets}. */
export interface SimulateDatasetsOptions extends ReconcileOptions, BaselineOptions {
  /** The adversary that controls each Byzantine bank, by the bank's name: the name of a built-in one, or your own. */
  readonly adversaries?: Readonly<Record<string, string | Adversary>>;
  /** Selects whether naive broadcast and the lower bound are measured; true by default. If false, the report has null for both. */
  readonly baseline?: boolean;
}

/**
 * Reconciles the given datasets in the simulator, with adversaries, the invariant checker and the naive baseline.
 *
 * Without adversaries, the same seed gives the same rows, breaks and seal as `reconcile`, which is faster.
 *
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`, `ADVERSARY_UNKNOWN`
 * @example
 * ```ts
 * import { Dataset, defineSchema } from 'concordat';
 * import { simulateDatasets } from 'concordat/sim';
 *
 * const schema = defineSchema({
 *   name: 'accounts',
 *   version: 1,
 *   absence: 'abstain',
 *   key: ['account'],
 *   fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
 * });
 * const copy = Dataset.fromObjects(schema, [{ account: 1, balance: '12.50' }]);
 * const datasets = { north: copy, south: copy, east: copy, west: copy };
 *
 * const { report, rows } = await simulateDatasets({ schema, datasets, adversaries: { west: 'falsify' } });
 * console.log(report.violations.length, rows[0]?.values); // 0 [ 1n, 1250n ]
 * ```
 */
export async function simulateDatasets(options: SimulateDatasetsOptions): Promise<ReconcileOutcome> {
  expectKnownOptions(options, { ...RECONCILE_OPTIONS, adversaries: true, baseline: true, compress: true });
  const { banks, ...setup } = await setUpReconcile(options);
  const adversaries = new Map<number, Adversary>();
  for (const [id, adversary] of Object.entries(options.adversaries ?? {})) {
    adversaries.set(bankIndexOf(banks, id, 'adversaries'), resolveAdversary(adversary));
    if (id === setup.reportOf) optionError('reportOf', `names "${id}", which an adversary controls`);
  }
  const assignments = [...adversaries].map(([bank, { name }]) => `${banks[bank]!.id}=${name}`);
  const run = runConsortium({
    ...setup,
    epochs: [banks],
    truths: [null],
    adversaries,
    network: networkPreset('synchronous', { banks: banks.length }),
    honestKnown: false,
    parameters: { ...setup.parameters, adversaries: assignments.join(',') || 'none' },
    baseline: booleanOption('baseline', options.baseline) ?? true,
    compress: booleanOption('compress', options.compress),
  });
  return dryRunOutcome(run, run.report, run.timeline);
}
