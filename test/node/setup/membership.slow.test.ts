import { describe, expect, it, onTestFinished } from 'vitest';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { PROFILE_RULES } from '../../../src/consortium/manifest/parameters.js';
import { profileOf } from '../../../src/consortium/manifest/profile.js';
import { quorum } from '../../../src/consortium/manifest/quorum.js';
import { readRoles } from '../../../src/consortium/setup/role-documents.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { NO_TABLE } from '../../../src/data/schema/schema.js';
import type { Settings } from '../../../src/node/service/consortium-rules.js';
import type { ConsortiumTerms } from '../../../src/node/service/consortium-terms.js';
import { isMade } from '../../../src/node/setup/manifest-change.js';
import {
  fingerprintOf,
  type ManifestChange,
  successorTerms,
  termsName,
} from '../../../src/node/setup/membership.js';
import { asOption } from '../../../src/node/setup/wording.js';
import { Folder } from '../../cli/folder.js';
import { KEYS, MANIFEST, newKeys } from '../service/world.js';

/** Returns the test manifest with other members in its body. The terms depend on nothing that is signed. */
function manifestWith(changes: Partial<Manifest['body']>): Manifest {
  const body = { ...MANIFEST.body, ...changes };
  return {
    ...body,
    body,
    consortiumId: MANIFEST.consortiumId,
    size: body.banks.length,
    quorum: quorum(body.banks.length, body.faults),
    indexOf: (bank: string) => body.banks.findIndex(({ id }) => id === bank),
    profile: profileOf(body),
    profileRules: PROFILE_RULES[profileOf(body)],
  } as unknown as Manifest;
}

const banksNamed = (ids: string) => [...ids].map((id) => ({ ...MANIFEST.banks[0]!, id }));
const changeOf = (change: Partial<ManifestChange>): ManifestChange => ({
  add: {},
  remove: [],
  roles: [],
  settings: {},
  spell: asOption,
  ...change,
});
const add = (bank: string, ...roles: string[]) => changeOf({ add: { [bank]: '' }, roles });

describe('the terms after a change of members', () => {
  it.each([
    { ids: 'abcdef', faults: 1, change: add('g'), expected: 2 },
    { ids: 'abcdefghi', faults: 1, change: add('j'), expected: 1 },
    { ids: 'abcdefg', faults: 2, change: changeOf({ remove: ['g'] }), expected: 1 },
  ])('have f = $expected if $ids had f = $faults', ({ ids, faults, change, expected }) => {
    const inForce = manifestWith({ banks: banksNamed(ids), faults });
    expect(successorTerms(inForce, change).agreed.faults).toBe(expected);
  });

  it.each([11, 16])('cannot have protocol %i', (protocol) => {
    expect(() => successorTerms(MANIFEST, changeOf({ settings: { protocol } }))).toThrow(
      `this release runs protocols 12 to 15, not protocol ${protocol}`,
    );
  });

  it('leave each role with the banks that had it, although their indices shift', () => {
    const role = {
      name: 'payer',
      banks: [0, 2],
      kinds: null,
      clearance: 'internal',
      compliance: [],
    } as const;
    const inForce = manifestWith({ roles: [role] });
    const holders = ({ ids, agreed }: ReturnType<typeof successorTerms>) =>
      agreed.roles![0]!.banks.map((bank) => ids[bank]);
    expect(holders(successorTerms(inForce, changeOf({ remove: ['a'] })))).toEqual(['c']);
    expect(holders(successorTerms(inForce, add('e')))).toEqual(['a', 'c']);
    expect(holders(successorTerms(inForce, add('e', 'payer')))).toEqual(['a', 'c', 'e']);
  });

  it('lose an authority only together with a schema that does not name it', () => {
    const definition = (...authority: string[]) => ({
      name: 'names',
      version: authority.length === 2 ? 1 : 2,
      absence: 'vote',
      key: ['id'],
      fields: { id: { type: 'string' }, name: { type: 'string', resolve: { authority } } },
    });
    const inForce = manifestWith({ schema: parseSchema(definition('a', 'b')) });
    const remove = (bank: string, next?: object) =>
      successorTerms(inForce, changeOf({ remove: [bank], schema: next && parseSchema(next) }));
    expect(remove('c').agreed.schema).toBe(inForce.schema);
    expect(() => remove('b')).toThrow('b is an authority in the schema. Give --schema');
    expect(() => remove('b', definition('b'))).toThrow('b is an authority');
    expect(() => remove('b', definition('A'))).toThrow('no bank is called "A"');
    expect(remove('b', definition('a')).agreed.schema.digest).toEqual(parseSchema(definition('a')).digest);
  });

  it('take a changed schema only under a higher version', () => {
    const schemaOf = (version: number, type: string) =>
      parseSchema({ name: 'x', version, absence: 'vote', key: ['id'], fields: { id: { type } } });
    const inForce = manifestWith({ schema: schemaOf(2, 'string') });
    const change = (version: number, type: string) =>
      successorTerms(inForce, changeOf({ schema: schemaOf(version, type) })).agreed.schema.version;
    expect(() => change(2, 'integer')).toThrow('"version" is not above 2');
    expect(() => change(1, 'string')).toThrow('"version" is not above 2');
    expect([change(2, 'string'), change(3, 'integer')]).toEqual([2, 3]);
  });

  it('accept only the keys of the manifest in force, and those with the fingerprint', () => {
    const joining = newKeys('e').published;
    const { keysProblem } = successorTerms(MANIFEST, changeOf({ add: { e: fingerprintOf('e', joining) } }));
    const member = { ...KEYS[0]!.published, genesisCommitment: joining.genesisCommitment };
    expect([keysProblem!(joining), keysProblem!(member)]).toEqual([null, null]);
    expect(keysProblem!(KEYS[0]!.published)).toMatch(/from the setup that made the manifest in force/);
    expect(keysProblem!(newKeys('e', 'impostor').published)).toMatch(/fingerprint/);
    expect(keysProblem!(newKeys('a', 'impostor').published)).toMatch(/not those of a/);
  });
});

describe('a change of terms', () => {
  const change = (settings: Settings) => changeOf({ settings });
  const parameters = { statistics: 'on', delta: 250, maxDifferences: 999, disclosureRateLimit: 7 } as const;
  const shared = manifestWith({ parameters });
  const { oprf } = successorTerms(shared, change({ profile: 'private' })).agreed;
  const secret = manifestWith({ parameters, oprf: { ...oprf, version: 1 } as never });

  it('keeps whatever it does not name', () => {
    const kept = {
      name: 'Seven',
      faults: 1,
      roles: [],
      proofs: { maxRows: 5, contributors: [['a', 'b', 'c']] } as never,
    };
    const inForce = manifestWith({ ...secret.body, ...kept, banks: banksNamed('abcdefg') });
    expect(successorTerms(inForce, change({ delta: 500 }))).toMatchObject({
      newKey: false,
      agreed: { ...kept, profile: 'private', parameters: { ...parameters, delta: 500 } },
    });
  });

  it('keeps the name of a consortium without a table', () => {
    const inForce = manifestWith({ schema: NO_TABLE, name: 'Payments' });
    expect(successorTerms(inForce, change({ delta: 500 })).agreed.name).toBe('Payments');
  });

  it('closes the statistics on the way to private, and refuses the way back', () => {
    expect(successorTerms(shared, change({ profile: 'private' })).agreed.parameters.statistics).toBe('none');
    expect(() => successorTerms(secret, change({ profile: 'shared' }))).toThrow(
      'a successor cannot be weaker',
    );
    expect(() => successorTerms(secret, change({ faults: 0 }))).toThrow('private protects nothing');
  });

  it('reaches guarded only from shared, and then keeps four banks', () => {
    const toGuarded = change({ profile: 'guarded' });
    expect(successorTerms(manifestWith({}), toGuarded).agreed).toMatchObject({
      profile: 'guarded',
      parameters: { statistics: 'none' },
    });
    expect(() => successorTerms(secret, toGuarded)).toThrow('cannot be weaker');
    const guarded = manifestWith({ profile: 'guarded', banks: banksNamed('abcd') });
    expect(successorTerms(guarded, add('e')).agreed.profile).toBe('guarded');
    expect(() => successorTerms(guarded, change({ profile: 'shared' }))).toThrow('cannot be weaker');
    expect(() => successorTerms(guarded, changeOf({ remove: ['d'] }))).toThrow('needs four banks');
  });

  it('has the same folder exactly if it has the same result', () => {
    const [none, same, other] = [{}, { delta: 250 }, { delta: 251 }].map((each) =>
      termsName(shared, change(each)),
    );
    expect(same).toBe(none);
    expect(other).not.toBe(none);
  });
});

describe('a change of one term counts as made only if the manifest has its value', () => {
  const inForce = manifestWith({
    protocol: 12,
    name: 'Seven',
    banks: banksNamed('abcdefg'),
    faults: 2,
    parameters: {
      delta: 250,
      statistics: 'on',
      maxDifferences: 999,
      disclosureRateLimit: 7,
      reconcileFunction: { name: 'prices', version: 1, timeLimitMs: 5000 },
    },
    oprf: { version: 1, allowances: [10, 20, 30, 40, 50, 60, 70] } as never,
  });
  const isMadeUnder = (manifest: Manifest, change: Partial<ManifestChange>): boolean =>
    isMade({ consortium: { manifest } } as never, changeOf(change));

  /** The value in force and other values of each term. The profile and the owners have tests of their own. */
  const values: {
    [Term in Exclude<keyof ConsortiumTerms, 'profile' | 'owners' | 'maxOwnedRows'>]: ConsortiumTerms[Term][];
  } = {
    protocol: [12, 13],
    name: ['Seven', 'Eight'],
    faults: [2, 1],
    delta: [250, 251],
    statistics: ['on', 'none'],
    maxDifferences: [999, 1000],
    disclosureRateLimit: [7, 8, 0],
    maxUnreadableRows: [0],
    reconcileFunction: ['prices@1', 'prices@2', 'rates@1', 'none'],
    functionTimeLimit: [5000, 5001],
    oprfAllowances: [{ a: 10, b: 20 }, { b: 10 }, { a: 10, b: 21 }],
  };

  it.each(Object.entries(values))('%s', (term, [same, ...others]) => {
    expect(isMadeUnder(inForce, { settings: { [term]: same } })).toBe(true);
    for (const other of others) expect(isMadeUnder(inForce, { settings: { [term]: other } })).toBe(false);
  });

  it('maxUnreadableRows, from protocol 14', () => {
    const allowing = manifestWith({
      protocol: 14,
      parameters: { ...MANIFEST.parameters, maxUnreadableRows: 5 },
    });
    const verdicts = [5, 6, 0].map((maxUnreadableRows) =>
      isMadeUnder(allowing, { settings: { maxUnreadableRows } }),
    );
    expect(verdicts).toEqual([true, false, false]);
    expect(() => isMadeUnder(inForce, { settings: { maxUnreadableRows: 5 } })).toThrow('needs protocol 14');
  });

  it('owners, in any order, and maxOwnedRows', () => {
    const fields = { home: { type: 'string' } };
    const schema = parseSchema({
      name: 'homes',
      version: 1,
      absence: 'vote',
      key: ['home'],
      owner: 'home',
      fields,
    });
    const owners = { a: ['1', '2'], b: ['3'] };
    const owned = manifestWith({
      protocol: 15,
      schema,
      parameters: { ...MANIFEST.parameters, owners, maxOwnedRows: 9 },
    });
    const changes = [
      { owners: { b: ['3'], a: ['2', '1'], c: [] } },
      { maxOwnedRows: 9 },
      { owners: { a: ['1'], b: ['2', '3'] } },
      { maxOwnedRows: 10 },
    ];
    expect(changes.map((settings) => isMadeUnder(owned, { settings }))).toEqual([true, true, false, false]);
  });

  it('profile', () => {
    const shared = manifestWith({ parameters: { ...MANIFEST.parameters, statistics: 'none' } });
    const profiles = ['shared', 'guarded', 'private'] as const;
    const verdicts = profiles.map((profile) => isMadeUnder(shared, { settings: { profile } }));
    expect(verdicts).toEqual([true, false, false]);
  });

  it('schema', () => {
    const versionOf = (version: number) =>
      parseSchema({
        name: 'ids',
        version,
        absence: 'vote',
        key: ['id'],
        fields: { id: { type: 'integer' } },
      });
    const manifest = manifestWith({ schema: versionOf(1) });
    expect(isMadeUnder(manifest, { schema: versionOf(1) })).toBe(true);
    expect(isMadeUnder(manifest, { schema: versionOf(2) })).toBe(false);
  });

  it('proofs', () => {
    const proving = manifestWith({ proofs: { contributors: [['a', 'b']] } as never });
    expect(isMadeUnder(MANIFEST, { settings: { proofs: 'none' } })).toBe(true);
    expect(isMadeUnder(proving, { settings: { proofs: 'none' } })).toBe(false);
  });

  it('roles', () => {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    const payer = (bank: string) => [{ name: 'payer', banks: [bank] }];
    const manifest = manifestWith({ roles: readRoles(payer('a'), MANIFEST.banks) });
    const naming = (bank: string) => ({ settings: { roles: folder.write(`${bank}.json`, payer(bank)) } });
    expect(isMadeUnder(manifest, naming('a'))).toBe(true);
    expect(isMadeUnder(manifest, naming('b'))).toBe(false);
  });
});

describe('the terms of a recovery', () => {
  const recovery = (change: Partial<ManifestChange> = {}) => changeOf({ recoverFrom: 5, ...change });

  it('start empty with a new key', () => {
    expect(successorTerms(MANIFEST, recovery())).toMatchObject({
      newKey: true,
      agreed: { emptyStart: true },
    });
  });

  it('keep a quorum of the old banks, however many join', () => {
    const change = recovery({ remove: ['c', 'd'], add: { e: '', f: '' } });
    expect(() => successorTerms(MANIFEST, change)).toThrow(
      'needs 3 of the 4 old banks, and only 2 would stay',
    );
  });
});

it('a needed contributor to the proof keys can be replaced only if proofs are turned off', () => {
  const inForce = manifestWith({ proofs: { contributors: [['a', 'b']] } as never });
  const replacing = (bank: string, settings: Settings = {}) =>
    successorTerms(inForce, changeOf({ add: { e: '' }, remove: [bank], settings })).agreed.proofs;
  expect(replacing('c')).toEqual(inForce.proofs);
  expect(() => replacing('b')).toThrow('Add --proofs none');
  expect(replacing('b', { proofs: 'none' })).toBeUndefined();
});
