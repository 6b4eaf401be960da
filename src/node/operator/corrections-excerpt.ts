/** Selects what the operator page shows of a bank's corrections and overwrites. */

import type { CorrectionLists, CorrectionsSummary, ListName } from '../../corrections/lists.js';
import type { KeyBreaks } from '../../corrections/standing.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { forEachInSteps, type Steps } from '../../data/steps.js';
import type { Break } from '../../protocol/model/outcome/breaks.js';

/** The summary of both lists, and the list that settles each of some breaks. */
export interface CorrectionsExcerpt {
  readonly summary: CorrectionsSummary;
  /** The lists by {@link breakName}. It omits a break that neither settles. */
  readonly listByBreak: ReadonlyMap<string, ListName>;
}

/** Returns a text that tells a break from the others of its epoch. */
export const breakName = ({ id, about, field }: Break): string => `${toHex(id)}/${about}/${field}`;

/** @param names the {@link breakName} of each break that the page shows */
export function* correctionsExcerpt(
  lists: CorrectionLists,
  keys: Iterable<KeyBreaks>,
  names: readonly string[],
): Steps<CorrectionsExcerpt> {
  const shown = new Set(names);
  const listByBreak = new Map<string, ListName>();
  yield* forEachInSteps(keys, (key) => {
    const settled = key.breaks.some((each) => shown.has(breakName(each))) && lists.settle(key);
    if (settled) for (const each of settled.breaks) listByBreak.set(breakName(each), settled.list);
  });
  return { summary: lists.summary, listByBreak };
}
