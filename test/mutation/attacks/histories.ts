// Short histories of two books, each with the state in which it must end. Most come from public bug reports.

import type { MatchingDefinition } from '../../../src/data/matching-rules/definition.js';
import type { BookExport } from '../../../src/matching/core/book/types.js';
import { TwoBanks } from '../../matching/core/two-banks.js';
import type { Attacks } from './attack.js';

type Settings = { readonly rules?: Partial<MatchingDefinition>; readonly source?: Partial<BookExport> };
type History = readonly [days: readonly string[], end: string, settings?: Settings];

const PAYOUTS: Settings = {
  rules: { passes: [{ equal: [], group: 'batch', window: { amount: 5, value_date: 2 } }] },
};
const DATE_FIRST: Settings = { rules: { passes: [{ equal: [], window: { value_date: 2, amount: 5 } }] } };
const SETTLEMENT: Settings = {
  rules: {
    passes: [
      { key: ['owner_reference'], tolerance: { amount: { absolute: '25' }, value_date: { days: 3 } } },
    ],
  },
};
const ADDITIONS: Settings = { source: { kind: 'additions' } };
const PROPOSED = 'n1 proposed, s1 proposed';
const DIFFERING = 'n1 with-differences, s1 with-differences';

/** The rows are written as `two-banks.ts` describes. Each block of histories is one kind of fault. */
const HISTORIES: Readonly<Record<string, History>> = {
  'references that contradict are only proposed': [
    ['n1,-5000,INV-1001; n2,-310,INV-1002 | s1,5000,LOAN-77,1; s2,310,,1'],
    'n1 proposed, n2 proposed, s1 proposed, s2 proposed',
  ],
  'a batch closes only against its own name': [
    ['n1,-1,A,0,B1; n2,-2,B,0,B1; n3,-4,C,0,B2; n4,-5,D,0,B2 | s1,3,B1; s2,9,LOAN'],
    'n1+n2=s1, n3 proposed, n4 proposed, s2 proposed',
  ],
  'amount and date alone close nothing': [['n1,-5,A | s1,5'], PROPOSED],
  'equal rows without a reference are only proposed': [
    ['n1,-5; n2,-5,B | s1,5'],
    'n1 proposed, n2 unpaired, s1 proposed',
  ],
  'batches of both banks with one name are only proposed': [
    ['n1,-1,A,0,1; n2,-2,B,0,1 | s1,3,C,0,1'],
    'n1 proposed, n2 proposed, s1 proposed',
  ],
  'a batch goes to the row with its name, although another is nearer': [
    ['n1,-1,A,0,B1; n2,-2,B,0,B1 | s1,3,B1,1; s2,3'],
    'n1+n2=s1, s2 unpaired',
  ],

  'reversals at both banks do not match each other': [
    ['n1,-100,P; n2,100,P,1 | s1,90000,P; s2,-90000,P,1'],
    'n1+n2 offset, s1+s2 offset',
  ],
  'batches that total zero do not match': [
    ['n1,-1,,0,B; n2,1,,0,B | s1,9,,0,B; s2,-9,,0,B'],
    'n1 unpaired, n2 unpaired, s1 unpaired, s2 unpaired',
  ],
  'a batch that totals zero does not match a row of zero': [
    ['n1,-1,,0,B; n2,1,,0,B | s1,0'],
    'n1 unpaired, n2 unpaired, s1 unpaired',
  ],

  'a reversal offsets its booking': [['n1,-810,P; n2,810,P; n3,-180,P | s1,180,P'], 'n3=s1, n1+n2 offset'],
  'payments under a label that recurs do not offset each other': [
    ['n1,-5,SWEEP; n2,5,SWEEP,1; n3,-5,SWEEP,2; n4,6,SWEEP,3; n5,7,SWEEP,4 | s1,5,SWEEP'],
    'n1=s1, n2 unpaired, n3 unpaired, n4 unpaired, n5 unpaired',
  ],
  'a payment that is corrected twice offsets twice': [
    ['n1,-5,P; n2,5,P,1; n3,-6,P,2; n4,6,P,3; n5,-7,P,3 | s1,7,P,3'],
    'n5=s1, n1+n2 offset, n3+n4 offset',
  ],
  'a cancelled reversal frees its booking': [['n1,-810,P; n2,810,P |', 'n1,-810,P | s1,810,P'], 'n1=s1'],
  'a reversal offsets neither a matched row nor another reference': [
    ['n1,-8,P | s1,8,P', 'n1,-8,P; n2,8,P; n3,-8,Q | s1,8,P'],
    'n1=s1, n2 unpaired, n3 unpaired',
  ],

  'a reference in the text decides between equal amounts': [
    [
      'n1,500,INV-1001; n2,500,INV-1002,1 | s1,-500,,0,,Payment of INV-1002 with thanks; s2,-500,,1,,Re inv-1001.',
    ],
    'n1=s2, n2=s1',
  ],
  'a text with two references gives none': [['n1,5,INV-1001 | s1,-5,,3,,INV-1001 and INV-1002'], PROPOSED],

  'a window covers a fee and a late day': [
    ['n1,100,,0,B; n2,200,,0,B | s1,-297.50,,1; s2,-299,,79'],
    'n1+n2=s1, s2 unpaired',
    PAYOUTS,
  ],
  'a window of dates applies to every row of a group': [
    ['n1,100,,-2,B; n2,200,,2,B | s1,-299,,2'],
    'n1 unpaired, n2 unpaired, s1 unpaired',
    PAYOUTS,
  ],
  'the fields of a window decide in their declared order': [
    ['n1,100 | s1,-96; s2,-99,,1'],
    'n1=s1, s2 unpaired',
    DATE_FIRST,
  ],

  'the nearest amount within tolerance wins': [
    ['n1,500000,X; n2,500020,X | s1,-500000.50,X; s2,-500020.50,X'],
    'n1=s1, n2=s2',
    SETTLEMENT,
  ],
  'the amount decides before the date': [
    ['n1,100,X | s1,-101,X,3; s2,-102,X'],
    'n1=s1, s2 unpaired',
    SETTLEMENT,
  ],
  'a true tie is ambiguous': [
    ['n1,100,X | s1,-101,X; s2,-99,X'],
    'n1 ambiguous, s1 ambiguous, s2 ambiguous',
    SETTLEMENT,
  ],

  'a new text makes no new payment, and a correction leaves no copy': [
    [
      'n1,-100,A,0,,rent; n2,-2500,B | s1,100,A; s2,250,B',
      'n1,-100,A,0,,rent for March; n2,-250,B | s1,100,A; s2,250,B',
    ],
    'n1=s1, n2=s2',
  ],
  'the same holds without ids': [
    [',-100,A,0,,rent; ,-2500,B | s1,100,A; s2,250,B', ',-250,B; ,-100,A,0,,March | s1,100,A; s2,250,B'],
    '?=s1, ?=s2',
  ],
  'equal rows without ids are counted': [
    [',-1,A; ,-1,A | s1,1,A; s2,1,A', ',-1,A | s1,1,A; s2,1,A'],
    '?=s1, s2 unpaired',
  ],

  'a cancelled row is not matched later': [
    ['n1,-100,A; n2,-900000,B | s1,100,A', 'n1,-100,A | s1,100,A; s2,900000,B'],
    'n1=s1, s2 unpaired',
  ],
  'a mark cancels a matched row among additions': [
    ['n1,-1,A; n2,-2,B | s1,1,A; s2,2,B', '!n2,-2,B |'],
    'n1=s1, s2 unpaired',
    ADDITIONS,
  ],

  'rows that both banks amend match again': [['n1,-5000,A | s1,5000,A', 'n1,-4000,A | s1,4000,A'], 'n1=s1'],
  'a row that one bank amends differs at both': [
    ['n1,-5000,A | s1,5000,A', 'n1,-4000,A | s1,5000,A'],
    DIFFERING,
  ],
  'a match that is worse than the withdrawn one stays a proposal': [
    ['n1,-50,A | s1,50,A', 'n1,-49.99,A | s1,50,A', 'n1,-49.99,A | s1,50,A'],
    PROPOSED,
  ],

  'a double debit on the next statement is a break': [
    ['n1,48000,A | s1,-48000,A', 'n2,15,B,1 | s2,-48000,A; s3,-15,B,1'],
    'n1=s1, n2=s3, s2 unpaired',
    ADDITIONS,
  ],
  'additions that are read again undo no amendment': [
    ['n1,4,A | s1,-5,A', 'n2,1,B | s1,-4,A; s2,-1,B', '| s1,-5,A'],
    'n1=s1, n2=s2',
    ADDITIONS,
  ],
};

/** Returns a violation of a guarantee unless a value reads as expected. */
export const unless = (guarantee: string, actual: unknown, expected: string): string[] =>
  `${actual}` === expected ? [] : [`${guarantee}: "${actual}" in place of "${expected}"`];

function violationsOf([days, end, { rules, source } = {}]: History): string[] {
  const banks = new TwoBanks(rules);
  for (const rows of days) banks.day(rows, source);
  return [
    ...unless('books', banks.books, end),
    ...unless('liveness', banks.status, `${days.length}, ${days.length}`),
  ];
}

export const historyAttacks = (): Attacks =>
  Object.fromEntries(
    Object.entries(HISTORIES).map(([title, history]) => [title, () => violationsOf(history)]),
  );
