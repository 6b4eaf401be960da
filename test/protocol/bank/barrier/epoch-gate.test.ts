import { describe, expect, it } from 'vitest';
import { MAX_SKEW_MS, requestedRun, Schedule } from '../../../../src/protocol/bank/barrier/time.js';
import { DAY, DELTA, Driver, EPOCH, NOON, statusOf } from './driver.js';

/** The time that a run is given at first, with f = 1. */
const RUN_MS = 64 * DELTA;
/** The time that a quorum is given at first to prepare a run. */
const PREPARATION_MS = 2 * DELTA + 900_000 + RUN_MS;

const waiting = (run = NOON) => statusOf({ run });
const ready = (run = NOON) => statusOf({ run, stage: 'ready' });
const go = (run = NOON) => statusOf({ run, stage: 'go' });
const withdrawn = (run = NOON) => statusOf({ run, stage: 'withdrawn' });
const thrice = <T>(status: T): T[] => [status, status, status];

const begun = (bank = new Driver()): Driver => bank.at(NOON).hear(thrice(go()));

/** Returns a bank that has announced `go`, and has not begun. */
const going = (): Driver => new Driver({ gatherMs: 0 }).at(NOON).hear([ready(), ready(), null]);

/** Checks that the bank withdraws from the run that it has just begun after exactly this time. */
function expectTimeLimit(bank: Driver, limitMs: number): void {
  expect(bank.at(bank.time + limitMs).tick().status.stage).toBe('go');
  expect(bank.at(bank.time + 1).tick().status.stage).toBe('withdrawn');
}

describe('a restarted bank', () => {
  it.each([
    [EPOCH - 1, 'withdrawn', 1],
    [EPOCH, 'go', 2],
    [EPOCH + 1, 'withdrawn', 1],
  ])('resumes its run only with records that were stored for its epoch: %i', (epoch, stage, starts) => {
    const bank = begun();
    bank.stored = { ...bank.stored!, epoch };
    expect(bank.restart().hear(thrice(go())).status.stage).toBe(stage);
    expect(bank.emitted('begin')).toHaveLength(starts);
  });

  it('asks for a retry at once if its stored records are for another run', () => {
    const bank = begun();
    bank.stored = { ...bank.stored!, run: NOON + 1 };
    expect(bank.restart().hear(thrice(go())).tick().status).toMatchObject({
      stage: 'withdrawn',
      wish: NOON + 1,
    });
  });

  it('counts the time of its run from before the restart', () => {
    expectTimeLimit(begun().restart().hear([null, null, null]), RUN_MS);
  });
});

describe('a withdrawal of another bank', () => {
  it.each([
    [NOON - 1, NOON],
    [NOON, NOON + 1],
    [NOON + 7, NOON + 1],
  ])('triggers a retry unless it is from an earlier run: %i', (run, wish) => {
    const bank = new Driver().at(NOON).hear([ready(), withdrawn(run), null]);
    expect(bank.at(NOON + RUN_MS).tick().status.wish).toBe(NOON);
    expect(bank.at(NOON + RUN_MS + 1).tick().status.wish).toBe(wish);
  });

  it('triggers no retry at a bank that no longer has a run', () => {
    const bank = new Driver().hear([waiting(requestedRun(NOON - DAY / 2)), null, null], {
      isRequested: true,
    });
    bank.hear([withdrawn(), null, null]);
    expect(bank.at(bank.time + 2 * RUN_MS).tick().status.wish).toBe(0);
  });
});

describe('the time limit of a run', () => {
  it('allows for proofs in each of f + 1 views', () => {
    expectTimeLimit(begun(new Driver({ provingTime: 500 })), RUN_MS + 2 * 500);
  });

  it('ends when the records expire, and the bank then asks for a retry', () => {
    const bank = new Driver();
    bank.maxAgeMs = 5 * DELTA;
    expectTimeLimit(begun(bank), 5 * DELTA);
    expect(bank.status.wish).toBe(NOON + 1);
  });

  it('doubles with each run that times out, up to a bound', () => {
    const bank = new Driver().at(NOON);
    for (const [retry, factor] of [1, 2, 4, 8, 16, 32, 64, 64].entries())
      expectTimeLimit(bank.hear(thrice(go(NOON + retry))), factor * RUN_MS);
  });

  it('does not grow while runs are replaced in time', () => {
    expectTimeLimit(begun().hear(thrice(go(NOON + 1))), RUN_MS);
  });

  it('doubles only once for a run to which the bank is made to return', () => {
    const bank = begun().at(NOON + 2 * RUN_MS + 1);
    bank.hear(thrice(waiting(NOON + 1))).hear(thrice(go()));
    expectTimeLimit(bank.hear(thrice(go(NOON + 1))), 2 * RUN_MS);
  });
});

describe('a quorum that prepares a run', () => {
  const wishAt = (bank: Driver, time: number) => bank.at(time).tick({ isRequested: true }).status.wish;

  it.each(['waiting', 'evaluating', 'ready', 'go'] as const)(
    'holds back later wishes for a limited time, after which time limits double: %s',
    (stage) => {
      const bank = new Driver().at(NOON).hear([statusOf({ run: NOON, stage }), waiting(), null]);
      const later = requestedRun(NOON + PREPARATION_MS);
      expect(wishAt(bank, NOON + PREPARATION_MS)).toBe(NOON);
      expect(bank.emitted('read')).toHaveLength(1);
      expect(wishAt(bank, NOON + PREPARATION_MS + 1)).toBe(later);
      expectTimeLimit(bank.hear(thrice(go(later))), 2 * RUN_MS);
    },
  );

  it('holds nothing back at first, so a bank that was suspended notices the time', () => {
    const bank = new Driver().at(NOON);
    bank.deferred = ['read'];
    expect(wishAt(bank.hear(thrice(waiting())), NOON + RUN_MS)).toBe(requestedRun(NOON + RUN_MS));
  });

  it('holds them back although an earlier run has timed out', () => {
    const bank = begun().hear(thrice(waiting(NOON + 1)));
    expect(wishAt(bank, NOON + 2 * RUN_MS)).toBe(NOON + 1);
  });

  it('lets the bank read a changed export once in each run', () => {
    const bank = new Driver().at(NOON);
    for (const run of [NOON, NOON + 1]) {
      bank.hear(thrice(waiting(run))).tick();
      bank.tick({ isExportChanged: true }).tick({ isExportChanged: true });
    }
    expect(bank.emitted('read').map(({ run }) => run - NOON)).toEqual([0, 0, 1, 1]);
  });
});

describe('a bank with a schedule of ten seconds', () => {
  const FIRST = NOON + 5000;
  const hurried = (first = FIRST): Driver => {
    const after = (time: number) => first + 10_000 * (Math.floor((time - first) / 10_000) + 1);
    return new Driver({ schedule: new Schedule(after, first - 1) }).at(first);
  };
  /** Returns the statuses of two banks that ask for different runs just after this one. */
  const scattered = (run: number, changes = {}) =>
    [7, 8].map((ms) => statusOf({ wish: run + ms, ...changes }));

  it('rounds its wish down to the minute when a quorum has failed to meet for 4Δ', () => {
    const bank = hurried().hear(scattered(NOON)).tick();
    expect(bank.at(FIRST + 4 * DELTA).tick().status.wish).toBe(FIRST);
    expect(bank.at(FIRST + 4 * DELTA + 1).tick().status.wish).toBe(requestedRun(NOON));
  });

  it('also does so after a run that has timed out', () => {
    const bank = hurried()
      .hear(thrice(waiting(FIRST)))
      .hear(thrice(go(FIRST)));
    bank
      .at(FIRST + 70_000)
      .hear(scattered(FIRST, { run: FIRST, stage: 'withdrawn' }))
      .tick();
    expect(bank.at(bank.time + 5 * DELTA).tick().status.wish).toBe(requestedRun(bank.time));
  });

  it.each<[string, () => Driver]>([
    ['the others lack a budget', () => hurried().hear(scattered(NOON, { stage: 'out-of-budget' }))],
    ['rounding would have changed nothing', () => hurried(requestedRun(NOON)).hear(scattered(NOON - 1000))],
    [
      'a quorum is only slow',
      () =>
        hurried()
          .hear(thrice(waiting(FIRST)))
          .at(FIRST + 1_000_000),
    ],
  ])('keeps to its schedule if %s', (_, create) => {
    const bank = create().tick();
    bank.at(bank.time + 5 * DELTA).tick();
    expect(bank.at(bank.time + 5 * DELTA).tick().status.wish).toBe(bank.time);
  });
});

describe('a bank that follows others', () => {
  it('adopts a wish up to the tolerated clock skew', () => {
    const bank = new Driver({ follow: [1] });
    const wish = bank.time + MAX_SKEW_MS;
    expect(bank.hear([statusOf({ wish }), null, null]).status.wish).toBe(wish);
  });

  it('does not follow itself, so a request can be taken back', () => {
    expect(new Driver({ follow: [0] }).tick({ isRequested: true }).tick().status.wish).toBe(0);
  });
});

describe('among seven banks', () => {
  it('five must announce go for a run to begin, and five must ask for a later one to end it', () => {
    const bank = new Driver({ thresholds: { size: 7, faults: 2, quorum: 5 } }).at(NOON);
    expect(bank.hear(thrice(go())).emitted('begin')).toEqual([]);
    expect(bank.hear([...thrice(go()), go()]).emitted('begin')).toHaveLength(1);
    const retry = waiting(NOON + 1);
    expect(bank.hear(thrice(retry)).status.run).toBe(NOON);
    expect(bank.hear([...thrice(retry), retry]).status.run).toBe(NOON + 1);
  });
});

describe('a bank that has announced go', () => {
  it('keeps its stage and its wish, whatever its host reports', () => {
    const { status } = going().tick({ mayEnter: false, evaluation: 'evaluating' });
    expect(status).toMatchObject({ stage: 'go', wish: NOON });
  });

  it('for a retry still offers the records of the run that it has started', () => {
    const bank = begun().hear(thrice(ready(NOON + 1)));
    expect(bank.hear(thrice(go())).status).toMatchObject({ run: NOON, stage: 'go' });
  });
});

describe('the records of a bank', () => {
  it('are dropped, and its own wish is taken back, if it may no longer enter', () => {
    const bank = new Driver().at(NOON).hear(thrice(waiting()));
    expect(bank.barrier.hasRecords).toBe(true);
    expect(bank.tick({ mayEnter: false }).status).toMatchObject({ stage: 'unavailable', wish: 0 });
    expect(bank.barrier.hasRecords).toBe(false);
  });

  it('are not read again for a later run until their OPRF evaluation has ended', () => {
    const bank = new Driver().at(NOON).hear(thrice(waiting()));
    expect(bank.hear(thrice(waiting(NOON + 1)), { evaluation: 'evaluating' }).emitted('read')).toHaveLength(
      1,
    );
    expect(bank.tick().emitted('read')).toHaveLength(2);
  });

  it('are taken only as the answer to a read', () => {
    expect(new Driver().step({ type: 'records', expiresAt: null }).barrier.hasRecords).toBe(false);
  });

  function unreadable(): Driver {
    const bank = new Driver().at(NOON);
    bank.deferred = ['read'];
    return bank
      .hear(thrice(waiting()))
      .at(NOON + 300)
      .step({ type: 'unreadable' });
  }

  it('are read again after ten times the duration of a read that failed', () => {
    const bank = unreadable();
    expect(
      bank
        .at(NOON + 2999)
        .tick()
        .emitted('read'),
    ).toHaveLength(1);
    expect(bank.status.stage).toBe('unavailable');
    expect(
      bank
        .at(NOON + 3000)
        .tick()
        .emitted('read'),
    ).toHaveLength(2);
  });

  /** Fails every read at once, and returns the seconds between the reads of this many seconds. */
  function pausesOf(bank: Driver, from: number, seconds: number): number[] {
    const times: number[] = [];
    let reads = bank.emitted('read').length;
    for (let second = from; second <= from + seconds; second++) {
      bank.at(NOON + 1000 * second).tick();
      if (bank.emitted('read').length === reads) continue;
      reads++;
      times.push(second);
      bank.step({ type: 'unreadable' });
    }
    return times.slice(1).map((time, i) => time - times[i]!);
  }

  it('are read again after pauses that double up to a minute, but at most 10Δ once the others have sealed', () => {
    const bank = unreadable();
    expect(pausesOf(bank, 3, 190)).toEqual([2, 4, 8, 16, 32, 60, 60]);

    bank.hear(thrice(statusOf({ epoch: EPOCH + 1, served: NOON })));
    const pause = Math.ceil((10 * DELTA) / 1000);
    expect(pausesOf(bank, 200, 3 * pause).slice(0, 2)).toEqual([pause, pause]);
  });

  it.each([
    ['at once for a later scheduled time', NOON + 130_000, 1],
    ['only after the pause for a retry of the run', NOON + 1, 0],
  ])('are read again %s', (_, run, reads) => {
    const bank = unreadable();
    expect(pausesOf(bank, 3, 127).at(-1)).toBe(60);
    const before = bank.emitted('read').length;
    bank.hear(thrice(waiting(run))).tick();
    expect([bank.status.run, bank.emitted('read').length - before]).toEqual([run, reads]);
  });

  it('are read again at once after an abandoned read, which clears an earlier failure', () => {
    const bank = unreadable()
      .at(NOON + 3000)
      .tick();
    expect(bank.step({ type: 'read-abandoned' }).tick().emitted('read')).toHaveLength(3);
    expect(bank.status.stage).toBe('waiting');
  });
});
