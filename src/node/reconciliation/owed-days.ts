import { runOf } from '../../consortium/signing/run.js';
import { resultState } from '../../protocol/effects/sealed-output.js';
import { isSkipped } from '../../protocol/model/seal/reconfiguration-document.js';
import { wallTime } from '../../system/time.js';
import { epochNotes, missedDaysFile, type PendingResult } from '../results/index.js';
import type { NodeConfig } from '../service/config.js';
import { Calendar, selectedDays } from './calendar.js';

/**
 * Continues the count of scheduled days from the previous result, and records the days that this seal
 * passes over. Returns the first day that is still owed. The count starts again after missing folders,
 * which the ledger lists as epochs.
 * @throws `OUTPUT_FAILED`
 */
export function countDays(
  config: Pick<NodeConfig, 'results' | 'epochs' | 'data'>,
  { manifest, bank, sealed, info, consortium, isFetched }: PendingResult,
): string | undefined {
  const { results, epochs, data } = config;
  if (!epochs.cron) return undefined;

  let last = sealed.epoch - 1;
  while (consortium && isSkipped(consortium, last)) last--;
  const before = epochNotes.firstDetails(results, last);

  const run = runOf(sealed.seal.header);
  // The ledger lists any other epoch by its number.
  const hasBreaks = resultState(sealed) === 'complete' && !isFetched;
  const isCompared = hasBreaks && sealed.inputs.includes(manifest.indexOf(bank));
  // `data.asOf` counts from the run, so it finds that day's rows in a later export too, or none.
  const asOf = data?.asOf;
  const selectsByRun = typeof asOf === 'number';
  const hasSelectedDay = selectsByRun && info?.records !== 0;
  // If the export's time is unknown, the present time errs towards an entry.
  const exportedAt = isCompared && !hasSelectedDay ? (info?.exported?.getTime() ?? wallTime()) : null;

  const sealedRun = { run, exportedAt, selectsByRun };
  const { missed, owedDay } = new Calendar(epochs).afterSeal(before?.owedDay, sealedRun, wallTime());
  if (missed) {
    const booked = selectsByRun ? selectedDays(missed, asOf) : null;
    missedDaysFile.write(results, sealed.epoch, { scheduled: missed, booked });
  }
  return owedDay;
}
