import { expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import { readyRules } from '../../../src/data/matching-rules/ready-rules.js';
import { allMatches } from '../../../src/matching/core/matcher/candidates.js';
import { matchRows } from '../../../src/matching/core/matcher/match-rows.js';
import { sharedRow } from '../../../src/matching/core/rows.js';
import { readBook } from '../../../src/sources/book.js';
import { openSource } from '../../../src/sources/open.js';

const schema = parseSchema(readyRules('nostro'));
const rules = matchingRules(schema);

const entry = (day: string, amount: bigint, reference: string | null = null, batch: string | null = null) => [
  null,
  '0000123456',
  'KWD',
  BigInt(Date.parse(day) / 86_400_000),
  amount,
  reference,
  batch,
  null,
];

/** The owner's side of the sample statements: one receipt as three invoices, a late entry, and one fee too few. */
const LEDGER = [
  entry('2026-01-02', -1_000_000n, 'A', 'INV-1'),
  entry('2026-01-02', -200_000n, 'B', 'INV-1'),
  entry('2026-01-02', -34_567n, 'C', 'INV-1'),
  entry('2026-01-02', 34_500n, 'INV-0'),
  entry('2026-01-02', 250n),
  entry('2026-01-02', -1n),
];

it.each(['servicer.xml', 'owner.sta'])('matches the statement %s against a ledger', async (file) => {
  const statement = await readBook(schema, await openSource(`examples/statements/${file}`));
  const result = matchRows(rules, {
    first: statement.rows.map(({ values }) => sharedRow(rules, values, 'first')),
    second: LEDGER.map((values) => sharedRow(rules, values, 'second')),
  });
  expect(allMatches(result).map(({ kind, second }) => [kind, second.toSorted()])).toEqual([
    ['exact', [4]],
    ['exact', [5]],
    ['within-tolerance', [3]],
    ['grouped', [0, 1, 2]],
  ]);
  expect(result.unpaired.first.map((index) => statement.rows[index]!.values[rules.amount])).toEqual([-250n]);
  expect(result.unpaired.second).toEqual([]);
});
