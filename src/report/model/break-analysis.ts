import type { BreakPattern } from '../../data/advice/patterns.js';
import type { Advice } from '../../data/advice/truth-discovery.js';
import { shownKey, sortedBreaks } from './break-order.js';
import type { OutcomeDetails } from './outcome-details.js';

/** The caveat that accompanies advice wherever it is shown. */
export const ADVICE_ONLY = 'advice only: not agreed, not sealed, and a Byzantine bank can steer it';

/**
 * The systematic errors behind breaks (patterns), and suggested values for undecided cells (advice). Neither
 * is agreed or sealed.
 */
export interface BreakAnalysis {
  readonly patterns: readonly BreakPattern[];
  readonly advice: {
    readonly note: string;
    readonly cells: readonly (Advice & Readonly<Record<'key' | 'field' | 'value', string | null>>)[];
  };
}

/**
 * Collects the patterns and the advice. Keys and values are taken from the breaks, so the advice reveals no
 * more than the breaks do.
 */
export function analysisOf({
  breaks,
  patterns = [],
}: Pick<OutcomeDetails, 'breaks' | 'patterns'>): BreakAnalysis {
  const cells = sortedBreaks(breaks.filter(({ advice }) => advice)).map((each) => {
    const advice = each.advice!;
    const side = each.sides.find(({ banks }) => banks.includes(advice.banks[0]!));
    return { key: shownKey(each), field: each.field, value: side?.value ?? null, ...advice };
  });
  return { patterns, advice: { note: ADVICE_ONLY, cells } };
}
