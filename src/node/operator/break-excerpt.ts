/** Selects the breaks of an epoch that the operator page shows: first the bank's own, and then the others. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import { type KeyExplanation, rowFinder } from '../../protocol/model/outcome/explanations.js';
import type { Break } from '../../protocol/model/outcome/outcome.js';
import { firstBreaks } from '../../report/model/break-order.js';
import type { NamedBreak } from '../../report/model/named-break.js';
import { nameReportedBreak } from '../../report/model/outcome-details.js';
import { Redactor } from '../../report/model/redaction.js';
import { concerns, type ShownBreak, shownBreak } from '../../report/model/shown-break.js';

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
}

/** The breaks and explanations of an outcome. A node streams them, so that it can pause between any two. */
interface StreamedOutcome {
  readonly breaks: AsyncIterable<Break> | Iterable<Break>;
  readonly explanations: AsyncIterable<KeyExplanation> | Iterable<KeyExplanation>;
}

/** Returns the excerpt of an outcome for a bank. It reads all breaks, but keeps only the most urgent. */
export async function breakExcerpt(
  { schema, banks }: Manifest,
  bank: string,
  outcome: StreamedOutcome,
): Promise<BreakExcerpt> {
  const explanations: KeyExplanation[] = [];
  for await (const each of outcome.explanations) explanations.push(each);
  const rowOf = rowFinder(explanations);
  const redactor = hasSensitive(schema) ? new Redactor(schema) : null;

  const own = new GroupCollector();
  const others = new GroupCollector();
  for await (const each of outcome.breaks) {
    const named = nameReportedBreak(schema, each, rowOf);
    const group = concerns(named, bank) ? own : others;
    group.add(redactor?.redact(named) ?? named);
  }
  return { banks: banks.map(({ id }) => id), own: own.finish(), others: others.finish() };
}

/** Counts the breaks of a group, and keeps those that may be among the most urgent. */
class GroupCollector {
  #count = 0;
  #candidates: NamedBreak[] = [];

  add(named: NamedBreak): void {
    this.#count++;
    this.#candidates.push(named);
    if (this.#candidates.length < MAX_CANDIDATES) return;
    this.#candidates = firstBreaks(this.#candidates, MAX_BREAKS);
  }

  finish(): BreakGroup {
    const first: ShownBreak[] = [];
    let characters = 0;
    for (const shown of firstBreaks(this.#candidates, MAX_BREAKS).map(shownBreak)) {
      first.push(shown);
      characters += JSON.stringify(shown).length;
      if (characters > MAX_CHARACTERS) break;
    }
    return { count: this.#count, first };
  }
}
