import { describe, expect, it } from 'vitest';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { ORDER } from '../../../../src/crypto/groups/babyjubjub.js';
import { defineSchema } from '../../../../src/data/definition/schema-json.js';
import { type OpenedStatistics, scalarsToStatistics } from '../../../../src/data/records/statistics.js';
import type { Schema } from '../../../../src/data/schema/schema.js';
import { ConcordatError } from '../../../../src/errors/error.js';
import { explainFields } from '../../../../src/protocol/model/outcome/explanations.js';
import { reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import { sortedRows } from '../../../../src/protocol/model/outcome/result.js';
import { countSurvivors } from '../../../garbage.js';
import { ABSTAIN, account, names, type Row, root, rowFor, rowsWith, VOTE } from './outcome-fixture.js';
import { requestOf } from './reconcile-fixture.js';

it('an outcome whose explanations are unread does not keep the dataset in memory', async () => {
  const { outcome, records } = (() => {
    const request = requestOf(VOTE, 1, [rowsWith(), rowsWith(), rowsWith(), rowsWith(account(3, 'other'))]);
    return { outcome: reconcileByRules(request), records: new WeakRef(request.common.records) };
  })();
  expect(await countSurvivors([records])).toBe(0);
  expect(outcome.explanations[0]!.fields).toHaveLength(VOTE.fields.length);
});

describe('unanimous records', () => {
  const outcome = reconcileByRules(requestOf(VOTE, 1, [rowsWith(), rowsWith(), rowsWith(), rowsWith()]));

  it('stand as they are, in key-digest order, without a break or an explanation', () => {
    expect(names(VOTE, outcome)).toEqual(['1', '2', '3', '4', '5']);
    expect(sortedRows(outcome).map(({ keyDigest }) => toHex(keyDigest))).toEqual(
      sortedRows(outcome)
        .map(({ keyDigest }) => toHex(keyDigest))
        .sort(),
    );
    expect(outcome.totals).toEqual({ unanimous: 5, settled: 0, disputed: 0, unvouched: 0, unresolved: 0 });
    expect([outcome.breaks, outcome.explanations]).toEqual([[], []]);
  });

  it('change the root with any value of any field', () => {
    const roots = [account(3, 'other'), account(3, 'owner 3', 301), account(3, 'owner 3', null)].map(
      (row) => {
        const changed = rowsWith(row);
        return root(reconcileByRules(requestOf(VOTE, 1, [changed, changed, changed, changed])));
      },
    );
    expect(new Set([...roots, root(outcome)]).size).toBe(4);
  });

  it('change the root with a record more or less', () => {
    const less = rowsWith(3);
    const more = rowsWith(account(6));
    const roots = [less, more].map((rows) =>
      root(reconcileByRules(requestOf(VOTE, 1, [rows, rows, rows, rows]))),
    );
    expect(new Set([...roots, root(outcome)]).size).toBe(3);
  });

  it('give an empty result with its own root if all datasets are empty', () => {
    const empty = reconcileByRules(requestOf(VOTE, 1, [[], [], [], []]));
    expect(sortedRows(empty)).toEqual([]);
    expect(root(empty)).not.toBe(root(outcome));
  });
});

describe('a settled key', () => {
  const tables = [rowsWith(), rowsWith(), rowsWith(account(2, 'mistaken')), rowsWith()];
  const outcome = reconcileByRules(requestOf(VOTE, 1, tables));

  it('takes its winner', () => {
    expect(rowFor(outcome, 2)!.values).toEqual(account(2));
    expect(outcome.totals).toEqual({ unanimous: 4, settled: 1, disputed: 0, unvouched: 0, unresolved: 0 });
  });

  it('is a break that names who differs, and says by how many it was settled', () => {
    expect(outcome.breaks).toHaveLength(1);
    const [only] = outcome.breaks;
    expect(only).toMatchObject({
      field: null,
      state: 'divergent',
      reason: '3 of 4 hold one version; bank-2 differs',
      holders: ['bank-0', 'bank-1', 'bank-2', 'bank-3'],
      dissenters: ['bank-2'],
      support: 3,
    });
  });

  it('explains every field, with the votes it had beyond those it needed', () => {
    expect(outcome.explanations).toMatchObject([{ class: 'settled', isComposed: false }]);
    const fields = explainFields(VOTE, outcome.explanations[0]!);
    expect(fields.map(({ field }) => field)).toEqual(['id', 'owner', 'balance', 'branch']);
    for (const each of fields) expect(each).toMatchObject({ rule: 'settled', margin: 0 });
    // All agree on the key. What the record that lost says of the rest is not shown here: nobody is called a dissenter.
    expect(fields.map(({ dissenters, hidden }) => [dissenters, hidden])).toEqual([
      [[], []],
      [[], ['bank-2']],
      [[], ['bank-2']],
      [[], ['bank-2']],
    ]);
  });

  it('has another root than the same record held by all: the totals are under it, too', () => {
    const unanimous = reconcileByRules(requestOf(VOTE, 1, [rowsWith(), rowsWith(), rowsWith(), rowsWith()]));
    expect(sortedRows(outcome)).toEqual(sortedRows(unanimous));
    expect(root(outcome)).not.toBe(root(unanimous));
  });

  it('that is agreed to be absent has no row, and its only holder is the dissenter', () => {
    const extra = reconcileByRules(
      requestOf(VOTE, 1, [rowsWith(), rowsWith(account(9)), rowsWith(), rowsWith()], { self: 1 }),
    );
    expect(rowFor(extra, 9)).toBeUndefined();
    expect(extra.totals.settled).toBe(1);
    expect(extra.explanations).toEqual([]);
    expect(extra.breaks).toMatchObject([
      {
        state: 'divergent',
        reason: '3 of 4 do not hold it; bank-1 holds it',
        holders: ['bank-1'],
        dissenters: ['bank-1'],
      },
    ]);
  });

  it('counts a bank that lacks it as differing only where absence is a claim', () => {
    const tables = [rowsWith(), rowsWith(), rowsWith(), rowsWith(3)];
    const breaks = (schema: Schema) => reconcileByRules(requestOf(schema, 1, tables)).breaks;
    expect(breaks(VOTE)).toMatchObject([{ dissenters: ['bank-3'] }]);
    expect(breaks(ABSTAIN)).toEqual([]);
  });
});

describe('an unvouched key', () => {
  const request = requestOf(ABSTAIN, 1, [rowsWith(), rowsWith(account(9)), rowsWith(), rowsWith()]);
  const outcome = reconcileByRules(request);

  it('is in no row; the break says how many hold it and how many would have to', () => {
    expect(rowFor(outcome, 9)).toBeUndefined();
    expect(outcome.totals.unvouched).toBe(1);
    expect(outcome.breaks).toMatchObject([
      {
        state: 'unvouched',
        entry: null,
        reason: 'held by 1 of 4 banks; 2 must hold it to be sure that an honest one does',
        holders: ['bank-1'],
      },
    ]);
  });

  it('affects the root only through its id', () => {
    const other = reconcileByRules(
      requestOf(ABSTAIN, 1, [rowsWith(), rowsWith(account(9, 'x')), rowsWith(), rowsWith()]),
    );
    expect(root(other)).toBe(root(outcome));
    expect(
      root(
        reconcileByRules(requestOf(ABSTAIN, 1, [rowsWith(), rowsWith(account(8)), rowsWith(), rowsWith()])),
      ),
    ).not.toBe(root(outcome));
  });
});

describe('a disputed key', () => {
  const split = [
    rowsWith(),
    rowsWith(account(2, 'owner 2', 208)),
    rowsWith(account(2, 'owner 2', 210)),
    rowsWith(account(2, 'xyz')),
  ];

  it('is unresolved while its versions are not open: nothing of it is in a row', () => {
    const outcome = reconcileByRules(requestOf(VOTE, 1, split));
    expect(rowFor(outcome, 2)).toBeUndefined();
    expect(outcome.totals).toEqual({ unanimous: 4, settled: 0, disputed: 1, unvouched: 0, unresolved: 1 });
    expect(outcome.breaks).toMatchObject([
      {
        field: null,
        state: 'unresolved',
        reason: 'best version has 1 of 4 votes, but needs 3; its versions were not opened',
      },
    ]);
  });

  it('is decided as far as the versions that are open support it, and says how many are not', () => {
    const partly = reconcileByRules(requestOf(VOTE, 1, split, { opened: (_, version) => version !== 3 }));
    expect(rowFor(partly, 2)!.values).toEqual([2n, undefined, 200n, null]);
    expect(partly.totals).toMatchObject({ disputed: 1, unresolved: 1 });
    expect(partly.breaks.filter(({ state }) => state === 'unresolved')).toMatchObject([
      {
        field: 'owner',
        state: 'unresolved',
        reason: 'best value has 2 of 4 votes, but needs 3; 1 of 4 versions were not opened',
      },
    ]);
    expect(partly.explanations[0]!.fields.map(({ field }) => field)).toEqual(['id', 'balance', 'branch']);
  });

  it('has another root with every set of open versions that gives another row', () => {
    const roots = [[], [3], [3, 4], [1, 2, 3, 4]].map((shut) =>
      root(reconcileByRules(requestOf(VOTE, 1, split, { opened: (_, v) => !shut.includes(v) }))),
    );
    expect(new Set(roots).size).toBe(4);
  });

  it('is decided field by field by the rules of the schema once all versions are open', () => {
    const outcome = reconcileByRules(requestOf(VOTE, 1, split, { opened: () => true }));
    const [, owner, balance, branch] = rowFor(outcome, 2)!.values;
    // The balance of the bank with another owner does not count.
    expect([owner, balance, branch]).toEqual(['owner 2', 208n, null]);
    expect(outcome.explanations).toMatchObject([{ class: 'disputed' }]);
    const { fields } = outcome.explanations[0]!;
    expect(fields.map(({ field, rule }) => `${field} by ${rule}`)).toEqual([
      'id by majority',
      'owner by majority',
      'balance by median',
      'branch by majority',
    ]);
    expect(fields[1]).toMatchObject({
      supporters: ['bank-0', 'bank-1', 'bank-2'],
      dissenters: ['bank-3'],
    });
  });

  it('that is wholly decided is not unresolved, and a break in every field in which somebody differs', () => {
    const plain = defineSchema({
      name: 'plain',
      version: 1,
      absence: 'vote',
      key: ['id'],
      fields: { id: { type: 'integer' }, a: { type: 'string' }, b: { type: 'string' } },
    });
    const tables: Row[][] = [[[1n, 'x', 'y']], [[1n, 'x', 'z']], [[1n, 'w', 'y']], [[1n, 'x', 'y']]];
    const outcome = reconcileByRules(requestOf(plain, 1, tables, { opened: () => true }));
    expect(sortedRows(outcome).map(({ values }) => values)).toEqual([[1n, 'x', 'y']]);
    expect(outcome.totals).toMatchObject({ disputed: 1, unresolved: 0 });
    expect(outcome.breaks).toMatchObject([
      { field: 'a', state: 'divergent', agreed: 'x', dissenters: ['bank-2'] },
      { field: 'b', state: 'divergent', agreed: 'y', dissenters: ['bank-1'] },
    ]);
  });

  it('counts no votes on its fields from banks that lack the record', () => {
    const tables = [
      rowsWith(),
      rowsWith(account(2, 'b')),
      rowsWith(account(2, 'c')),
      rowsWith(2),
      rowsWith(2),
    ];
    const outcome = reconcileByRules(requestOf(VOTE, 1, tables, { opened: () => true }));
    expect(outcome.breaks.map(({ field }) => field)).toContain('owner');
    expect(outcome.breaks.find(({ field }) => field === 'owner')!.reason).toMatch(/of 3 votes/);
  });
});

describe('a closed key', () => {
  const settled = [rowsWith(), rowsWith(), rowsWith(account(2, 'mistaken')), rowsWith()];
  const split = [rowsWith(), rowsWith(account(2, 'a')), rowsWith(account(2, 'b')), rowsWith(account(2, 'c'))];
  const closed = () => true;

  it('is undecided even when it is settled and its winner is at hand', () => {
    const outcome = reconcileByRules(requestOf(VOTE, 1, settled, { closed }));
    expect(rowFor(outcome, 2)).toBeUndefined();
    expect(outcome.totals).toEqual({ unanimous: 4, settled: 0, disputed: 1, unvouched: 0, unresolved: 1 });
    expect(outcome.explanations).toEqual([]);
    expect(outcome.breaks).toMatchObject([
      {
        field: null,
        state: 'unresolved',
        reason:
          'best version has 3 of 4 votes; it stays closed in this epoch: its holders reached the disclosure rate limit',
        cause: 'rate-limit',
        holders: ['bank-0', 'bank-1', 'bank-2', 'bank-3'],
        dissenters: [],
        support: 3,
      },
    ]);
  });

  it('is undecided even when it is disputed and its versions are open', () => {
    const opened = () => true;
    const outcome = reconcileByRules(requestOf(VOTE, 1, split, { opened, closed }));
    expect(rowFor(outcome, 2)).toBeUndefined();
    expect(outcome.totals).toMatchObject({ disputed: 1, unresolved: 1 });
    expect(outcome.breaks[0]!.reason).toMatch(/^best version has 1 of 4 votes; it stays closed/);
    expect(root(outcome)).toBe(root(reconcileByRules(requestOf(VOTE, 1, split))));
  });

  it('leaves the others as they are', () => {
    const both = settled.map((rows, i) =>
      rows.map((row) => (row[0] === 4n && i === 0 ? account(4, 'x') : row)),
    );
    const one = requestOf(VOTE, 1, both);
    const [first, second] = one.table.rows;
    for (const row of [first!, second!]) {
      const outcome = reconcileByRules({ ...one, closed: new Map([[row, 'rate-limit']]) });
      expect(outcome.totals).toEqual({ unanimous: 3, settled: 1, disputed: 1, unvouched: 0, unresolved: 1 });
      expect(sortedRows(outcome)).toHaveLength(4);
      expect(root(outcome)).not.toBe(root(reconcileByRules(one)));
    }
  });
});

describe('opened statistics', () => {
  const tables = [rowsWith(), rowsWith(), rowsWith(), rowsWith()];
  const banks = ['bank-0', 'bank-2'];
  const totals = [10n, -30n, 900n];
  const withStatistics = (statistics: OpenedStatistics) =>
    reconcileByRules(requestOf(VOTE, 1, tables, { statistics }));

  it('are in the result as they were given, or null', () => {
    expect(withStatistics({ banks, totals }).statistics).toEqual({ banks, totals });
    expect(reconcileByRules(requestOf(VOTE, 1, tables)).statistics).toBeNull();
  });

  it('are under the root: banks, and totals with their signs', () => {
    const variants: OpenedStatistics[] = [
      { banks, totals },
      { banks: [...banks].reverse(), totals },
      { banks: ['bank-0'], totals },
      { banks: ['bank-0bank-2'], totals },
      { banks, totals: [10n, 30n, 900n] },
      { banks, totals: [10n, -30n] },
      { banks, totals: [10n, -30n, 900n, 0n] },
      { banks: [], totals: [] },
    ];
    const roots = variants.map((statistics) => root(withStatistics(statistics)));
    roots.push(root(reconcileByRules(requestOf(VOTE, 1, tables))));
    expect(new Set(roots).size).toBe(variants.length + 1);
  });

  it('do not stop the epoch, however large a Byzantine bank makes them', () => {
    const largest = scalarsToStatistics([(ORDER - 1n) / 2n, (ORDER + 1n) / 2n]);
    const all = Array.from({ length: 1024 }, () => largest);
    const sums = [0, 1].map((i) => all.reduce((sum, own) => sum + own[i]!, 0n));
    const named = all.map((_, i) => `bank-${i}`);
    expect(withStatistics({ banks: named, totals: sums }).root).toHaveLength(32);
  });

  it('beyond any field element are refused', () => {
    for (const totals of [[1n << 512n], [-(1n << 512n)]])
      expect(() => withStatistics({ banks, totals })).toThrow(ConcordatError);
  });
});
