/** Spells epochs and runs as a node's files and its log have them. */

import { scheduledTimeOf } from '../../consortium/signing/run.js';

/** Returns an epoch's number as the names of files and folders have it. */
export const epochName = (epoch: number): string => String(epoch).padStart(6, '0');

/** Returns the epoch after which a folder is named, or null if it has another name. */
export const epochOfName = (name: string): number | null =>
  /^(\d{6}|[1-9]\d{6,14})$/.test(name) ? Number(name) : null;

/** Returns a run with its scheduled time in ISO 8601, which is null for a requested run. */
export function runFields(run: number): { run: number; scheduled: string | null } {
  const time = scheduledTimeOf(run);
  return { run, scheduled: time > 0 ? new Date(time).toJSON() : null };
}
