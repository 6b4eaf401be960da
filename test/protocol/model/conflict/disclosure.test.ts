import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { AbsencePolicy } from '../../../../src/data/schema/schema.js';
import {
  buildConflictTable,
  type ConflictTable,
  type Holdings,
} from '../../../../src/protocol/model/conflict/conflict.js';
import { dealtBy, planDisclosures } from '../../../../src/protocol/model/conflict/disclosure.js';

/** A table of rows given as columns; row i has the key id i, and equal numbers from 1 are equal versions. */
function tableOf(
  faults: number,
  columns: readonly (readonly number[])[],
  absence: AbsencePolicy = 'vote',
): ConflictTable {
  const digest = (version: number) => (version === 0 ? null : new Uint8Array(16).fill(version));
  const idOf = (row: number) => Uint8Array.of(0, 0, 0, 0, 0, 0, row >> 8, row & 255);
  return buildConflictTable(
    columns[0]!.length,
    columns.map((column, row): [Uint8Array, Holdings] => [idOf(row), column.map(digest)]),
    { faults, absence },
  );
}

const PLENTY = 1000;
const dealersOf = (faults: number, column: readonly number[], rateLimit = PLENTY) => {
  const table = tableOf(faults, [column]);
  return planDisclosures(table, { faults, rateLimit }).dealers.get(table.rows[0]!);
};

describe('a disputed row', () => {
  it('is dealt by the first f + 1 supporters of each version, or by all if there are fewer', () => {
    expect(dealersOf(1, [1, 2, 1, 2, 3, 1, 0])).toEqual([[0, 2], [1, 3], [4]]);
    expect(dealersOf(0, [1, 1, 2, 2])).toEqual([[0], [2]]);
    expect(dealersOf(2, [1, 2, 1, 2, 1, 1, 2])).toEqual([
      [0, 2, 4],
      [1, 3, 6],
    ]);
  });

  it('numbers its dealers as the table numbers versions, most supported first', () => {
    expect(dealersOf(1, [7, 5, 5, 9])).toEqual([[1, 2], [0], [3]]);
  });

  it('is never dealt by those who lack it', () => {
    const table = tableOf(1, [[1, 0, 2, 0, 1, 2, 0]]);
    const plan = planDisclosures(table, { faults: 1, rateLimit: PLENTY });
    for (const absent of [1, 3, 6]) expect(dealtBy(table, plan, absent)).toEqual([]);
  });
});

describe('the records that an input deals', () => {
  it('are its versions of opened rows, in the order of the rows', () => {
    const table = tableOf(1, [
      [1, 2, 3, 1],
      [1, 1, 1, 2],
      [2, 1, 1, 2],
      [2, 2, 3, 3],
    ]);
    const plan = planDisclosures(table, { faults: 1, rateLimit: PLENTY });
    expect(dealtBy(table, plan, 3)).toEqual([
      { row: table.rows[0], version: 1 },
      { row: table.rows[2], version: 1 },
      { row: table.rows[3], version: 2 },
    ]);
  });

  it('are empty for a bank that is not an input', () => {
    const table = tableOf(1, [[1, 2, 3, 1]]);
    const plan = planDisclosures(table, { faults: 1, rateLimit: PLENTY });
    expect(dealtBy(table, plan, 4)).toEqual([]);
    expect(dealtBy(table, plan, -1)).toEqual([]);
  });
});

describe('the rate limit', () => {
  const disputed = [1, 2, 3, 1];
  const beyond = (
    columns: readonly (readonly number[])[],
    rateLimit: number,
    absence: AbsencePolicy = 'vote',
  ) => {
    const table = tableOf(1, columns, absence);
    const plan = planDisclosures(table, { faults: 1, rateLimit });
    expect([...plan.dealers.keys()].some((row) => plan.closed.has(row))).toBe(false);
    return table.rows.map((row) => plan.closed.has(row));
  };

  it('closes every row that discloses anything when it is zero', () => {
    expect(beyond([disputed, [1, 1, 2, 2], [1, 1, 1, 2]], 0)).toEqual([true, true, false]);
  });

  it('is spent in the order of the rows', () => {
    expect(beyond([disputed, disputed, disputed], 2)).toEqual([false, false, true]);
  });

  it('of one dealer closes the row for all, and charges nobody for it', () => {
    const columns = [
      [1, 2, 0, 0, 0, 0, 0],
      [1, 0, 2, 0, 0, 0, 0],
      [0, 0, 1, 2, 0, 0, 0],
    ];
    expect(beyond(columns, 1, 'abstain')).toEqual([false, true, false]);
  });

  it('is not charged to a supporter who deals nothing', () => {
    const many = [1, 1, 1, 2, 2, 2, 0];
    const last = [1, 2, 3, 4, 5, 6, 7].map((v, i) => (i === 2 || i === 5 ? v : 0));
    expect(beyond([many, last], 1, 'abstain')).toEqual([false, false]);
  });

  it('is charged to all supporters of a settled winner with fewer than 2f + 1, whom anybody may ask', () => {
    const settled = [1, 1, 0, 0, 0, 0, 0];
    expect(beyond([settled, settled], 1, 'abstain')).toEqual([false, true]);
    expect(beyond([settled, [0, 1, 2, 0, 0, 0, 0]], 1, 'abstain')).toEqual([false, true]);
    expect(beyond([settled], 0, 'abstain')).toEqual([true]);
  });

  it('is charged for the winner of a settled row only, not for versions that lost', () => {
    const settled = [1, 1, 1, 1, 2, 0, 0];
    const others = [0, 0, 0, 0, 1, 2, 2];
    const table = tableOf(2, [settled, others, settled], 'abstain');
    const { closed } = planDisclosures(table, { faults: 2, rateLimit: 1 });
    expect(table.rows.map(({ classification }) => classification.class)).toEqual([
      'settled',
      'disputed',
      'settled',
    ]);
    expect(table.rows.map((row) => closed.has(row))).toEqual([false, false, true]);
  });

  it('is not charged for a winner with 2f + 1 supporters, for absence, nor for an unvouched record', () => {
    expect(beyond([[1, 1, 1, 2]], 0)).toEqual([false]);
    expect(beyond([[1, 0, 0, 0]], 0)).toEqual([false]);
    expect(beyond([[0, 0, 1, 0, 0]], 0, 'abstain')).toEqual([false]);
  });

  it('is charged for a settled winner with 2f supporters, and not for one with 2f + 1', () => {
    const of = (support: number) => Array.from({ length: 9 }, (_, i) => (i < support ? 1 : 0));
    const table = tableOf(2, [of(4), of(5)], 'abstain');
    expect(table.rows.map(({ classification }) => classification.class)).toEqual(['settled', 'settled']);
    const { closed } = planDisclosures(table, { faults: 2, rateLimit: 0 });
    expect(table.rows.map((row) => closed.has(row))).toEqual([true, false]);
  });
});

/** Tables of 4 to 13 inputs, with a rate limit. */
const anyTable = fc
  .record({ faults: fc.integer({ min: 1, max: 4 }), extra: fc.nat(2), rateLimit: fc.nat(6) })
  .chain(({ faults, extra, rateLimit }) =>
    fc.record({
      faults: fc.constant(faults),
      rateLimit: fc.constant(rateLimit),
      absence: fc.constantFrom('vote' as const, 'abstain' as const),
      byzantine: fc.uniqueArray(fc.nat(3 * faults + extra), { minLength: faults, maxLength: faults }),
      columns: fc.array(
        fc.array(fc.nat(4), { minLength: 3 * faults + 1 + extra, maxLength: 3 * faults + 1 + extra }),
        { minLength: 1, maxLength: 12 },
      ),
    }),
  );

describe('a plan', () => {
  it('is the same for whoever makes it from the same table', () => {
    fc.assert(
      fc.property(anyTable, ({ faults, rateLimit, absence, columns }) => {
        const [one, other] = [1, 2].map(() => {
          const table = tableOf(faults, columns, absence);
          const { dealers, closed } = planDisclosures(table, { faults, rateLimit });
          return table.rows.map((row) => [dealers.get(row), closed.has(row)]);
        });
        expect(one).toEqual(other);
      }),
    );
  });

  it('never makes a bank disclose more than its rate limit, dealt and fetched', () => {
    fc.assert(
      fc.property(anyTable, ({ faults, rateLimit, absence, columns }) => {
        const table = tableOf(faults, columns, absence);
        const plan = planDisclosures(table, { faults, rateLimit });
        for (let input = 0; input < table.inputs; input++) {
          const fetched = table.rows.filter(
            (row) =>
              row.classification.class === 'settled' &&
              row.classification.winner! > 0 &&
              row.classification.support <= 2 * faults &&
              row.column[input] === row.classification.winner &&
              !plan.closed.has(row),
          );
          const dealt = dealtBy(table, plan, input);
          expect(dealt.length + fetched.length).toBeLessThanOrEqual(rateLimit);
        }
      }),
      { numRuns: 200 },
    );
  });

  it('opens only disputed rows of existing keys, and omits the versions of at most f holders', () => {
    fc.assert(
      fc.property(anyTable, ({ faults, rateLimit, absence, columns }) => {
        const table = tableOf(faults, columns, absence);
        const plan = planDisclosures(table, { faults, rateLimit });
        for (const row of table.rows) {
          const disputed = row.classification.class === 'disputed' && row.classification.exists === true;
          expect(plan.dealers.has(row)).toBe(disputed && !plan.closed.has(row));
          const dealers = plan.dealers.get(row);
          const left = row.column.filter((version) => version > 0 && dealers?.[version - 1]?.length === 0);
          expect(left.length).toBeLessThanOrEqual(faults);
        }
      }),
      { numRuns: 200 },
    );
  });

  it('gives every version that an honest bank holds an honest dealer, whichever banks are Byzantine', () => {
    fc.assert(
      fc.property(anyTable, ({ faults, absence, columns, byzantine }) => {
        const table = tableOf(faults, columns, absence);
        const plan = planDisclosures(table, { faults, rateLimit: PLENTY });
        for (const [row, versions] of plan.dealers)
          versions.forEach((dealers, v) => {
            const supporters = row.column.flatMap((version, input) => (version === v + 1 ? [input] : []));
            expect(dealers).toEqual(supporters.slice(0, faults + 1));
            const honest = (input: number) => !byzantine.includes(input);
            if (supporters.some(honest)) expect(dealers.some(honest)).toBe(true);
          });
      }),
      { numRuns: 200 },
    );
  });

  it('agrees with what each input deals', () => {
    fc.assert(
      fc.property(anyTable, ({ faults, rateLimit, absence, columns }) => {
        const table = tableOf(faults, columns, absence);
        const plan = planDisclosures(table, { faults, rateLimit });
        const dealt = new Map(table.rows.map((row) => [row, row.digests.map((): number[] => [])]));
        for (let input = 0; input < table.inputs; input++)
          for (const { row, version } of dealtBy(table, plan, input))
            dealt.get(row)![version - 1]!.push(input);
        for (const row of table.rows)
          expect(dealt.get(row)).toEqual(plan.dealers.get(row) ?? row.digests.map(() => []));
      }),
      { numRuns: 100 },
    );
  });
});

describe('a bank that has used up its rate limit', () => {
  /** Plans the disclosure of rows under a rate limit of one record, with a penalty for the given inputs. */
  const planOf = (
    columns: readonly (readonly number[])[],
    owed: readonly number[],
    absence: AbsencePolicy = 'vote',
  ) => {
    const table = tableOf(1, columns, absence);
    const { dealers, servers, closed } = planDisclosures(table, { faults: 1, rateLimit: 1, penalties: owed });
    return table.rows.map((row) => (closed.has(row) ? 'closed' : (dealers.get(row) ?? servers.get(row))));
  };

  it('cannot close a row that others dispute, or open one that they do not', () => {
    // The last bank is a Byzantine bank: of the first row it claims a version of its own, of the second a record that one bank holds.
    expect(planOf([[1, 1, 2, 3]], [0, 0, 0, 0])).toEqual([[[0, 1], [2], [3]]]);
    expect(planOf([[1, 1, 2, 3]], [0, 0, 0, 1])).toEqual([[[0, 1], [2], []]]);
    expect(planOf([[1, 0, 0, 2]], [0, 0, 0, 0], 'abstain')).toEqual([[[0], [3]]]);
    expect(planOf([[1, 0, 0, 2]], [0, 0, 0, 1], 'abstain')).toEqual(['closed']);
  });

  it('serves no record, and the row is served only if more than f others can serve it', () => {
    const two = [[1, 1, 0, 0, 0, 0, 0]];
    expect(planOf(two, [0, 0], 'abstain')).toEqual([[0, 1]]);
    expect(planOf(two, [1, 0], 'abstain')).toEqual(['closed']);
    const table = tableOf(2, [[1, 1, 1, 1, 0, 0, 0]], 'abstain');
    const plan = planDisclosures(table, { faults: 2, rateLimit: 1, penalties: [0, 1] });
    expect([...plan.servers.values()]).toEqual([[0, 2, 3]]);
  });

  it('is replaced as a dealer by the next holder of the same version', () => {
    expect(planOf([[1, 1, 1, 2, 2]], [1, 0, 0, 0, 0])).toEqual([
      [
        [1, 2],
        [3, 4],
      ],
    ]);
  });

  it('keeps its version closed, and the whole row closes if more than f banks do so', () => {
    expect(planOf([[1, 2, 3, 4, 5]], [1, 0, 0, 0, 0])).toEqual([[[], [1], [2], [3], [4]]]);
    expect(planOf([[1, 2, 3, 4, 5]], [1, 1, 0, 0, 0])).toEqual(['closed']);
  });
});

describe('the holder threshold', () => {
  const closedIn = (column: readonly number[], absence: AbsencePolicy, rateLimit = PLENTY) => {
    const table = tableOf(1, [column], absence);
    const { closed, dealers, servers } = planDisclosures(table, { faults: 1, minHolders: 3, rateLimit });
    if (closed.size > 0) expect(dealers.size + servers.size).toBe(0);
    return closed.get(table.rows[0]!);
  };

  it('closes a settled or disputed key with fewer holders, and gives that as the reason', () => {
    expect(closedIn([1, 1, 0, 0], 'abstain')).toBe('too-few-holders');
    expect(closedIn([1, 2, 0, 0], 'abstain')).toBe('too-few-holders');
    expect(closedIn([1, 2, 0], 'vote')).toBe('too-few-holders');
    expect(closedIn([1, 1, 0, 0], 'abstain', 0)).toBe('too-few-holders');
  });

  it('counts the holders of every version', () => {
    expect(closedIn([1, 2, 3, 0], 'abstain')).toBeUndefined();
    expect(closedIn([1, 1, 1, 0], 'vote')).toBeUndefined();
    expect(closedIn([1, 2, 3, 0], 'abstain', 0)).toBe('rate-limit');
  });

  it('leaves alone the keys of which nothing would be disclosed anyway', () => {
    expect(closedIn([1, 0, 0, 0], 'vote')).toBeUndefined();
    expect(closedIn([1, 0, 0, 0], 'abstain')).toBeUndefined();
  });

  it('charges nobody for the rows that it closes', () => {
    const table = tableOf(
      1,
      [
        [1, 2, 0, 0],
        [1, 2, 3, 0],
      ],
      'abstain',
    );
    const plan = planDisclosures(table, { faults: 1, minHolders: 3, rateLimit: 1 });
    expect([...plan.dealers.keys()]).toEqual([table.rows[1]]);
  });
});
