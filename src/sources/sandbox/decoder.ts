import type { ColumnBatch, DecodedCell } from '../apart.js';
import type { SourceRow } from '../table/source-row.js';

/** An open file. Nothing is closed: the process ends. Whatever is thrown becomes a `SourceError`. */
export interface Decoder {
  readonly header: SourceRow;
  /** After the last batch, the rows that were held back as a footer. */
  readonly footer?: readonly SourceRow[];
  /** Returns the notices. */
  batches(wanted: ReadonlySet<number>): AsyncGenerator<ColumnBatch | SourceRow[], string[]>;
}

/** Thrown at a bound; becomes `SOURCE_TOO_LARGE`. */
export class LimitExceeded extends Error {}

/** Throws unless a count is within its bound. */
export function expectAtMost(count: number, limit: number, what: string): void {
  if (!(count <= limit)) throw new LimitExceeded(`it has more than ${limit} ${what}`);
}

/** Most characters that are handed over at once; a dictionary makes many of few bytes. */
export const MAX_BATCH_LENGTH = 2 ** 26;
/** Most rows of a file. */
export const MAX_ROWS = 2 ** 30;

/** Columns as they are sent. */
export function packColumns(columns: readonly (readonly DecodedCell[] | null)[]): ColumnBatch['columns'] {
  let length = 0;
  return columns.map((cells) => {
    if (cells === null) return null;
    let isPlain = true;
    for (const cell of cells) {
      if (typeof cell === 'string') length += cell.length;
      isPlain &&= typeof cell === 'string' && !cell.includes('\0');
    }
    expectAtMost(length, MAX_BATCH_LENGTH, 'characters in one batch of rows');
    return isPlain ? cells.join('\0') : cells;
  });
}
