import { firstBreaks, type ShownState, shownState } from './break-order.js';
import type { NamedBreak } from './outcome-details.js';
import type { ShownBreak } from './shown-break.js';

/** The number of breaks that a summary shows with their values. */
const MAX_SHOWN = 5;

/**
 * The counts of breaks that a summary shows, and the first few breaks. Its memory does not grow with the
 * breaks.
 */
export class BreakTally {
  total = 0;
  /** The number of breaks for which {@link isLoneKey} holds. */
  loneKeys = 0;
  /** The breaks with which `breaks.csv` begins. */
  first: readonly NamedBreak[] = [];
  readonly byState = new Map<ShownState, number>();
  /** The number of breaks in each field, and with each fault of a whole row. */
  readonly bySubject = new Map<string, number>();

  add(breaks: readonly NamedBreak[]): void {
    this.total += breaks.length;
    this.first = firstBreaks(this.first.concat(breaks), MAX_SHOWN);
    for (const each of breaks) {
      if (isLoneKey(each)) this.loneKeys++;
      increment(this.byState, shownState(each));
      increment(this.bySubject, subjectOf(each));
    }
  }
}

/**
 * Returns whether a break is about an unvouched key with a single holder, whose record was compared with no
 * other.
 */
export const isLoneKey = ({ state, holders }: NamedBreak): boolean =>
  state === 'unvouched' && holders.length < 2;

/** Returns the column of a break, or what is wrong with its whole row. */
export function subjectOf({ field, about, isRepeat, state, dissenters }: NamedBreak | ShownBreak): string {
  if (isRepeat) return 'repeated row';
  if (!field && state === 'divergent' && dissenters.length === 0) return 'hidden row that may be right';
  return field ?? (about === 'existence' ? 'missing row' : 'whole row');
}

function increment<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
