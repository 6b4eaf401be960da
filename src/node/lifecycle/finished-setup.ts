/**
 * Answers a start-up call in a folder that is set up. The answer comes from the manifests, so it is the same after a rotation,
 * after a restore, and in a folder that the commands created. Nothing is written, so a write-ahead log that has been lost since
 * is never replaced by an empty one.
 */

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { optionError } from '../../data/option-error.js';
import type { Schema } from '../../data/schema/schema.js';
import { configurationsUpTo } from '../../protocol/seal/reconfiguration-document.js';
import { existsSync } from '../../system/files.js';
import { readJsonAs } from '../../system/json-file.js';
import { readNode } from '../jobs/read-node.js';
import { configSchema, type NodeConfig } from '../service/config.js';
import type { Settings } from '../service/consortium-rules.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';
import { fingerprintOf, hasAllowances } from '../setup/membership.js';
import { expectNotSetUp, setupRecordFile } from '../setup/node-folder.js';
import { type ProposedTerms, proposedTerms } from '../setup/terms.js';
import { asProperty } from '../setup/wording.js';
import type { Member } from './types.js';

/** A bank that is set up, with the configuration that created it or last admitted it. */
export interface FinishedSetup {
  readonly config: NodeConfig;
  readonly admitted: ConsortiumConfiguration;
}

/**
 * Returns the setup that a folder has finished, or null.
 * @throws `USAGE_INVALID` if it is another bank's; as `readNode`
 */
export async function finishedSetupIn(folder: string, bank: string): Promise<FinishedSetup | null> {
  const file = join(folder, 'node.json');
  if (!existsSync(file)) return null;
  const { config, consortium } = await readNode(file);
  const isMember = (each?: ConsortiumConfiguration): boolean => (each?.manifest.indexOf(bank) ?? -1) >= 0;
  const admitted = configurationsUpTo(consortium).findLast(
    (each) => isMember(each) && !isMember(each.previous),
  );
  if (!admitted || config.bank !== bank) expectNotSetUp(folder);
  return { config, admitted: admitted! };
}

/** Returns the fingerprint that a manifest gives a bank, or null. */
export function fingerprintIn(manifest: Manifest, bank: string): string | null {
  const keys = manifest.banks[manifest.indexOf(bank)];
  return keys ? fingerprintOf(bank, keys) : null;
}

/** Refuses the first option for which `matches` is false. */
export function expectAsSetUp(matches: Readonly<Record<string, boolean>>): void {
  for (const [option, isSame] of Object.entries(matches))
    if (!isSame)
      optionError(
        option,
        'is not what this bank was set up with. Repeat the original options. For a change, call changeConsortium or edit node.json; to create or join anew, use an empty folder',
      );
}

/** Returns, for each option of `createConsortium` that the banks sign, whether it leads to this first manifest. */
export function matchFounding(
  { manifest, previous }: ConsortiumConfiguration,
  banks: readonly Member[],
  schema: Schema,
  settings: Settings,
): Record<string, boolean> {
  const isListed = ({ bank, fingerprint }: Member): boolean => fingerprintIn(manifest, bank) === fingerprint;
  expectAsSetUp({ banks: !previous && banks.length === manifest.size && banks.every(isListed) });
  const asked = termsOf(proposedTerms(settings, { schema, banks: manifest.banks, spell: asProperty }));
  // Without this term, the commands derive it from the banks' records.
  asked.disclosureRateLimit ??= manifest.parameters.disclosureRateLimit;
  const signed = Object.entries(termsOf({ ...manifest.body, profile: manifest.profile }));
  const terms = signed.map(([name, value]) => [`terms.${name}`, asked[name] === value]);
  return {
    schema: isDeepStrictEqual(schema.digest, manifest.schema.digest),
    ...Object.fromEntries(terms),
    'terms.oprfAllowances': hasAllowances(manifest, settings),
  };
}

/** Returns terms by the names of their options. */
function termsOf({
  profile,
  name,
  faults,
  parameters,
}: Omit<ProposedTerms, 'oprf'>): Record<string, unknown> {
  const { reconcileFunction: named, ...others } = parameters;
  const reconcileFunction = named && `${named.name}@${named.version}`;
  return { profile, name, faults, ...others, reconcileFunction, functionTimeLimit: named?.timeLimitMs };
}

const recordShape = v.object({ attempt: v.string(), config: configSchema });

/**
 * Returns, for each option that nobody signs, whether it agrees with `node.json`, either as it is or as the setup wrote it.
 * An edit of that file thus never keeps a service from starting, and an edit of the program alone is not ignored.
 */
export function matchUnsigned(
  { config }: FinishedSetup,
  own: Partial<Pick<NodeConfig, 'listen' | 'epochs'>> & { readonly attempt: string },
  banks: readonly Member[] = [],
): Record<string, boolean> {
  const file = setupRecordFile(config.successors);
  const record = existsSync(file) ? readJsonAs(recordShape, file) : null;
  const versions = [config, record?.config ?? config];
  const hasAddress = ({ bank, address }: Member): boolean =>
    versions.some(({ peers }) => peers[bank] === address) || (!record && !config.peers[bank]);
  return {
    attempt: !record || record.attempt === own.attempt,
    listen: !own.listen || versions.some(({ listen }) => listen === own.listen),
    epochs: versions.some(({ epochs }) => JSON.stringify(epochs) === JSON.stringify(own.epochs)),
    banks: banks.every(hasAddress),
  };
}
