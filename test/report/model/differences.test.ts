import { describe, expect, it } from 'vitest';
import { detailsJson, differencesOf, WHOLE_RECORD } from '../../../src/report/model/differences.js';
import type { NamedBreak } from '../../../src/report/model/outcome-details.js';

const aBreak = (id: string, changes: Partial<NamedBreak> = {}): NamedBreak => ({
  id,
  key: id,
  keyText: id,
  state: 'divergent',
  about: 'field',
  field: 'amount',
  reason: 'r',
  holders: ['a', 'b', 'c'],
  dissenters: ['c'],
  sides: [],
  support: 2,
  ...changes,
});
const none = { breaks: [], tolerated: [], rowCounts: { all: 0, complete: 0 } };
const far = (units: bigint) => ({ units, text: String(units) });

describe('the totals', () => {
  it('count each key once, though it breaks in several fields, and a key with an open field as open', () => {
    const breaks = [
      aBreak('1'),
      aBreak('1', { field: 'owner' }),
      aBreak('2', { state: 'unresolved', dissenters: [] }),
      aBreak('2', { field: 'owner' }),
      aBreak('3', { state: 'unvouched', field: null, about: 'existence', dissenters: [] }),
    ];
    expect(differencesOf({ ...none, breaks })).toMatchObject({
      keys: 3,
      unresolved: 1,
      unvouched: 1,
      decided: 1,
      byBank: [
        {
          bank: 'c',
          keys: 2,
          fields: [
            { name: 'owner', keys: 2 },
            { name: 'amount', keys: 1 },
          ],
        },
      ],
    });
  });

  it('list the banks with the most differences first, with the fields concerned', () => {
    const breaks = [
      aBreak('1', { dissenters: ['b'] }),
      aBreak('2', { dissenters: ['a', 'c'] }),
      aBreak('3'),
      aBreak('4', { field: null, about: 'existence', dissenters: ['b'], holders: ['b'] }),
      aBreak('5', { field: null, about: 'existence', dissenters: ['b'], holders: ['a', 'c'] }),
      aBreak('6', { field: null, about: 'record', dissenters: ['c'] }),
    ];
    const { byBank, byField } = differencesOf({ ...none, breaks });
    expect(byBank.map(({ bank, keys }) => [bank, keys])).toEqual([
      ['b', 3],
      ['c', 3],
      ['a', 1],
    ]);
    expect(byBank[0]!.fields.map(({ name }) => name)).toEqual(
      ['amount', WHOLE_RECORD.lacks, WHOLE_RECORD.extra].sort(),
    );
    expect(byBank[1]!.fields[1]).toEqual({ name: WHOLE_RECORD.record, keys: 1 });
    expect(byField.map(({ field, decided }) => [field, decided])).toEqual([
      [null, 3],
      ['amount', 3],
    ]);
  });

  it('count unvouched keys by holder, and leave out decided keys', () => {
    const unvouched = { state: 'unvouched', field: null, about: 'existence', dissenters: [] } as const;
    const breaks = [
      aBreak('1', { ...unvouched, holders: ['a', 'b'] }),
      aBreak('2', { ...unvouched, holders: ['b'] }),
      aBreak('3'),
    ];
    expect(differencesOf({ ...none, breaks }).unvouchedOf).toEqual([
      { name: 'b', keys: 2 },
      { name: 'a', keys: 1 },
    ]);
  });

  it('find the largest difference by its number, not by its text', () => {
    const breaks = [9n, 100n, 20n].map((units, i) => aBreak(String(i), { difference: far(units) }));
    expect(differencesOf({ ...none, breaks }).byField[0]!.largest).toEqual({ ...far(100n), key: '1' });
    expect(differencesOf({ ...none, breaks: [aBreak('1')] }).byField[0]!.largest).toBeNull();
  });

  it('name an unvouched key only by its id', () => {
    const breaks = [
      aBreak('ff00', { state: 'unvouched', key: null, keyText: 'secret', difference: far(1n) }),
    ];
    expect(differencesOf({ ...none, breaks }).byField[0]!.largest!.key).toBe('ff00');
  });

  it('count what is within tolerance apart from breaks, also in a field that has no break', () => {
    const tolerated = [
      { id: new Uint8Array(8), field: 'amount', banks: ['a', 'b'] },
      { id: new Uint8Array(8), field: 'amount', banks: ['a'] },
    ];
    const found = differencesOf({ ...none, tolerated });
    expect([found.keys, found.tolerated, found.byBank]).toEqual([0, 3, []]);
    expect(found.byField).toMatchObject([{ field: 'amount', tolerated: 3, open: 0, decided: 0 }]);
  });

  it('are JSON that every reader takes, whatever the size of the numbers', () => {
    const breaks = [aBreak('1', { difference: far(2n ** 511n) })];
    const details = { ...none, breaks, reportOf: null } as never;
    expect(JSON.parse(JSON.stringify(detailsJson(details)))).toMatchObject({
      reportOf: null,
      differences: { byField: [{ largest: { key: '1', difference: String(2n ** 511n) } }] },
    });
  });
});
