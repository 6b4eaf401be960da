// The differential test against an unpartitioned run is test/cli/commands/whole-table.isolated.slow.test.ts.
import { expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import type { NotCompared } from '../../../src/protocol/model/outcome/not-compared.js';
import type { ReportedOutcome } from '../../../src/report/model/outcome-details.js';
import { type SealedPartition, tableFindings } from '../../../src/report/model/whole-table.js';
import { notComparedInWords } from '../../../src/report/text/not-compared.js';

const schema = parseSchema({
  name: 'x',
  version: 1,
  absence: 'vote',
  key: ['k'],
  fields: { k: { type: 'integer' } },
});
const manifest = { schema, faults: 2, banks: [...'abcdefg'].map((id) => ({ id })) };

/** Returns a partition with one unanimous key, whose seal lacks the banks with these indexes. */
function partitionWithout(leftOut: readonly number[], uncomparedInputs: readonly NotCompared[] = []) {
  const inputs = [...manifest.banks.keys()].filter((bank) => !leftOut.includes(bank));
  const sealed = { manifest, seal: { header: { inputs }, totals: { unanimous: 1 } } };
  const list = { rows: [], removed: [], undecidedIds: [], undecidedRows: [] };
  const outcome = {
    base: { summary: { rows: 1 }, suspended: [] },
    list,
    breaks: [],
    explanations: [],
    uncomparedInputs,
  };
  return { ...sealed, outcome } as unknown as SealedPartition & { outcome: ReportedOutcome };
}

const notComparedOf = (...partitions: ReturnType<typeof partitionWithout>[]) =>
  tableFindings(partitions, () => partitions).notCompared;

it('a bank that only some partitions left out is named with each of them', () => {
  const entries = notComparedOf(partitionWithout([6]), partitionWithout([2, 6]));
  expect(entries).toEqual([
    { bank: 'g', keys: 'all', cause: 'left-out' },
    { bank: 'c', keys: 'all', cause: 'left-out', partition: 1 },
  ]);
  expect(notComparedInWords(entries)).toContain('c in partition 1');
});

it('the keys that a bank has withheld are added up', () => {
  const withheld = (bank: string, keys: number): NotCompared => ({ bank, keys, cause: 'withheld' });
  const first = partitionWithout([], [withheld('b', 2)]);
  const second = partitionWithout([], [withheld('a', 1), withheld('b', 3)]);
  expect(notComparedOf(first, second)).toEqual([withheld('a', 1), withheld('b', 5)]);
});
