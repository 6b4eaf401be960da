/** One row of a table, wherever it is kept. Cells are texts, so that no number is a float on its way. */
export interface SourceRow {
  /** Where a person finds it, from 1: the line of a text, the row of a sheet, the number of a row of a result. */
  readonly line: number;
  /** In the order of the header; empty for null. */
  readonly cells: readonly string[];
  /**
   * By column, whether the source held a number, day or time and not a text. Such a cell is written plainly (`-1234.5`, ISO
   * 8601), and a dialect's marks for fractions and thousands do not apply to it.
   */
  readonly typed?: readonly boolean[];
  /** By column, why a cell has no exact value, in words that follow its name. The row is bad if a field reads that column. */
  readonly faults?: ReadonlyMap<number, string>;
}

/** What is known of a table before its rows are read. */
export interface TableInfo {
  /** What errors and notices call it; never holds a password. */
  readonly name: string;
  /** The names of the columns. */
  readonly header: SourceRow;
  /** What was done beyond the letter of the source, without its name; complete after the last row. */
  readonly notices: readonly string[];
  /** The rows that `footerRows` of its dialect took off; complete after the last row. */
  readonly footer?: readonly SourceRow[];
  /** What to say where the column of a field is missing. */
  readonly hint?: () => string | null;
}
