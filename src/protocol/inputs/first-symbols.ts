import { symbolsAgain, symbolsWithin } from '../../data/sketch/sketch-estimate.js';
import type { EpochContext } from '../context/context.js';
import { differenceLimit } from '../drafts/draft.js';

/**
 * How many symbols travel with a bank's Commitment: what lists about as many differences as it had from this leader in the
 * epoch before, or as most banks had, since few may have been luck. The manifest's `sketchSymbols` where these are not known. A
 * guess: too few cost a request for more, and nothing else rests on it.
 */
export function firstSymbols(
  { manifest, lastAgreed }: Pick<EpochContext, 'manifest' | 'lastAgreed'>,
  bank: number,
  leader: number,
): number {
  const inputs = lastAgreed?.draft.header.inputs ?? [];
  const [own, led] = [inputs.indexOf(bank), inputs.indexOf(leader)];
  if (!lastAgreed || own < 0 || led < 0) return manifest.parameters.sketchSymbols;
  const items = inputs.map(() => 0);
  for (const { column } of lastAgreed.table.rows)
    for (const [place, version] of column.entries())
      if (version !== column[led]) items[place]! += version && column[led] ? 2 : 1;
  const median = items.toSorted((a, b) => a - b)[inputs.length >> 1]!;
  return Math.min(symbolsAgain(Math.max(items[own]!, median)), symbolsWithin(differenceLimit(manifest)));
}
