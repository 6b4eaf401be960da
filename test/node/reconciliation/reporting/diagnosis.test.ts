import { describe, expect, it } from 'vitest';
import { DEAD_LINK_MS } from '../../../../src/host/transport/limits.js';
import { HaltDetector } from '../../../../src/node/reconciliation/reporting/diagnosis.js';
import { Driver, EPOCH, NOON, statusOf } from '../../../protocol/bank/barrier/driver.js';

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

/** Diagnoses an epoch, by default an overdue one, among four banks with these statuses. */
function diagnose(banks: readonly object[], { isStopped = false, epoch = 1, waitedMs = 3_600_000 } = {}) {
  const manifest = { size: 4, quorum: 3, faults: 1, executors: 4, sealQuorum: 3, parameters: {}, oprf: {} };
  const parts = { manifest, bank: { index: 0 }, barrier: { core: { isStopped, status: {} } } };
  const machine = { parts, state: { base: { name: 'held' } } };
  const stall = { epoch, waitedMs, banks };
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

  describe('of epoch 3, if banks without logs are still in epoch 1', () => {
    const CURRENT = bank({ epoch: 3 });
    const NO_END = Number.MAX_SAFE_INTEGER;
    const abstainingFor = (log: number) => bank({ losses: { log } });
    const diagnoseEarly = (...others: object[]) =>
      diagnose([CURRENT, ...others], { epoch: 3, waitedMs: DEAD_LINK_MS + 1 });

    it.each([
      ['have no known end', NO_END],
      ['end with that epoch', 3],
    ])('names two of them if their abstentions %s', (_, length) => {
      expect(diagnoseEarly(abstainingFor(NO_END), abstainingFor(length), CURRENT)).toMatchObject({
        cause: 'logs-lost',
        banks: ['1', '2'],
      });
    });

    it('waits if one of the two abstentions ends before that epoch', () => {
      expect(diagnoseEarly(abstainingFor(NO_END), abstainingFor(2), CURRENT)).toBeNull();
    });

    it('waits while a dead link may hide that one of them has caught up', () => {
      const banks = [CURRENT, abstainingFor(NO_END), bank({ epoch: 3, losses: { log: 1 } }), CURRENT];
      expect(diagnose(banks, { epoch: 3, waitedMs: DEAD_LINK_MS })).toBeNull();
    });

    it('waits if only one bank claims a lost log', () => {
      expect(diagnoseEarly(abstainingFor(NO_END), READY, CURRENT)).toBeNull();
    });
  });

  describe.each([
    ['logs-lost', { log: Number.MAX_SAFE_INTEGER, result: false, share: false }, EPOCH - 1, 'waiting'],
    ['shares-lost', { log: 0, result: false, share: true }, EPOCH, 'evaluating'],
  ] as const)('if a bank that reported a loss is linked again (%s)', (cause, losses, epoch, stage) => {
    const lost = statusOf({ epoch, stage, losses, run: NOON });
    const ready = statusOf({ run: NOON, stage: 'ready' });

    function causeFor(driver: Driver) {
      const { banks, waitedMs } = driver.barrier.stalls.waiting(driver.now)!;
      return diagnose(banks, { epoch: EPOCH, waitedMs })?.cause;
    }

    /** Returns a bank whose link to bank 1 has come back, before bank 1 has sent a status over it. */
    function reconnected(): Driver {
      const driver = new Driver().at(NOON).hear([lost, ready, ready]);
      driver.at(NOON + 2 * DEAD_LINK_MS).hear([null, lost, ready]);
      expect(causeFor(driver)).toBe('unreachable');
      return driver.step({ type: 'resend', peer: 1 }).tick({ linked: [1, 2, 3] });
    }

    it('does not name the loss from the status that it sent over the old link', () => {
      expect(causeFor(reconnected())).toBeUndefined();
    });

    it('names the loss once the bank has repeated it', () => {
      expect(causeFor(reconnected().hear([lost, lost, ready]))).toBe(cause);
    });
  });
});
