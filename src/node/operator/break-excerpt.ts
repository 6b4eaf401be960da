/** Selects the breaks of an epoch that the operator page shows: first the bank's own, and then the others. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { outlineConcerns } from '../../corrections/own-breaks.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import { forEachInSteps, type Steps } from '../../data/steps.js';
import type { RowFinder } from '../../protocol/model/outcome/explanations.js';
import { firstBreaks, type OrderedBreak } from '../../report/model/break-order.js';
import { type BreakOutline, orderOf } from '../../report/model/break-outline.js';
import { nameReportedBreak } from '../../report/model/outcome-details.js';
import { Redactor } from '../../report/model/redaction.js';
import { type ShownBreak, shownBreak } from '../../report/model/shown-break.js';
import { breakName } from './corrections-excerpt.js';

/** The most breaks of one group that are shown. */
const MAX_BREAKS = 50;
/** The most breaks of one group that are held before the less urgent ones are dropped. */
const MAX_CANDIDATES = 1000;
/** The characters of JSON after which a group takes no further break. The page is sent every second. */
const MAX_CHARACTERS = 2 ** 17;

/** The number of breaks in a group, and the most urgent of them. */
export interface BreakGroup {
  readonly count: number;
  readonly first: readonly ShownBreak[];
}

/** The breaks of one epoch, as a bank's page shows them. Sensitive values are masked. */
export interface BreakExcerpt {
  /** The members of the consortium in that epoch. */
  readonly banks: readonly string[];
  readonly own: BreakGroup;
  readonly others: BreakGroup;
  /** The {@link breakName} of each break in `own.first`. */
  readonly ownNames: readonly string[];
}

/**
 * Returns the excerpt of an outcome for a bank. It counts and orders all breaks by their outlines, and decodes
 * only those that it returns.
 * @param rowOf finds the agreed rows of that outcome
 */
export function* breakExcerpt(
  { schema, banks }: Manifest,
  bank: string,
  outlines: Iterable<BreakOutline>,
  rowOf: RowFinder,
): Steps<BreakExcerpt> {
  const redactor = hasSensitive(schema) ? new Redactor(schema) : null;
  const own = new GroupCollector();
  const others = new GroupCollector();
  yield* forEachInSteps(outlines, (outline) => {
    const group = outlineConcerns(outline, bank) ? own : others;
    group.add({ outline, ...orderOf(schema, outline, redactor) });
  });

  const show = (outline: BreakOutline): ShownBreak => {
    const named = nameReportedBreak(schema, outline.decode(), rowOf);
    return shownBreak(redactor?.redact(named) ?? named);
  };
  const ownNames: string[] = [];
  const ownGroup = own.finish((outline) => {
    ownNames.push(breakName(outline.decode()));
    return show(outline);
  });
  return { banks: banks.map(({ id }) => id), own: ownGroup, others: others.finish(show), ownNames };
}

type Candidate = OrderedBreak & { readonly outline: BreakOutline };

/** Counts the breaks of a group, and keeps those that may be among the most urgent. */
class GroupCollector {
  #count = 0;
  #candidates: Candidate[] = [];

  add(candidate: Candidate): void {
    this.#count++;
    this.#candidates.push(candidate);
    if (this.#candidates.length < MAX_CANDIDATES) return;
    this.#candidates = firstBreaks(this.#candidates, MAX_BREAKS);
  }

  finish(show: (outline: BreakOutline) => ShownBreak): BreakGroup {
    const first: ShownBreak[] = [];
    let characters = 0;
    for (const { outline } of firstBreaks(this.#candidates, MAX_BREAKS)) {
      const shown = show(outline);
      first.push(shown);
      characters += JSON.stringify(shown).length;
      if (characters > MAX_CHARACTERS) break;
    }
    return { count: this.#count, first };
  }
}
