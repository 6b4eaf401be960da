// The banks meet for a change of manifest in a folder of the exchange, whose name each bank computes by itself. Some names hash
// the JSON of an internal object, so renaming, adding or reordering a member changes them. Banks with different releases would
// then wait for each other without an error.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadManifest } from '../../src/consortium/manifest/load-manifest.js';
import { PROTOCOL_VERSION } from '../../src/consortium/manifest/protocol-version.js';
import { parseSchema } from '../../src/index.js';
import { folderName } from '../../src/node/setup/manifest-change.js';
import { changeDigest, type ManifestChange, successorTerms } from '../../src/node/setup/membership.js';
import { recoveryName } from '../../src/node/setup/recovery.js';
import { asOption } from '../../src/node/setup/wording.js';

/** A change of one of a release's manifests, as JSON. */
export interface RecordedChange {
  /** The subfolder of the release that has the manifest in force. */
  readonly manifest: string;
  readonly change: Partial<Omit<ManifestChange, 'schema' | 'spell'>> & { readonly schema?: object };
}

const FINGERPRINT = 'ab'.repeat(32);

const SECOND_SCHEMA = {
  name: 'accounts',
  version: 2,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, note: { type: 'string', optional: true } },
};

/** The changes whose names a release records. */
const CHANGES: readonly RecordedChange[] = [
  ...['shared', 'guarded', 'private', 'proofs', 'resolved', 'partitions'].map((manifest) => ({
    manifest,
    change: { settings: { delta: 1500 } },
  })),
  { manifest: 'shared', change: { settings: { profile: 'guarded' } } },
  { manifest: 'shared', change: { settings: { profile: 'private' } } },
  { manifest: 'shared', change: { settings: { name: 'Zürich', faults: 0, statistics: 'none' } } },
  { manifest: 'shared', change: { settings: { maxDifferences: 5000, disclosureRateLimit: 100 } } },
  { manifest: 'shared', change: { settings: { reconcileFunction: 'round@1', functionTimeLimit: 5000 } } },
  { manifest: 'shared', change: { settings: { protocol: PROTOCOL_VERSION, maxUnreadableRows: 20 } } },
  { manifest: 'shared', change: { schema: SECOND_SCHEMA } },
  { manifest: 'private', change: { settings: { oprfAllowances: { north: 2000 } } } },
  { manifest: 'private', change: { add: { centre: FINGERPRINT } } },
  { manifest: 'shared', change: { remove: ['west'] } },
  { manifest: 'private', change: { rotate: { bank: 'north', fingerprint: FINGERPRINT } } },
  { manifest: 'private', change: { refreshShares: true } },
  { manifest: 'private', change: { newKey: true } },
  { manifest: 'private', change: { recoverFrom: 5 } },
  { manifest: 'shared', change: { recoverFrom: 5, remove: ['west'], schema: SECOND_SCHEMA } },
];

/** Returns the folder in which this build meets the others for a change. In a recovery, the banks also compare a digest of it. */
export async function exchangeNames(
  release: string,
  recorded: RecordedChange,
): Promise<{ folder: string; digest?: string }> {
  const document = JSON.parse(readFileSync(join(release, recorded.manifest, 'manifest.json'), 'utf8'));
  const manifest = await loadManifest(document);
  const change: ManifestChange = {
    add: {},
    remove: [],
    roles: [],
    settings: {},
    spell: asOption,
    ...recorded.change,
    schema: recorded.change.schema && parseSchema(recorded.change.schema),
  };
  if (change.recoverFrom === undefined) return { folder: folderName(manifest, change) };

  const { ids, ...terms } = successorTerms(manifest, change);
  return { folder: recoveryName(change.recoverFrom), digest: changeDigest(terms, ids, change) };
}

/** Returns the contents of a release's `exchange-names.json`, given the folder with its manifests. */
export function recordExchangeNames(release: string): Promise<object[]> {
  return Promise.all(CHANGES.map(async (each) => ({ ...each, names: await exchangeNames(release, each) })));
}
