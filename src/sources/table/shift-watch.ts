import type { Dialect } from '../dialects/dialect.js';
import type { SourceRow, TableInfo } from '../source-row.js';
import { quoteNames, throwTableError } from '../table-error.js';

/** A column that is read, and has unread columns without a header beside it. */
interface WatchedColumn {
  readonly column: number;
  readonly neighbours: readonly number[];
  hasValue: boolean;
  /** The first cell of a neighbour that has a value. */
  stray: { readonly line: number; readonly column: number } | null;
}

/**
 * Refuses a table whose values stand beside their header. A report generator writes a field that is a pixel
 * off its heading into a column without a name, and leaves the named column empty. If a field may be empty,
 * such files would agree whatever their values are.
 */
export class ShiftWatch {
  readonly #watched: readonly WatchedColumn[];

  /** @param read the indexes of the columns that are read */
  constructor(
    private readonly info: TableInfo,
    dialect: Pick<Dialect, 'columns'>,
    read: ReadonlySet<number>,
  ) {
    const names = info.header.cells;
    // Leading columns without a name are the index of a data frame, and an empty name in a dialect marks an
    // unneeded column.
    const firstNamed = names.findIndex((name) => name.trim() !== '');
    const isNameless = (column: number): boolean =>
      dialect.columns === null && column > firstNamed && names[column]?.trim() === '' && !read.has(column);
    const namelessFrom = (start: number, step: number): number[] => {
      const columns: number[] = [];
      for (let column = start; isNameless(column); column += step) columns.push(column);
      return columns;
    };

    this.#watched = [...read].flatMap((column) => {
      const neighbours = [...namelessFrom(column + 1, 1), ...namelessFrom(column - 1, -1)];
      return neighbours.length > 0 ? { column, neighbours, hasValue: false, stray: null } : [];
    });
  }

  /** Whether a neighbour has a value. The verdict on the table then depends on all of its rows. */
  get hasStrayValues(): boolean {
    return this.#watched.some(({ stray }) => stray !== null);
  }

  add({ line, cells }: SourceRow): void {
    for (const each of this.#watched) {
      each.hasValue ||= isFilled(cells[each.column]);
      if (each.stray) continue;
      const column = each.neighbours.find((neighbour) => isFilled(cells[neighbour]));
      if (column !== undefined) each.stray = { line, column };
    }
  }

  /** @throws `CSV_MALFORMED` if a column is empty in every row, and one of its neighbours is not */
  end(): void {
    for (const { column, hasValue, stray } of this.#watched) {
      if (hasValue || !stray) continue;
      const { name: file, header } = this.info;
      const name = quoteNames([header.cells[column]!.trim()]);
      const reason = [
        `the column ${name} is empty in every row, and column ${stray.column + 1} beside it has values but no header, so they would not be compared.`,
        `If they belong to ${name}, move that header above them.`,
        'Otherwise give them a header of their own.',
        'If you cannot change the file, declare its "columns" in a dialect, and skip the header with "skipLines"',
      ].join(' ');
      throwTableError({ code: 'CSV_MALFORMED', file, line: stray.line, reason });
    }
  }
}

const isFilled = (cell = ''): boolean => cell.trim() !== '';
