import { describe, expect, it } from 'vitest';
import { loadSuite } from '../../src/consortium/manifest/load-suite.js';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import { blindClaimAttacks, runEpoch } from './blind-claims.js';

const suite = await loadSuite();

it.each(Object.entries(await blindClaimAttacks()))('no rule is broken if %s', (_, attack) => {
  expect(attack()).toEqual([]);
});

describe('protocol 12', async () => {
  const attacks = await blindClaimAttacks(12);

  it.each([
    'the leader makes both holders late',
    'an omitted bank asks the other omitted banks',
    'a bank commits after the leader has restarted',
    'the leader adds a spare input to its second draft',
  ])('keeps its verdict if %s', (title) => {
    expect(attacks[title]!()).not.toEqual([]);
  });
});

describe.each([4, 5, 6])('among %i banks', (banks) => {
  it.each([0, 1, 3])(
    'rows of three honest holders are sealed if bank %i leads and one is silent',
    (leader) => {
      const result = runEpoch(suite, { banks, holders: [1, 2, 3], leader, attack: adversaries.silent });
      expect(result).toMatchObject({ rareRows: 2, violations: [] });
    },
  );

  it('a leader that omits vouchers closes no row of three honest holders', () => {
    const attack = adversaries['omit-vouchers'];
    const result = runEpoch(suite, { banks, holders: [1, 2, 3], leader: 0, attack });
    expect(result).toMatchObject({ rareRows: 2, violations: [] });
  });

  it.each([0, 3])('an attacker that knows the keys opens rows of two holders if bank %i leads', (leader) => {
    const result = runEpoch(suite, { banks, holders: [1, 2], leader, attack: adversaries['key-lister'] });
    expect(result).toMatchObject({ rareRows: 2, violations: [] });
  });
});
