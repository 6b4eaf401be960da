/** Applies the term `maxUnreadableRows` of a node's manifest, and says how the banks raise it. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { MAX_UNREADABLE_ROWS } from '../../consortium/manifest/parameters.js';
import { PROTOCOL_VERSION } from '../../consortium/manifest/protocol-version.js';
import type { Dataset } from '../../data/records/dataset.js';
import { proposedLimit } from '../../data/records/unreadable.js';
import type { UnreadableRowLimit } from '../../data/records/unreadable-objects.js';
import { counted } from '../../report/text/numbers.js';

/** The parts of a manifest that decide about unreadable rows. A setup, which only measures an export, has no banks yet. */
export interface LimitTerms extends Pick<Manifest, 'schema'>, Partial<Pick<Manifest, 'banks' | 'rules'>> {
  readonly parameters?: Pick<Manifest['parameters'], 'maxUnreadableRows'>;
}

/** Returns the index that a bank's placeholders carry, which is 0 before there is a manifest. */
export const placeholderIndex = ({ banks }: LimitTerms, bank: string): number =>
  banks?.findIndex(({ id }) => id === bank) ?? 0;

const BEFORE_FIRST_SEAL =
  'That change needs a first seal: see "The first epoch of a manifest is halted" in docs/guides/runbook.md';

/** The facts about a node on which the way to change a term depends. */
interface ChangeContext {
  /** Whether the manifest has yet to seal an epoch, and so cannot be changed. */
  readonly isFirstEpoch?: boolean;
  /** The `transport` of `node.json`. Only `tls` can carry the files of a change. */
  readonly transport?: string | undefined;
}

/** Returns the limit of a manifest. Its advice quotes nothing of a row, so it may be logged. */
export function unreadableRowLimit(
  terms: LimitTerms,
  { isFirstEpoch = false, transport }: ChangeContext = {},
): UnreadableRowLimit {
  const { schema, banks = [], parameters, rules } = terms;
  const rows = parameters?.maxUnreadableRows ?? 0;
  const adviceFor = (needed: number): string => {
    if (banks.length < 2) return '';
    const fact = `The term "maxUnreadableRows" allows ${counted(rows, 'row')} with an invalid value`;
    if (needed > MAX_UNREADABLE_ROWS) return `${fact}, and cannot allow all of them`;

    const config = schema.partition ? ' with the --config of partition 0' : '';
    const protocol = rules?.allowsPlaceholders ? '' : ` --protocol ${PROTOCOL_VERSION}`;
    const online = transport === 'tls' ? ' --online' : '';
    const listen = online && ', and add --listen HOST:PORT if their node is not running';
    const command = `concordat node change${protocol} --max-unreadable-rows ${proposedLimit(needed)}${online}`;
    const action = `To compare the other rows meanwhile, all banks run \`${command}\`${config}${listen}`;
    return [fact, action, ...(isFirstEpoch ? [BEFORE_FIRST_SEAL] : [])].join('. ');
  };
  return { rows, adviceFor };
}

/**
 * Warns at the setup that the terms do not allow the unreadable rows of a bank's export, because no change can
 * follow until an epoch is sealed. Returns null if they do.
 */
export function setupWarning(
  records: Dataset,
  { maxUnreadableRows = 0 }: NonNullable<LimitTerms['parameters']>,
): string | null {
  const rows = records.omissions?.unreadable?.length ?? 0;
  if (rows <= maxUnreadableRows) return null;
  return [
    `--data has ${counted(rows, 'row')} with an invalid value, so this bank would sit out every epoch.`,
    'Correct the rows that `concordat node check` will list,',
    `or create the consortium with "maxUnreadableRows": ${proposedLimit(rows)} in its terms`,
  ].join(' ');
}
