import { describe, expect, it } from 'vitest';
import { asOption } from '../../../src/cli/settings.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import type { Settings } from '../../../src/node/service/consortium-rules.js';
import {
  changedTerms,
  fingerprintOf,
  successorTerms,
  termsName,
} from '../../../src/node/setup/membership.js';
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
    profile: body.oprf ? 'private' : 'shared',
  } as unknown as Manifest;
}

const banksNamed = (ids: string) => [...ids].map((id) => ({ ...MANIFEST.banks[0]!, id }));
const add = (bank: string, ...roles: string[]) => ({ type: 'add', bank, roles }) as const;

describe('the terms after a change of members', () => {
  it.each([
    { ids: 'abcdef', faults: 1, change: add('g'), expected: 2 },
    { ids: 'abcdefghi', faults: 1, change: add('j'), expected: 1 },
    { ids: 'abcdefg', faults: 2, change: { type: 'remove', bank: 'g' } as const, expected: 1 },
  ])('have f = $expected if $ids had f = $faults', ({ ids, faults, change, expected }) => {
    const inForce = manifestWith({ banks: banksNamed(ids), faults });
    expect(successorTerms(inForce, change).agreed.faults).toBe(expected);
  });

  it('keep the protocol version in force, whichever is the newest', () => {
    const inForce = manifestWith({ protocol: 7, banks: banksNamed('abcde') });
    for (const change of [add('f'), { type: 'remove', bank: 'e' } as const])
      expect(successorTerms(inForce, change).agreed.protocol).toBe(7);
    // This release cannot make a manifest of that version, but it must not choose another unasked.
    const change = (settings: Settings) =>
      changedTerms(inForce, { type: 'terms', settings, spell: asOption });
    expect(() => change({ delta: 5 })).toThrow('not protocol 7');
    expect(change({ protocol: 8 }).agreed.protocol).toBe(8);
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
    expect(holders(successorTerms(inForce, { type: 'remove', bank: 'a' }))).toEqual(['c']);
    expect(holders(successorTerms(inForce, add('e')))).toEqual(['a', 'c']);
    expect(holders(successorTerms(inForce, add('e', 'payer')))).toEqual(['a', 'c', 'e']);
  });

  it('lose an authority only together with a schema that does not name it', ({ onTestFinished }) => {
    const definition = (...authority: string[]) => ({
      name: 'names',
      version: 1,
      absence: 'vote',
      key: ['id'],
      fields: { id: { type: 'string' }, name: { type: 'string', resolve: { authority } } },
    });
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    const inForce = manifestWith({ schema: parseSchema(definition('a', 'b')) });
    const remove = (bank: string, next?: object) => {
      if (next) folder.write('next.json', next);
      return successorTerms(inForce, { type: 'remove', bank, schema: next && folder.at('next.json') });
    };
    expect(remove('c').agreed.schema).toBe(inForce.schema);
    expect(() => remove('b')).toThrow('b is an authority in the schema: give --schema');
    expect(() => remove('b', definition('b'))).toThrow('b is an authority');
    expect(() => remove('b', definition('A'))).toThrow('no bank is called "A"');
    expect(remove('b', definition('a')).agreed.schema.digest).toEqual(parseSchema(definition('a')).digest);
  });

  it('accept only the keys of the manifest in force, and those with the fingerprint', () => {
    const joining = newKeys('e').published;
    const { keysProblem } = successorTerms(MANIFEST, add('e'), fingerprintOf('e', joining));
    expect([keysProblem!(joining), keysProblem!(KEYS[0]!.published)]).toEqual([null, null]);
    expect(keysProblem!(newKeys('e', 'impostor').published)).toMatch(/fingerprint/);
    expect(keysProblem!(newKeys('a', 'impostor').published)).toMatch(/not those of a/);
  });
});

describe('a change of terms', () => {
  const change = (settings: Settings) => ({ type: 'terms', settings, spell: asOption }) as const;
  const parameters = { statistics: 'on', delta: 250, maxDifferences: 999, disclosureRateLimit: 7 } as const;
  const shared = manifestWith({ parameters });
  const { oprf } = changedTerms(shared, change({ profile: 'private' })).agreed;
  const secret = manifestWith({ parameters, oprf: { ...oprf, version: 1 } as never });

  it('keeps whatever it does not name', () => {
    const kept = { name: 'Seven', faults: 1, roles: [], proofs: { maxRows: 5 } as never };
    const inForce = manifestWith({ ...secret.body, ...kept, banks: banksNamed('abcdefg') });
    expect(changedTerms(inForce, change({ delta: 500 }))).toMatchObject({
      newKey: false,
      agreed: { ...kept, profile: 'private', parameters: { ...parameters, delta: 500 } },
    });
  });

  it('closes the statistics on the way to private, and refuses the way back', () => {
    expect(changedTerms(shared, change({ profile: 'private' })).agreed.parameters.statistics).toBe('none');
    expect(() => changedTerms(secret, change({ profile: 'shared' }))).toThrow('and so are its successors');
    expect(() => changedTerms(secret, change({ faults: 0 }))).toThrow('private protects nothing');
  });

  it('has the same folder exactly if it has the same result', () => {
    const [none, same, other] = [{}, { delta: 250 }, { delta: 251 }].map((each) =>
      termsName(shared, change(each)),
    );
    expect(same).toBe(none);
    expect(other).not.toBe(none);
  });
});
