import { describe, expect, it } from 'vitest';
import { attack, cryptography, SCENARIOS } from '../../attacks/barrier-nodes.js';
import { IS_LONG } from '../../sweep.js';
import { CAMPAIGNS } from '../campaigns.js';
import { withLinearStart } from './linear-start.js';
import { runBarrier } from './run.js';
import { drawBarrierScenario, withChange } from './scenario.js';

/** In this seed the faults end in view 6, so the views outlast every wait of the barrier. */
const LATE_VIEW = 900045;
/** In this seed a restored bank cannot start its runs, because too few banks answer its question about their epochs. */
const HELD_START = 910006;
/** In this seed a restored bank withdraws a run before it may start it, and then rightly warns that it waits. */
const WITHDRAWN_WHILE_HELD = 5400420;
/** In this seed such a withdrawn run starts only after its records have passed the age limit. */
const EXPIRED_WHILE_HELD = 8000189;
/** In this seed a Byzantine bank shows its consent to some banks only. */
const SPLIT_STOP = 19;
/** In this seed a calm period precedes the faults, and a bank crashes after it has signed a step. */
const RESTARTED_STEP = 12;
/** In this seed a bank's export is rewritten in the calm period, just before its OPRF messages are released. */
const REREAD_WHILE_EVALUATING = 43000061;
/** In this seed reordered statuses make two banks seem to wait for a run, which puts off its time limit. */
const REORDERED_READY = 48000093;
const SEEDS = [
  HELD_START,
  WITHDRAWN_WHILE_HELD,
  EXPIRED_WHILE_HELD,
  ...(IS_LONG ? [...Array.from({ length: 100 }, (_, i) => i + 1), LATE_VIEW] : [7, 11]),
];

describe('the start barrier and the reconfiguration handshake of whole nodes', () => {
  it.each(Object.keys(SCENARIOS))('keep their guarantees when %s', (title) => attack(title));

  it.each(SEEDS)('keep them under the faults of seed %i', async (seed) => {
    const { violations } = await runBarrier(drawBarrierScenario(seed), await cryptography());
    expect(violations).toEqual([]);
  });

  it('keep them if a Byzantine bank attacks a change of manifest', async () => {
    const { violations, coverage } = await runBarrier(
      withChange(drawBarrierScenario(SPLIT_STOP)),
      await cryptography(),
    );
    expect([violations, coverage['an attack on a reconfiguration']]).toEqual([[], true]);
  });

  it('keep them if banks restart between the steps of the linear start', async () => {
    const scenario = withLinearStart(drawBarrierScenario(RESTARTED_STEP));
    const { violations, coverage } = await runBarrier(scenario, await cryptography());
    expect(violations).toEqual([]);
    expect(coverage).toMatchObject({
      'an epoch begun upon an aggregate': true,
      'a restart between two steps': true,
    });
  });

  it('keep them if reordered statuses put off the time limit of a run', { tags: 'long' }, async () => {
    const campaign = await CAMPAIGNS.barrier!();
    expect((await campaign.run(campaign.draw(REORDERED_READY))).violations).toEqual([]);
  });

  it('keep them if a bank reads its export again while it waits for OPRF outputs', async () => {
    const scenario = withLinearStart(drawBarrierScenario(REREAD_WHILE_EVALUATING));
    expect(scenario.calm).toBeDefined();
    expect(scenario.honest[1]).toMatchObject({ readMs: 0, evaluateMs: 9795 });
    const { violations } = await runBarrier(scenario, await cryptography());
    expect(violations).toEqual([]);
  });
});
