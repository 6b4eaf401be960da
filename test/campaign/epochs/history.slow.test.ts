import { expect, it } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { calm } from './calm-scenario.js';
import { BASE_STRATEGIES } from './history.js';
import { EpochCampaign } from './run.js';
import type { Scenario } from './scenario.js';

const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
const history = { changed: 0.2, removed: 0.15, lagging: 0.4 };
const changing: Scenario = { ...calm, epochs: 2, records: 16, disputed: 0.2, history };

it.each(BASE_STRATEGIES)('every guarantee holds while %s acts', (strategy) => {
  const needsFetcher = strategy === 'false-base' || strategy === 'slow-base';
  const { violations, acted } = campaign.run({
    ...changing,
    byzantine: [{ bank: 0, strategies: [strategy], trigger: { kind: 'always' } }],
    // A leader sends no commitment.
    ...(strategy === 'other-base' && { firstLeader: 1 }),
    ...(needsFetcher && { epochs: 3, outages: [{ bank: 3, from: 0, afterMs: 0, until: 2 }] }),
  });
  expect(violations).toEqual([]);
  expect([...acted]).toEqual([strategy]);
});

it('an executor that cannot get the data fetches the base, and signs', () => {
  const { violations, situations } = campaign.run({
    ...changing,
    outlier: 3,
    differenceMargin: 3,
    byzantine: [{ bank: 0, strategies: ['withheld-result'], trigger: { kind: 'always' } }],
  });
  expect(violations).toEqual([]);
  expect(situations).toContain('a signature after fetching the base');
});

it.each([
  ['shared', {}],
  ['private', { oprf: {} }],
])('a history changes, removes, suspends and resets rows under the %s profile', (_, profile) => {
  const { violations, situations } = campaign.run({
    ...changing,
    ...profile,
    epochs: 5,
    disputed: 0.4,
    // Most disputes stay closed, which suspends their rows.
    rateLimit: 2,
    history: { ...history, purgedIn: 3 },
  });
  expect(violations).toEqual([]);
  expect([...situations]).toEqual(
    expect.arrayContaining([
      'a changed row',
      'a removed row',
      'a key that returned',
      'a suspended row',
      'a reset of the base',
    ]),
  );
});
