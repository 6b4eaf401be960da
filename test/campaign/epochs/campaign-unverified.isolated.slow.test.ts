import { expect, it, vi } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import * as sealChecks from '../../../src/protocol/model/seal/seal.js';
import { calm } from './calm-scenario.js';
import { EpochCampaign } from './run.js';
import type { Scenario } from './scenario.js';

/** One of four banks is down through two epochs, and one tells it falsely what was sealed. */
const scenario: Scenario = {
  ...calm,
  seed: 15,
  epochs: 3,
  byzantine: [{ bank: 1, strategies: ['false-history'], trigger: { kind: 'always' } }],
  outages: [{ bank: 0, from: 0, afterMs: 50, until: 2 }],
};

it('the campaign detects a bank that adopts sealed epochs without verifying them', async () => {
  vi.spyOn(sealChecks, 'checkSeal').mockReturnValue(undefined as never);
  const { violations } = new EpochCampaign(defaultSuite(await loadBls()), 50).run(scenario);
  expect(violations).toContain('agreement: epoch 2: bank-0 learnt of another root of epoch 1');
});
