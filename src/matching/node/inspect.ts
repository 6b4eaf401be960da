import type { Manifest } from '../../consortium/manifest/manifest.js';
import { loadSqlite } from '../../host/storage/sqlite.js';
import { type Inspection, isAbsent, trialRead } from '../../node/service/inspection.js';
import type { CreateJobs } from '../../node/service/job.js';
import { checkReplica } from '../../replication/node/inspect.js';
import { ReplicationJob } from '../../replication/node/job.js';
import { needsLog, periodMachine } from '../core/period/machine.js';
import { readExport } from './book-reader.js';
import { MatchingJob } from './job.js';
import { hasMatchingStore } from './store.js';
import { expectMatchingManifest, refuseSuccession } from './terms.js';

/** Checks what bilateral matching needs and cannot work with, and returns the function that creates its jobs. */
export async function inspectMatching(inspection: Inspection): Promise<CreateJobs> {
  const { checked, consortium, suite, options } = inspection;
  const { manifest, previous } = consortium!;
  const { replication, directory } = checked.valid;
  await checked.check('manifest', () => expectMatchingManifest(manifest));
  if (previous) await checked.check('successors', refuseSuccession);
  if (replication?.machine)
    checked.report('replication.machine', 'must be left out, because matching runs its own state machine');
  if (directory && options.log !== 'new' && !hasMatchingStore(directory))
    checked.report(
      'directory',
      `${directory} has no open items: mount it, or start once with --log new if this bank has never matched. Lost open items cannot be recovered (docs/guides/run-matching.md)`,
    );
  if (needsLog(manifest)) {
    await checked.check('manifest', loadSqlite);
    await checkReplica(checked, options);
  }
  await checkRecords(inspection, manifest);
  return (context) => {
    const log = new ReplicationJob(context, needsLog(manifest) ? periodMachine(manifest, suite) : undefined);
    return [new MatchingJob(context, log), log];
  };
}

async function checkRecords({ checked, options, epoch }: Inspection, manifest: Manifest): Promise<void> {
  const { data } = checked.valid;
  if (!options.records && !options.embedded && isAbsent(checked, 'data'))
    checked.report('data', 'is missing; matching needs data, or the option records of openBank');
  if (data?.publication) checked.report('data.publication', 'does not apply to matching');
  if (!data || !options.thorough) return;
  const { settings, onBadRow } = trialRead(checked);
  await checked.check('data.source', () => readExport(settings, manifest, Math.max(1, epoch), onBadRow));
}
