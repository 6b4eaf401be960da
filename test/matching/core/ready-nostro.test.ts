import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import { readyRules } from '../../../src/data/matching-rules/ready-rules.js';
import { canonicalRows } from '../../../src/matching/core/exchange/row-codec.js';
import { matchRows } from '../../../src/matching/core/matcher/match-rows.js';
import { findMentions } from '../../../src/matching/core/matcher/mentions.js';
import { readBook } from '../../../src/sources/book.js';
import { openSource } from '../../../src/sources/open.js';
import { allMatches } from './matcher/all-matches.js';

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
  const one = canonicalRows(rules, statement.rows, 'first');
  const other = canonicalRows(
    rules,
    LEDGER.map((values) => ({ values })),
    'second',
  );
  const result = matchRows(rules, { first: one.shared, second: other.shared });
  const inLedger = (indexes: readonly number[]) =>
    indexes.map((index) => LEDGER.indexOf(other.own[index]!.values)).sort();
  const closed = allMatches(result).map(({ second }) => inLedger(second));
  const proposed = result.proposals.map(({ second }) => inLedger(second));
  expect(closed).toContainEqual([0, 1, 2]);
  // These two have no reference. Only the MT940 statement has that of the late entry.
  expect(proposed).toEqual(expect.arrayContaining([[4], [5]]));
  expect(file === 'owner.sta' ? closed : proposed).toContainEqual([3]);
  expect(result.unpaired.first).toHaveLength(proposed.length + 1);
});

it.each([
  ['<Ustrd>INV-2077</Ustrd>', 0],
  ['<Ustrd>INV-1001</Ustrd><Ustrd>INV-2077</Ustrd>', 0],
  ['<Ustrd>Invoice INV-1001</Ustrd>', 1],
  ['<Strd><CdtrRefInf><Ref>INV-1001</Ref></CdtrRefInf></Strd>', 1],
])('closes INV-1001 only if the remittance information names it alone: %s', async (remittance, matches) => {
  const amount = (value: number) => `<Amt Ccy="KWD">${value}</Amt><CdtDbtInd>CRDT</CdtDbtInd>`;
  const balance = (code: string, value: number) =>
    `<Bal><Tp><CdOrPrtry><Cd>${code}</Cd></CdOrPrtry></Tp>${amount(value)}<Dt><Dt>2026-03-02</Dt></Dt></Bal>`;
  const camt = `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08"><BkToCstmrStmt><Stmt><Id>1</Id>
    <Acct><Id><Othr><Id>0000123456</Id></Othr></Id></Acct>${balance('OPBD', 0)}${balance('CLBD', 120)}
    <Ntry>${amount(120)}<Sts><Cd>BOOK</Cd></Sts><ValDt><Dt>2026-03-02</Dt></ValDt>
    <NtryDtls><TxDtls><RmtInf>${remittance}</RmtInf></TxDtls></NtryDtls></Ntry></Stmt></BkToCstmrStmt></Document>`;
  const folder = mkdtempSync(join(tmpdir(), 'concordat-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'south.xml'), camt);
  const { rows: booked } = await readBook(schema, await openSource(join(folder, 'south.xml')));
  const { shared, own } = canonicalRows(rules, booked, 'second');
  const rows = { first: [entry('2026-03-02', -120_000n, 'INV-1001')], second: shared };
  const mentions = { first: [], second: findMentions(rules, rows, 'second', (index) => own[index]!.values) };
  const result = matchRows(rules, rows, [], { mentions });
  expect([allMatches(result).length, result.proposals.length]).toEqual([matches, 1 - matches]);
});
