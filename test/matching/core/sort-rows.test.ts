import fc from 'fast-check';
import { expect, it } from 'vitest';
import { compareRows } from '../../../src/matching/core/rows.js';
import { sortRows } from '../../../src/matching/core/sort-rows.js';

/** Texts with common prefixes of every length, and with characters on both sides of the end of ASCII. */
const text = fc
  .tuple(
    fc.constantFrom(0, 5, 6, 13, 26, 40),
    fc.string({ unit: fc.constantFrom('\0', 'a', '\x7f', '\x80', 'é', '😀', '\uffff'), maxLength: 3 }),
  )
  .map(([length, end]) => 'a'.repeat(length) + end);
/** Numbers around the limits of 32-bit halves, doubles and 64-bit integers. */
const number = fc
  .tuple(fc.constantFrom(0n, 31n, 32n, 53n, 63n, 64n, 200n), fc.bigInt(-2n, 2n), fc.constantFrom(1n, -1n))
  .map(([power, near, sign]) => sign * (2n ** power + near));
const row = fc.tuple(fc.option(text), fc.option(number), fc.option(fc.boolean()));

it('sorts like a stable comparison sort, and marks the rows that tie', () => {
  fc.assert(
    fc.property(
      // Many rows with few values are sorted by counting.
      fc
        .tuple(fc.array(row, { maxLength: 60, size: 'max' }), fc.constantFrom(1, 1, 9))
        .map(([rows, times]) => Array.from({ length: times }, () => rows).flat()),
      fc.shuffledSubarray([0, 1, 2]),
      (distinct, fields) => {
        const rows = [...distinct, ...distinct.slice(0, 10)];
        const keys = rows.map((values) => fields.map((field) => values[field]!));
        const compare = (a: number, b: number) => compareRows(keys[a]!, keys[b]!);
        const expected = [...rows.keys()].sort(compare);
        const { order, isTied } = sortRows(rows, fields);
        expect([...order]).toEqual(expected);
        expect([...isTied]).toEqual(
          expected.map((index, at) => Number(at > 0 && compare(expected[at - 1]!, index) === 0)),
        );
      },
    ),
    { numRuns: 200, seed: 1 },
  );
});
