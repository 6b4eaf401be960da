import { expect, it } from 'vitest';
import { Book } from '../../../src/matching/core/book/book.js';
import { runLocalPeriod } from '../../../src/matching/core/local-period.js';
import { markReported } from '../../../src/matching/core/pair/chain.js';
import type { BookRow } from '../../../src/matching/core/types.js';
import { approvalOf } from '../../../src/matching/node/period-breaks.js';
import { facing, rules, schema, TODAY } from '../node/ledger-rows.js';
import { matchBooks } from '../sim/simulate-matching.js';

const NAMES = ['south', 'north', 'west'];
const [atNorth, atSouth] = [facing('south'), facing('north')];
const NORTH = [
  atNorth('1', 'SAME', -10),
  atNorth('2', 'LATER', -20),
  atNorth('3', 'TYPO', -5400),
  facing('west')('4', 'W', 7),
];
const SOUTH = [atSouth('1', 'SAME', 10), atSouth('2', 'LATER', 20), atSouth('3', 'TYPO', 4500)];

/** Each day has the rows of South and of North, and a decision that each of the two books takes before. */
const DAYS: [BookRow[], BookRow[], ((book: Book, other: string) => void)?][] = [
  [SOUTH, NORTH],
  [
    SOUTH.with(1, atSouth('2', 'LATER', 900)),
    NORTH,
    (book) => {
      const differing = book.breaks(NAMES).find(({ kind }) => kind === 'with-differences')!;
      book.approve([approvalOf(book, 'a', 'match', differing)], 0);
    },
  ],
  [
    SOUTH,
    NORTH,
    (book, counterparty) => book.approve([{ type: 'unmatch', id: 'b', counterparty, period: 1, leaf: 1 }], 0),
  ],
  [SOUTH, NORTH, (book, counterparty) => book.approve([{ type: 'restart', id: 'c', counterparty }], 0)],
];

it('leaves the books as nodes do, through a manual match, an amendment, an undo and a restart', async () => {
  const local = NAMES.map((name) => new Book(rules, name));
  const nodes = NAMES.map((name) => new Book(rules, name));
  const stateOf = (book: Book) => ({
    breaks: book.breaks(NAMES),
    balances: book.balances(),
    matches: book.pairs.flatMap(({ matches }) => [...matches.values()]),
  });
  const standing: number[] = [];
  for (const [index, [south, north, decide]] of DAYS.entries()) {
    const day = Number(TODAY) + index;
    for (const books of [local, nodes]) {
      decide?.(books[0]!, 'north');
      decide?.(books[1]!, 'south');
      for (const [i, rows] of [south, north, [atSouth('1', 'W', -7)]].entries())
        books[i]!.import({ kind: 'full', rows, digest: `${index}`, day });
    }
    runLocalPeriod(local, day);
    for (const { book, coSigned } of (await matchBooks(nodes, day, { schema, seed: 1 })).parties)
      markReported(book, coSigned);
    expect(local.map(stateOf)).toEqual(nodes.map(stateOf));
    standing.push(stateOf(local[0]!).matches.length);
  }
  expect(standing).toEqual([2, 2, 2, 2]);
});
