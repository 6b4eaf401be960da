/**
 * The files in `results/missed-days`, each with the scheduled days that one epoch's seal passed over. They
 * lie outside the epochs' folders, so that no release deletes them when it prunes results.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { asOutput } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { jsonText, readChecksummed, withChecksum } from '../../system/json-file.js';
import { makeDirectory, replaceFile } from '../../system/output.js';
import { epochName } from '../storage/epoch-names.js';

const dayShape = v.pipe(v.string(), v.isoDate());
const rangeShape = v.object({ first: dayShape, last: dayShape });
const fileShape = v.object({
  version: v.literal(1),
  scheduled: rangeShape,
  /** The days that `data.asOf` would have selected, if it was a number. */
  booked: v.nullable(rangeShape),
});

/** Two days as `yyyy-mm-dd`, and those between them. */
export type DayRange = v.InferOutput<typeof rangeShape>;

/** The days that a seal passed over. */
export type MissedDays = Omit<v.InferOutput<typeof fileShape>, 'version'>;

/** Returns the folder of these files. */
export const missedDaysFolder = (results: string): string => join(results, 'missed-days');

const fileOf = (results: string, epoch: number): string =>
  join(missedDaysFolder(results), `${epochName(epoch)}.json`);

/**
 * Writes an epoch's file. Call it before the epoch's folder appears, because the ledger reads each epoch
 * once.
 * @throws `OUTPUT_FAILED`
 */
export function write(results: string, epoch: number, days: MissedDays): void {
  const folder = missedDaysFolder(results);
  asOutput(folder, () => makeDirectory(folder));
  replaceFile(fileOf(results, epoch), withChecksum(jsonText({ version: 1, ...days })));
}

/**
 * Returns the days that an epoch's seal passed over, or null if there are none.
 * @throws `INPUT_UNREADABLE`, `VERSION_UNSUPPORTED`
 */
export function read(results: string, epoch: number): MissedDays | null {
  const file = fileOf(results, epoch);
  return existsSync(file) ? readChecksummed(fileShape, file) : null;
}
