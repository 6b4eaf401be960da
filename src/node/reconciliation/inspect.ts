/** Checks the parts of a node's configuration that epochs need. */

import { expectBaseStore } from '../../host/storage/base-store.js';
import { oprfCost } from '../../protocol/oprf/messages.js';
import { PostgresFeed } from '../feeds/postgres/postgres-feed.js';
import { storeFolder } from '../service/config.js';
import { readRecords } from '../service/data-source.js';
import { type Inspection, isAbsent, isUsable, trialRead } from '../service/inspection.js';
import type { JobContext, MainJob } from '../service/job.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';
import { tableEpochOf } from '../service/reconfiguration.js';
import { basesPath } from '../storage/store.js';
import { ReconciliationJob } from './job.js';

const createJob = (context: JobContext): MainJob => new ReconciliationJob(context);

/** Checks the records and the store of bases, and returns the function that creates the job. */
export async function inspectReconciliation(inspection: Inspection): Promise<typeof createJob> {
  checkHasWork(inspection);
  if (inspection.options.thorough) await checkRuntimeInputs(inspection);
  return createJob;
}

/** Checks that a node without a table has no records, and returns the function that creates the job. */
export function inspectWithoutTable(inspection: Inspection): typeof createJob {
  const { checked, options } = inspection;
  if (checked.valid.data || options.records)
    checked.report(
      options.records ? 'records' : 'data',
      'has no effect, because the consortium has no table',
    );
  checkHasWork(inspection);
  return createJob;
}

/** Checks that a node without records has something else to do, and no schedule. */
function checkHasWork({ checked, options: { records, embedded } }: Inspection): void {
  const { epochs } = checked.valid;
  if (records || embedded || !isAbsent(checked, 'data')) return;
  if (isAbsent(checked, 'replication'))
    checked.report(
      'data',
      'is missing; a node needs data for epochs (or the option records of openBank), or replication, or both',
    );
  if (epochs?.cron || epochs?.follow.length) checked.report('epochs', 'has no effect without data');
}

/**
 * Returns a warning if the first epoch under a new OPRF key needs more evaluations for this many records than
 * the allowance and one period's budget grant. Otherwise returns null.
 */
function firstEpochShortfall(
  { manifest, previous }: ConsortiumConfiguration,
  records: number,
): string | null {
  const { oprf } = manifest;
  if (!oprf || previous?.manifest.oprf?.version === oprf.version) return null;
  const needed = oprfCost(2 * records);
  const granted = oprf.allowance + oprf.budget;
  if (needed <= granted) return null;
  const periods = Math.ceil((needed - granted) / oprf.budget);
  return `its ${records} records take ${needed} OPRF evaluations and the manifest grants ${granted}, so this bank would join only after ${periods} renewals of the budget: check that this is the right export, or agree on a manifest with "records" of ${records} or more`;
}

async function checkRuntimeInputs({ checked, consortium, epoch }: Inspection): Promise<void> {
  if (!consortium) return;
  const { data, directory } = checked.valid;
  const { manifest, chain } = consortium;
  if (directory && isUsable(checked, 'directory')) {
    const bases = basesPath(storeFolder(directory, tableEpochOf(consortium)));
    await checked.check('directory', () => expectBaseStore(bases, manifest));
  }
  if (!data) return;
  const { settings, onBadRow } = trialRead(checked);
  if (data.publication)
    await checked.check('data.publication', () => new PostgresFeed(settings, manifest.schema).check());
  const reading = await checked.check('data.source', () => readRecords(settings, manifest, epoch, onBadRow));
  const shortfall = reading && epoch === chain.epoch && firstEpochShortfall(consortium, reading.dataset.size);
  if (shortfall) checked.report('data.source', shortfall);
}
