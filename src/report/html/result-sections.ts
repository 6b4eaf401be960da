import type { ContestedField } from '../artifacts.js';
import type { Report } from '../model/report.js';
import type { BreakAnalysis } from '../text/advice.js';
import { grouped } from '../text/amount.js';
import type { Differences } from '../text/differences.js';
import { adviceTable, breaksTable, decisionsTable, patternsList, type ShownBreak } from './breaks.js';
import type { Section } from './page-shell.js';
import { totalsTables } from './totals.js';

/** What a page shows of a result, whoever computed it. */
export interface ShownResult {
  /** Null where there is none to show. */
  readonly breaks: readonly ShownBreak[] | null;
  /** The contested fields of disputed keys that were decided; null where there is none to show. */
  readonly decided: readonly ContestedField[] | null;
  /** What the breaks come to; null where there is nothing to add up. */
  readonly differences: Differences | null;
  /** The rules behind breaks, and advice for open cells; none when left out. */
  readonly analysis?: BreakAnalysis | undefined;
  /** How many banks there are. */
  readonly banks: number;
  readonly keys: Pick<Report['keys'], 'total' | 'unanimous'>;
  /** Where the breaks and the decisions are that the page has no room for, e.g. ` in breaks.csv`. */
  readonly rest: string;
  readonly explained: string;
  /** Name of the bank to which it is told; null where the books of all are shown. */
  readonly reportOf: string | null;
}

/** Who differs in what, every break, and how disputed fields were decided, as far as there is such a thing. */
export function resultSections(result: ShownResult): Section[] {
  const { analysis: advised, breaks, decided, differences, banks, keys, rest, reportOf } = result;
  const isHeldByAll = keys.unanimous === keys.total;
  const context = { banks, rest, isHeldByAll, isEmpty: keys.total === 0, reportOf };
  return [
    ...(differences && differences.byField.length > 0
      ? [{ id: 'totals', title: 'Who differs, and in what', content: totalsTables(differences) }]
      : []),
    ...(advised?.patterns.length
      ? [{ id: 'patterns', title: 'The rules behind breaks', content: patternsList(advised) }]
      : []),
    ...(breaks
      ? [
          {
            id: 'differences',
            title: `Breaks (${grouped(breaks.length)})`,
            content: breaksTable(breaks, context),
          },
        ]
      : []),
    ...(advised?.advice.cells.length
      ? [{ id: 'advice', title: 'Advice for open cells', content: adviceTable(advised, banks) }]
      : []),
    ...(decided && decided.length > 0
      ? [
          {
            id: 'decided',
            title: `Disputed fields, decided (${grouped(decided.length)})`,
            content: decisionsTable(decided, banks, result.explained),
          },
        ]
      : []),
  ];
}
