import type { ConflictRow } from './conflict-row.js';
import { existenceBound, settledBound } from './key-class.js';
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
 * Whether a key was voted absent only with inputs that may have left it out. It stays open then. A liar that says so of itself
 * takes its vote from absence, as it would by claiming the key, and need not know the key for that.
 */
export function isAbsenceInDoubt(
  { standing, column }: ConflictRow,
  { leftOut, faults }: Pick<ReconcileRequest, 'leftOut' | 'faults'>,
): boolean {
  if (!leftOut || standing.exists !== false) return false;
  const sure = column.filter((version, input) => version === 0 && !leftOut[input]).length;
  return sure < existenceBound(column.length, faults);
}

/** Places of the inputs that show no record of a key, and have not shown all that they have. */
export const unheardIn = (
  { column }: ConflictRow,
  { leftOut = [] }: Pick<ReconcileRequest, 'leftOut'>,
): number[] => leftOut.flatMap((records, input) => (records > 0 && column[input] === 0 ? [input] : []));

/**
 * Whether a key that exists stays open since more than f inputs may have left it out, and no version would be settled against them
 * all. What lacks a tag is what changed: those who are heard are those who are out of date. Liars alone are too few to cause it.
 */
export function isValueInDoubt(
  row: ConflictRow,
  request: Pick<ReconcileRequest, 'leftOut' | 'faults'>,
): boolean {
  const unheard = unheardIn(row, request).length;
  if (!row.standing.exists || unheard <= request.faults) return false;
  const bound = settledBound(row.standing.held + unheard, request.faults);
  return row.digests.every((_, v) => row.column.filter((version) => version === v + 1).length < bound);
}
