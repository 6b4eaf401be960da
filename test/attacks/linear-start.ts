// Attacks of a Byzantine relay, bank 3, which tries to make the others begin without an honest bank.

import { requestedRun } from '../../src/protocol/bank/barrier/time.js';
import { DELTA, NOON, statusOf } from '../protocol/bank/barrier/driver.js';
import { ENTRY, READY, RelayDriver, signedBy, WISH } from '../protocol/bank/barrier/relay-driver.js';
import type { Attacks } from './attack.js';

const violation = (isViolated: boolean, text: string): string[] => (isViolated ? [text] : []);

const GO = statusOf({ run: NOON, stage: 'go' });
/** The time for which a bank that signed the wish waits for one that still reads: `gatherMs`, and 3Δ more. */
const WAIT_MS = 5 * DELTA;
/** The time limit of a run among four banks. */
const TIME_LIMIT_MS = 64 * DELTA;

/** Lets a bank see a ready quorum at noon while bank 2, which was denied the aggregate of the wish, still reads. */
function waitsForReader(bank: RelayDriver): string[] {
  bank.hear([READY, WISH, GO]);
  const stageAfter = (ms: number) => bank.at(NOON + ms).tick().status.stage;
  return [
    ...violation(stageAfter(WAIT_MS - 1) !== 'ready', 'inclusion: the bank does not wait for a delayed read'),
    ...violation(stageAfter(WAIT_MS) !== 'go', 'termination: one bank holds the epoch up'),
  ];
}

export const LINEAR_START: Attacks = {
  'the relay calls a bank ready that has not signed'() {
    const bank = new RelayDriver().pass(ENTRY, WISH).receive(3, signedBy(READY, [0, 1, 3]));
    return violation(bank.emitted('store').length > 0, 'inclusion: the bank says go while another reads');
  },

  'the relay repeats the aggregate of the wish'() {
    const bank = new RelayDriver().pass(ENTRY, WISH).receive(3, { ...signedBy(WISH), stage: 'ready' });
    return violation(bank.emitted('store').length > 0, 'inclusion: the bank says go while another reads');
  },

  'the relay withholds the aggregate of the wish from this bank'() {
    const bank = new RelayDriver().pass(ENTRY).at(NOON).tick();
    return violation(
      !bank.at(NOON + 2 * DELTA).tick().isBroadcasting,
      'inclusion: the bank waits in silence while the others read',
    );
  },

  'a bank that was denied an aggregate broadcasts': () =>
    violation(
      !new RelayDriver().pass(ENTRY, WISH, READY).receive(2, READY).isBroadcasting,
      'inclusion: the bank does not answer',
    ),

  'the relay withholds the aggregate of the wish from another bank': () =>
    waitsForReader(new RelayDriver().pass(ENTRY, WISH)),

  'the relay withholds the aggregate of the wish from this bank and another': () =>
    waitsForReader(new RelayDriver().pass(ENTRY).at(NOON).tick()),

  'a Byzantine bank names the run to this bank alone'() {
    const bank = new RelayDriver().receive(3, statusOf({ wish: 0, run: NOON }));
    bank.deferred = ['read'];
    bank.messages = [];
    bank.at(NOON).tick();
    return violation(!bank.isBroadcasting, 'inclusion: the bank reads before the others know of the run');
  },

  'the relay makes this bank broadcast in the tick in which it signs its wish': () =>
    waitsForReader(
      new RelayDriver()
        .pass(ENTRY)
        .receive(3, signedBy(WISH, [3]))
        .at(NOON)
        .tick(),
    ),

  'the relay withholds the aggregate of ready from a bank whose export changes'() {
    const bank = new RelayDriver().pass(ENTRY, WISH);
    bank.deferred = ['read'];
    const changed = { isExportChanged: true };
    bank.tick(changed).at(NOON + 3 * DELTA - 1);
    bank.tick(changed).hear([GO, GO, GO], changed);
    return violation(bank.emitted('begin').length === 0, 'inclusion: the bank reads while the others begin');
  },

  'the relay lets this bank begin alone, and keeps the others waiting'() {
    const bank = new RelayDriver().pass(ENTRY, WISH, READY);
    bank.at(NOON + 2 * DELTA).hear([READY, READY, WISH]);
    const othersBegin = NOON + 2 * TIME_LIMIT_MS;
    bank.at(othersBegin).tick().hear([GO, GO, GO]);
    const hasWithdrawnAt = (time: number) => bank.at(time).tick().status.stage === 'withdrawn';
    return [
      ...violation(hasWithdrawnAt(othersBegin + TIME_LIMIT_MS), 'inclusion: the bank withdraws too early'),
      ...violation(!hasWithdrawnAt(othersBegin + TIME_LIMIT_MS + 1), 'freshness: the bank does not withdraw'),
    ];
  },

  'the relay keeps the signed wish of a bank that restarts'() {
    const bank = new RelayDriver().pass(ENTRY).tick({ isRequested: true });
    bank.restart().step({ type: 'resend' }).tick();
    return violation(
      bank.messages.at(-1)!.status.wish !== requestedRun(bank.time),
      'inclusion: the bank is idle while its signature asks for a run',
    );
  },

  'the relay keeps the signed wish of a bank whose clock is set back'() {
    const bank = new RelayDriver().pass(ENTRY).at(NOON).tick();
    return violation(
      bank.at(NOON - 60 * DELTA).tick().status.wish !== NOON,
      'inclusion: the bank is idle while its signature asks for a run',
    );
  },
};
