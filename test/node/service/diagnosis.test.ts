import { describe, expect, it } from 'vitest';
import { HaltDetector } from '../../../src/node/reconciliation/diagnosis.js';

const bank = (status = {}) => ({
  isPresent: true,
  clockOffsetMs: 0,
  status: { epoch: 1, wish: 5, run: 5, stage: 'ready', ...status },
});
const READY = bank();
const SPENT = bank({ stage: 'out-of-budget' });
const UNAVAILABLE = bank({ stage: 'unavailable' });
const IDLE = bank({ wish: 0 });
const ABSENT = { isPresent: false, status: null, clockOffsetMs: null };

/** Diagnoses an overdue epoch among four banks with these statuses. */
function diagnose(banks: readonly object[], { isStopped = false } = {}) {
  const manifest = { size: 4, quorum: 3, faults: 1, executors: 4, sealQuorum: 3, parameters: {}, oprf: {} };
  const parts = { manifest, bank: { index: 0 }, barrier: { core: { isStopped, status: {} } } };
  const machine = { parts, state: { base: { name: 'held' } } };
  const stall = { epoch: 1, waitedMs: 3_600_000, banks };
  return new HaltDetector().diagnose(stall as never, machine as never, { epochs: {} } as never, String)!;
}

describe('the diagnosis of a halt', () => {
  it.each([
    ['unknown', [READY, READY]],
    ['records-unavailable', [READY, UNAVAILABLE]],
    ['not-requested', [IDLE, IDLE]],
  ])('stays %s if one Byzantine bank claims a spent budget', (cause, others) => {
    expect(diagnose([READY, ...others, SPENT]).cause).toBe(cause);
  });

  it('names spent budgets that block the epoch by themselves, whatever a third bank claims', () => {
    expect(diagnose([READY, SPENT, SPENT, UNAVAILABLE]).cause).toBe('budget-spent');
  });

  it.each([
    ['unreachable', ABSENT],
    ['unknown', READY],
  ])('says of an overdue epoch with a ready quorum that Δ may be too small (%s)', (cause, last) => {
    expect(diagnose([READY, READY, READY, last])).toMatchObject({
      cause,
      reason: expect.stringContaining('--delta'),
    });
  });

  it('does not blame Δ if no quorum is linked', () => {
    expect(diagnose([READY, READY, ABSENT, ABSENT]).reason).not.toContain('--delta');
  });

  it('names lost shares if the banks have stopped for a successor to which they can no longer consent', () => {
    const lost = bank({ losses: { share: true } });
    expect(diagnose([READY, READY, lost, lost], { isStopped: true }).cause).toBe('shares-lost');
  });
});
