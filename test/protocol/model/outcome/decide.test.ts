import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { Dataset } from '../../../../src/data/records/dataset.js';
import { decideFields } from '../../../../src/protocol/model/outcome/decide.js';
import { reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import { requestFor, row, schema, split } from './decide-fixture.js';

describe('a disputed key with unopened versions', () => {
  const decideWith = (...shut: number[]) => {
    const request = requestFor(split, { opened: (_, version) => !shut.includes(version) });
    const [only] = request.table.rows;
    return decideFields(request, only!, request.versions.get(only!)!);
  };

  it('is undecided only if it is opened for at most f holders', () => {
    for (const shut of [
      [1, 2],
      [1, 3],
      [2, 3],
      [1, 2, 3],
    ])
      expect(decideWith(...shut)).toBeNull();
    for (const shut of [[], [1], [2], [3]]) expect(decideWith(...shut)).not.toBeNull();
  });

  it('has its key from all holders, withheld or not', () => {
    expect(decideWith(1)!.fields[0]).toEqual({
      field: 'id',
      rule: 'majority',
      supporters: ['bank-0', 'bank-1', 'bank-2'],
      dissenters: [],
      margin: 1,
    });
  });

  it('names no withheld holder as supporter or dissenter of a field', () => {
    const owner = decideWith(3)!.fields.find(({ field }) => field === 'owner')!;
    expect([owner.supporters, owner.dissenters]).toEqual([['bank-0', 'bank-1'], []]);
  });

  it('gives the number of unopened versions in every reason, unless all are opened', () => {
    expect(decideWith(3)!.unresolved).toEqual([
      { field: 'amount', reason: 'median needs 3 numbers, 2 are claimed; 1 of 3 versions were not opened' },
      {
        field: 'rating',
        reason: 'best value has 1 of 3 votes, but needs 2; 1 of 3 versions were not opened',
      },
      {
        field: 'note',
        reason: 'bank-2 holds it, but its version is withheld; 1 of 3 versions were not opened',
      },
    ]);
    for (const { reason } of decideWith()!.unresolved) expect(reason).not.toContain('opened');
  });

  it('is counted in the outcome for each bank that failed to open its version', () => {
    const unopened = (...counts: number[]) =>
      reconcileByRules({ ...requestFor(split), unopened: counts }).unopened;
    expect(unopened(0, 0, 2, 0)).toEqual([{ bank: 'bank-2', keys: 2 }]);
    expect(unopened(1, 0, 3, 0)).toHaveLength(2);
    expect(unopened()).toEqual([]);
    expect(reconcileByRules(requestFor(split)).unopened).toEqual([]);
  });

  it('does not count banks without the record as withheld', () => {
    expect(decideWith(1)!.unresolved.find(({ field }) => field === 'owner')!.reason).toMatch(/1 of 3 votes/);
  });

  it('is decided only for an honest value, whichever versions f Byzantine banks withhold', () => {
    const value = fc.constantFrom('a', 'b', 'c');
    const owners = fc.record({
      honest: fc.array(value, { minLength: 1, maxLength: 7 }),
      byzantine: fc.array(fc.constantFrom('a', 'b', 'x', 'y'), { minLength: 1, maxLength: 3 }),
      withheld: fc.array(fc.boolean(), { minLength: 12, maxLength: 12 }),
    });
    fc.assert(
      fc.property(owners, ({ honest, byzantine, withheld }) => {
        const held = [...honest, ...byzantine].map((owner) => row(owner, 1n));
        const request = requestFor(held, {
          faults: byzantine.length,
          opened: (one, version) => one.column.indexOf(version) < honest.length || !withheld[version],
        });
        const [only] = request.table.rows;
        if (only?.classification.class !== 'disputed') return;
        const decision = decideFields(request, only, request.versions.get(only)!);
        const owner = decision?.values[1];
        if (owner !== undefined) expect(honest).toContain(owner);
        const agreed = honest.find((one) => {
          const support = honest.filter((other) => other === one).length;
          return 2 * support > held.length && support > byzantine.length;
        });
        if (agreed !== undefined) expect(owner).toBe(agreed);
      }),
      { numRuns: 300 },
    );
  });

  it('is decided from versions of one key only, that of most holders: ids can be made to collide', () => {
    const request = requestFor(split);
    const [only] = request.table.rows;
    const [mine, second, third] = request.versions.get(only!)!;
    const alien = Dataset.fromRecords(schema, [[2n, 'Eve', 5n, null, null]]).entries[0]!;
    const first = decideFields(request, only!, [alien, second!, third!])!;
    const last = decideFields(request, only!, [mine!, second!, alien])!;
    for (const { keyDigest, values, unresolved } of [first, last]) {
      expect(toHex(keyDigest)).toBe(toHex(mine!.keyDigest));
      expect(values[0]).toBe(1n);
      for (const { reason } of unresolved) expect(reason).toMatch(/1 of 3 versions were not opened$/);
    }
    expect(last.values[1]).toBe('Ada');
    expect(first.values[1]).toBeUndefined();
  });
});
