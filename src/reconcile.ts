import { expectKnownOptions } from './data/option-error.js';
import type { ReconcileOptions } from './protocol/local/options.js';
import type { ReconcileOutcome } from './report/model/dry-run-report.js';

/**
 * Reconciles the datasets of several banks in this process, with the real protocol and real cryptography.
 *
 * This is a dry run: it creates the keys and the manifest of all banks, so its seal proves nothing to others and is marked
 * accordingly. Banks that do not trust each other would each run their own `Bank` and get the same rows. All banks follow the
 * protocol here; to add adversaries, invariant checks and the naive baseline, use `simulateDatasets` of `concordat/sim`.
 *
 * By default the schema's rules compute the result from the agreed inputs. `options.functions`, `options.decide` and
 * `options.reconcile` replace them by any deterministic function.
 *
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`
 * @example
 * ```ts
 * import { Dataset, defineSchema, reconcile } from 'concordat';
 *
 * const schema = defineSchema({
 *   name: 'accounts',
 *   version: 1,
 *   absence: 'abstain',
 *   key: ['account'],
 *   fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
 * });
 * const copyOf = (balance: string) => Dataset.fromObjects(schema, [{ account: 1, balance }]);
 * const datasets = { north: copyOf('12.50'), south: copyOf('12.50'), east: copyOf('12.50'), west: copyOf('99.00') };
 *
 * const { report, rows, breaks } = await reconcile({ schema, datasets });
 * console.log(report.agreement, rows[0]?.values, breaks[0]?.dissenters); // true [ 1n, 1250n ] [ 'west' ]
 * ```
 */
export async function reconcile(options: ReconcileOptions): Promise<ReconcileOutcome> {
  // Loaded on demand, so that a program that only defines schemas or verifies seals does not load the protocol.
  const [{ RECONCILE_OPTIONS, setUpReconcile }, { LOCAL_NETWORK, runLocally }, reports] = await Promise.all([
    import('./protocol/local/options.js'),
    import('./protocol/local/local-run.js'),
    import('./report/model/dry-run-report.js'),
  ]);
  expectKnownOptions(options, RECONCILE_OPTIONS);
  const setup = await setUpReconcile(options);
  const startedAt = reports.wallClock();
  const { consortium, record } = runLocally(setup, setup.banks, reports.wallClock);
  const run = { setup, consortium, last: record, adversaries: new Map(), network: LOCAL_NETWORK, startedAt };
  return reports.dryRunOutcome(run, reports.dryRunReport(run), null);
}
