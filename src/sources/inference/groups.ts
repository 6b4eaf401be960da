/** Refuses a report with groups under `reconcile --key` and in `schema infer`, where nobody has declared the table. */

import { inputError } from '../../system/errors.js';
import { dialectFileOf } from '../bank-tables.js';
import { type Notice, noticeText } from '../notice.js';

/** A file with the notices of reading it, and with `GroupSigns.mayHaveGroups`. */
interface WatchedFile {
  readonly file: string;
  readonly notices: readonly Notice[];
  readonly mayHaveGroups: boolean;
}

/**
 * Refuses the first file that looks like a report with groups. Empty labels pass if no other file may have groups. They
 * are then usually values that one bank lacks, which must be reported as breaks.
 * @throws `INPUT_UNREADABLE`
 */
export function expectNoGroups(files: readonly WatchedFile[]): void {
  const mayGapsAgree = files.length === 1 || files.filter(({ mayHaveGroups }) => mayHaveGroups).length > 1;
  for (const { file, notices } of files) {
    const sign = notices.find(
      ({ kind }) => kind === 'group-headings' || (kind === 'group-labels' && mayGapsAgree),
    );
    if (sign)
      inputError(file, `${noticeText(sign)}, the file ${dialectFileOf(file) ?? `${file}.dialect.json`}`);
  }
}
