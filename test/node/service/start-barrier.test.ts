import { describe, expect, it } from 'vitest';
import { Schedule } from '../../../src/node/service/schedule.js';
import {
  type BarrierStage,
  type BarrierStatus,
  decodeBarrierStatus,
  encodeBarrierStatus,
  StartBarrier,
} from '../../../src/node/service/start-barrier.js';

const call = (stage: BarrierStage, more: Partial<BarrierStatus> = {}): BarrierStatus => ({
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
    [0, 5, 2 ** 50].map((epoch) => call(stage, { epoch, due: 2 ** 50, served: 2 ** 50 })),
  ),
];

function heard(calls: readonly (BarrierStatus | null)[], follow: number[] = []): StartBarrier {
  const roll = new StartBarrier({ size: 4, faults: 1, quorum: 3 }, follow);
  for (const [bank, each] of calls.entries()) if (each) roll.statuses.set(bank, each);
  return roll;
}

describe('the roll call, whatever one of four says', () => {
  it('brings about no epoch, time or haste', () => {
    for (const lie of LIES) {
      const roll = heard([call('idle'), call('idle'), call('idle'), lie], [0]);
      expect([roll.isWanted(5), roll.isRequestedByFollowed(5), roll.epoch, roll.served, roll.due(5)]).toEqual(
        [false, false, 5, 0, 0],
      );
      expect(heard([call('ready'), call('ready'), call('requested'), lie]).isWaitOver(5)).toBe(false);
    }
  });

  it('is not held up', () => {
    for (const lie of LIES) {
      expect(heard([call('requested'), null, null, lie], [0]).isRequestedByFollowed(5)).toBe(true);
      expect(heard([call('requested'), call('requested'), call('idle'), lie]).isWanted(5)).toBe(true);
      expect(heard([call('ready'), call('ready'), call('ready'), lie]).hasQuorum(5)).toBe(true);
      expect(heard([call('go'), call('go'), call('go'), lie]).mayBegin(5)).toBe(true);
    }
  });

  it('lets one begin only when the honest alone make all others say go', () => {
    for (let i = 0; i < 64; i++) {
      const honest = [0, 2, 4].map((shift) => call(STAGES[(i >> shift) & 3]!));
      if (LIES.some((lie) => heard([...honest, lie]).mayBegin(5)))
        expect(heard(honest).isWaitOver(5)).toBe(true);
    }
  });

  it('takes no call that is cut short or goes on', () => {
    const bytes = encodeBarrierStatus(call('go'));
    expect(decodeBarrierStatus(bytes)).toEqual(call('go'));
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
