import { expect, it } from 'vitest';
import { finish } from '../../../src/data/steps.js';
import { OutcomeLines, reportedOutcomeOf } from '../../../src/node/results/outcome-lines.js';
import { reconcileByRules } from '../../../src/protocol/model/outcome/outcome.js';
import { account, rowsWith, VOTE } from '../../protocol/model/outcome/outcome-fixture.js';
import { requestOf } from '../../protocol/model/outcome/reconcile-fixture.js';

// Key 2 is disputed in two fields, 3 is settled against a hidden record, and 8 and 9 each have one holder.
const tables = [
  rowsWith(account(2, 'Ada', 1), account(8)),
  rowsWith(account(2, 'Ada', 2)),
  rowsWith(account(2, 'Eve', 3), account(3, 'other')),
  rowsWith(account(2, 'Eve', 4), account(9)),
];
const outcome = reconcileByRules(
  requestOf(VOTE, 1, tables, { opened: (row) => row.classification.class === 'disputed' }),
);

it('reads back the breaks and explanations that it wrote, with the values of their records', () => {
  const encoded = new OutcomeLines(outcome);
  const lines = finish(encoded.encode());
  const { ids, breaks } = finish(encoded.arrange(lines, null));
  const read = finish(reportedOutcomeOf(outcome, { lines, ids, base: outcome.base, key: null }));
  expect(new Set(breaks)).toEqual(new Set(outcome.breaks));
  expect(breaks.filter(({ entry }) => entry === null)).toHaveLength(1);
  expect(read.breaks).toEqual(breaks);
  expect(read.explanations).toEqual(outcome.explanations);
});

it('stores each record once, however many breaks and sides refer to it', () => {
  const disputed = outcome.breaks.filter(({ field }) => field !== null);
  expect(disputed.map(({ sides }) => sides.length)).toEqual([4, 4]);
  const text = finish(new OutcomeLines(outcome).encode()).join('\n');
  for (const { entry } of disputed[0]!.sides)
    expect(text.split(Buffer.from(entry!.digest).toString('base64'))).toHaveLength(2);
});
