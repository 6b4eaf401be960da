import { scheduledTimeOf } from '../../consortium/signing/run.js';

/** The details in `epoch.json` about an epoch that this node began, or for which it tried to read. */
export interface EpochInfo {
  /** The number of records that this node read for the sealed run. */
  readonly records?: number;
  /** The number of further rows of that export, which belong to other partitions. */
  readonly otherPartitionRows?: number;
  /** The time at which that export was written or, if it is no file, read. */
  readonly exported?: Date;
  /** Set if that export ended with a line end. */
  readonly hasLineEnd?: boolean;
  /** The number of keys on which those records differed from the epoch's base. */
  readonly claims?: number;
  /** The reader's notices. They are unknown after a restart during the epoch. */
  readonly notices?: readonly string[];
  /** The reason why this bank had no records for the epoch, and the remedy. It quotes no cell. */
  readonly readFailure?: string;
  readonly durationMs?: number;
  /** The OPRF servers that did not reply. */
  readonly oprf?: { readonly silent: readonly string[] };
}

/** Returns a run with its scheduled time in ISO 8601, which is null for a requested run. */
export function runFields(run: number): { run: number; scheduled: string | null } {
  const time = scheduledTimeOf(run);
  return { run, scheduled: time > 0 ? new Date(time).toJSON() : null };
}
