import { describe, expect, it } from 'vitest';
import type { TimeoutCertificate } from '../../../src/consortium/consensus/certificate.js';
import {
  LIMIT_TIMER,
  NEW_VIEW_TIMER,
  PROGRESS_TIMER,
  RESEND_TIMER,
} from '../../../src/consortium/consensus/pacemaker.js';
import { DELTA } from '../../protocol/fixtures/network.js';
import {
  A,
  at,
  B,
  committed,
  Driver,
  EPOCH,
  ended,
  forged,
  prepared,
  TO_ALL,
  TO_LEADER,
  timeoutOf,
  voteOf,
} from './driver.js';

const COMMIT = { phase: 'commit' } as const;
const VIEW_TIMES = { [NEW_VIEW_TIMER]: 3 * DELTA, [PROGRESS_TIMER]: 12 * DELTA, [LIMIT_TIMER]: 30 * DELTA };
const RESEND_TIME = { [RESEND_TIMER]: 12 * DELTA };

function decided(): Driver {
  const bank = new Driver().start();
  bank.consensus.onCertificate(committed(at(0)));
  return bank;
}

describe('a bank that starts', () => {
  it('enters view 0 once, with its timers, and neither sends nor logs anything', () => {
    const bank = new Driver();
    expect(bank.consensus.view).toBe(-1);
    expect(bank.start().start().entered).toEqual([0]);
    expect([bank.timers, bank.consensus.certified]).toEqual([VIEW_TIMES, false]);
    expect([bank.timeouts, bank.log]).toEqual([[], []]);
  });

  it('returns to the view that it was in, and repeats its last timeout with the justification', () => {
    const bank = new Driver().start(1).restored().start();
    expect(bank.entered).toEqual([1]);
    expect(bank.consensus.justification).toEqual(ended(0));
    expect(bank.timeouts).toEqual([{ ...timeoutOf(3, 0), justification: ended(0) }]);
  });

  it.each([0, 1])('stays out of view %i if it had abandoned it, and keeps repeating its timeout', (view) => {
    const before = new Driver().start(view);
    before.consensus.abandon();
    const bank = before.restored().start();
    expect([bank.entered, bank.timers]).toEqual([[], RESEND_TIME]);
    expect(bank.fire(RESEND_TIMER)).toBe(true);
    expect(bank.timeouts).toEqual([
      { ...timeoutOf(3, view), uncountedViews: view + 1, justification: view ? ended(0) : null },
    ]);
    expect(bank.timers).toEqual(RESEND_TIME);
  });

  it('signs no timeout if it has lost its log', () => {
    const bank = new Driver(3, TO_LEADER, [{ type: 'amnesia' }]).start(1);
    bank.fire(RESEND_TIMER);
    expect([bank.entered, bank.timeouts]).toEqual([[0, 1], []]);
    expect(bank.safety.abandon(1)).toBe('abstaining');
  });
});

describe('the timers of a view', () => {
  it.each([NEW_VIEW_TIMER, PROGRESS_TIMER, LIMIT_TIMER])('end it once and for good: %s', (timer) => {
    const bank = new Driver().start();
    expect(bank.fire(timer)).toBe(true);
    expect(bank.consensus.abandon()).toBe(false);
    bank.consensus.extend();
    expect([bank.timeouts, bank.timers]).toEqual([[timeoutOf(3, 0)], RESEND_TIME]);
  });

  it('do not include those of the application', () => {
    const bank = new Driver().start();
    expect(bank.fire('redraft')).toBe(false);
    expect(bank.consensus.abandon()).toBe(true);
  });

  it('wait for a sign of life of each leader only until it has come', () => {
    const { consensus, timers } = new Driver().start();
    consensus.onLeaderAlive();
    consensus.startViewTimers();
    expect(timers).not.toHaveProperty(NEW_VIEW_TIMER);
    consensus.onJustification(ended(0));
    expect(timers).toEqual({ ...VIEW_TIMES, ...RESEND_TIME });
  });

  it('allow for proofs once a draft requires them, and postpone the limit once in each view', () => {
    const provingTime = 777;
    const bank = new Driver(3, Object.create(TO_LEADER, { proofs: { value: { provingTime } } })).start();
    for (const view of [0, 1]) {
      bank.consensus.extend();
      expect(bank.timers[PROGRESS_TIMER]).toBe(10 * DELTA);
      bank.consensus.extend(true);
      bank.consensus.extend();
      expect(bank.timers[PROGRESS_TIMER]).toBe(10 * DELTA + provingTime);
      expect(bank.fire(RESEND_TIMER)).toBe(true);
      expect(bank.timers[LIMIT_TIMER]).toBe(30 * DELTA);
      bank.fire(LIMIT_TIMER);
      expect([bank.safety.abandoned, bank.timers[LIMIT_TIMER]]).toEqual([view - 1, provingTime]);
      bank.fire(LIMIT_TIMER);
      expect(bank.safety.abandoned).toBe(view);
      bank.consensus.onJustification(ended(view));
    }
  });

  it('allow nothing for proofs if the manifest has none', () => {
    const { consensus, timers } = new Driver().start();
    consensus.extend(true);
    expect(timers[PROGRESS_TIMER]).toBe(10 * DELTA);
  });
});

describe('a prepare vote', () => {
  it('is cast once for a slot, and only in the current view', () => {
    const bank = new Driver().start(1);
    const votes = [at(0), at(2), at(1), at(1)].map((slot) => bank.vote(slot));
    expect(votes).toEqual([false, false, true, false]);
    expect(bank.votes).toEqual([{ to: 1, vote: voteOf(3, at(1)), attachment: null }]);
    expect(new Driver().vote(at(0))).toBe(false);
  });

  it('goes to all banks only if it is final and the manifest says so, and its attachment only to the leader', () => {
    const sent = (bank: Driver, finality: { final?: boolean }) => {
      bank.start().vote(at(0), { attachment: 'data', ...finality });
      return bank.votes.map(({ to, attachment }) => `${to} ${attachment}`);
    };
    expect(sent(new Driver(3, TO_ALL), { final: true })).toEqual(['0 data', '1 null', '2 null', '3 null']);
    expect(sent(new Driver(3, TO_ALL), {})).toEqual(['0 data']);
    expect(sent(new Driver(3, TO_LEADER), { final: true })).toEqual(['0 data']);
  });
});

describe('a prepare certificate', () => {
  it('locks the bank for its view, and is answered with a commit vote', () => {
    const bank = new Driver().start();
    expect(bank.consensus.lock).toBeNull();
    expect(bank.consensus.onCertificate(prepared(at(0)))).toBeNull();
    expect([bank.consensus.lock, ...bank.prepared]).toEqual([prepared(at(0)), prepared(at(0))]);
    expect(bank.votes).toEqual([{ to: 0, vote: voteOf(3, at(0), COMMIT), attachment: null }]);
    bank.consensus.onJustification(ended(0));
    expect(bank.consensus.lock).toBeNull();
  });

  it('is refused if it is forged, and ignored if it is of another epoch', () => {
    const bank = new Driver().start();
    expect(bank.consensus.onCertificate(forged(prepared(at(0))))).toBe('certificate-invalid');
    expect(bank.consensus.onCertificate(prepared(at(0), { epoch: EPOCH + 1 }))).toBeNull();
    expect([bank.prepared, bank.log]).toEqual([[], []]);
  });

  it('gets its commit vote once the bank holds the contents, unless the view has ended', () => {
    const [bank, late] = [new Driver().start(), new Driver().start()];
    for (const each of [bank, late]) {
      each.hasContents = false;
      each.consensus.onCertificate(prepared(at(0)));
      each.consensus.recheck();
      expect(each.votes).toEqual([]);
      each.hasContents = true;
    }
    late.consensus.onJustification(ended(0));
    for (const { consensus } of [bank, bank, late]) consensus.recheck();
    expect([bank.votes.length, late.votes.length]).toEqual([1, 0]);
  });

  it('gets no commit vote after a vote for a later slot', () => {
    const bank = new Driver().start();
    bank.vote(at(0, 1));
    bank.consensus.onCertificate(prepared(at(0)));
    expect(bank.votes.map(({ vote }) => vote.phase)).toEqual(['prepare']);
  });

  it('of another or an abandoned view moves the lock, but gets no commit vote', () => {
    const [behind, abandoned] = [new Driver().start(), new Driver().start(1)];
    abandoned.consensus.abandon();
    for (const bank of [behind, abandoned]) {
      bank.consensus.onCertificate(prepared(at(1)));
      expect([bank.safety.lock, ...bank.prepared]).toEqual([prepared(at(1)), prepared(at(1))]);
      expect(bank.votes).toEqual([]);
    }
  });
});

describe('a decision', () => {
  it('is logged and reported once, and cancels all timers', () => {
    const bank = new Driver().start(1);
    const certificate = committed(at(0));
    bank.consensus.onCertificate(certificate);
    expect(bank.consensus.onCertificate(committed(at(1)))).toBeNull();
    expect([bank.consensus.decision, ...bank.decided]).toEqual([certificate, certificate]);
    expect(bank.log.at(-1)).toEqual({ type: 'committed', certificate });
    expect(bank.timers).toEqual({});
  });

  it('ends all voting, timing and changes of view', () => {
    const bank = decided();
    const { consensus } = bank;
    consensus.extend();
    bank.fire(RESEND_TIMER);
    expect([bank.vote(at(0)), consensus.abandon()]).toEqual([false, false]);
    expect(consensus.onJustification(ended(0))).toBeNull();
    expect(consensus.onNewView(1, { view: 1, justification: null })).toBeNull();
    expect([bank.entered, bank.timers, bank.timeouts]).toEqual([[0], {}, []]);
  });

  it('is the answer to a timeout', () => {
    const bank = decided();
    expect(bank.consensus.onTimeout(2, timeoutOf(2, 0))).toBeNull();
    expect(bank.certificates).toEqual([{ to: 2, certificate: committed(at(0)) }]);
  });
});

describe('timeouts', () => {
  it.each([0, 2])('of f + 1 banks end view %i, and those of a quorum begin the next', (view) => {
    const bank = new Driver().start();
    const steps = [0, 1, 2].map((from) => [
      bank.consensus.onTimeout(from, timeoutOf(from, view)),
      bank.safety.abandoned,
      bank.consensus.view,
    ]);
    expect(steps).toEqual([
      [null, -1, 0],
      [null, view, 0],
      [null, view, view + 1],
    ]);
    expect(bank.timeouts).toEqual([
      { ...timeoutOf(3, view), uncountedViews: view || undefined },
      { ...timeoutOf(3, view), justification: ended(view) },
    ]);
  });

  it('report the lock, and pass it on', () => {
    const bank = new Driver().start();
    expect(bank.consensus.onTimeout(0, timeoutOf(0, 0, prepared(at(0))))).toBeNull();
    bank.consensus.abandon();
    expect(bank.timeouts).toEqual([timeoutOf(3, 0, prepared(at(0)))]);
  });

  it('are refused with a valid certificate of another phase or epoch', () => {
    const bank = new Driver().start();
    for (const certificate of [committed(at(0)), prepared(at(0), { epoch: EPOCH + 1 })])
      expect(bank.consensus.onTimeout(0, timeoutOf(0, 0, certificate))).toBe('timeout-invalid');
  });

  it('move a lagging bank into their view by their justification, which a bank already in that view does not check', () => {
    const { consensus } = new Driver().start();
    for (const justification of [ended(0), forged(ended(0))]) {
      expect(consensus.onTimeout(0, { ...timeoutOf(0, 1), justification })).toBeNull();
      expect([consensus.view, consensus.justification]).toEqual([1, ended(0)]);
    }
  });
});

describe('a timeout certificate', () => {
  it('has the bank send its own timeout for that view, and lock on the value in it', () => {
    const bank = new Driver().start();
    const justification = ended(2, prepared(at(1)));
    expect(bank.consensus.onJustification(justification)).toBeNull();
    expect([bank.entered, bank.prepared]).toEqual([[0, 3], [prepared(at(1))]]);
    expect(bank.timeouts).toEqual([{ ...timeoutOf(3, 2, prepared(at(1))), justification }]);
  });

  it('is refused if it is forged, of another epoch, or older than that of the current view', () => {
    const { consensus } = new Driver().start(2);
    for (const proof of [forged(ended(2)), ended(2, null, EPOCH + 1), ended(0)])
      expect(consensus.onJustification(proof)).toBe('unjustified');
    expect(consensus.justification).toEqual(ended(1));
  });
});

describe('a new-view message', () => {
  it.each<[string | null, number, number, () => TimeoutCertificate | null]>([
    ['not-the-leader', 2, 1, () => ended(0)],
    ['unjustified', 1, 1, () => null],
    ['unjustified', 0, 0, () => ended(0)],
    ['unjustified', 2, 2, () => ended(0)],
    ['unjustified', 1, 1, () => forged(ended(0))],
    [null, 0, 0, () => null],
  ])('is answered with %s from bank %i for view %i, and moves nobody', (code, from, view, proof) => {
    const { consensus } = new Driver().start();
    expect(consensus.onNewView(from, { view, justification: proof() })).toBe(code);
    expect(consensus.view).toBe(0);
  });

  it('is ignored if it is late', () => {
    expect(new Driver().start(2).consensus.onNewView(1, { view: 1, justification: null })).toBeNull();
  });

  it('begins its view, and a later one replaces the justification', () => {
    const bank = new Driver().start();
    for (const justification of [ended(0), ended(0, prepared(at(0))), ended(0)]) {
      expect(bank.consensus.onNewView(1, { view: 1, justification })).toBeNull();
      expect(bank.consensus.justification).toEqual(justification);
    }
    expect([bank.entered, bank.safety.lock]).toEqual([[0, 1], prepared(at(0))]);
  });
});

describe('a leader', () => {
  function leader(manifest = TO_LEADER): Driver {
    const bank = new Driver(0, manifest).start();
    bank.consensus.proposeValue(at(0), A);
    return bank;
  }

  it('broadcasts one certificate for each phase', () => {
    const bank = leader().hear([0, 1], at(0));
    expect(bank.consensus.certified).toBe(false);
    expect(bank.hear([2, 3], at(0)).consensus.certified).toBe(true);
    expect(bank.hear([0, 1, 2, 3], at(0), COMMIT).certificates).toEqual([
      { to: undefined, certificate: prepared(at(0)) },
      { to: undefined, certificate: committed(at(0)) },
    ]);
  });

  it('does not count a vote for something else in place of the vote of that bank', () => {
    const bank = leader()
      .hear([0], at(0), { value: B })
      .hear([1], at(0), { electorate: [0, 1, 2] });
    expect(bank.hear([0, 1, 2], at(0)).certificates).toHaveLength(1);
  });

  it('stops counting prepare votes when it proposes again, or when the view ends', () => {
    const [again, ending] = [leader(), leader()];
    again.consensus.proposeValue(at(0, 1), B);
    ending.consensus.onJustification(ended(0));
    for (const bank of [again, ending]) expect(bank.hear([0, 1, 2], at(0)).certificates).toEqual([]);
  });

  it.each([
    [1, 2],
    [2, 1],
  ])('counts commit votes only until the next view ends: view %i', (view, certificates) => {
    const bank = leader().hear([0, 1, 2], at(0));
    bank.consensus.onJustification(ended(view - 1));
    bank.consensus.proposeValue(at(view), A);
    expect(bank.consensus.certified).toBe(false);
    expect(bank.hear([0, 1, 2], at(0), COMMIT).certificates).toHaveLength(certificates);
  });

  it('tallies prepare votes itself where votes go to all, and takes commit votes that overtake them', () => {
    expect(leader(TO_ALL).hear([0, 1, 2], at(0)).consensus.certified).toBe(true);
    const bank = leader(TO_ALL).hear([0, 1, 2], at(0), COMMIT);
    expect(bank.decided).toEqual([committed(at(0))]);
    expect(bank.certificates).toEqual([{ to: undefined, certificate: committed(at(0)) }]);
  });
});

describe('where votes go to all, a bank', () => {
  const follower = (view = 0) => new Driver(3, TO_ALL).start(view);

  it('decides on the votes alone, casts its commit vote once, and tells the leader once', () => {
    const bank = follower().hear([0, 1, 2], at(0));
    expect(bank.consensus.lock).toEqual(prepared(at(0)));
    bank.consensus.onCertificate(prepared(at(0)), 1);
    expect(bank.votes.map(({ to }) => to)).toEqual([0, 1, 2, 3]);
    bank.hear([0, 1, 2], at(0), COMMIT).hear([0, 1, 2], at(0), COMMIT);
    expect(bank.decided).toEqual([committed(at(0))]);
    expect(bank.certificates).toEqual([
      { to: 0, certificate: prepared(at(0)) },
      { to: 0, certificate: committed(at(0)) },
    ]);
  });

  it('relays no certificate that the leader has or that no longer counts', () => {
    const bank = follower(1);
    bank.consensus.onCertificate(prepared(at(1)), 1);
    bank.consensus.onCertificate(prepared(at(1, 1), { electorate: [0, 1, 2] }), 2);
    bank.consensus.onCertificate(prepared(at(0)), 2);
    expect(bank.certificates).toEqual([]);
  });

  it('keeps only the commit votes of a view that ends', () => {
    const bank = follower().hear([0, 1], at(0)).hear([0, 1], at(0), COMMIT);
    bank.consensus.onJustification(ended(0));
    expect(bank.hear([2], at(0)).prepared).toEqual([]);
    expect(bank.hear([2], at(0), COMMIT).decided).toHaveLength(1);
  });
});
