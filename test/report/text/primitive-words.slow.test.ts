import { describe, expect, it } from 'vitest';
import { NO_FINDINGS } from '../../../src/report/text/findings.js';
import { overviewOfDryRun } from '../../../src/report/text/overview.js';
import { primitiveFacts } from '../../../src/report/text/primitive-words.js';
import { type GeneratedPlanOptions, planOnGeneratedData } from '../../../src/sim/simulate/generated-plan.js';
import { runConsortium } from '../../../src/sim/simulate/measured-consortium.js';

async function run(options: GeneratedPlanOptions) {
  const plan = await planOnGeneratedData({ banks: 4, records: 20, divergence: 0, ...options });
  const finished = await runConsortium(plan);
  const { report, timeline } = finished;
  const drafts = timeline.flows.filter(({ step }) => step.includes('draft'));
  return {
    report,
    facts: Object.fromEntries(primitiveFacts(finished, report)),
    /** The sender of the last epoch's first draft, as the network saw it. */
    drafter: drafts[0] && report.perBank[drafts[0].from]!.id,
  };
}

describe('the lines on the primitives', () => {
  it.each([1, 3])('describe the last of %i quiet epochs', async (epochs) => {
    const { facts, drafter, report } = await run({ epochs, churn: 0.2 });
    expect(facts).toEqual({
      Merkle: 'roots fix the data of 4 banks, and the result’s 20 rows',
      Pedersen: 'the column totals match the summed commitments of 4 banks',
      Shamir: 'no share was needed, because no disputed record was disclosed',
      BLS: 'one signature of 96 bytes certifies the decision, with 3 votes',
      VRF: `${drafter} led; its proof orders the next epoch’s leaders`,
    });
    expect(report.leaders).toEqual([drafter]);
  });

  it('name a silent leader that was replaced, and count neither its data nor its figures', async () => {
    const { facts, drafter, report } = await run({ adversaries: ['silent'] });
    const silent = report.perBank.find(({ honest }) => !honest)!.id;
    expect(facts.VRF).toContain(`${drafter} led after ${silent};`);
    expect(facts.Merkle).toContain('of 3 banks');
    expect(facts.Pedersen).toContain('the result has none');
    expect(report.leaders).toEqual([silent, drafter]);
  });

  it.each(['guarded', 'private'] as const)('say that %s turns the totals off by default', async (profile) => {
    const { facts } = await run({ profile, disputed: 0.5 });
    expect(facts.Pedersen).toBe(`${profile} turns column totals off; --statistics on commits to them`);
    expect(facts.Shamir).toBe('4 banks secret-shared disputed records; any 2 can recover them');
  });

  it('do not blame the profile if only the option turns the totals off', async () => {
    const { facts } = await run({ statistics: 'none' });
    expect(facts.Pedersen).toBe('column totals are turned off; --statistics on commits to them');
  });

  it('claim no slice if the banks share only their statistics', async () => {
    const { facts } = await run({ profile: 'guarded', statistics: 'on' });
    expect(facts.Shamir).toBe('4 banks secret-shared column totals; any 2 can recover them');
  });

  it('name both slices and figures if the banks share their statistics and dispute records', async () => {
    const { facts } = await run({ profile: 'guarded', statistics: 'on', disputed: 0.5 });
    expect(facts.Shamir).toBe(
      '4 banks secret-shared disputed records and column totals; any 2 can recover them',
    );
  });

  it.each(['withdraw', 'open-selectively', 'wrong-key'])('count the rebuilt dealing of %s', async (name) => {
    const { report } = await run({ adversaries: [name], disputed: 0.5 });
    expect(report.rebuiltDealers).toHaveLength(1);
    const [attack] = overviewOfDryRun(report, NO_FINDINGS, 'simulate');
    expect(attack!.details[0]).toMatch(/it left no proof, but its records were rebuilt\.$/);
  });

  it('are left out if the banks do not agree', async () => {
    expect((await run({ adversaries: ['silent'], actualFaults: 2 })).facts).toEqual({});
  });
});
