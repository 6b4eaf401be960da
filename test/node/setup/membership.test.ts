import { describe, expect, it } from 'vitest';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { fingerprintOf, successorTerms } from '../../../src/node/setup/membership.js';
import { KEYS, MANIFEST, newKeys } from '../service/world.js';

/** Returns the test manifest with other members in its body. The terms depend on nothing that is signed. */
function manifestWith(changes: Partial<Manifest['body']>): Manifest {
  const body = { ...MANIFEST.body, ...changes };
  return {
    body,
    banks: body.banks,
    faults: body.faults,
    size: body.banks.length,
    profile: 'shared',
  } as Manifest;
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

  it('accept only the keys of the manifest in force, and those with the fingerprint', () => {
    const joining = newKeys('e').published;
    const { keysProblem } = successorTerms(MANIFEST, add('e'), fingerprintOf('e', joining));
    expect([keysProblem!(joining), keysProblem!(KEYS[0]!.published)]).toEqual([null, null]);
    expect(keysProblem!(newKeys('e', 'impostor').published)).toMatch(/fingerprint/);
    expect(keysProblem!(newKeys('a', 'impostor').published)).toMatch(/not those of a/);
  });
});
