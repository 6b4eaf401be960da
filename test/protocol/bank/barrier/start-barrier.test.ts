import { describe, expect, it } from 'vitest';
import { scheduledTimeOf } from '../../../../src/consortium/signing/run.js';
import { DelayAccount, describeStall } from '../../../../src/node/reconciliation/reporting/diagnosis.js';
import { decodeBarrierStatus, encodeBarrierStatus } from '../../../../src/protocol/bank/barrier/status.js';
import { requestedRun, Schedule } from '../../../../src/protocol/bank/barrier/time.js';
import { barrierAttacks } from '../../../attacks/barrier.js';
import { DAY, Driver, EPOCH, NOON, statusOf } from './driver.js';

describe('the start barrier and the reconfiguration handshake', () => {
  it.each(Object.entries(barrierAttacks()))('keep their guarantees: %s', (_, attack) => {
    expect(attack()).toEqual([]);
  });

  it('lets a bank that is late begin the run that the others have sealed', () => {
    const past = statusOf({ epoch: EPOCH + 1, served: NOON });
    expect(new Driver().hear([past, past, null]).emitted('begin')).toEqual([
      { type: 'begin', epoch: EPOCH, run: NOON, isLate: true },
    ]);
  });

  it('keeps that bank from reading and beginning if banks fetch results', () => {
    const past = statusOf({ epoch: EPOCH + 1, served: NOON });
    const bank = new Driver({ fetchesResults: true }).hear([past, past, null]);
    expect([bank.emitted('read'), bank.emitted('begin')]).toEqual([[], []]);
  });

  it.each([
    [true, 0],
    [false, 1],
  ])('if fetchesResults is %s, refuses a status with isFetching %i times', (fetchesResults, refusals) => {
    const bytes = encodeBarrierStatus(statusOf({ isFetching: true }), NOON);
    const bank = new Driver({ fetchesResults }).step({ type: 'message', from: 1, bytes });
    expect(bank.emitted('refused')).toHaveLength(refusals);
  });

  it('asks for no later run once the epoch is agreed, unless another bank does', () => {
    const go = statusOf({ run: NOON, stage: 'go' });
    const bank = new Driver().at(NOON).hear([go, go, go]).step({ type: 'agreed', epoch: EPOCH });
    expect(bank.at(NOON + DAY).tick().status).toMatchObject({ wish: NOON, stage: 'go' });
    expect(bank.hear([go, go, { ...go, wish: NOON + 1 }]).status.wish).toBe(NOON + DAY);
    expect(bank.emitted('withdraw')).toEqual([]);
  });
});

describe('scheduled times', () => {
  const PERIOD_MS = 10_000;
  /** Lets one scheduled time pass for each letter. After an `s`, the bank's epoch is sealed in that time's run. */
  function play(letters: string): Driver {
    const schedule = new Schedule((time) => time - (time % PERIOD_MS) + PERIOD_MS, NOON - 1);
    const bank = new Driver({ schedule });
    for (const [i, letter] of [...letters].entries()) {
      const run = NOON + i * PERIOD_MS;
      bank.at(run).tick();
      if (letter === 's') bank.step({ type: 'sealed', next: bank.status.epoch + 1, run }).tick();
    }
    return bank;
  }

  it.each<[string, number, number[]]>([
    ['ssss', 0, []],
    ['--', 0, []],
    ['s-sss', 1, []],
    ['-ss-s', 2, [2]],
    ['---------', 7, [2]],
    ['----------', 8, [2, 8]],
  ])('in the history %s, %i are missed, with the warnings %j', (letters, missed, warnings) => {
    const bank = play(letters);
    expect(bank.barrier.stalls.missedTimes).toBe(missed);
    expect(bank.emitted('missed').map(({ missedTimes }) => missedTimes)).toEqual(warnings);
  });
});

describe('a stall', () => {
  it("gives the causes first, then each bank's start time and clock offset, until the epoch is sealed", () => {
    const bank = new Driver().at(NOON);
    const unavailable = statusOf({ stage: 'unavailable' });
    const absurd = statusOf({ epoch: 0, wish: Number.MAX_SAFE_INTEGER });
    bank.step({ type: 'message', from: 1, bytes: encodeBarrierStatus(unavailable, NOON + 11_000) });
    bank.step({ type: 'message', from: 2, bytes: encodeBarrierStatus(absurd, NOON - 3000) });
    bank.tick({ linked: [1, 2] });
    const later = { elapsed: NOON + 60_000, wall: NOON + 60_000 };
    expect(describeStall(bank.barrier.stalls.current(later)!, (index) => 'abcd'[index]!)).toBe(
      'b cannot offer its records; c is in an earlier epoch; d is not linked. ' +
        'The banks now: a (not ready, asks to start at 2030-01-01T12:00:00.000Z), ' +
        'b (not ready, clock offset +11 s), ' +
        'c (not ready, asks to start at 9007199254740991, clock offset -3 s), d (not linked, no status)',
    );
    const corrected = { ...later, wall: later.wall + 11_000 };
    expect(bank.barrier.stalls.current(corrected)!.banks[1]!.clockOffsetMs).toBe(0);
    expect(
      bank.step({ type: 'sealed', next: EPOCH + 1, run: NOON }).barrier.stalls.current(later),
    ).toBeNull();
  });

  it.each([
    [false, 0],
    [true, 1],
  ])(
    'counts as not begun although the barrier begins run after run, only if the start is held: %s',
    (isStartHeld, count) => {
      const bank = new Driver();
      for (let second = 0; second < 60; second++) {
        const go = statusOf({ run: NOON + (second < 35 ? 0 : 1), stage: 'go' });
        bank.at(NOON + 1000 * second).hear([go, go, null], { isStartHeld });
      }
      expect(bank.emitted('begin')).toHaveLength(2);
      expect(bank.emitted('stalled').filter(({ isUnderWay }) => !isUnderWay)).toHaveLength(count);
    },
  );
});

it.each([
  [null, 'a has sent no status'],
  [statusOf({ wish: 0 }), 'a has not asked for the epoch'],
  [statusOf({ hasStopped: true }), 'a has stopped for a new manifest'],
  [statusOf({ run: NOON, stage: 'withdrawn' }), 'a has withdrawn its records and needs a later start'],
  [statusOf({ run: NOON, stage: 'out-of-budget' }), 'a has used up its OPRF budget'],
  [statusOf({ run: NOON, stage: 'evaluating' }), 'a still waits for OPRF evaluations'],
  [statusOf({ epoch: 0, stage: 'out-of-budget' }), 'a has used up its OPRF budget'],
  [statusOf({ run: NOON }), 'a still reads its records'],
  [statusOf({ run: NOON, stage: 'ready' }), 'the banks are exchanging the messages that start an epoch'],
])('the text of a stall opens with its cause, case %#', (status, cause) => {
  const banks = [{ isPresent: true, status, clockOffsetMs: null }];
  const text = describeStall({ epoch: EPOCH, waitedMs: 0, isUnderWay: false, banks }, () => 'a');
  expect(text.split('. ')[0]).toBe(cause);
  expect(text).not.toMatch(/wish|stage/);
});

it('the text of a stall blames neither a bank that is ahead, nor one of the banks that ask for different times', () => {
  const statuses = [statusOf({ wish: NOON }), statusOf({ wish: NOON + 1 }), statusOf({ epoch: EPOCH + 1 })];
  const banks = statuses.map((status) => ({ isPresent: true, status, clockOffsetMs: null }));
  expect(describeStall({ epoch: EPOCH, waitedMs: 0, isUnderWay: false, banks }, String).split('. ')[0]).toBe(
    'the banks’ clocks or schedules give different start times',
  );
});

it('the text of a stall does not blame clocks that are equal', () => {
  const banks = [null, -40].map((clockOffsetMs, i) => ({
    isPresent: true,
    status: statusOf({ wish: NOON + 1000 * i }),
    clockOffsetMs,
  }));
  const [cause] = describeStall({ epoch: EPOCH, waitedMs: 0, isUnderWay: false, banks }, String).split('. ');
  expect(cause).toMatch(/yet to agree on a start time/);
});

it('a bank that announces its wish as its run is said to read only once that run is named', () => {
  const bank = new Driver().at(NOON);
  const textFor = (run: number) =>
    describeStall(bank.hear([statusOf({ run }), null, null]).barrier.stalls.waiting(bank.now)!, String);
  expect(textFor(NOON - DAY)).not.toContain('still read');
  expect(textFor(NOON)).toMatch(/1 still read/);
});

it('a node that was suspended does not blame the banks for which it was waiting', () => {
  const delays = new DelayAccount(String);
  const bank = new Driver();
  for (const days of [0, 1, 2]) delays.observe(bank.at(NOON + days * DAY).tick().barrier.stalls, bank.now);
  expect(delays.close([])).toMatch(/^this node is busy or suspended \(for 172800 s\)\. /);
});

describe('a run number', () => {
  it('is the same for all requests of one minute', () => {
    const runs = [0, 59_999, 60_000].map((after) => requestedRun(NOON + after) - NOON);
    expect(runs).toEqual([500, 500, 60_500]);
  });

  it('tells its scheduled time, also after retries', () => {
    expect([NOON, NOON + 3, requestedRun(NOON), requestedRun(NOON) + 3].map(scheduledTimeOf)).toEqual([
      NOON,
      NOON,
      0,
      0,
    ]);
  });
});

describe('a status', () => {
  it('is refused if it is truncated or has trailing bytes', () => {
    const status = statusOf({ run: NOON, stage: 'go' });
    const bytes = encodeBarrierStatus(status, NOON);
    expect(decodeBarrierStatus(bytes)).toEqual({ ...status, sentAt: NOON });
    for (let length = 0; length < bytes.length; length++)
      expect(decodeBarrierStatus(bytes.subarray(0, length))).toBeNull();
    const longer = Uint8Array.of(...bytes, 0);
    expect(new Driver().step({ type: 'message', from: 1, bytes: longer }).emitted('refused')).toEqual([
      { type: 'refused', from: 1, code: 'START_BARRIER_MALFORMED' },
    ]);
  });
});
