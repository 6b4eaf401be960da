import { FIRST_SYMBOLS, symbolsForBound, symbolsForRepeat } from '../../data/sketch/sketch-estimate.js';
import type { EpochContext } from '../context.js';
import { differenceLimit } from './draft.js';

/**
 * Symbols that travel with the Commitment to so many records, at most. They go to a leader that has shown nothing, and that may
 * have differed on purpose in the epoch before: they are to list a small part of the book.
 */
export const maxFirstSymbols = (records: number, initial = FIRST_SYMBOLS): number =>
  Math.max(initial, Math.floor(records / 4));

/**
 * How many symbols travel with this bank's Commitment: what lists about as many differences as it had from this leader in the
 * epoch before, or as most banks had, since few may have been luck. `FIRST_SYMBOLS` where these are not known. A
 * guess: too few cost a request for more, and nothing else rests on it.
 */
export function firstSymbols(
  { manifest, lastAgreed, self, own, initialSymbols }: EpochContext,
  leader: number,
): number {
  const inputs = lastAgreed?.draft.header.inputs ?? [];
  const [mine, led] = [inputs.indexOf(self), inputs.indexOf(leader)];
  if (!lastAgreed || mine < 0 || led < 0) return initialSymbols;
  const items = inputs.map(() => 0);
  for (const { column } of lastAgreed.table.rows)
    for (const [place, version] of column.entries())
      if (version !== column[led]) items[place]! += version && column[led] ? 2 : 1;
  const median = items.toSorted((a, b) => a - b)[inputs.length >> 1]!;
  const most = maxFirstSymbols(own.dataset.size, initialSymbols);
  return Math.min(
    symbolsForRepeat(Math.max(items[mine]!, median)),
    most,
    symbolsForBound(differenceLimit(manifest)),
  );
}
