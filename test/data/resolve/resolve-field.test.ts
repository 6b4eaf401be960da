import { describe, expect, it } from 'vitest';
import { resolveField } from '../../../src/data/resolve/resolve.js';
import { claim } from './resolve-fixture.js';

describe('a field', () => {
  const environment = {
    faults: 1,
    withheld: 0,
    bankIds: ['bank-0', 'bank-1', 'bank-2'],
    tolerance: null,
    instants: (bank: number) => BigInt(bank),
  };
  const said = claim(1n, 5n, 5n);
  const ruleOf = (resolve: Parameters<typeof resolveField>[0]) => resolveField(resolve, said, environment);

  it('is resolved by the rule of its schema', () => {
    expect(ruleOf('majority')).toMatchObject({ rule: 'majority', value: 5n });
    expect(ruleOf('median')).toMatchObject({ rule: 'median', value: 5n });
    expect(ruleOf('trimmed-mean')).toMatchObject({ rule: 'trimmed-mean', value: 5n });
    expect(ruleOf({ latest: 'updated' })).toMatchObject({ rule: 'latest', value: 5n });
    expect(ruleOf({ with: 'amount' })).toMatchObject({ rule: 'majority', value: 5n });
    expect(ruleOf({ authority: ['bank-0'] })).toMatchObject({ rule: 'authority: bank-0', value: 1n });
  });

  it('is resolved within its tolerance', () => {
    const near = resolveField('majority', claim(1n, 3n, 3n), { ...environment, tolerance: 2n });
    expect(near).toMatchObject({ value: 3n, supporters: [0, 1, 2] });
  });

  it('is resolved knowing who is withheld', () => {
    const withheld = { withheld: 1, withholds: (bank: number) => bank === 0 };
    const open = said.slice(1);
    const by = (resolve: Parameters<typeof resolveField>[0]) =>
      resolveField(resolve, open, { ...environment, ...withheld });
    expect(by('majority')).toMatchObject({ value: 5n, margin: 0 });
    expect(by('median')).toMatchObject({ rule: 'majority', value: 5n, margin: 0 });
    expect(by({ latest: 'updated' })).toMatchObject({ value: 5n });
    expect(by({ authority: ['bank-0', 'bank-1'] }).state).toBe('unresolved');
    expect(by({ authority: ['bank-1'] })).toMatchObject({ value: 5n });
  });
});
