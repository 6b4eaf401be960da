import { expect, it } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { calm } from './calm-scenario.js';
import { EpochCampaign } from './run.js';
import type { Scenario } from './scenario.js';

// Two scenarios that the campaign drew when `provingTime` still lengthened every wait of a view. Both exceeded three times the
// duration of an honest run. They are written out, because a seed draws another scenario whenever the options change.
const COMMON = {
  ...calm,
  records: 24,
  statistics: 'on',
  healsAtMs: 0,
  compared: true,
  differenceMargin: 0,
} as const;

const CAPTURED: Scenario[] = [
  {
    ...COMMON,
    seed: 7000110,
    banks: 5,
    divergence: 0.1,
    disputed: 0.1,
    latencyMs: 20,
    duplicate: 0.05,
    reorder: 0.5,
    farLinks: true,
    absence: 'abstain',
    provenRows: 1024,
    byzantine: [{ bank: 0, strategies: ['crash'], trigger: { kind: 'between', fromMs: 108, untilMs: 1549 } }],
  },
  {
    ...COMMON,
    seed: 771,
    banks: 4,
    divergence: 0,
    disputed: 0.2,
    latencyMs: 5,
    reorder: 0.1,
    absence: 'vote',
    provenRows: 4,
    byzantine: [
      {
        bank: 0,
        strategies: ['split-brain', 'lying-leader'],
        trigger: { kind: 'between', fromMs: 199, untilMs: 286 },
      },
    ],
  },
];

it.each(CAPTURED)(
  'a Byzantine bank at most triples the time of an epoch with proofs: seed $seed',
  async (scenario) => {
    const { violations } = new EpochCampaign(defaultSuite(await loadBls())).run(scenario);
    expect(violations).toEqual([]);
  },
);
