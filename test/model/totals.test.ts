// A model of totals through the leader, on the real checks. Two Byzantine banks each send any of the submissions below,
// and an honest leader drafts an honest bank with any subset of those that it accepts. Every such draft must pass the
// attesters, and no other sum may. Time and the relaying of inclusion requests are left to the campaign.
import { babyjubjub } from '@noble/curves/misc.js';
import { expect, it } from 'vitest';
import { commit, ORDER } from '../../src/crypto/sharing/pedersen.js';
import { areFiguresFeasible } from '../../src/protocol/steps/shared/column-totals/feasibility.js';
import {
  addOpenings,
  isValidOpening,
  isValidOpeningSum,
} from '../../src/protocol/steps/shared/column-totals/openings.js';
import { consortium } from '../protocol/fixtures/network.js';

interface Submission {
  readonly statistics: Uint8Array;
  readonly opening: readonly bigint[];
}

/** A leader's rule for choosing among the submissions that it has received. */
type Rule = (received: readonly Submission[]) => readonly Submission[];

const fixture = await consortium(4, 1);
const { Point } = babyjubjub;
const ORDER_TWO = Point.fromAffine({ x: 0n, y: Point.Fp.neg(1n) });

const honest: Submission = {
  statistics: commit([1n, ORDER - 3n, 9n], 5n),
  opening: [1n, ORDER - 3n, 9n, 5n],
};
const statistics = commit([2n, 7n, 0n], 4n);
const opening = [2n, 7n, 0n, 4n];
const SUBMISSIONS = {
  true: { statistics, opening },
  copied: honest,
  raised: { statistics, opening: opening.with(1, 8n) },
  lowered: { statistics, opening: opening.with(1, 6n) },
  reblinded: { statistics, opening: opening.with(3, 3n) },
  overlong: { statistics, opening: opening.toSpliced(3, 0, 0n) },
  short: { statistics, opening: opening.toSpliced(2, 1) },
  empty: { statistics, opening: [] },
  unreduced: { statistics, opening: opening.with(1, 7n + ORDER) },
  outsideSubgroup: { statistics: Point.fromBytes(statistics).add(ORDER_TWO).toBytes(), opening },
} satisfies Record<string, Submission>;

const sumOf = (inputs: readonly Submission[]) => addOpenings(inputs.map((each) => each.opening));
const isAttested = (inputs: readonly Submission[]) => isValidOpeningSum(fixture, inputs, sumOf(inputs));
const isValid = (each: Submission) => isValidOpening(fixture.manifest, each, each.opening);

/** Returns the pairs of submissions with which some draft of an honest leader is refused. */
function counterexamples(accept: Rule): string[] {
  const found: string[] = [];
  for (const [firstName, first] of Object.entries(SUBMISSIONS))
    for (const [secondName, second] of Object.entries(SUBMISSIONS)) {
      const accepted = accept([first, second]);
      const subsets = [accepted, ...accepted.map((each) => [each])];
      if (!subsets.every((subset) => isAttested([honest, ...subset])))
        found.push(`${firstName} and ${secondName}`);
    }
  return found;
}

it('accepts exactly the submissions that open their commitment', () => {
  expect(Object.values(SUBMISSIONS).filter(isValid)).toEqual([SUBMISSIONS.true, SUBMISSIONS.copied]);
});

it('finds no draft of an honest leader that is refused', () => {
  expect(counterexamples((received) => received.filter(isValid))).toEqual([]);
});

it('finds one if the leader checks only the sum', () => {
  const inSum: Rule = (received) =>
    received.every((each) => each.opening.length === 4) && isAttested(received) ? received : [];
  expect(counterexamples(inSum)).toEqual(['raised and lowered', 'lowered and raised']);
});

it('finds one if the leader ignores the width', () => {
  const anyWidth: Rule = (received) =>
    received.filter((each) => isValid(each) || each === SUBMISSIONS.overlong);
  expect(counterexamples(anyWidth)).toContain('true and overlong');
});

it('lets a leader state only the true sum, and only of points of the subgroup', () => {
  const inputs = [honest, SUBMISSIONS.true];
  const sum = sumOf(inputs);
  expect(sum).toEqual([3n, 4n, 9n, 9n]);
  const others = [[], sum.toSpliced(3, 0, 0n), ...sum.map((scalar, i) => sum.with(i, scalar + 1n))];
  for (const other of others) expect(isValidOpeningSum(fixture, inputs, other)).toBe(false);
  expect(isAttested([honest, SUBMISSIONS.outsideSubgroup, SUBMISSIONS.outsideSubgroup])).toBe(false);
});

it.each([false, true])(
  'judges all small figures as an enumeration of the data does (optional: %s)',
  (optional) => {
    const field = { optional, min: -1n, max: 1n };
    const values = [-1n, 0n, 1n, ...(optional ? [null] : [])];
    const range = Array.from({ length: 15 }, (_, i) => BigInt(i - 7));
    const all = range.flatMap((count) =>
      range.flatMap((sum) => range.map((squares) => [count, sum, squares])),
    );
    let possible = [[0n, 0n, 0n]];
    for (let rows = 0n; rows <= 3n; rows++) {
      const accepted = all.filter((figures) => areFiguresFeasible(field, rows, figures));
      // Within bounds this narrow, the necessary conditions are also sufficient.
      expect(new Set(accepted.map(String))).toEqual(new Set(possible.map(String)));
      possible = possible.flatMap(([count, sum, squares]) =>
        values.map((x) =>
          x === null ? [count!, sum!, squares!] : [count! + 1n, sum! + x, squares! + x * x],
        ),
      );
    }
  },
);

it('allows for values that are too large to be counted, and for only one square of a single value', () => {
  expect(areFiguresFeasible({ optional: false }, 2n, [1n, 3n, 9n])).toBe(true);
  expect(areFiguresFeasible({ optional: false }, 2n, [1n, 3n, 11n])).toBe(false);
  expect(areFiguresFeasible({ optional: false }, 2n, [2n, 4n, 6n])).toBe(false);
});
