import type { ReconcileRequest } from '../outcome/request.js';
import type { Entry } from '../records/dataset.js';
import type { ConflictRow } from './conflict.js';

/**
 * Returns the record that an input holds in a row, if this bank knows it: the version was opened to all, this
 * bank holds the same version, or a dry run reveals it. Returns null if the record is hidden or the input
 * lacks the key.
 *
 * Different banks know different records, so the result may be used only for reporting, never for deciding.
 */
export function knownRecord(request: ReconcileRequest, row: ConflictRow, input: number): Entry | null {
  const version = row.column[input] ?? 0;
  if (version === 0) return null;
  const open = request.closed.has(row) ? null : request.versions.get(row)?.[version - 1];
  if (open) return open;
  const revealed = request.revealed?.get(row)?.[input];
  if (revealed) return revealed;
  const isOwn = request.self !== undefined && request.self !== null && row.column[request.self] === version;
  return isOwn ? (request.local.get(row) ?? null) : null;
}

/**
 * Returns any known record of the row, or else this bank's own, to identify the key. Returns null if there is
 * none.
 */
export function anyRecord(request: ReconcileRequest, row: ConflictRow): Entry | null {
  for (const input of row.column.keys()) {
    const entry = knownRecord(request, row, input);
    if (entry) return entry;
  }
  return request.local.get(row) ?? null;
}
