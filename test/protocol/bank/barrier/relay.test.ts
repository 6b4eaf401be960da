import { describe, expect, it } from 'vitest';
import { statusKeys } from '../../../../src/protocol/bank/barrier/relay.js';
import { REPEAT_MS } from '../../../../src/protocol/bank/barrier/start-barrier.js';
import { type BarrierStatus, encodeBarrierStatus } from '../../../../src/protocol/bank/barrier/status.js';
import { MAX_SKEW_MS, requestedRun, Schedule } from '../../../../src/protocol/bank/barrier/time.js';
import { consortium } from '../../fixtures/network.js';
import { DAY, DELTA, EPOCH, NOON, statusOf, successorId } from './driver.js';
import { ENTRY, READY, RelayDriver, signedBy, WISH } from './relay-driver.js';

const SEALED = { type: 'sealed', next: EPOCH + 1, run: NOON } as const;
const NEXT_ENTRY = statusOf({ epoch: EPOCH + 1, served: NOON });

/** Returns the receiver and the signature of each status that a bank has sent. */
const signaturesOf = (bank: RelayDriver) => bank.messages.map(({ to, status }) => [to, status.signature]);

describe('the linear start', () => {
  it('sends three signed steps to the relay alone, and begins upon the last aggregate', () => {
    const bank = new RelayDriver().pass(ENTRY, WISH);
    expect(bank.emitted('store')).toEqual([]);
    bank.pass(READY);
    expect(bank.emitted('begin')).toMatchObject([{ epoch: EPOCH, run: NOON }]);
    expect(signaturesOf(bank)).toEqual(
      [ENTRY, WISH, READY].map((step) => [3, signedBy(step, [0]).signature]),
    );
  });

  it('sends nothing while all banks are idle', () => {
    const bank = new RelayDriver().pass(ENTRY);
    expect(bank.at(bank.time + 10 * REPEAT_MS).tick().sent).toBe(1);
  });

  it('skips the entry if the epoch is already due', () => {
    const bank = new RelayDriver().pass(WISH, READY);
    expect([bank.sent, bank.emitted('begin').length]).toEqual([2, 1]);
  });

  it('takes no step for the evaluation of the OPRF', () => {
    const bank = new RelayDriver().at(NOON).tick();
    bank.step({ type: 'message', from: 3, bytes: encodeBarrierStatus(signedBy(WISH), NOON) });
    bank.tick().tick({ evaluation: 'evaluating' });
    expect([bank.status.stage, bank.sent]).toEqual(['evaluating', 1]);
  });

  it('persists the wish in the step that sends its signature', () => {
    const bank = new RelayDriver().pass(ENTRY);
    expect(bank.saved).toBeUndefined();
    expect(bank.at(NOON).tick().saved).toBeDefined();
  });

  it('gives up a signed wish that is further from the clock than clocks may differ', () => {
    const bank = new RelayDriver().at(NOON).tick();
    expect(bank.at(NOON - MAX_SKEW_MS).tick().status.wish).toBe(NOON);
    expect(bank.at(NOON - MAX_SKEW_MS - 1).tick().status.wish).toBe(0);
  });

  it('waits no longer than without a relay for a bank that is mute', () => {
    const bank = new RelayDriver().pass(ENTRY).at(NOON).tick();
    bank.receive(1, READY).receive(2, READY);
    expect(bank.at(NOON + 2 * DELTA).tick().status.stage).toBe('go');
  });

  it('reads a changed export once the others have had 3Δ to say that they have begun', () => {
    const bank = new RelayDriver().pass(ENTRY, WISH).tick({ isExportChanged: true });
    const readsAt = (time: number) =>
      bank.at(time).hear([WISH, WISH, WISH], { isExportChanged: true }).emitted('read').length;
    expect([readsAt(NOON + 3 * DELTA - 1), readsAt(NOON + 3 * DELTA)]).toEqual([1, 2]);
  });

  it('withdraws in the end from a run that the others never begin', () => {
    const bank = new RelayDriver({ oprfWaitMs: 0 }).pass(ENTRY, WISH, READY).hear([READY, READY, WISH]);
    // The time limit is 64Δ, and the preparation may last for that time and `gatherMs`.
    const stageAt = (time: number) => bank.at(time).tick().status.stage;
    expect([stageAt(NOON + 130 * DELTA), stageAt(NOON + 130 * DELTA + 1)]).toEqual(['go', 'withdrawn']);
  });

  it('says nothing about other banks in a diagnosis until it broadcasts', () => {
    const bank = new RelayDriver().pass(ENTRY, WISH);
    const unheard = () => bank.barrier.stalls.waiting(bank.now)!.banks.map((each) => each.isUnheard === true);
    expect(unheard()).toEqual([false, true, true, true]);
    bank.receive(1, WISH);
    expect(unheard()).toEqual([false, false, false, false]);
  });
});

describe('the relay', () => {
  const reportsOf = (bank: RelayDriver, from: number[], step = ENTRY) => {
    for (const each of from) bank.receive(each, signedBy(step, [each]));
    return bank;
  };

  it('sends everybody the aggregate once all banks have taken the step', () => {
    const relay = reportsOf(new RelayDriver({}, 0), [1, 2]);
    expect(relay.sent).toBe(0);
    reportsOf(relay, [3]);
    expect(signaturesOf(relay)).toEqual([1, 2, 3].map((to) => [to, signedBy(ENTRY).signature]));
    expect(relay.verifications).toBe(1);
  });

  it('keeps the report of a bank that takes the step before it', () => {
    const relay = reportsOf(reportsOf(new RelayDriver({}, 0), [1, 2, 3]), [1, 2, 3], WISH);
    expect(relay.at(NOON).tick().messages.at(-1)!.status).toMatchObject(signedBy(WISH));
  });

  it('does not use the step of a bank that has broadcast since', () => {
    const relay = reportsOf(new RelayDriver({}, 0), [1], WISH).receive(1, ENTRY);
    reportsOf(relay.at(NOON), [2, 3], WISH);
    expect(relay.messages.filter(({ status }) => status.signature)).toEqual([]);
  });

  it('broadcasts if a signature is invalid', () => {
    const relay = reportsOf(new RelayDriver({}, 0), [1, 2]).receive(3, signedBy(ENTRY, [2]));
    expect(signaturesOf(relay)).toEqual([1, 2, 3].map((to) => [to, undefined]));
  });
});

describe('trouble', () => {
  const losses = { log: 1, result: false, share: false };
  const TROUBLES: Record<string, (bank: RelayDriver) => unknown> = {
    'an invalid aggregate': (bank) => bank.receive(3, signedBy(READY, [0, 1, 2])),
    'no aggregate for 2Δ': (bank) => bank.at(NOON + 2 * DELTA).tick(),
    'a broadcast for this epoch': (bank) => bank.receive(1, ENTRY),
    'a broadcast for the next epoch': (bank) => bank.receive(1, NEXT_ENTRY),
    'a broadcast that returns to an earlier epoch': (bank) => bank.receive(1, statusOf({ epoch: EPOCH - 1 })),
    'a link that is down': (bank) => bank.tick({ linked: [1, 3] }),
    'a link that comes up': (bank) => bank.step({ type: 'resend', peer: 1 }).tick(),
    'a partial draft or a second view': (bank) => bank.step({ type: 'trouble' }).tick(),
    'a consent': (bank) => bank.tick({ consent: successorId(1) }),
    'a loss': (bank) => bank.tick({ losses }),
    'a stop': (bank) => bank.stop(),
    'being unable to enter': (bank) => bank.tick({ mayEnter: false }),
    'a changed export': (bank) => bank.tick({ isExportChanged: true }),
  };

  it.each(Object.keys(TROUBLES))('makes a bank broadcast, and ignore aggregates: %s', (title) => {
    const bank = new RelayDriver().pass(ENTRY, WISH);
    TROUBLES[title]!(bank);
    expect(signaturesOf(bank).slice(3, 5)).toEqual([
      [1, undefined],
      [expect.any(Number), undefined],
    ]);
    expect(bank.receive(3, signedBy(READY)).emitted('store')).toEqual([]);
  });

  it.each<[string, (bank: RelayDriver) => RelayDriver]>([
    ['a wait of less than 2Δ', (bank) => bank.at(NOON + 2 * DELTA - 1).tick()],
    ['a signed status from another bank than the relay', (bank) => bank.receive(1, signedBy(READY, [1]))],
    ['the aggregate of an earlier step', (bank) => bank.receive(3, signedBy(ENTRY))],
  ])('is not %s', (_, event) => {
    const bank = event(new RelayDriver().pass(ENTRY, WISH));
    expect([bank.sent, bank.verifications]).toEqual([3, 2]);
  });

  it('is not a late broadcast of the epoch before', () => {
    const bank = new RelayDriver().pass(WISH, READY).step(SEALED).tick();
    expect(bank.receive(1, { ...READY, stage: 'go' }).isBroadcasting).toBe(false);
  });

  it('ends with the wish if it began while all banks were idle, and otherwise with the epoch', () => {
    const bank = new RelayDriver().step({ type: 'resend' }).hear([ENTRY, ENTRY, ENTRY]);
    expect(bank.isBroadcasting).toBe(true);
    expect(bank.pass(WISH).isBroadcasting).toBe(false);
    expect(bank.hear([READY, READY, READY]).isBroadcasting).toBe(true);
    expect(bank.step(SEALED).tick().isBroadcasting).toBe(false);
  });

  it('lasts while another bank announces a consent', () => {
    const bank = new RelayDriver().receive(1, statusOf({ pending: successorId(1) }));
    expect(bank.at(NOON).tick().isBroadcasting).toBe(true);
  });

  it('ends within two epochs after a false claim of a distant one', () => {
    const bank = new RelayDriver().receive(1, statusOf({ epoch: 2 ** 50 }));
    expect(bank.step({ ...SEALED, next: EPOCH + 2 }).tick().isBroadcasting).toBe(false);
  });

  it('begins 2Δ before a stall is reported, so that the report has fresh statuses', () => {
    const bank = new RelayDriver();
    bank.deferred = ['read'];
    bank.pass(WISH);
    while (!bank.isBroadcasting) bank.at(bank.time + DELTA).tick();
    const since = bank.time;
    while (bank.emitted('stalled').length === 0) bank.at(bank.time + DELTA).tick();
    expect(bank.time - since).toBe(2 * DELTA);
  });

  it('begins when a bank falls behind its schedule', () => {
    const period = 10 * DELTA;
    const bank = new RelayDriver({
      schedule: new Schedule((time) => time - (time % period) + period, NOON - 1),
    });
    bank.deferred = ['read'];
    bank.pass(WISH).tick();
    bank.at(NOON + period).tick();
    expect(bank.tick().isBroadcasting).toBe(true);
  });

  it('begins when a wish changes', () => {
    const bank = new RelayDriver().at(NOON - DAY / 4 - 1).tick({ isRequested: true });
    expect(bank.isBroadcasting).toBe(false);
    bank.at(bank.time + 1).tick({ isRequested: true });
    expect([bank.status.wish, bank.isBroadcasting]).toEqual([requestedRun(bank.time), true]);
  });

  it('limits a flood of invalid aggregates to two verifications in an epoch', () => {
    const bank = new RelayDriver().tick();
    const flood = (step: BarrierStatus) => {
      for (const signer of [0, 1, 2, 3]) bank.receive(3, signedBy(step, [signer]));
    };
    flood(ENTRY);
    bank.at(NOON);
    flood(WISH);
    flood(READY);
    expect(bank.verifications).toBe(2);
  });
});

describe('the keys of the linear start', async () => {
  const { manifest, secrets, suite } = await consortium(4, 1);
  const keys = secrets.map((own) => statusKeys(manifest, suite, own));
  const { aggregate, verify } = keys[0]!;
  const step = encodeBarrierStatus(READY, 0);
  const signatures = keys.map((each) => each.sign(step));

  it('accept the aggregate of all banks', () => {
    expect(verify(step, aggregate(signatures)!)).toBe(true);
  });

  it('refuse the aggregate of a quorum, and one that repeats a bank', () => {
    expect(verify(step, aggregate(signatures.slice(1))!)).toBe(false);
    expect(verify(step, aggregate(signatures.with(0, signatures[1]!))!)).toBe(false);
  });

  it.each<Partial<BarrierStatus>>([{ epoch: EPOCH + 1 }, { stage: 'waiting' }, { run: NOON + 1 }])(
    'refuse it for a step with %o',
    (change) => {
      expect(verify(encodeBarrierStatus({ ...READY, ...change }, 0), aggregate(signatures)!)).toBe(false);
    },
  );

  it('refuse it under another manifest with the same keys', () => {
    const other = { keys: manifest.keys, consortiumId: successorId(1) } as typeof manifest;
    expect(statusKeys(other, suite, secrets[0]!).verify(step, aggregate(signatures)!)).toBe(false);
  });

  it('aggregate no malformed signature', () => {
    expect(aggregate([new Uint8Array(96).fill(7)])).toBeNull();
  });
});
