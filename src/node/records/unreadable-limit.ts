/** Applies the term `maxUnreadableRows` of a node's manifest, and says how the banks raise it. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { MAX_UNREADABLE_ROWS } from '../../consortium/manifest/parameters.js';
import { PROTOCOL_VERSION } from '../../consortium/manifest/protocol-version.js';
import { proposedLimit } from '../../data/records/unreadable.js';
import type { UnreadableRowLimit } from '../../data/records/unreadable-objects.js';
import { counted } from '../../report/text/numbers.js';

/** The parts of a manifest that decide about unreadable rows. A setup that only measures an export has a schema alone. */
export type LimitTerms = Pick<Manifest, 'schema'> & Partial<Pick<Manifest, 'banks' | 'parameters' | 'rules'>>;

/** Returns the index that a bank's placeholders carry. */
export const placeholderIndex = ({ banks = [] }: LimitTerms, bank: string): number =>
  banks.findIndex(({ id }) => id === bank);

const BEFORE_FIRST_SEAL =
  'That change needs a first seal: see "The first epoch of a manifest is halted" in docs/guides/runbook.md';

/**
 * Returns the limit of a manifest. Its advice quotes nothing of a row, so it may be logged.
 * @param epoch the epoch for which the rows are read, if that is known
 */
export function unreadableRowLimit(terms: LimitTerms, epoch?: number): UnreadableRowLimit {
  const { schema, banks = [], parameters, rules } = terms;
  const rows = parameters?.maxUnreadableRows ?? 0;
  const adviceFor = (needed: number): string => {
    if (banks.length < 2) return '';
    const fact = `The term "maxUnreadableRows" allows ${counted(rows, 'row')} with an invalid value`;
    if (needed > MAX_UNREADABLE_ROWS) return `${fact}, and cannot allow all of them`;

    const config = schema.partition ? ' with the --config of partition 0' : '';
    const protocol = rules?.allowsPlaceholders ? '' : ` --protocol ${PROTOCOL_VERSION}`;
    const command = `concordat node change${protocol} --max-unreadable-rows ${proposedLimit(needed)}`;
    const action = `To compare the other rows meanwhile, all banks run \`${command}\`${config}`;
    return [fact, action, ...(epoch === 0 ? [BEFORE_FIRST_SEAL] : [])].join('. ');
  };
  return { rows, adviceFor };
}
