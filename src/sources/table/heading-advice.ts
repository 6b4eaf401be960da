import { unlessRefused } from '../../errors/error.js';
import { cellsWithValues } from '../layout/cell-kind.js';
import { isTitle } from '../layout/titles.js';
import type { SourceRow } from '../source-row.js';
import type { RowFilter } from './row-filter.js';

/** The number of headings in a row that get advice, which bounds the memory for a file of prose. */
const MAX_HEADINGS = 5;

/**
 * Proposes the condition of `where` that excludes a heading, such as `Posted` among the records. It waits for
 * the next record, because the records below a heading may repeat it, and would then be excluded too.
 */
export class HeadingAdvice {
  /** The short rows since the last row of the header's width. */
  #headings: SourceRow[] = [];

  /**
   * @param names the names of the columns
   * @param hasConditions whether the dialect has `where` already
   * @param filterOf returns the filter of one condition, and may throw `CSV_FILTER_INVALID`
   * @param advise adds advice to the fault of the row in a line
   */
  constructor(
    private readonly names: readonly string[],
    private readonly hasConditions: boolean,
    private readonly filterOf: (condition: string) => RowFilter,
    private readonly advise: (line: number, advice: string) => void,
  ) {}

  /** Takes the next row that is neither filler nor excluded. */
  add(row: SourceRow): void {
    if (row.cells.length < this.names.length) {
      if (this.#headings.length < MAX_HEADINGS) this.#headings.push(row);
      return;
    }
    if (this.#headings.length === 0) return;

    for (const heading of this.#headings) {
      const advice = this.#adviceFor(heading, row);
      if (advice !== null) this.advise(heading.line, advice);
    }
    this.#headings = [];
  }

  /** Returns null for a row that may be the rest of a record, or that no condition excludes alone. */
  #adviceFor(heading: SourceRow, record: SourceRow): string | null {
    const [cell, other] = cellsWithValues(heading);
    if (cell?.kind !== 'text' || other || !isTitle(heading)) return null;

    const name = this.names[cell.column]!.trim();
    const condition = `${name} != ${cell.text}`;
    const isSafe = unlessRefused(() => {
      const filter = this.filterOf(condition);
      return filter.padIfExcluded(heading) !== heading && filter.keeps(record);
    });
    if (!isSafe) return null;

    const quoted = JSON.stringify(condition);
    const addition = this.hasConditions ? `${quoted} to the "where" of` : `"where": [${quoted}] to`;
    return `if it is a heading, and no record has this text in ${JSON.stringify(name)}, add ${addition} its dialect; it is then not compared`;
  }
}
