import { describe, expect, it } from 'vitest';
import { loadSuite } from '../../src/consortium/manifest/load-suite.js';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import { dealtLength, LONE_KEYS, profileAttacks, runEpochs, runOutage, runWithOneId } from './profiles.js';

const suite = await loadSuite();

it.each(Object.entries(await profileAttacks()))('no rule is broken if %s', (_, attack) => {
  expect(attack()).toEqual([]);
});

describe('a collision of key ids', () => {
  it('opens a lone record under guarded if the other key is planted at f honest banks, as documented', () => {
    const terms = { suite, profile: 'guarded', absence: 'abstain' } as const;
    const banks = LONE_KEYS.with(0, { planted: 'x' });
    expect(runEpochs(terms, banks).opened).toEqual([]);
    expect(runWithOneId(terms, banks).opened).toContain('secret');
  });
});

it('a lone record is opened under guarded once its own key is planted at f honest banks, as documented', () => {
  const opened = (duped: Record<string, string>) =>
    runEpochs({ suite, profile: 'guarded' }, [{ k: 'claimed' }, duped, { k: 'secret' }, {}]).opened;
  expect(opened({})).toEqual([]);
  expect(opened({ k: 'planted' })).toContain('secret');
});

it('a key of one honest bank and one that withholds its version is undecided', () => {
  const withholding = new Map([[3, adversaries['withhold-slices']]]);
  const terms = { suite, profile: 'shared', absence: 'abstain', adversaries: withholding } as const;
  expect(runEpochs(terms, [{ k: 'a' }, {}, {}, { k: 'b' }])).toMatchObject({
    keys: [],
    reasons: [expect.stringMatching(/its versions were not opened for 2 holders of one key$/)],
    violations: [],
  });
});

describe('a sealed row that one bank lacks while another is down', () => {
  it.each(['guarded', 'private'] as const)(
    'stays under %s, while new and changed rows stay closed',
    (profile) => {
      expect(runOutage({ suite, profile })).toMatchObject({
        keys: ['common', 'unchanged'],
        opened: ['old'],
        violations: [],
      });
    },
  );

  it('returns if it was suspended, although the absent bank had deleted it, as documented', () => {
    const outages = [{ bank: 3, from: 2, until: 3, afterMs: 0 }];
    const terms = { suite, profile: 'guarded', outages } as const;
    const sealed = Array(4).fill({ k: 'old' });
    const split = [{ k: 'old' }, { k: 'old' }, {}, {}];
    expect(runEpochs(terms, sealed, split).keys).toEqual([]);
    expect(runEpochs(terms, sealed, split, split)).toMatchObject({ keys: ['k'], violations: [] });
  });
});

it('one long row lengthens the payload of a short one under private, but not under guarded', () => {
  expect(dealtLength({ suite, profile: 'private' }, 100)).toBeGreaterThan(9000);
  expect(dealtLength({ suite, profile: 'guarded' }, 100)).toBeLessThan(512);
});

it('the longest record shows its length to within 64 bytes under guarded, as documented', () => {
  const dealt = (length: number) => dealtLength({ suite, profile: 'guarded' }, length, 1);
  expect(dealt(600 + 64) - dealt(600)).toBe(64);
});
