/** Compares the options of a repeated setup with the manifest that it has made, and offers its files again. */

import { join } from 'node:path';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Schema } from '../../data/schema/schema.js';
import { unlessRefused } from '../../errors/error.js';
import type { KeystoreTerminal } from '../../host/keys/keystore.js';
import { existsSync } from '../../system/files.js';
import type { Settings } from '../service/consortium-rules.js';
import { partitionConfig } from '../service/partition-nodes.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';
import type { SetupReporter } from './exchange.js';
import { type ConsortiumIds, idsOf } from './invitation.js';
import { openMember } from './manifest-change.js';
import { fingerprintIn, hasTerms } from './membership.js';
import { type NewNode, type NodeFolderOptions, setupMarker } from './node-folder.js';
import { offerSignatures, possiblyWaiting } from './online.js';
import { settingMembers } from './setting-shapes.js';
import { asProperty } from './wording.js';

/** Returns the first option that does not lead to a configuration, by a program's name for it, or null. */
export type OptionComparison = (configuration: ConsortiumConfiguration) => string | null;

/**
 * Returns the first option of a founder that does not lead to a configuration, or null. A term that is left
 * unset is not compared, because its default may have changed since.
 */
export function differingFromCreation(
  { manifest, previous }: ConsortiumConfiguration,
  fingerprints: Readonly<Record<string, string>>,
  { schema, settings }: { readonly schema: Schema; readonly settings: Settings },
): string | null {
  const isListed = ([bank, fingerprint]: [string, string]): boolean =>
    fingerprintIn(manifest, bank.normalize('NFC')) === fingerprint;
  const banks = Object.entries(fingerprints);
  if (previous || banks.length !== manifest.size || !banks.every(isListed)) return 'banks';
  if (!equalBytes(schema.digest, manifest.schema.digest)) return 'schema';

  for (const [name, value] of Object.entries(settings)) {
    if (!(name in settingMembers) || value === undefined) continue;
    const change = { settings: { [name]: value }, spell: asProperty };
    if (!unlessRefused(() => hasTerms(manifest, change))) return `terms.${name}`;
  }
  return null;
}

/** Returns the first id of a joining bank that is not of the manifest before a configuration, or null. */
export function differingFromJoin({ previous }: ConsortiumConfiguration, ids: ConsortiumIds): string | null {
  const joined = previous && idsOf(previous);
  if (joined?.consortiumId !== ids.consortiumId) return 'consortiumId';
  return joined.genesisId === ids.genesisId ? null : 'genesisId';
}

/**
 * Offers the last files of a finished setup again, and returns its node. Returns null unless the bank has
 * links, and the options have led to the manifest in force.
 * @throws as `openMember`
 */
export async function offerSetupAgain(
  { bank, out = bank }: NodeFolderOptions,
  differingOption: OptionComparison,
  reporter: SetupReporter & { readonly exchange: string },
  terminal: KeystoreTerminal,
): Promise<NewNode | null> {
  const links = reporter.courier?.links;
  if (!links || !existsSync(setupMarker(out))) return null;

  const file = existsSync(join(out, 'node.json')) ? join(out, 'node.json') : partitionConfig(out, 0);
  const node = { ...(await openMember({ config: file }, terminal)), ...reporter };
  const { config, consortium, keyring } = node;
  try {
    if (config.bank !== bank || differingOption(consortium)) return null;
    node.onStatus(`${file} stays as it is, because this bank is set up. It only offers its last files again`);
    // The members need nothing more from a bank that they have admitted.
    if (!consortium.previous) links.seek(possiblyWaiting(node, null));
    await offerSignatures(node, await keyring.secretsOf(consortium), node.exchange);
    return { inForce: consortium, agreed: config };
  } finally {
    keyring.erase();
  }
}
