// The option `--max-unreadable-rows` of `reconcile`, and the advice to give it.

import { MAX_UNREADABLE_ROWS } from '../consortium/manifest/parameters.js';
import { proposedLimit } from '../data/records/unreadable.js';
import type { UnreadableRowLimit } from '../data/records/unreadable-objects.js';
import { counted } from '../report/text/numbers.js';

/** The options that decide whether a dry run takes unreadable rows. */
export interface UnreadableRowFlags {
  readonly maxUnreadableRows?: number;
  readonly skipBadRows?: boolean;
}

const joined = (options: readonly (string | false | undefined)[]): string =>
  options.filter(Boolean).join(' ');

/** Returns the limit that these options give a dry run. */
export function limitOfFlags(flags: UnreadableRowFlags): UnreadableRowLimit {
  const { maxUnreadableRows: rows = 0, skipBadRows } = flags;
  const adviceFor = (needed: number): string => {
    const fact = `The term "maxUnreadableRows" allows ${counted(rows, 'row')} with an invalid value in a file`;
    if (needed > MAX_UNREADABLE_ROWS) return `${fact}, and cannot allow all of them`;

    const replaced = [
      flags.maxUnreadableRows !== undefined && `--max-unreadable-rows ${rows}`,
      skipBadRows && '--skip-bad-rows',
    ];
    const instead = replaced.some(Boolean) ? ` instead of ${joined(replaced)}` : '';
    return `${fact}. To compare the other rows meanwhile, give \`concordat reconcile\` --max-unreadable-rows ${proposedLimit(needed)}${instead}`;
  };
  return { rows, adviceFor };
}
