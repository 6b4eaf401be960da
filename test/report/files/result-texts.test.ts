import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { Value } from '../../../src/data/schema/value.js';
import { contestedFields, explainJsonl } from '../../../src/report/files/result-texts.js';
import { csvLine, joinedNames, neutralise } from '../../../src/report/text/formats.js';
import { parseCsv } from '../../../src/sources/dialects/csv-parser.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: {
    name: { type: 'string', optional: true },
    id: { type: 'integer' },
    balance: { type: 'decimal', scale: 2, optional: true },
  },
});
const text = (pieces: Iterable<string>): string => [...pieces].join('');

describe('a line of CSV', () => {
  it('quotes commas, quotes, line ends and outer space, and nothing else', () => {
    expect(csvLine(['a', 'b,c', 'say "hi"', 'two\nlines', ' x', '', 'ü;'])).toBe(
      'a,"b,c","say ""hi""","two\nlines"," x",,ü;\n',
    );
  });

  it('is read back as it was written', () => {
    const cell = fc.string({ unit: fc.constantFrom('a', '"', ',', '\n', '\r', ' ', 'é') });
    fc.assert(
      fc.property(fc.array(fc.array(cell, { minLength: 2, maxLength: 4 }), { minLength: 1 }), (rows) => {
        expect([...parseCsv(rows.map(csvLine).join(''))].map(({ cells }) => cells)).toEqual(rows);
      }),
    );
  });
});

describe('a cell of CSV', () => {
  it('escapes terminal control characters', () =>
    expect(csvLine(['\u001b[2J', '\u009b31m', 'a\u0000b', 'a\tb'])).toBe(
      '<U+001B>[2J,<U+009B>31m,a<U+0000>b,a\tb\n',
    ));

  it.each(['=1+1', '+1+1', '-1+1', '@SUM(A1)', '\t=1', '\r=1', '＝1', '-', '--5', '-5.', '+1e5'])(
    'that a spreadsheet would run gets an apostrophe: %j',
    (cell) => {
      expect(neutralise(cell)).toBe(`'${cell}`);
      // One that has it already is another cell.
      expect(neutralise(`'${cell}`)).toBe(`''${cell}`);
    },
  );

  it('for human readers shows invisible characters as code points', () => {
    expect(neutralise('Z\u200bü\u00a0r\u202e\u00ad')).toBe('Z<U+200B>ü<U+00A0>r<U+202E><U+00AD>');
    expect(neutralise('\u200b=1')).toBe('<U+200B>=1');
  });

  it.each(['-5.00', '+7', '-0', '5', 'a=b', '', "'tis", ' =1', '1-2', '12.50'])('is left alone: %j', (cell) =>
    expect(neutralise(cell)).toBe(cell),
  );

  it('joins names so that different lists never give the same text', () => {
    expect(joinedNames(['a', 'b c', 'd-1'])).toBe('a;b c;d-1');
    expect(joinedNames(['a;b', 'c'])).toBe('"a;b";c');
    const name = fc.string({ unit: fc.constantFrom('a', ';', '"', '|', ':', ' ', '\\'), minLength: 1 });
    fc.assert(
      fc.property(fc.array(name), fc.array(name), (some, others) => {
        if (JSON.stringify(some) !== JSON.stringify(others))
          expect(joinedNames(some)).not.toBe(joinedNames(others));
      }),
    );
  });
});

describe('contested fields', () => {
  it('are the fields of disputed keys that have dissenters, sorted and formatted as in reconciled.csv', () => {
    const votes = { rule: 'median', supporters: ['a'], dissenters: ['b'], margin: 1 };
    const unanimous = { ...votes, dissenters: [] };
    const each = {
      key: '10',
      values: [null, 10n, 1250n],
      class: 'disputed' as const,
      fields: [
        { field: 'name', ...unanimous },
        { field: 'id', ...unanimous },
        { field: 'balance', ...votes },
      ],
      hidden: [],
      isComposed: false,
    };
    const partial = {
      ...each,
      key: '9',
      values: [null, 9n, undefined],
      fields: [{ field: 'name', ...votes }, each.fields[1]!],
    };
    expect(contestedFields(schema, [each, { ...each, class: 'settled' }, partial])).toEqual([
      { ...votes, key: '9', field: 'name', value: '', isComposed: false },
      { ...votes, key: '10', field: 'balance', value: '12.50', isComposed: false },
    ]);
  });
});

describe('explain.jsonl', () => {
  it('has one object a line, by key and field, with values as text', () => {
    const votes = { rule: 'majority', supporters: ['a'], dissenters: ['b'], margin: 1 };
    const common = { ...votes, class: 'disputed' };
    const explanation = (key: string, values: (Value | undefined)[], hidden: string[]) => ({
      key,
      values,
      class: 'disputed' as const,
      fields: schema.fields.flatMap(({ name }, f) =>
        values[f] === undefined ? [] : { field: name, ...votes },
      ),
      hidden,
      isComposed: false,
    });
    const lines = text(
      explainJsonl(schema, [
        explanation('10', ['line\nbreak', 10n, null], []),
        explanation('9', [undefined, 9n, 1250n], ['c']),
      ]),
    ).split('\n');
    expect(lines.pop()).toBe('');
    // A hidden version has the same key, also if the key follows an unresolved field.
    expect(lines.map((line) => JSON.parse(line))).toEqual([
      { key: '9', field: 'id', value: '9', ...common },
      { key: '9', field: 'balance', value: '12.50', ...common, hidden: ['c'] },
      { key: '10', field: 'name', value: 'line\nbreak', ...common },
      { key: '10', field: 'id', value: '10', ...common },
      { key: '10', field: 'balance', value: null, ...common },
    ]);
  });
});
