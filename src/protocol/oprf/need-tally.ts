/**
 * The figures from which an OPRF server derives its budgets. Banks hold copies of one table, so the evaluations that
 * the servers need for their own exports measure what an honest client needs. `test/model/oprf-budget` models the rules.
 */

import { struct, varint } from '../../crypto/encoding/encoding.js';

/** The figures that a server announces about its own bank. */
export interface NeedFigures {
  /** The end of the server's budget period, in seconds since 1970. */
  readonly periodEnd: number;
  /** The evaluations that the bank's exports have needed under this key, as far back as the server's counts go. */
  readonly need: number;
  /** The part of `need` that arose in this period. */
  readonly periodNeed: number;
  /** The number of records in the bank's dataset or in the base, whichever is larger. */
  readonly tableSize: number;
}

/** One bank's latest figures, as a server keeps them. */
export interface NeedTally extends NeedFigures {
  /** The need that counts in the server's current period: new need, and earlier need that was never credited. */
  readonly creditable: number;
  /** The need that earlier periods credited beyond this bank's, since its figures were last up to date. */
  readonly advanced: number;
}

/** The tally of a bank that has announced nothing. */
export const EMPTY_TALLY: NeedTally = {
  periodEnd: 0,
  need: 0,
  periodNeed: 0,
  tableSize: 0,
  creditable: 0,
  advanced: 0,
};

/** The encodings of the fields of {@link NeedFigures}. */
export const figureFields = { periodEnd: varint, need: varint, periodNeed: varint, tableSize: varint };
/** The encoding of a tally in the counts. */
export const tallyCodec = struct<NeedTally>({ ...figureFields, creditable: varint, advanced: varint });

/** Returns the need that an announcement adds to a tally, or null if it must be ignored. */
function addedNeed(tally: NeedTally, figures: NeedFigures, periodEnd: number): number | null {
  if (figures.periodEnd > periodEnd || figures.periodEnd < tally.periodEnd) return null;
  // Need from before the first announcement may have been credited under counts that are lost.
  if (tally.periodEnd === 0) return figures.periodEnd === periodEnd ? figures.periodNeed : null;
  const added = figures.need - tally.need;
  // The cumulative figure starts again from 0 if the announcing server has lost its counts.
  if (figures.periodEnd > tally.periodEnd) return Math.max(added, figures.periodNeed);
  return added < 0 ? null : added;
}

/** Returns a tally after an untrusted announcement, which may be late or repeated, in the period that ends at `periodEnd`. */
export function withAnnouncement(tally: NeedTally, figures: NeedFigures, periodEnd: number): NeedTally {
  const added = addedNeed(tally, figures, periodEnd);
  if (added === null) return tally;
  const isCurrent = figures.periodEnd === periodEnd;
  // Need of earlier periods may stem from changes that were credited then, on the figures of other banks.
  const late = isCurrent ? Math.max(0, added - figures.periodNeed) : added;
  const covered = Math.min(late, tally.advanced);
  const isRepeat = figures.periodEnd === tally.periodEnd;
  return {
    periodEnd: figures.periodEnd,
    need: figures.need,
    periodNeed: figures.periodNeed,
    tableSize: Math.max(figures.tableSize, isRepeat ? tally.tableSize : 0),
    // A Byzantine bank could otherwise make the counts impossible to encode.
    creditable: Math.min(tally.creditable + (added - covered), Number.MAX_SAFE_INTEGER),
    advanced: isCurrent ? 0 : tally.advanced - covered,
  };
}

/**
 * Returns a tally for the next period. A bank that is behind the credited figure starts level with it, because its new
 * need would otherwise not count until it had caught up.
 */
export const realigned = (tally: NeedTally, credited: number): NeedTally => ({
  ...tally,
  creditable: Math.max(0, tally.creditable - credited),
  advanced: tally.advanced + Math.max(0, credited - tally.creditable),
});

/**
 * Returns a tally without the part that exceeds the accepted figures. An honest bank restores that part with its
 * next announcement.
 */
export function confirmedPart(
  tally: NeedTally,
  accepted: { readonly tableSize: number; readonly need: number; readonly credited: number },
): NeedTally {
  const unconfirmed = Math.max(0, tally.creditable - accepted.credited);
  return {
    ...tally,
    need: Math.max(0, tally.need - unconfirmed),
    periodNeed: Math.min(tally.periodNeed, accepted.need),
    tableSize: Math.min(tally.tableSize, accepted.tableSize),
    creditable: tally.creditable - unconfirmed,
  };
}

/**
 * Returns the larger of a server's own figure and the (f + 1)-th highest of all. Some honest bank has at least that
 * figure, and neither idle nor Byzantine banks can hold it below what f + 1 honest banks have.
 */
export function acceptedFigure(figures: readonly number[], own: number, faults: number): number {
  const descending = [...figures].sort((a, b) => b - a);
  return Math.max(figures[own]!, descending[faults]!);
}
