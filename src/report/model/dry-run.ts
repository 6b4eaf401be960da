import type { ConcordatError } from '../../crypto/encoding/error.js';
import { expectKnownOptions } from '../../data/option-error.js';
import { describeNetwork } from '../../virtual/network.js';
import { DATASETS_OPTIONS, type DatasetsOptions, setUpReconcile } from '../../virtual/options.js';
import { withRaisedLimits } from '../../virtual/raise-limits.js';
import { LOCAL_NETWORK, type ReconcileProgress, runLocally } from '../../virtual/run-locally.js';
import { dryRunOutcome, dryRunReport, type ReconcileOutcome, wallClock } from './dry-run-report.js';

/**
 * Runs one epoch among honest banks, as `reconcile` does, and returns the full report that the command line prints.
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`, `TOO_MANY_DIFFERENCES`
 */
export async function dryRun(
  options: DatasetsOptions,
  onError?: (error: ConcordatError) => void,
): Promise<ReconcileOutcome> {
  expectKnownOptions(options, DATASETS_OPTIONS);
  const setup = withRaisedLimits(await setUpReconcile(options));
  const startedAt = wallClock();
  const { consortium, record } = await runLocally(setup, setup.banks, {
    clock: wallClock,
    onError,
    onProgress: (progress) => setup.onProgress?.(describeProgress(progress)),
  });
  const finished = {
    setup,
    consortium,
    last: record,
    adversaries: new Map(),
    network: describeNetwork(LOCAL_NETWORK),
    startedAt,
  };
  return dryRunOutcome(finished, dryRunReport(finished), null);
}

function describeProgress({ stage, banks, messages }: ReconcileProgress): string {
  if (stage === 'setup') return `setting up ${banks} banks`;
  if (stage === 'oprf') return `requesting OPRF evaluations, ${messages} messages delivered`;
  return messages === 0 ? 'epoch 1 of 1' : `epoch 1 of 1, ${messages} messages delivered`;
}
