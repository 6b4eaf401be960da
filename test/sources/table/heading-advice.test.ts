import { describe, expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { defineDialect } from '../../../src/sources/dialects/define-dialect.js';
import { readCsv } from '../../../src/sources/readers/csv/read-csv.js';

const FIELDS = { ref: { type: 'string' }, state: { type: 'string' }, units: { type: 'integer' } };
const HEADER = 'ref,state,units';
const FIRST = 'tx-1,open,5';
const SECOND = 'tx-2,paid,7';

function read(lines: string[], where: string[] = [], fields: object = FIELDS) {
  const schema = parseSchema({ name: 'orders', version: 1, absence: 'vote', key: ['ref'], fields });
  const bytes = Buffer.from(`${lines.join('\n')}\n`);
  return readCsv(schema, bytes, { file: 'a.csv', dialect: defineDialect({ where }) });
}

function refusalOf(...args: Parameters<typeof read>): string {
  try {
    read(...args);
  } catch (error) {
    return (error as Error).message;
  }
  return expect.fail('the table was read');
}

describe('a heading among the records', () => {
  it.each([
    [[HEADER, 'Booked', FIRST, SECOND]],
    [[HEADER, FIRST, '', 'Booked', SECOND]],
    [[HEADER, FIRST, ',Booked in March', SECOND]],
    [[HEADER, 'Cards', 'Booked', FIRST, 'Booked', SECOND]],
    [['units,ref,state', '5,tx-1,open', 'Booked', '7,tx-2,paid']],
  ])('of %j is excluded by the conditions that the refusals propose', (lines) => {
    const where: string[] = [];
    for (const _ of new Set(lines.filter((line) => /^,?[A-Z]/.test(line)))) {
      const message = refusalOf(lines, where);
      expect(message).not.toContain('skipLines');
      where.push(/"([^"]* != [^"]*)"/.exec(message)![1]!);
    }
    expect(read(lines, where).dataset.toObjects()).toEqual([
      { ref: 'tx-1', state: 'open', units: 5n },
      { ref: 'tx-2', state: 'paid', units: 7n },
    ]);
  });

  it('is counted, and still shows that the table has groups', () => {
    const lines = [HEADER, 'North', FIRST, 'South', SECOND];
    const { noticeData } = read(lines, ['ref != North|South']);
    expect(noticeData).toContainEqual(expect.objectContaining({ kind: 'excluded-rows', count: 2 }));
    expect(noticeData).toContainEqual(expect.objectContaining({ kind: 'group-headings' }));
  });

  it.each([
    ['the records repeat it', ['state,ref,units', 'open', 'open,tx-1,5']],
    ['it may be the start of a record', [HEADER, FIRST, 'tx-9', SECOND]],
    ['it has two cells', [HEADER, FIRST, 'Fee,open', SECOND]],
    ['it has an amount', [HEADER, FIRST, 'Carried over 12.00', SECOND]],
    ['no condition can name it', [HEADER, FIRST, 'Sum > limit', SECOND]],
  ])('gets no condition if %s', (_, lines) => {
    expect(refusalOf(lines)).toMatch(/the header has 3$/);
  });

  it('is not quoted if a field is sensitive', () => {
    const fields = { ...FIELDS, state: { type: 'string', sensitive: true } };
    expect(refusalOf([HEADER, FIRST, 'Secret', SECOND], [], fields)).not.toContain('Secret');
  });
});

it.each([
  ['tx-9,5', 'state = open|paid'],
  ['tx-9,op', 'state = open|paid'],
  ['tx-9,0', 'state != 0'],
  ['tx-9,', 'state != '],
  ['tx-9,open', 'units != '],
  ['tx-9,open', 'ref != Booked'],
  ['Booked,open,5,6', 'ref != Booked'],
])('the uneven record %s is refused under %s', (record, condition) => {
  expect(refusalOf([HEADER, FIRST, record, SECOND], [condition])).toMatch(/^a.csv:3: the row has \d cells/);
});
