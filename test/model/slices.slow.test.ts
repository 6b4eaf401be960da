import { describe, expect, it } from 'vitest';
import { quorum } from '../../src/consortium/manifest/quorum.js';
import { decode } from '../../src/crypto/slices/erasure.js';
import { withCipher } from '../../src/crypto/slices/open.js';
import { checkBaseRows, checkClaims } from './slices/claims.js';
import { checkAttestationsToAll, checkLists } from './slices/lists.js';
import { checkReveals } from './slices/reveals.js';

describe('whatever lists a Byzantine bank shows', () => {
  it.each([true, false])(
    'f + 1 honest banks hold the agreed slices and the sum (Byzantine first: %s)',
    (byzantineFirst) => {
      expect(checkLists(4, 1, 3, byzantineFirst)).toEqual({ cases: 2106, found: null });
    },
  );

  it('the leader proposes the value on which broadcast attestations may lock a bank, unless the draft is partial', () => {
    expect(checkAttestationsToAll(4, 1, 4)).toEqual({ cases: 1312, found: null });
    expect(checkAttestationsToAll(4, 1, 3).found).toBe('locked on - - 0, proposed from - - -; - - 0; - - 0');
  });

  it('fewer listings than a quorum would not be enough', () => {
    const fewer = (banks: number, faults: number): number => quorum(banks, faults) - 1;
    expect(checkLists(4, 1, 3, true, fewer).found).toMatch(/^dealer \d is agreed/);
  });
});

it('no claims disclose a key of f honest banks under guarded or private, and some do under shared', () => {
  for (const profile of ['guarded', 'private'] as const)
    expect([1, 2, 3].map((faults) => checkClaims(3 * faults + 1, faults, profile))).toEqual(
      [48, 864, 13_824].map((cases) => ({ cases, found: null })),
    );
  expect(checkClaims(4, 1, 'shared').found).toBe('abstain: disclosed for 1 1 0');
});

describe('a row of the base', () => {
  it.each([
    [4, 1],
    [5, 1],
    [7, 2],
  ])(
    'survives an outage, but not its deletion, and discloses nothing, with n = %i and f = %i',
    (banks, faults) => {
      for (const profile of ['guarded', 'private'] as const)
        expect(checkBaseRows(banks, faults, profile).found).toBeNull();
    },
  );

  it.each([
    [{ presumedBaseHolders: 0 }, 'an unchanged row is closed'],
    [{ presumedBaseHolders: 7 }, 'a deleted row stays'],
    [{ minHolders: 3 }, 'a record is disclosed'],
  ])('has the expected violation with %j', (weakened, found) => {
    expect(checkBaseRows(7, 2, 'guarded', weakened).found).toBe(found);
  });
});

describe('whatever a dealer commits to and reveals', () => {
  const shape = { n: 4, k: 2, f: 1 };

  it('a reveal opens only to what all slices give', () => {
    expect(checkReveals(shape)).toEqual({ cases: 3840, found: null });
  });

  it('the authentication tag could not replace the check of the root', () => {
    const { found } = checkReveals(shape, ({ binding, codedLength }, { secret, fragments }) => {
      const byIndex = new Map(fragments.map(({ index, fragment }) => [index, fragment]));
      const ciphertext = decode(byIndex, shape.k, shape.n, codedLength);
      try {
        return withCipher(secret, binding, (cipher) => cipher.decrypt(ciphertext));
      } catch {
        return null;
      }
    });
    expect(found).toMatch(/opens, but slices give not-/);
  });
});
