// The reader for Excel workbooks. It needs the optional packages `yauzl` and `saxes`.

import { expectSupportedOptions } from '../../options.js';
import { openSandboxed } from '../../sandbox/open.js';
import type { Source, SourceOptions } from '../../source.js';

/**
 * Opens one sheet of a workbook (ECMA-376) for streaming. Rows keep the sheet's row numbers. A row is bad if
 * a needed cell holds an error, a number of more than 15 digits, or a formula that was never computed.
 * The dialect's `floats` can allow such a number to be rounded.
 * Precision that the spreadsheet lost before saving cannot be detected. The file is decoded in a child
 * process, limited by `memoryMiB` and `timeoutSeconds`.
 * @throws a `ConcordatError` with the details of a `SourceError`
 */
export async function openXlsx(path: string, options: SourceOptions = {}): Promise<Source> {
  expectSupportedOptions(path, options, 'sheet', 'layout');
  return openSandboxed('xlsx', path, options);
}
