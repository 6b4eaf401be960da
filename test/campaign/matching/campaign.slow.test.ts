import { deflateRawSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { utf8 } from '../../../src/crypto/encoding/bytes.js';
import { MATCHING_ADVERSARIES } from './adversaries.js';
import { PrivacyChecker } from './privacy.js';
import { MatchingCampaign } from './run.js';
import { drawMatchingScenario } from './scenario.js';

const campaign = new MatchingCampaign(await loadBls());

describe('thirty days of amendments, cancellations, reversals, repeated imports, manual actions and absences', () => {
  it.each(MATCHING_ADVERSARIES)('keep every guarantee while %s acts', (adversary) => {
    const { violations, acted } = campaign.run(
      drawMatchingScenario(MATCHING_ADVERSARIES.indexOf(adversary), { banks: 3, adversaries: [adversary] }),
    );
    expect(violations).toEqual([]);
    expect(acted).toContain(adversary);
  });

  it.each([1, 2, 3, 4, 5, 6, 7, 8])(
    'keep two books right through crashes and losses, with seed %i',
    (seed) => {
      const given = { banks: 2, adversaries: [], crashes: 20, drop: 0.1, outages: seed % 2 === 0 };
      expect(campaign.run(drawMatchingScenario(seed, given)).violations).toEqual([]);
    },
  );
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
