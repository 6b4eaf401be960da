import { describe, expect, it } from 'vitest';
import { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { DEFAULT_PARAMETERS, type Profile } from '../../../src/consortium/manifest/parameters.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import type { Settings } from '../../../src/node/service/consortium-rules.js';
import { proposedTerms } from '../../../src/node/setup/terms.js';
import { asOption } from '../../../src/node/setup/wording.js';
import { reconcile } from '../../../src/reconcile.js';
import { simulate } from '../../../src/sim/simulate/simulate.js';
import { createTestConsortium } from '../../../src/testing/test-consortium.js';
import { consortium } from '../../protocol/fixtures/network.js';

const trusting = (...authority: string[]): Schema =>
  defineSchema({
    name: 'directory',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'string' }, name: { type: 'string', resolve: { authority } } },
  });

interface Terms {
  readonly banks: string[];
  readonly schema: Schema;
  readonly profile: Profile;
}

const VALID: Terms = {
  banks: ['north', 'south', 'east', 'west'],
  schema: trusting('north'),
  profile: 'shared',
};
const withBank = (name: string) => ({ banks: ['north', 'south', 'east', name] });
const dryRun = ({ banks, ...terms }: Terms) => ({
  ...terms,
  seed: 1,
  datasets: banks.map((id) => ({ id, dataset: [] })),
});
const propose = async ({ banks, schema, ...settings }: Terms & Settings) =>
  proposedTerms(settings, { schema, banks: banks.map((id) => ({ id })), spell: asOption });

const ENTRY_POINTS: Record<string, (terms: Terms) => Promise<unknown>> = {
  reconcile: (terms) => reconcile(dryRun(terms)),
  simulate: (terms) => simulate(dryRun(terms)),
  createTestConsortium: (terms) => createTestConsortium({ ...terms, records: [] }),
  'the setup of a consortium': propose,
};

describe.each(Object.entries(ENTRY_POINTS))('%s refuses', (_, enter) => {
  it.each<[string, Partial<Terms>, string]>([
    ['a misspelt authority', { schema: trusting('North') }, 'SCHEMA_INVALID'],
    ['an unknown second authority', { schema: trusting('north', 'central') }, 'SCHEMA_INVALID'],
    ['an invisible character in a name', withBank('north\u200b'), 'TERMS_INVALID'],
    ['a name that is a path', withBank('../west'), 'TERMS_INVALID'],
    ['a name that is not normalised', withBank('Zu\u0308rich'), 'TERMS_INVALID'],
    ['an overlong name', withBank('w'.repeat(65)), 'TERMS_INVALID'],
    ['private with f = 0', { banks: ['north', 'south'], profile: 'private' }, 'PROFILE_PROTECTS_NOTHING'],
  ])('%s', (_, change, code) => expect(enter({ ...VALID, ...change })).rejects.toMatchObject({ code }));
});

it.each([
  [{ delta: 0 }, 'delta is 0'],
  [{ oprfAllowances: { north: 5 } }, 'require the private profile'],
  [{ profile: 'private' as const, oprfAllowances: { North: 5 } }, 'North, which is not one of the banks'],
])('the setup of a consortium refuses %o', (change, message) =>
  expect(propose({ ...VALID, ...change })).rejects.toThrow(message),
);

it('a manifest with an unknown authority is refused, however it was made', async () => {
  const { manifest, suite } = await consortium(4, 1);
  const body = { ...manifest.body, schema: trusting('nobody'), parameters: DEFAULT_PARAMETERS };
  expect(() => Manifest.assemble(body, manifest.signatures, suite)).toThrow('no bank is called "nobody"');
});

it('a test consortium refuses to remove an authority, and goes on', async () => {
  await using running = await createTestConsortium({ ...VALID, records: [] });
  await running.runEpoch();
  await expect(running.changeManifest({ remove: ['north'] })).rejects.toThrow(
    'north is an authority in the schema',
  );
  expect((await running.runEpoch()).epoch).toBe(1);
});
