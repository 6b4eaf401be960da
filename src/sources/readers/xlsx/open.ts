/**
 * Records from Excel workbooks. It needs the optional packages `yauzl` and `saxes`.
 *
 * @packageDocumentation
 */

import { openApart } from '../../apart.js';
import { expectSupportedOptions } from '../../options.js';
import type { Source, SourceOptions } from '../../source.js';

/**
 * One sheet of a workbook (ECMA-376), streamed; positions are its row numbers. A cell that shows an error, a number of more than 15
 * digits and a formula that was never computed make their row bad. What a spreadsheet lost before it saved cannot be seen.
 * It is decoded in a child process, within `memoryMiB` and `timeoutSeconds`.
 * @throws `SourceError`
 */
export async function openXlsx(path: string, options: SourceOptions = {}): Promise<Source> {
  expectSupportedOptions(path, options, 'sheet', 'layout');
  return openApart('xlsx', path, options);
}
