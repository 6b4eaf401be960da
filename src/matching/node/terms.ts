/** The terms that a consortium cannot combine with bilateral matching. They are refused before anybody signs. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { matchingRules } from '../../data/schema/matching/compile.js';
import type { Schema } from '../../data/schema/schema.js';
import { loadSqlite } from '../../host/storage/sqlite.js';
import type { ConsortiumRules, NewConsortium, Settings } from '../../node/service/consortium-rules.js';
import { usageError } from '../../system/errors.js';

/**
 * Refuses a change of manifest from or to matching. Open items and the chain of pair results belong to one manifest.
 * @throws `USAGE_INVALID`
 */
export function refuseSuccession(): never {
  usageError(
    'a manifest for matching has no successor or predecessor: to change members, keys or rules, create a new consortium (docs/guides/run-matching.md)',
  );
}

/**
 * Checks that the rules tell a bank with whom each row is to be matched.
 * @throws `USAGE_INVALID`, `SCHEMA_INVALID`
 */
function expectMatchingBanks(schema: Schema, banks: number): void {
  if (banks < 2) usageError('matching takes at least two banks');
  if (banks > 2 && matchingRules(schema).counterparty === null)
    usageError(`matching among ${banks} banks needs "matching.counterparty" in the schema`);
}

/**
 * Checks a signed manifest for matching, which a program may have made without the checks of the commands.
 * @throws `USAGE_INVALID`, `SCHEMA_INVALID`
 */
export function expectMatchingManifest({ schema, banks, body }: Manifest): void {
  expectMatchingBanks(schema, banks.length);
  if (body.roles?.length) usageError('it has roles, but in matching every bank must be able to use the log');
  if (body.proofs) usageError('it requires proofs, but matching has no totals to prove');
}

/** The settings that have no effect on matching. */
const TABLE_SETTINGS = [
  'statistics',
  'maxDifferences',
  'disclosureRateLimit',
  'oprfMinTableSize',
  'oprfMaxDailyGain',
  'oprfPeriod',
  'ceremony',
  'provingTime',
  'provenRows',
  'roles',
] as const;

function expectMatchingSettings(settings: Settings, { schema, banks, spell }: NewConsortium): void {
  expectMatchingBanks(schema, banks.length);
  if (settings.profile === 'private')
    usageError(
      `leave out ${spell('profile', 'private')}: in matching, a row reaches only its counterparty anyway`,
    );
  const unused =
    settings.proofs === 'required' ? 'proofs' : TABLE_SETTINGS.find((name) => settings[name] !== undefined);
  if (unused) usageError(`leave out ${spell(unused)}: it does not apply to a schema with "matching"`);
}

/** The rules of a consortium for bilateral matching. Many commands load them, so they import the stores only on use. */
export const MATCHING_RULES: ConsortiumRules = {
  isFor: ({ matching }) => matching !== undefined,
  unit: 'period',
  defaultProfile: 'shared',
  takesRecords: true,
  takesPartitions: false,
  needsRecords: () => true,
  expectReconcilable: (file) =>
    usageError(`${file} has \`matching\` rules: use \`concordat match\`, or a schema with a \`key\``),
  expectKeyReceipts: () => usageError('--key: these parties match rows and have no table; give --match'),
  expectSettings: expectMatchingSettings,
  expectNodeTerms({ replication }, file) {
    if (replication?.machine)
      usageError(`${file}: leave out "replication.machine": matching runs its own state machine`);
    loadSqlite();
  },
  async createState(directory, manifest, bank) {
    const { needsLog } = await import('../core/period/machine.js');
    const { markReplicaNew } = await import('../../replication/node/node-replication.js');
    const { createMatchingStore } = await import('./store.js');
    await createMatchingStore({ directory, manifest, bank });
    if (needsLog(manifest)) markReplicaNew(directory);
  },
  succession: {
    job: 'matching',
    expectPossible: refuseSuccession,
    firstEpoch: refuseSuccession,
    describeSwitch: refuseSuccession,
    verify: refuseSuccession,
  },
};
