import { deflateRawSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { utf8 } from '../../../src/crypto/encoding/bytes.js';
import { MATCHING_ADVERSARIES } from '../../../src/matching/sim/types.js';
import { PrivacyChecker } from './privacy.js';
import { MatchingCampaign } from './run.js';
import { drawMatchingScenario } from './scenario.js';

const campaign = new MatchingCampaign(await loadBls());

describe('the matching campaign', () => {
  it.each(MATCHING_ADVERSARIES)('keeps every guarantee over two periods while %s acts', (adversary) => {
    const given = {
      banks: 4,
      periods: 2,
      adversaries: [adversary],
      outages: false,
      logSlowdown: 15,
    } as const;
    const { violations, acted } = campaign.run(
      drawMatchingScenario(MATCHING_ADVERSARIES.indexOf(adversary), given),
    );
    expect(violations).toEqual([]);
    expect(acted).toContain(adversary);
  });

  it.each([1, 2, 3])('keeps two parties in step through outages, with seed %i', (seed) => {
    const given = { banks: 2, adversaries: [], crashes: 4, drop: 0.4, outages: true };
    expect(campaign.run(drawMatchingScenario(seed, given)).violations).toEqual([]);
  });
});

describe('the search for secrets', () => {
  it.each([3, 2000])('finds one at a third bank in a deflated text of %i lines inside a message', (lines) => {
    const text = `${Array.from({ length: lines }, (_, i) => `payment ${i * i} secret-`).join()}reference`;
    const message = Buffer.concat([Buffer.from('header'), deflateRawSync(text), Buffer.from('trailer')]);
    expect(message.includes('secret-reference')).toBe(false);
    const checker = new PrivacyChecker();
    checker.addSecret('a reference', utf8('secret-reference'), [0, 1]);
    for (const bank of [1, 2]) checker.addSeen(bank, message);
    expect([...checker.violations()]).toEqual(['privacy: bank 2 has a reference of 0 and 1']);
  });
});
