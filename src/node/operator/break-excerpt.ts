/** Selects the breaks of an epoch that the operator page shows: first the bank's own, and then the others. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { firstBreaks } from '../../report/model/break-order.js';
import type { NamedBreak } from '../../report/model/named-break.js';
import { nameOutcome, type ReportedOutcome } from '../../report/model/outcome-details.js';
import { concerns, type ShownBreak, shownBreak } from '../../report/model/shown-break.js';

/** The most breaks of one group that are shown. */
const MAX_BREAKS = 50;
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
}

/** Returns the excerpt of an outcome for a bank. It reads all breaks. */
export function breakExcerpt(manifest: Manifest, bank: string, outcome: ReportedOutcome): BreakExcerpt {
  const { breaks } = nameOutcome(manifest.schema, outcome);
  return {
    banks: manifest.banks.map(({ id }) => id),
    own: groupOf(breaks.filter((each) => concerns(each, bank))),
    others: groupOf(breaks.filter((each) => !concerns(each, bank))),
  };
}

function groupOf(breaks: readonly NamedBreak[]): BreakGroup {
  const first: ShownBreak[] = [];
  let characters = 0;
  for (const shown of firstBreaks(breaks, MAX_BREAKS).map(shownBreak)) {
    first.push(shown);
    characters += JSON.stringify(shown).length;
    if (characters > MAX_CHARACTERS) break;
  }
  return { count: breaks.length, first };
}
