import type { ConflictRow } from './conflict-row.js';
import { existenceBound } from './key-class.js';
import type { ReconcileRequest } from './reconcile-request.js';

/** An input that brought a part of its book, having no tags for the rest. It is its own word, under its signature. */
export interface LeftOut {
  /** Its name. */
  readonly bank: string;
  /** How many records it left out. */
  readonly records: number;
}

/** Counts by input as a member of what is told; none where nobody left anything out. */
export const namedLeftOut = (
  banks: readonly string[],
  counts: readonly number[] | undefined,
): { leftOut?: LeftOut[] } =>
  counts ? { leftOut: banks.flatMap((bank, i) => (counts[i] ? [{ bank, records: counts[i] }] : [])) } : {};

/**
 * Whether a key was voted absent only with inputs that may have left it out. It stays open then. A liar gains nothing by saying
 * so of itself: it takes its vote from absence, as it would by claiming the key.
 */
export function isAbsenceInDoubt(
  { standing, column }: ConflictRow,
  { leftOut, faults }: Pick<ReconcileRequest, 'leftOut' | 'faults'>,
): boolean {
  if (!leftOut || standing.exists !== false) return false;
  const sure = column.filter((version, input) => version === 0 && !leftOut[input]).length;
  return sure < existenceBound(column.length, faults);
}
