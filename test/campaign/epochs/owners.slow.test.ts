import { describe, expect, it } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import {
  adversaries,
  LEADER_STRATEGIES,
  OPRF_STRATEGIES,
  OWNER_STRATEGIES,
} from '../../../src/sim/adversaries/adversaries.js';
import { calm } from './calm-scenario.js';
import type { OwnerSituation } from './owners.js';
import { EpochCampaign } from './run.js';
import type { OwnersPlan, Scenario } from './scenario.js';

const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
const owners: OwnersPlan = {
  holders: [0, 1, 2, null],
  hasBranch: true,
  news: 0.5,
  ownOnly: [],
  ownOnlyEpochs: 1,
};
const owned: Scenario = {
  ...calm,
  epochs: 2,
  records: 12,
  disputed: 0.2,
  guarded: true,
  history: { changed: 0, removed: 0.1, lagging: 0 },
  owners,
};

const attackedBy = (strategy: string): Scenario => ({
  ...owned,
  byzantine: [{ bank: 0, strategies: [strategy], trigger: { kind: 'always' } }],
  ...(LEADER_STRATEGIES.has(strategy) && { firstLeader: 0 }),
  ...([...OPRF_STRATEGIES, 'second-rows'].includes(strategy) && { oprf: {}, records: 6 }),
});

describe('on a table with owners, every guarantee holds', () => {
  it.each(OWNER_STRATEGIES)('while %s acts', (strategy) => {
    const { violations, acted, owners: situations } = campaign.run(attackedBy(strategy));
    expect([violations, [...acted]]).toEqual([[], [strategy]]);
    expect(situations.has('a key under several ids')).toBe(strategy === 'second-rows');
  });

  it('while an owner forges the OPRF elements of records that all banks hold', () => {
    const scenario = {
      ...attackedBy('false-oprf-element'),
      epochs: 1,
      owners: { ...owners, holders: [0], news: 0 },
    };
    expect(campaign.run(scenario).violations).toEqual([]);
  });

  it('while an owner claims its rows of the base as new keys', () => {
    const history = { changed: 0, removed: 0, lagging: 0 };
    const scenario = {
      ...attackedBy('false-new-keys'),
      history,
      owners: { ...owners, holders: [0], news: 0 },
    };
    const { violations, acted } = campaign.run({ ...scenario, disputed: 0, divergence: 0 });
    expect([violations, [...acted]]).toEqual([[], ['false-new-keys']]);
  });

  const others = Object.keys(adversaries).filter((name) => !OWNER_STRATEGIES.includes(name));
  it.each(others)('under the strategy %s', { tags: 'long' }, (strategy) => {
    expect(campaign.run(attackedBy(strategy)).violations).toEqual([]);
  });

  it.each<[OwnerSituation, Partial<Scenario>]>([
    ['an owner with a backlog', { rateLimit: 1, owners: { ...owners, ownOnly: [0, 1] } }],
    ['an owner at its limit on rows', { owners: { ...owners, ownOnly: [0, 1, 2, 3], maxRows: 1 } }],
    ['an absent owner', { epochs: 3, outages: [{ bank: 0, from: 1, afterMs: 0, until: 2 }] }],
    ['a compacted base', { epochs: 3, owners: { ...owners, emptied: { codes: 3, epoch: 1 } } }],
    [
      'a compacted base',
      { epochs: 3, owners: { ...owners, holders: [0, 1], emptied: { codes: 2, epoch: 1 } } },
    ],
  ])('with %s (%#)', (situation, changes) => {
    const { violations, owners: situations } = campaign.run({ ...owned, statistics: 'on', ...changes });
    expect(violations).toEqual([]);
    expect(situations).toContain(situation);
  });
});
