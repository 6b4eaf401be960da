import { expect, it } from 'vitest';
import { simulate } from '../../../src/sim/simulate/simulate.js';

// A draft of view 0 does not show the bases of its inputs, so the invariant checker cannot see this fault there.
it('the first leader leaves out a bank whose commitment names another base', async () => {
  const { report } = await simulate({ banks: 7, records: 10, adversaries: ['other-base'] });
  // One of the two attackers leads, and does so honestly.
  const attacker = report.perBank.find(({ id, honest }) => !honest && id !== report.leaders![0])!.id;
  expect(report).toMatchObject({ agreement: true, views: 1, violations: [] });
  expect(report.notCompared).toMatchObject([{ bank: attacker, cause: 'left-out' }]);
});
