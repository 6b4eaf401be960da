// The option `--max-unreadable-rows` of `reconcile`, and the advice to give it.

import { MAX_UNREADABLE_ROWS } from '../consortium/manifest/parameters.js';
import { PROTOCOL_VERSION, protocolRules } from '../consortium/manifest/protocol-version.js';
import { proposedLimit } from '../data/records/unreadable.js';
import type { UnreadableRowLimit } from '../data/records/unreadable-objects.js';
import { counted } from '../report/text/numbers.js';

/** The options that decide whether a dry run takes unreadable rows. */
export interface UnreadableRowFlags {
  readonly maxUnreadableRows?: number;
  readonly protocol?: number;
  readonly skipBadRows?: boolean;
}

/** Returns the limit of a dry run among this many files. */
export function limitOfFlags(files: number, flags: UnreadableRowFlags): UnreadableRowLimit {
  const { maxUnreadableRows: rows = 0, protocol = PROTOCOL_VERSION, skipBadRows } = flags;
  const adviceFor = (needed: number): string => {
    if (files < 2) return '';
    const fact = `The term "maxUnreadableRows" allows ${rows === 0 ? 'no such row' : `${counted(rows, 'such row')} in a file`}`;
    if (needed > MAX_UNREADABLE_ROWS) return `${fact}, and cannot allow all of them`;

    const newer = protocolRules(protocol).allowsPlaceholders ? '' : `--protocol ${PROTOCOL_VERSION} `;
    const options = `${newer}--max-unreadable-rows ${proposedLimit(needed)}`;
    const instead = skipBadRows ? ' instead of --skip-bad-rows' : '';
    return `${fact}. To compare the other rows meanwhile, give \`concordat reconcile\` ${options}${instead}`;
  };
  return { rows, adviceFor };
}
