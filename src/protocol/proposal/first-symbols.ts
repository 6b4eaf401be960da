import { FIRST_SYMBOLS, symbolsForBound, symbolsForRepeat } from '../../data/sketch/sketch-estimate.js';
import type { EpochContext } from '../context.js';
import { differenceLimit } from './draft.js';

/**
 * Returns the most symbols that may accompany a commitment to `records` records. The leader has revealed
 * nothing yet, and may have differed on purpose in the previous epoch, so they must decode only a small part
 * of the dataset.
 */
export const maxFirstSymbols = (records: number, initial = FIRST_SYMBOLS): number =>
  Math.max(initial, Math.floor(records / 4));

/**
 * Returns the number of symbols to send with this bank's commitment. They cover as many differences as the
 * bank had from this leader in the previous epoch, or the median of all inputs if that is more. Without that
 * history it is `initialSymbols`. This is only a heuristic: too few symbols cost one more request.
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
