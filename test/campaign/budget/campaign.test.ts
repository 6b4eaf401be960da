import { describe, expect, it } from 'vitest';
import { budgetCampaign } from './run.js';

const campaign = await budgetCampaign();

describe('the campaign of OPRF budgets', () => {
  it('never delays a bank that stays within its allowance, and grants no more than the formula allows', () => {
    for (let seed = 1; seed <= 5; seed++)
      expect(campaign.run(campaign.draw(seed)).violations, `seed ${seed}`).toEqual([]);
  });
});
