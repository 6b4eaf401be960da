import { describe, expect, it } from 'vitest';
import { Schedule } from '../../../src/node/service/schedule.js';
import {
  type BarrierStage,
  type BarrierStatus,
  decodeBarrierStatus,
  encodeBarrierStatus,
  StartBarrier,
} from '../../../src/node/service/start-barrier.js';

const status = (stage: BarrierStage, more: Partial<BarrierStatus> = {}): BarrierStatus => ({
  epoch: 5,
  stage,
  due: 0,
  served: 0,
  consent: null,
  ...more,
});
const STAGES = ['idle', 'requested', 'ready', 'go'] as const;
const LIES = [
  null,
  ...STAGES.flatMap((stage) =>
    [0, 5, 2 ** 50].map((epoch) => status(stage, { epoch, due: 2 ** 50, served: 2 ** 50 })),
  ),
];

function barrierWith(calls: readonly (BarrierStatus | null)[], follow: number[] = []): StartBarrier {
  const barrier = new StartBarrier({ size: 4, faults: 1, quorum: 3 }, follow);
  for (const [bank, each] of calls.entries()) if (each) barrier.statuses.set(bank, each);
  return barrier;
}

describe('the start barrier, with one Byzantine bank of four', () => {
  it('cannot be made to start an epoch, change its time or stop waiting', () => {
    for (const byzantine of LIES) {
      const barrier = barrierWith([status('idle'), status('idle'), status('idle'), byzantine], [0]);
      expect([
        barrier.isWanted(5),
        barrier.isRequestedByFollowed(5),
        barrier.epoch,
        barrier.served,
        barrier.due(5),
      ]).toEqual([false, false, 5, 0, 0]);
      expect(
        barrierWith([status('ready'), status('ready'), status('requested'), byzantine]).isWaitOver(5),
      ).toBe(false);
    }
  });

  it('is not held up', () => {
    for (const byzantine of LIES) {
      expect(barrierWith([status('requested'), null, null, byzantine], [0]).isRequestedByFollowed(5)).toBe(
        true,
      );
      expect(
        barrierWith([status('requested'), status('requested'), status('idle'), byzantine]).isWanted(5),
      ).toBe(true);
      expect(barrierWith([status('ready'), status('ready'), status('ready'), byzantine]).hasQuorum(5)).toBe(
        true,
      );
      expect(barrierWith([status('go'), status('go'), status('go'), byzantine]).mayBegin(5)).toBe(true);
    }
  });

  it('lets one begin only when the honest alone make all others say go', () => {
    for (let i = 0; i < 64; i++) {
      const honest = [0, 2, 4].map((shift) => status(STAGES[(i >> shift) & 3]!));
      if (LIES.some((byzantine) => barrierWith([...honest, byzantine]).mayBegin(5)))
        expect(barrierWith(honest).isWaitOver(5)).toBe(true);
    }
  });

  it('rejects a truncated status and trailing bytes', () => {
    const bytes = encodeBarrierStatus(status('go'));
    expect(decodeBarrierStatus(bytes)).toEqual(status('go'));
    for (let length = 0; length < bytes.length; length++)
      expect(decodeBarrierStatus(bytes.subarray(0, length))).toBeNull();
    expect(decodeBarrierStatus(Uint8Array.of(...bytes, 0))).toBeNull();
  });
});

describe('a schedule', () => {
  const [T, MINUTE, YEAR] = [Date.UTC(2030, 0, 1), 60_000, 365 * 86_400_000];
  const minutely = () => new Schedule({ cron: '* * * * *', timezone: 'UTC' }, T - 1000);

  it('asks from its time on, until an epoch begins', () => {
    const schedule = minutely();
    expect([-1, 0, 5].map((by) => schedule.due(T + by, 0))).toEqual([0, T, T]);
    schedule.clearDue();
    expect(schedule.due(T + 6, 0)).toBe(0);
  });

  it.each([
    ['Europe/Zurich', '2030-10-27T01:10Z'],
    ['America/New_York', '2030-11-03T06:10Z'],
  ])('looks ahead also in the hour that %s has twice', (timezone, time) => {
    expect(new Schedule({ cron: '30 * * * *', timezone }, Date.parse(time)).next).toBeGreaterThan(
      Date.parse(time),
    );
  });

  it('does not ask for what faster clocks have served', () => {
    for (const served of [T, T + 59 * MINUTE]) expect(minutely().due(T, served)).toBe(0);
  });

  it('asks once after a jump ahead, and is not silenced when the clock comes back', () => {
    const schedule = minutely();
    expect(schedule.due(T + YEAR + 7, 0)).toBe(T + YEAR);
    expect(schedule.due(T + 7, 0)).toBe(0);
    expect(schedule.due(T + MINUTE, T + YEAR)).toBe(T + MINUTE);
  });

  it.each(['2030-03-30T23:00Z', '2030-10-26T23:00Z'])(
    'asks once in the night after %s, when summer time changes',
    (evening) => {
      const from = Date.parse(evening);
      const schedule = new Schedule({ cron: '30 2 * * *', timezone: 'Europe/Zurich' }, from);
      let asked = 0;
      for (let minute = 0; minute < 300; minute += 5) {
        if (schedule.due(from + minute * MINUTE, 0) > 0) asked++;
        schedule.clearDue();
      }
      expect(asked).toBe(1);
    },
  );
});
