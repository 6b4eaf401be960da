import { symbolsAgain, symbolsWithin } from '../../data/sketch/sketch-estimate.js';
import type { EpochContext } from '../context/context.js';
import { differenceLimit } from '../drafts/draft.js';

/**
 * How many symbols travel with a Commitment between this bank and another, whichever of them leads: what lists about as many
 * differences as the two had in the epoch before; the manifest's `sketchSymbols` where this bank does not know these. A guess:
 * too few cost a request for more, and nothing else rests on it.
 */
export function firstSymbols(
  { manifest, self, lastAgreed }: Pick<EpochContext, 'manifest' | 'self' | 'lastAgreed'>,
  other: number,
): number {
  const inputs = lastAgreed?.draft.header.inputs ?? [];
  const [mine, theirs] = [inputs.indexOf(self), inputs.indexOf(other)];
  if (!lastAgreed || mine < 0 || theirs < 0) return manifest.parameters.sketchSymbols;
  let items = 0;
  for (const { column } of lastAgreed.table.rows)
    if (column[mine] !== column[theirs]) items += column[mine] && column[theirs] ? 2 : 1;
  return Math.min(symbolsAgain(items), symbolsWithin(differenceLimit(manifest)));
}
