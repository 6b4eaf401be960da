// Attacks of one party of bilateral matching on the other, and accidents between two honest ones.

import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import { Book } from '../../../src/matching/core/book/book.js';
import type { PairMessage } from '../../../src/matching/core/pair/messages.js';
import { actionRows } from '../../../src/matching/core/rows.js';
import { type Party, TwoBanks } from '../../matching/core/two-banks.js';
import type { Attacks } from './attack.js';
import { historyAttacks, unless } from './histories.js';

const EQUAL = 'n1,-5,A | s1,5,A';
const UNEQUAL = 'n1,-5,A; n2,-7,B | s1,5,A; s2,8,C';
const FIRST_MATCH = { type: 'unmatch', period: 1, leaf: 0 } as const;
const isNoSignature = ({ type }: PairMessage): boolean => type !== 'signature';
const numbered = ({ sent }: Party, wanted: number) =>
  sent.flatMap((each) => (each.type === 'numbered' && each.index === wanted ? [each] : []));

function matchByHand(party: Party): void {
  const breaks = party.pair.breaks(true);
  const rows = { ours: breaks.flatMap(({ ours }) => ours), theirs: breaks.flatMap(({ theirs }) => theirs) };
  party.approve({ type: 'match', rows: actionRows(party.book.rules, party.pair.side, rows) });
}

/** Sends junk as message 3 before the one with this index, and returns whether it has spoilt the first attempt. */
function isKeptBefore(index: number): boolean {
  const banks = new TwoBanks().read(UNEQUAL);
  banks.deliver((message, from) => {
    if (
      from === banks.south &&
      message.type === 'numbered' &&
      message.index === index &&
      message.attempt === 1
    )
      banks.north.receive({ ...message, index: 3, payload: Uint8Array.of(1, 2, 3) });
    return !(from === banks.south && message.type === 'numbered' && message.index === 3);
  });
  return banks.north.sent.filter(({ type }) => type === 'announce').length > 1;
}

/** Loses one bank's messages from each point on, lets a fault strike the other, and then runs a day. */
function* interruptions(strike: (party: Party) => void): Generator<string> {
  for (let delivered = 0; delivered <= 8; delivered++)
    for (const name of ['north', 'south'] as const) {
      const banks = new TwoBanks().read(UNEQUAL);
      let left = delivered;
      banks.deliver((_, from) => from === banks[name] || left-- > 0);
      strike(banks[name]);
      yield* unless('liveness', banks.day('n1,-6,A | s1,6,A').books, 'n1=s1');
    }
}

function isHeldBack(before: number, after: number): boolean {
  const rows = (length: number) => Array.from({ length }, (_, i) => `n${i},1`).join(';');
  const { north } = new TwoBanks();
  north.read(rows(before));
  // The export shows the rows that it cancels, so only their number can hold it back.
  const excludedIds = new Set(north.pair.openRows.map(({ id }) => id));
  try {
    north.read(rows(after), { isConfirmed: false, excludedIds });
    return false;
  } catch (error) {
    return isConcordatError(error, 'EXPORT_UNCONFIRMED') && [...north.pair.open.values()].length === before;
  }
}

export const pairAttacks = (): Attacks => ({
  ...historyAttacks(),

  'a pair keeps the next three messages for their turn, and no later one': () => [
    ...unless('liveness', isKeptBefore(1), 'true'),
    ...unless('memory', isKeptBefore(0), 'false'),
  ],

  'a pair goes on after a crash at any message': () => [...interruptions((party) => party.restart())],

  'a pair goes on after a bank has given up at any message': () => [
    ...interruptions((party) => party.read('n1,-9,A')),
  ],

  'a bank signs only a result that the other has': () => {
    const banks = new TwoBanks().read(EQUAL);
    banks.deliver((message, from) => {
      const isDigest = message.type === 'numbered' && message.index > 1 && message.payload.length === 32;
      if (isDigest && from === banks.south) banks.north.receive({ ...message, payload: new Uint8Array(32) });
      return !isDigest;
    });
    return unless('liveness', banks.north.status, '0 PAIR_RESULT_DIFFERS');
  },

  'a forged signature completes no result': () => {
    const { north } = new TwoBanks().read(EQUAL).deliver(isNoSignature);
    north.receive(north.sent.at(-1)!);
    return unless('integrity', north.status, '0 PAIR_SIGNATURE_AWAITED');
  },

  'no two attempts have one seed, even after a lost disk': () => {
    const banks = new TwoBanks().day(UNEQUAL).day(UNEQUAL);
    for (const party of [banks.north, banks.south])
      party.restart({ book: new Book(party.book.rules, party.book.bank) });
    const seeds = numbered(banks.day(UNEQUAL).north, 1).map(({ payload }) => toHex(payload));
    return unless('binding', new Set(seeds).size, '3');
  },

  'offers beyond the limits get no seed': () =>
    (
      [
        [{ rows: 2 }, 'PAIR_OFFER_TOO_LARGE'],
        [{ bytes: 1 }, 'PAIR_OWN_ROWS_TOO_LARGE'],
        [{ surplus: 1 }, 'PAIR_SURPLUS_TOO_LARGE'],
      ] as const
    ).flatMap(([limit, problem]) => {
      const banks = new TwoBanks();
      banks.north.restart({ limits: { rows: 9, bytes: 999, ...limit } });
      const { north } = banks.day('n1,1 | s1,2; s2,3; s3,4');
      return unless('limits', [north.status, ...numbered(north, 1)], `0 ${problem}`);
    }),

  'a lost disk stops the pair until both banks approve a restart': () => {
    const banks = new TwoBanks().day(EQUAL);
    const { north, south } = banks;
    south.restart({ book: new Book(south.book.rules, 'south') });
    south.approve({ type: 'restart' });
    const before = banks.day(EQUAL).status;
    north.approve({ type: 'restart' });
    return [
      ...unless('once', before, '1 PAIR_COUNTERPARTY_BEHIND, 0 PAIR_BEHIND_COUNTERPARTY'),
      ...unless('books', [banks.day(EQUAL).day(EQUAL).status, banks.books], '3, 3,n1=s1'),
    ];
  },

  'a restart voids a result whose second signature is lost for good': () => {
    const banks = new TwoBanks().read(UNEQUAL).deliver(isNoSignature);
    banks.south.restart({ book: new Book(banks.south.book.rules, 'south') });
    for (const party of [banks.north, banks.south]) party.approve({ type: 'restart' });
    return unless('books', banks.day(EQUAL).books, 'n1=s1');
  },

  'unmatched rows match again only by the hands of both banks, or after an amendment': () => {
    const banks = new TwoBanks().day(EQUAL);
    banks.south.approve(FIRST_MATCH);
    matchByHand(banks.day(EQUAL).north);
    const byOne = `${banks.day(EQUAL).status}: ${banks.books}`;
    matchByHand(banks.south);
    const byBoth = banks.day(EQUAL).books;
    banks.north.approve({ ...FIRST_MATCH, period: 4 });
    const states = [byOne, byBoth, banks.day(EQUAL).books, banks.day('n1,-5,A,1 | s1,5,A').books];
    return unless(
      'books',
      states.join('; '),
      '3, 3: n1 unpaired, s1 unpaired; n1=s1; n1 unpaired, s1 unpaired; n1=s1',
    );
  },

  'an old match needs both banks to withdraw it, and the new version of its row waits': () => {
    const banks = new TwoBanks().day(EQUAL);
    const amended = 'n1,-6,B | s1,5,A; s2,6,B';
    const before = banks.day(amended, { day: 91 }).books;
    banks.south.approve(FIRST_MATCH);
    return [
      ...unless(
        'books',
        before,
        'n1=s1, n1 unconfirmed, n1 withdrawing, s1 withdrawal-requested, s2 unpaired',
      ),
      ...unless('books', banks.day(amended, { day: 92 }).books, 'n1=s2, s1 unpaired'),
    ];
  },

  'a counterparty withdraws no more than the cap in one period': () => {
    const banks = new TwoBanks({ withdrawals: { maxPerPeriod: 1 } }).day('n1,-1,A; n2,-2,B | s1,1,A; s2,2,B');
    const second = [0, 1].map((leaf) => ({ period: 1, leaf, byHand: false }));
    const { withdrawn } = banks.north.pair.offer({
      withdrawals: { first: [], second },
      days: { first: 0, second: 0 },
      isRestart: false,
    });
    return unless('limits', withdrawn.length, '1');
  },

  'an export that is empty or cut short waits for confirmation': () =>
    unless(
      'books',
      [isHeldBack(1, 0), isHeldBack(200, 99), isHeldBack(200, 100), isHeldBack(2000, 1800)],
      'true,true,false,false',
    ),
});
