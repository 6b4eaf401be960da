import type { Manifest } from '../../consortium/manifest/manifest.js';
import { type Inspection, isAbsent, trialRead } from '../../node/service/inspection.js';
import type { CreateJobs } from '../../node/service/job.js';
import { ReplicationJob } from '../../replication/node/job.js';
import { existsSync } from '../../system/files.js';
import { readExport } from './book-reader.js';
import { MatchingJob } from './job.js';
import { newestSummary } from './period-folder.js';
import { bookFile } from './store.js';
import { expectMatchingManifest, NO_LOG } from './terms.js';

/** Checks what bilateral matching needs and cannot work with, and returns the function that creates its jobs. */
export async function inspectMatching(inspection: Inspection): Promise<CreateJobs> {
  const { checked, consortium, options } = inspection;
  const { manifest } = consortium!;
  const { replication, directory } = checked.valid;
  await checked.check('manifest', () => expectMatchingManifest(manifest));
  if (replication?.machine) checked.report('replication.machine', `must be left out: ${NO_LOG}`);
  if (directory && !options.log && !existsSync(bookFile(directory)))
    checked.report(
      'directory',
      `${directory} has no book: mount it; or start once with --log new if this bank has never matched, else with --log lost`,
    );
  await checkRecords(inspection, manifest);
  // Decisions may run beside matching.
  return (context) => [new MatchingJob(context), new ReplicationJob(context, undefined)];
}

async function checkRecords({ checked, options }: Inspection, manifest: Manifest): Promise<void> {
  const { data, results } = checked.valid;
  if (!options.records && !options.embedded && isAbsent(checked, 'data'))
    checked.report('data', 'is missing; matching needs data, or the option records of openBank');
  if (!data) return;
  if (data.publication) checked.report('data.publication', 'does not apply to matching');
  if (!data.export)
    checked.report(
      'data.export',
      'is missing: write "full" if each export has all live rows, or "additions" if it has only new and amended ones',
    );
  if (!options.thorough || !data.export) return;
  const { settings, onBadRow } = trialRead(checked);
  const newest = results ? await checked.check('results', () => newestSummary(results)) : null;
  await checked.check('data.source', () =>
    readExport(settings, manifest, (newest?.period ?? 0) + 1, onBadRow),
  );
}
