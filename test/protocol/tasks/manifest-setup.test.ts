import { beforeAll, describe, expect, it } from 'vitest';
import { isShareOf } from '../../../src/consortium/dkg/dkg.js';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { expectCompatibleSuccessor } from '../../../src/consortium/reconfiguration/reconfiguration.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { partition } from '../../../src/data/schema/partition.js';
import { loadManifest } from '../../../src/protocol/tasks/load-manifest.js';
import { ManifestSetup, type ManifestSetupOptions } from '../../../src/protocol/tasks/manifest-setup.js';
import { assemblePartitions, signPartitions } from '../../../src/protocol/tasks/partition-setup.js';
import { dryRunSecrets } from '../../../src/virtual/secrets.js';

const schema = defineSchema({
  name: 'ids',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' } },
});
/** Not in the order of the manifest, so that a mix-up of indices shows. */
const BANKS = ['west', 'east', 'south', 'north'];
const secrets = BANKS.map((_, i) => dryRunSecrets(new Uint8Array(32).fill(i + 1)));
const SHARED = { profile: 'shared' } as const;

type Terms = Partial<ManifestSetupOptions>;
const startOne = (i: number, terms: Terms) =>
  ManifestSetup.start({
    name: 'Four',
    banks: BANKS,
    schema,
    bank: BANKS[i]!,
    secrets: secrets[i]!,
    ...terms,
  });
const startAll = (termsOf: (bank: number) => Terms) =>
  Promise.all(BANKS.map((_, i) => startOne(i, termsOf(i))));

/** Returns the documents of a round as the other banks receive them. */
const sent = (setups: readonly ManifestSetup[], step: (setup: ManifestSetup) => object): object[] =>
  JSON.parse(JSON.stringify(setups.map(step)));

function complete(setups: readonly ManifestSetup[]): Manifest {
  const keys = sent(setups, (setup) => setup.keys);
  const reveals = sent(setups, (setup) => setup.reveal(keys));
  const signatures = sent(setups, (setup) => setup.sign(reveals));
  return setups[0]!.finish(signatures);
}

const refusal = (detail: object) => expect.objectContaining({ detail: expect.objectContaining(detail) });

describe('the setup of a manifest', () => {
  it('gives each bank its share, and keeps the profile and the OPRF key in a successor', async () => {
    const expectShares = (manifest: Manifest, setups: readonly ManifestSetup[]) => {
      for (const [i, { oprfShare }] of setups.entries())
        expect(isShareOf(manifest.oprf!, manifest.indexOf(BANKS[i]!), oprfShare!)).toBe(true);
    };
    const first = await startAll(() => ({ profile: 'private', rows: 1500 }));
    expect(first[0]!.privacyNotice[1]).toContain('5,100,000 guesses in 30 days');
    const manifest = await loadManifest(manifestDocument(complete(first)));
    expect(manifest).toMatchObject({ name: 'Four', faults: 1, profile: 'private', dryRun: false });
    expectShares(manifest, first);

    const second = await startAll((i) => ({
      predecessor: { manifest, oprfShare: first[i]!.oprfShare },
    }));
    const successor = complete(second);
    expectCompatibleSuccessor(manifest, successor);
    expect(successor.oprf).toMatchObject({ version: 1, allowances: [1500, 1500, 1500, 1500] });
    expect(successor.oprf!.commitments[0]).toEqual(manifest.oprf!.commitments[0]);
    expectShares(successor, second);
  });

  it('gives a table a Δ of ten seconds and a log one second, and lets a successor inherit Δ', async () => {
    const alone = async (terms: Terms) =>
      complete([await startOne(0, { ...SHARED, banks: ['west'], ...terms })]);
    const deltaOf = async (terms: Terms) => (await alone(terms)).parameters.delta;
    expect(await deltaOf({})).toBe(10_000);
    expect(await deltaOf({ schema: undefined })).toBe(1000);
    const predecessor = { manifest: await alone({ parameters: { delta: 3000 } }) };
    expect(await deltaOf({ predecessor, parameters: { statistics: 'none' } })).toBe(3000);
    expect(await deltaOf({ predecessor, parameters: { delta: 500 } })).toBe(500);
  });

  it('gives roles to banks by name', async () => {
    const roles = [{ name: 'treasury', banks: ['west'] }];
    const manifest = complete(await startAll(() => ({ schema: undefined, roles })));
    expect(manifestDocument(manifest).roles).toEqual({ treasury: ['west'] });
  });

  it.each([
    ['PROFILE_MISSING', {}],
    ['TOO_MANY_FAULTS', { ...SHARED, faults: 2 }],
    ['SETUP_BANK_UNKNOWN', { ...SHARED, bank: 'centre' }],
  ])('refuses bad terms with %s before anything is sent', async (code, terms) => {
    await expect(startOne(0, terms)).rejects.toMatchObject({ code });
  });

  it('reveals only for the keys of exactly the agreed banks, and only for one set of them', async () => {
    const setups = await startAll(() => SHARED);
    const [west] = setups as [ManifestSetup];
    const keys = sent(setups, (setup) => setup.keys);
    expect(() => west.sign([])).toThrow(refusal({ code: 'SETUP_OUT_OF_ORDER', needed: 'reveal' }));
    expect(() => west.reveal(keys.slice(0, 3))).toThrow(
      refusal({ code: 'SETUP_KEYS_MISSING', banks: ['north'] }),
    );
    expect(() => west.reveal([...keys, { ...keys[1], id: 'centre' }])).toThrow(
      refusal({ code: 'SETUP_BANK_UNKNOWN', bank: 'centre' }),
    );
    const reveal = west.reveal(keys);
    expect(west.reveal(keys.toReversed())).toEqual(reveal);
    // North has seen the reveal, and tries again with another commitment.
    const retry = await startOne(3, SHARED);
    expect(() => west.reveal(keys.with(3, retry.keys))).toThrow(refusal({ code: 'SETUP_OTHER_PROPOSAL' }));
    expect(() => west.sign(keys)).toThrow(refusal({ code: 'SETUP_DOCUMENT_MALFORMED' }));
  });

  it('names a bank that used other terms', async () => {
    const setups = await startAll((i) => ({ ...SHARED, parameters: { delta: i === 2 ? 5 : 1000 } }));
    expect(() => complete(setups)).toThrow(refusal({ code: 'SETUP_OTHER_PROPOSAL', bank: 'south' }));
  });
});

describe('the manifests of partitions', () => {
  let first: Manifest;
  let signatures: object[];
  beforeAll(async () => {
    first = complete(await startAll(() => ({ ...SHARED, schema: partition(schema, 2)[0]! })));
    signatures = secrets.flatMap((own) => signPartitions(first, own));
  });

  it('follow from the first one and the signatures of all banks', async () => {
    const manifests = await assemblePartitions(first, signatures.toReversed());
    expect(manifests.map((each) => each.schema.partition?.index)).toEqual([0, 1]);
    expect(manifests[0]!.consortiumId).toEqual(first.consortiumId);
  });

  it('are refused without a signature, with a foreign one, and for a stranger', async () => {
    await expect(assemblePartitions(first, signatures.slice(0, -1))).rejects.toMatchObject({
      detail: { code: 'SETUP_SIGNATURE_MISSING', banks: ['north'] },
    });
    const foreign = { ...signatures[0], consortiumId: '00'.repeat(32) };
    await expect(assemblePartitions(first, [...signatures, foreign])).rejects.toMatchObject({
      detail: { code: 'SETUP_OTHER_MANIFEST', bank: 'west' },
    });
    expect(() => signPartitions(first, dryRunSecrets(new Uint8Array(32)))).toThrow(
      refusal({ code: 'SETUP_SIGNER_UNKNOWN' }),
    );
  });
});
