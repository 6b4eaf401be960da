import { describe, expect, it } from 'vitest';
import { resolveField } from '../../../src/data/resolve/resolve.js';
import { claim } from './resolve-fixture.js';

describe('a field', () => {
  const environment = {
    faults: 1,
    withheld: 0,
    bankIds: ['bank-0', 'bank-1', 'bank-2'],
    instants: (name: string) => (bank: number) => (name === 'updated' ? BigInt(bank) : null),
  };
  const said = claim(1n, 5n, 5n);
  const ruleOf = (resolve: Parameters<typeof resolveField>[0]['resolve']) =>
    resolveField({ resolve, tolerance: null }, said, environment);

  it('is resolved by the rule of its schema', () => {
    expect(ruleOf('majority')).toMatchObject({ rule: 'majority', value: 5n });
    expect(ruleOf('median')).toMatchObject({ rule: 'median', value: 5n });
    expect(ruleOf('trimmed-mean')).toMatchObject({ rule: 'trimmed-mean', value: 5n });
    expect(ruleOf({ latest: 'updated' })).toMatchObject({ rule: 'latest', value: 5n });
    expect(ruleOf({ latest: 'closed' }).state).toBe('unresolved');
    expect(ruleOf({ authority: ['bank-0'] })).toMatchObject({ rule: 'authority: bank-0', value: 1n });
  });

  it('is resolved within its tolerance', () => {
    const near = resolveField({ resolve: 'majority', tolerance: 2n }, claim(1n, 3n, 9n), environment);
    expect(near).toMatchObject({ value: 1n, supporters: [0, 1] });
  });

  it('is resolved knowing who is withheld', () => {
    const withheld = { withheld: 1, withholds: (bank: number) => bank === 0 };
    const open = said.slice(1);
    const by = (resolve: Parameters<typeof resolveField>[0]['resolve']) =>
      resolveField({ resolve, tolerance: null }, open, { ...environment, ...withheld });
    expect(by('majority')).toMatchObject({ value: 5n, margin: 0 });
    expect(by('median')).toMatchObject({ reason: 'median needs 3 numbers, 2 are claimed' });
    expect(by({ latest: 'updated' })).toMatchObject({ value: 5n });
    expect(by({ authority: ['bank-0', 'bank-1'] }).state).toBe('unresolved');
    expect(by({ authority: ['bank-1'] })).toMatchObject({ value: 5n });
  });
});
