/** The terms that a consortium cannot combine with bilateral matching. They are refused before anybody signs. */

import { genesisChain } from '../../consortium/manifest/chain.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import type { Schema } from '../../data/schema/schema.js';
import { loadSqlite } from '../../host/storage/sqlite.js';
import type { ConsortiumRules, NewConsortium, Settings } from '../../node/service/consortium-rules.js';
import { asInput, inputError, usageError } from '../../system/errors.js';
import { followSuccession } from '../core/succession.js';

/** The reason why a node that matches has no `replication.machine`. */
export const NO_LOG = 'the replicated log needs a consortium without matching rules';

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
  if (body.roles?.length) usageError('it has roles, but matching has no log that they could restrict');
  if (body.proofs) usageError('it requires proofs, but matching has no totals to prove');
}

/** The settings that have no effect on matching. */
const TABLE_SETTINGS = [
  'statistics',
  'maxDifferences',
  'disclosureRateLimit',
  'reconcileFunction',
  'oprfAllowances',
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
    if (replication?.machine) usageError(`${file}: leave out "replication.machine": ${NO_LOG}`);
    loadSqlite();
  },
  async createState(directory) {
    const { openBookStore } = await import('./store.js');
    openBookStore(directory).close();
  },
  async confirmExport(directory, digest) {
    (await import('./store.js')).confirmExport(directory, digest);
  },
  succession: {
    job: 'matching',
    expectPossible(before, after) {
      if (!before.matching || !after.matching)
        usageError(
          'a manifest and its successor must both have matching rules, or neither: create a new consortium',
        );
    },
    verify(previous, json, file, suite) {
      const { successor, epoch } = asInput(file, () => followSuccession(previous.manifest, json, suite));
      if (epoch !== previous.chain.epoch + 1)
        inputError(file, `its manifest has the number ${epoch}, which is not the next`);
      const { succession } = json as { succession: string };
      return { manifest: successor, chain: { ...genesisChain(successor), epoch }, members: { succession } };
    },
  },
};
