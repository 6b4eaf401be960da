import { describe, expect, it } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { slowestNetwork } from '../worst-case-networks.js';
import { calm as quiet } from './calm-scenario.js';
import { type Cost, checkCost } from './costs.js';
import { EpochCampaign } from './run.js';
import type { Scenario } from './scenario.js';

const HONEST: Cost = { bytes: 1000, ms: 100, views: 1 };

describe('the cost that Byzantine banks cause', () => {
  it('is at most five times the bytes and three times the time of an honest run, per view', () => {
    expect(checkCost({ bytes: 5000, ms: 300, views: 1 }, HONEST, 1)).toEqual([]);
    expect(checkCost({ bytes: 5001, ms: 300, views: 1 }, HONEST, 1)).toEqual([
      expect.stringMatching(/^cost: .* bytes/),
    ]);
    expect(checkCost({ bytes: 5000, ms: 301, views: 1 }, HONEST, 1)).toEqual([
      expect.stringMatching(/^cost: .* ms/),
    ]);
    expect(checkCost({ bytes: 10_000, ms: 600, views: 2 }, HONEST, 1)).toEqual([]);
    expect(checkCost({ bytes: 10_001, ms: 601, views: 2 }, HONEST, 1)).toHaveLength(2);
  });

  it('may grow by the same amount with each further Byzantine bank', () => {
    expect(checkCost({ bytes: 9000, ms: 500, views: 1 }, HONEST, 2)).toEqual([]);
    expect(checkCost({ bytes: 9001, ms: 501, views: 1 }, HONEST, 2)).toHaveLength(2);
  });

  it('is compared in a campaign with honest epochs on the same records, on links with a delay of almost Δ', async () => {
    const calm: Scenario = {
      ...quiet,
      disputed: 0.2,
      farLinks: true,
      healsAtMs: 0,
      compared: true,
      byzantine: [{ bank: 1, strategies: ['silent'], trigger: { kind: 'always' } }],
    };
    expect(
      new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto())).run(calm).violations,
    ).toEqual([]);
    const { regionsMs, deltaMs } = slowestNetwork(networkPreset('synchronous', { banks: 4 }), 4);
    expect(new Set(regionsMs!.flat())).toEqual(new Set([deltaMs - 1]));
  });
});

it('the sketch in the draft that leaves a bank out of a tiny table does not count towards these bounds', async () => {
  const byzantine = [
    { bank: 1, strategies: ['bad-opening', 'beggar'], trigger: { kind: 'always' } as const },
  ];
  const scenario: Scenario = {
    ...quiet,
    seed: 5730017,
    epochs: 2,
    records: 1,
    statistics: 'on',
    byzantine,
    compared: true,
  };
  const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
  expect(campaign.run(scenario).violations).toEqual([]);
});

describe('a Byzantine bank that leads first', () => {
  it.each<[string, Partial<Scenario>]>([
    ['evidence-bomb', { disputed: 0.2, epochs: 2 }],
    ['certificate-echo', {}],
    ['private-vote', { epochs: 2 }],
    ['swap-justification', {}],
    ['false-abridgement', {}],
    ['wrong-rank', {}],
    ['compression-bomb', { divergence: 0.3 }],
  ])('breaks nothing and stays within these bounds as %s', async (name, more) => {
    const byzantine = [{ bank: 1, strategies: [name], trigger: { kind: 'always' } as const }];
    const scenario = { ...quiet, byzantine, firstLeader: 1, compared: true, ...more };
    const { violations, acted } = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto())).run(
      scenario,
    );
    expect([violations, [...acted]]).toEqual([[], [name]]);
  });
});
