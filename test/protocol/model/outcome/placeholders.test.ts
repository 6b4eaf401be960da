import { describe, expect, it } from 'vitest';
import { entryOf } from '../../../../src/data/records/dataset.js';
import { placeholderOf } from '../../../../src/data/schema/placeholder.js';
import { reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import { INTEGER, schemaOf } from './one-key-fixture.js';
import { requestOf } from './reconcile-fixture.js';

const schema = schemaOf({ amount: INTEGER });
const placeholder = entryOf(schema, placeholderOf(schema, [1n], 0), true);
const tablesOf = (...amounts: bigint[]) => amounts.map((amount) => [[1n, amount]]);

describe('a bank that could not read its row', () => {
  it('does not say so of another bank that the table lists under the same hidden version', () => {
    const request = requestOf(schema, 2, tablesOf(0n, 0n, 5n, 5n, 5n, 5n, 5n));
    const local = new Map([[request.table.rows[0]!, placeholder]]);
    const { uncomparedInputs, breaks } = reconcileByRules({ ...request, local, self: 0 });
    expect(uncomparedInputs).toEqual([{ bank: 'bank-0', keys: 1, cause: 'unreadable' }]);
    expect(breaks.map(({ reason }) => reason)).toEqual([
      expect.stringMatching(/; bank-0 could not read the row$/),
    ]);
  });

  it('is not said to have kept its version closed', () => {
    const request = requestOf(schema, 2, tablesOf(0n, 0n, 0n, 5n, 5n, 5n, 5n), { opened: () => true });
    const [row] = request.table.rows;
    const version = row!.column[0]! - 1;
    const records = request.versions.get(row!)!;
    const versions = new Map([[row!, records.with(version, null)]]);
    const placeholders = new Map([[row!, records.map((_, v) => (v === version ? placeholder : null))]]);
    const { breaks } = reconcileByRules({ ...request, versions, placeholders, local: new Map() });
    expect(breaks.map(({ reason }) => reason)).toEqual([
      'decided from the other versions; bank-0, bank-1, bank-2 could not read the row',
    ]);
  });
});
